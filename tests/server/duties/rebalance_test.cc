// A rebalance beside other transactions.

#include <chrono>
#include <functional>
#include <optional>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/duties/duty_world.h"
#include "tests/support/testing/status_matchers.h"

namespace skep::duties {
namespace {

using ::skep::testing::IsOk;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::SizeIs;

class RebalanceBesideWriters : public ::testing::Test {
 protected:
  using enum CompactionState;

  void SetUp() override {
    world_.CreateTable("t", "p int");
    for (const char* partition : {"p=1", "p=1", "p=2", "p=2"}) world_.InsertOne("t", partition);
  }
  void TearDown() override {
    if (!worker_) return;
    worker_->Stop([] {});
    Wait(std::chrono::seconds(1));
  }

  void Ask(const std::string& initiator = "user", const std::string& partition = "p=1") {
    const auto answer = world_.port.Do([&](state::State& s, state::Now now, state::Unit& unit) {
      return s.compactions().Enqueue(
          {NameOf("t"), partition, CompactionType::kRebalance, initiator}, now, unit);
    });
    ASSERT_THAT(answer, IsOk());
    id_ = answer->id;
    world_.clock.Advance(std::chrono::seconds(1));
  }

  // Runs `meanwhile` once, when the first output has its name and is not yet published.
  void Work(const std::function<void()>& meanwhile = nullptr) {
    const auto at_step = [this, meanwhile](std::string_view step) {
      if (step == compact::kStepTidied && !std::exchange(interrupted_, true) && meanwhile)
        meanwhile();
    };
    worker_.emplace(Worker::Options{.at_step = at_step},
                    world_.queue,
                    world_.executor,
                    world_.clock,
                    world_.fs);
    worker_->Start();
    world_.executor.RunReady();
  }

  void Wait(std::chrono::seconds time) { world_.executor.Advance(time); }

  void Lock(TxnId txn,
            const std::string& partition,
            LockKind kind,
            std::optional<WriteOp> op,
            const std::string& table = "t") {
    const auto answer = world_.port.Do([&](state::State& s, state::Now now, state::Unit& unit) {
      return s.Lock({txn, {{{"sales", table, partition}, kind, op}}}, now, unit);
    });
    ASSERT_THAT(answer, IsOk());
    EXPECT_EQ(answer->state, LockState::kAcquired);
  }

  void Delete(TxnId txn) {
    Lock(txn, "p=1", LockKind::kExclWrite, WriteOp::kDelete);
    world_.Allocate(txn, "t");
    EXPECT_THAT(world_.Commit(txn, "t", "p=1", WriteOp::kDelete), IsOk());
  }

  TxnId BeginAppend(const std::string& partition) {
    const TxnId txn = world_.Open();
    Lock(txn, partition, LockKind::kSharedWrite, WriteOp::kInsert);
    world_.Allocate(txn, "t");
    return txn;
  }

  CompactionRow Row() const { return world_.Compaction(id_); }
  std::vector<std::string> Rows() {
    return world_.Rows(world_.Open(TxnType::kReadOnly), "t", "p=1");
  }

