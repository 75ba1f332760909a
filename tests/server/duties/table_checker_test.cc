#include "server/duties/checks/table_checker.h"

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/state/table_check.h"
#include "tests/server/duties/duty_world.h"
#include "tests/testing/status_matchers.h"

namespace skep::duties {
namespace {

using ::skep::testing::HasReason;
using ::skep::testing::IsOk;
using Names = std::vector<std::string>;

// A table "p" with so many partitions that they can be checked one by one.
class TableCheckerTest : public ::testing::Test {
 protected:
  void SetUp() override {
    table_ = world_.CreateTable("p", "k int").id;
    for (int k = 1; k <= 60; ++k) world_.InsertOne("p", "k=" + std::to_string(k));
    backup_ = world_.port.stored();
  }

  void RestartOnBackup() {
    world_.port.stored() = backup_;
    world_.port.Restart();
    checker_.SuspendTables(state());
  }

  // Waits as a call does.
  absl::Status Need(std::optional<Names> partitions) {
    const CheckNeed need{table_, std::move(partitions)};
    checker_.Begin(state(), table_);
    while (!checker_.Verdict(state(), need).ok()) {
      bool woken = false;
      const auto waiter = std::make_shared<TableChecker::Waiter>([&] { woken = true; });
      if (!checker_.Await(state(), need, waiter)) break;
      while (!woken && world_.executor.RunOne()) {
      }
      if (!woken) return absl::InternalError("the waiter was not called");
    }
    return checker_.Verdict(state(), need);
  }

  absl::Status TryToGetWriteId() {
    const TxnId txn = world_.Open();
    return world_.port.Do([&](state::State& s, state::Now now, state::Unit& unit) {
      return s.Allocate({NameOf("p"), {txn}}, now, unit).status();
    });
  }

  state::State& state() { return world_.port.state(); }

  DutyWorld world_;
  TableId table_;
  StoredState backup_;
  TableChecker checker_{{.many_partitions = 2}, world_.port, world_.executor, world_.fs};
};

TEST_F(TableCheckerTest, APartitionCanBeReadBeforeTheTableCanBeWritten) {
  RestartOnBackup();
  EXPECT_THAT(Need(Names{"k=1"}), IsOk());
  EXPECT_THAT(checker_.Verdict(state(), {table_, Names{"k=2"}}),
              HasReason(ErrorReason::kStoreBusy));
  EXPECT_THAT(TryToGetWriteId(), HasReason(ErrorReason::kStoreBusy));
  EXPECT_FALSE(checker_.IsFinished(state()));
  EXPECT_THAT(Need(std::nullopt), IsOk());
  EXPECT_THAT(TryToGetWriteId(), IsOk());
  EXPECT_TRUE(checker_.IsFinished(state()));
}

TEST_F(TableCheckerTest, APartitionThatIsAheadIsNotRead) {
  world_.InsertOne("p", "k=1");
  RestartOnBackup();
  EXPECT_THAT(Need(Names{"k=1"}), HasReason(ErrorReason::kTableAheadOfStore));
  EXPECT_THAT(Need(Names{"k=2"}), HasReason(ErrorReason::kTableAheadOfStore));
}

TEST_F(TableCheckerTest, NoWriteIdIsIssuedWhileAnotherPartitionMayBeAhead) {
  world_.InsertOne("p", "k=1");
  RestartOnBackup();
  EXPECT_THAT(Need(Names{"k=2"}), IsOk());
  EXPECT_THAT(TryToGetWriteId(), HasReason(ErrorReason::kStoreBusy));
  EXPECT_THAT(Need(std::nullopt), HasReason(ErrorReason::kTableAheadOfStore));
  EXPECT_THAT(TryToGetWriteId(), HasReason(ErrorReason::kTableAheadOfStore));
}

TEST_F(TableCheckerTest, NothingIsReadIfTheStoreLacksAPartition) {
  world_.InsertOne("p", "k=100");
  RestartOnBackup();
  EXPECT_THAT(Need(Names()), HasReason(ErrorReason::kTableAheadOfStore));
}

TEST_F(TableCheckerTest, AFailedCheckIsRepeatedByTheNextCall) {
  RestartOnBackup();
  std::filesystem::rename(world_.Warehouse(), world_.root / "away");
  EXPECT_THAT(Need(std::nullopt), HasReason(ErrorReason::kMalformedDirectory));
  std::filesystem::rename(world_.root / "away", world_.Warehouse());
  EXPECT_THAT(Need(std::nullopt), IsOk());
}

}  // namespace
}  // namespace skep::duties
