#include "server/monitor/health.h"

#include <gtest/gtest.h>

#include "storage/fs/root_markers.h"
#include "storage/model/remedy.h"
#include "tests/server/monitor/overviews.h"

namespace skep::monitor {
namespace {

using std::chrono::minutes;

void OpenTransaction(Overview& overview, TxnType type, minutes age) {
  state::TxnInfo& txn = overview.transactions.emplace_back();
  txn.id = TxnId(std::ssize(overview.transactions));
  TxnRow& row = txn.open.emplace();
  row.type = type;
  row.open_time = overview.now - age;
  overview.totals.oldest_open = overview.transactions.front();
}

TEST(HealthTest, ALongCompactionIsNoLongTransactionAndHidesNone) {
  Overview overview = HealthyOverview();
  OpenTransaction(overview, TxnType::kCompaction, minutes(300));
  OpenTransaction(overview, TxnType::kDefault, minutes(60));
  EXPECT_TRUE(CheckHealth(overview).empty());

  overview.now += minutes(1);
  const std::vector<Finding> found = CheckHealth(overview);
  ASSERT_EQ(found.size(), 1);
  EXPECT_EQ(found[0].check, "long_transaction");
  EXPECT_EQ(found[0].severity, Severity::kWarning);
  EXPECT_EQ(found[0].command, "skepctl explain transaction 2");
  EXPECT_EQ(found[0].Remedy(), "skepctl explain transaction 2");
}

TEST(HealthTest, ALongLockWaitNamesItsTableAndEndsEveryHolder) {
  Overview overview = HealthyOverview();
  Overview::Wait& wait = overview.waits.emplace_back();
  wait.lock.resource = {"sales", "orders", ""};
  wait.lock.request_time = overview.now - minutes(10);
  wait.holders.resize(3);
  wait.holders[0].txn = TxnId(7);
  wait.holders[0].user = "ann";
  wait.holders[1].txn = TxnId(8);
  wait.holders[2].lock = LockId(3);
  EXPECT_TRUE(CheckHealth(overview).empty());

  overview.now += minutes(1);
  const std::vector<Finding> found = CheckHealth(overview);
  ASSERT_EQ(found.size(), 1);
  EXPECT_EQ(found[0].table, "sales.orders");
  EXPECT_TRUE(found[0].problem.ends_with("on sales.orders, behind transaction 7 (ann) and 2 more"));
  EXPECT_EQ(found[0].command, "skepctl abort transactions 7 8 && skepctl release lock 3");
}

TEST(HealthTest, DamageIsTheCauseOfFailuresInItsPartitionOnly) {
  Overview overview = HealthyOverview();
  LoseFile(overview, "city=Val d'Or");
  overview.failures.push_back(CompactionOfOrders(2, "city=New York", CompactionState::kFailed));
  const std::vector<Finding> found = CheckHealth(overview);
  ASSERT_EQ(found.size(), 3);
  EXPECT_EQ(found[0].severity, Severity::kCritical);
  EXPECT_EQ(found[0].command, R"(skepctl repair 'sales.orders/city=Val d'\''Or')");
  EXPECT_EQ(found[1].check, "failed_compaction");
  EXPECT_EQ(found[1].cause, "damaged_files");
  EXPECT_EQ(found[1].command, found[0].command);
  EXPECT_EQ(found[2].cause, "failed_compaction");
  EXPECT_EQ(found[2].command, "skepctl explain compaction 'sales.orders/city=New York'");
}

TEST(HealthTest, ASuspendedTableShowsItsCauseAndTheRemedyOfThat) {
  Overview overview = HealthyOverview();
  const absl::Status ahead = MakeError(ErrorReason::kTableAheadOfStore, "write 7 is unknown");
  overview.suspended = {{{"d", "a"}, ahead},
                        {{"d", "b"}, WithRemedy(ahead, "skepctl repair d.b/p=1")},
                        {{"d", "c"}, fs::UnrecognizedRoot("/warehouse", "is empty")}};
  const std::vector<Finding> found = CheckHealth(overview);
  ASSERT_EQ(found.size(), 3);
  EXPECT_EQ(found[0].problem, "d.a is suspended: write 7 is unknown");
  EXPECT_EQ(found[0].command, "skepctl repair d.a");
  EXPECT_EQ(found[1].command, "skepctl repair d.b/p=1");
  EXPECT_EQ(found[2].cause, "unrecognized_root");
  EXPECT_EQ(found[2].command, "skepctl status");
}

TEST(HealthTest, TheRemedyHasTheAdviceAndTheCommand) {
  Overview overview = HealthyOverview();
  overview.daemon.store_full = true;
  overview.daemon.store_path = "/my store";
  const std::vector<Finding> found = CheckHealth(overview);
  ASSERT_EQ(found.size(), 1);
  EXPECT_EQ(found[0].Remedy(),
            "free space on the filesystem of /my store; run `df -h '/my store'`");
}

}  // namespace
}  // namespace skep::monitor