  DutyWorld world_;
  std::optional<Worker> worker_;
  CompactionId id_;
  bool interrupted_ = false;
};

TEST_F(RebalanceBesideWriters, NobodySeesTheNewRowIdsBeforeTheCommit) {
  const std::vector<std::string> before = Rows();
  Ask();
  Work([&] {
    EXPECT_EQ(world_.Names("t", "p=1").front(), "base_0000005");
    EXPECT_EQ(Rows(), before);
  });
  EXPECT_EQ(Row().state, kReadyForCleaning);
  EXPECT_THAT(Rows(), SizeIs(2));
  EXPECT_NE(Rows(), before);
}

TEST_F(RebalanceBesideWriters, ItStartsAfterOlderTransactionsThatMayWrite) {
  world_.Open(TxnType::kReadOnly);
  Lock(world_.Open(), "p=1", LockKind::kSharedRead, std::nullopt);  // an engine's query
  const TxnId undecided = world_.Open();
  Ask();
  Work();
  EXPECT_EQ(Row().state, kInitiated);
  EXPECT_THAT(Row().error, HasSubstr("transaction " + undecided.ToString()));
  Delete(undecided);
  Wait(std::chrono::seconds(12));
  EXPECT_EQ(Row().state, kReadyForCleaning);
}

TEST_F(RebalanceBesideWriters, AnAppendDuringItKeepsItsRowsAndCostsNoAttempt) {
  Ask();
  Work([&] { world_.InsertOne("t", "p=1"); });
  EXPECT_EQ(Row().state, kReadyForCleaning);
  EXPECT_EQ(Row().claim, 1);
  EXPECT_THAT(Rows(), SizeIs(3));
}

TEST_F(RebalanceBesideWriters, ItGivesWayToADeleteAndStartsAgain) {
  Ask();
  Work([&] { Delete(world_.Open()); });
  Wait(std::chrono::seconds(12));
  EXPECT_EQ(Row().state, kReadyForCleaning);
  EXPECT_EQ(Row().claim, 2);
  world_.CleanOnce();
  EXPECT_THAT(world_.Names("t", "p=1"), ElementsAre("base_0000007"));
}

TEST_F(RebalanceBesideWriters, AnAutomaticOneEndsInstead) {
  const std::vector<std::string> before = Rows();
  Ask("initiator");
  Work([&] { Delete(world_.Open()); });
  EXPECT_EQ(Row().state, kRefused);
  EXPECT_THAT(Row().error, HasSubstr("gave way to the write of transaction"));
  EXPECT_THAT(world_.Names("t", "p=1"), SizeIs(2));
  EXPECT_EQ(Rows(), before);
}

TEST_F(RebalanceBesideWriters, ItsCommitWaitsForATransactionThatCouldLose) {
  TxnId late;
  Ask("initiator");
  Work([&] { late = world_.Open(); });
  Wait(std::chrono::seconds(30));
  EXPECT_EQ(Row().state, kWorking);
  Delete(late);
  Wait(std::chrono::seconds(1));
  EXPECT_EQ(Row().state, kRefused);
}

TEST_F(RebalanceBesideWriters, ItWaitsAMinuteAndThenUntilThatTransactionEnds) {
  TxnId late;
  Ask();
  Work([&] { late = world_.Open(); });
  Wait(std::chrono::seconds(120));
  EXPECT_EQ(Row().state, kInitiated);
  EXPECT_EQ(Row().claim, 1);
  EXPECT_THAT(Row().error, HasSubstr("transaction " + late.ToString()));
  world_.Abort(late);
  Wait(std::chrono::seconds(12));
  EXPECT_EQ(Row().state, kReadyForCleaning);
}

TEST_F(RebalanceBesideWriters, AnOpenEndedTransactionOfAnotherTableHoldsItUp) {
  world_.CreateTable("other", "p int");
  const auto open_on_other = [&](bool open_ended) {
    const auto opened = world_.port.Do([&](state::State& s, state::Now now, state::Unit& unit) {
      return s.Open({.user = "etl", .open_ended = open_ended}, now, unit);
    });
    Lock(opened->first, "p=1", LockKind::kSharedWrite, WriteOp::kInsert, "other");
    world_.Allocate(opened->first, "other");
    return opened->first;
  };
  TxnId late;
  Ask();
  Work([&] {
    open_on_other(false);
    late = open_on_other(true);
  });
  Wait(std::chrono::seconds(30));
  EXPECT_EQ(Row().state, kWorking);
  world_.Abort(late);
  Wait(std::chrono::seconds(1));
  EXPECT_EQ(Row().state, kReadyForCleaning);
}

TEST_F(RebalanceBesideWriters, AStreamIntoAnotherPartitionDoesNotHoldItUp) {
  Ask();
  const TxnId lower = BeginAppend("p=2");
  Work([&] { BeginAppend("p=2"); });
  EXPECT_EQ(Row().state, kWorking);
  ASSERT_THAT(world_.Commit(lower, "t", "p=2", WriteOp::kInsert), IsOk());
  Wait(std::chrono::seconds(1));
  EXPECT_EQ(Row().state, kReadyForCleaning);
  EXPECT_THAT(Rows(), SizeIs(2));
}

TEST_F(RebalanceBesideWriters, ItGivesWayToAnAppendThatItsBaseWouldHide) {
  Ask("initiator");
  const TxnId lower = BeginAppend("p=2");
  Work();
  ASSERT_THAT(world_.Commit(lower, "t", "p=1", WriteOp::kInsert), IsOk());
  Wait(std::chrono::seconds(1));
  EXPECT_EQ(Row().state, kRefused);
}

TEST_F(RebalanceBesideWriters, AnAutomaticOneDoesNotKeepARequestFromLaterWrites) {
  CompactionId major;
  Ask("initiator");
  Work([&] {
    world_.InsertOne("t", "p=2");
    major = world_.Enqueue("t", "p=2", CompactionType::kMajor);
  });
  Wait(std::chrono::seconds(12));
  EXPECT_EQ(Row().state, kRefused);
  EXPECT_EQ(world_.Compaction(major).highest_write_id, WriteId(6));
}

TEST_F(RebalanceBesideWriters, ARequestTakesThePlaceOfAnAutomaticOne) {
  Ask("initiator");
  world_.Enqueue("t", "p=1", CompactionType::kMinor);
  EXPECT_EQ(Row().state, kCancelled);
}

}  // namespace
}  // namespace skep::duties
