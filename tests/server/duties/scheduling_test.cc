// When and by whom compactions run: pools, blocking, retries, abort rules and cancel.

#include <chrono>
#include <filesystem>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/duties/duty_world.h"
#include "tests/support/testing/status_matchers.h"

namespace skep::duties {
namespace {

using ::skep::testing::HasReason;
using ::skep::testing::IsOk;
using state::Now;
using state::State;
using state::Unit;
using std::chrono::hours;
using std::chrono::minutes;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::SizeIs;

class SchedulingTest : public ::testing::Test {
 protected:
  void SetUp() override {
    world_.CreateTable("t");
    for (int i = 0; i < 4; ++i) world_.InsertOne("t");
  }

  absl::StatusOr<state::EnqueuedCompaction> Request(state::EnqueueCompaction command) {
    command.table = NameOf("t");
    return world_.port.Do(
        [&](State& s, Now now, Unit& u) { return s.compactions().Enqueue(command, now, u); });
  }

  void SetProperty(const std::string& key, const std::string& value) {
    ASSERT_THAT(world_.port.Do([&](State& s, Now now, Unit& unit) {
      return s.catalog().SetProperties(NameOf("t"), {{key, value}}, {}, now, unit);
    }),
                IsOk());
  }

  void Work(Worker::Options options) {
    Worker worker(std::move(options), world_.queue, world_.executor, world_.clock, world_.fs);
    world_.RunOnce(worker);
  }

  // Runs `action` after the output is installed and before it is published.
  void WorkAndBeforePublishing(const std::function<void()>& action) {
    Work({.at_step = [&](std::string_view step) {
      if (step == compact::kStepTidied) action();
    }});
  }

  void Cancel(CompactionId id) {
    ASSERT_THAT(world_.port.Do(
                    [&](State& s, Now now, Unit& u) { return s.compactions().Cancel(id, now, u); }),
                IsOk());
  }

  // One streaming delta of write ids 5 to 7, of which 6 and 7 abort.
  void StreamWithAborts() {
    for (int id = 5; id <= 7; ++id) {
      const TxnId txn = world_.Open();
      world_.Allocate(txn, "t");
      if (id > 5) {
        world_.Abort(txn);
      } else {
        ASSERT_THAT(world_.Commit(txn), IsOk());
      }
    }
    compact::WriteAcidFile(world_.fs,
                           world_.Dir("t"),
                           "delta_5_7",
                           {{.write_id = 5}, {.write_id = 6}, {.write_id = 7}});
    std::filesystem::last_write_time(world_.Dir("t") + "/delta_5_7",
                                     std::chrono::file_clock::from_sys(world_.clock.Now()));
  }

  Initiator MakeInitiator(const InitiatorRules& rules) {
    return Initiator({.interval = minutes(1), .rules = rules},
                     world_.port,
                     world_.executor,
                     world_.clock,
                     world_.fs);
  }

  CompactionRow Newest() const { return world_.Compactions().back(); }

  DutyWorld world_;
};

TEST_F(SchedulingTest, OnlyThePoolsWorkersTakeItsRequests) {
  SetProperty("hive.compactor.worker.pool", "Night");
  ASSERT_THAT(Request({}), IsOk());
  Work({});
  Work({.pool = "day"});
  EXPECT_EQ(Newest().state, CompactionState::kInitiated);
  Work({.pool = "night"});
  EXPECT_EQ(Newest().state, CompactionState::kReadyForCleaning);
  EXPECT_GT(Newest().bytes.total, 0);
  EXPECT_EQ(Newest().bytes.copied + Newest().bytes.rewritten, Newest().bytes.total);
}

TEST_F(SchedulingTest, TheDefaultPoolTakesOverAfterTheTimeout) {
  ASSERT_THAT(Request({.pool = "night"}), IsOk());
  world_.executor.Advance(hours(12));
  Work({.pool = "default"});
  EXPECT_EQ(Newest().state, CompactionState::kReadyForCleaning);
}

TEST_F(SchedulingTest, AWorkerWakesWhenTheBlockingLockGoes) {
  const TxnId txn = world_.Open();
  const state::AcquireLocks lock{txn, {{{"sales", "t", ""}, LockKind::kExclusive}}};
  ASSERT_THAT(world_.port.Do([&](State& s, Now now, Unit& u) { return s.Lock(lock, now, u); }),
              IsOk());
  ASSERT_THAT(Request({}), IsOk());
  Worker worker({}, world_.queue, world_.executor, world_.clock, world_.fs);
  world_.port.WatchCompactions([&] { worker.Wake(); });
  worker.Start();
  world_.executor.RunReady();
  EXPECT_EQ(Newest().state, CompactionState::kInitiated);
  world_.Abort(txn);
  world_.executor.RunReady();
  EXPECT_EQ(Newest().state, CompactionState::kReadyForCleaning);
  world_.Stop(worker);
}

TEST_F(SchedulingTest, AFailedCompactionIsRetriedWithBackoffAndWithoutAWrite) {
  Initiator initiator = MakeInitiator({.failed_threshold = 5, .failed_backoff = minutes(10)});
  initiator.Start();
  world_.executor.RunReady();
  EXPECT_THAT(Request({.type = CompactionType::kMinor}), IsOk());
  for (const int backoff : {10, 20, 40}) {
    Work({.merge = [](auto&, const auto&) { return absl::InternalError("disk hiccup"); }});
    world_.executor.Advance(minutes(backoff - 1));
    EXPECT_EQ(Newest().state, CompactionState::kFailed);
    world_.executor.Advance(minutes(2));
    EXPECT_EQ(Newest().state, CompactionState::kInitiated);
    EXPECT_EQ(Newest().type, CompactionType::kMinor);
  }
  world_.Stop(initiator);
}

TEST_F(SchedulingTest, ManyAbortedWritesStartAMajorCompaction) {  // IN-2
  StreamWithAborts();
  Initiator lenient = MakeInitiator({.aborted_count = 2});
  world_.RunOnce(lenient);
  EXPECT_THAT(world_.Compactions(), SizeIs(0));
  Initiator strict = MakeInitiator({.aborted_count = 1});
  world_.RunOnce(strict);
  ASSERT_THAT(world_.Compactions(), SizeIs(1));
  EXPECT_EQ(Newest().type, CompactionType::kMajor);
}

TEST_F(SchedulingTest, AnOldAbortedWriteStartsOneCompaction) {  // IN-2
  StreamWithAborts();
  Initiator initiator = MakeInitiator({});
  initiator.Start();
  world_.executor.Advance(hours(11));
  EXPECT_THAT(world_.Compactions(), SizeIs(0));
  world_.executor.Advance(hours(2));
  Work({});
  world_.InsertOne("t");
  world_.executor.Advance(hours(24));
  world_.Stop(initiator);
  ASSERT_THAT(world_.Compactions(), SizeIs(1));
  EXPECT_THAT(Newest().reason, HasSubstr("aborted"));
}

TEST_F(SchedulingTest, ACancelledWorkerDiscardsItsOutput) {
  ASSERT_THAT(Request({}), IsOk());
  WorkAndBeforePublishing([&] { Cancel(Newest().id); });
  EXPECT_EQ(Newest().state, CompactionState::kCancelled);
  EXPECT_THAT(world_.Names("t"), SizeIs(4));
}

TEST_F(SchedulingTest, AnInstalledHive3OutputStaysAndOlderReadersKeepTheirRows) {
  SetProperty("skep.compaction.naming", "hive3");
  const TxnId reader = world_.Open();
  world_.InsertOne("t");
  ASSERT_THAT(Request({}), IsOk());
  WorkAndBeforePublishing([&] { Cancel(Newest().id); });
  ASSERT_THAT(Request({}), IsOk());
  Work({});
  EXPECT_TRUE(Newest().nothing_to_do);
  world_.CleanOnce();
  EXPECT_THAT(world_.Rows(reader, "t"), SizeIs(4));
  world_.Abort(reader);
  world_.CleanOnce();
  EXPECT_THAT(world_.Names("t"), ElementsAre("base_0000005"));
}

TEST_F(SchedulingTest, WritesBehindAnOpenOneAreNotNothingToDo) {
  world_.CreateTable("u");
  world_.Allocate(world_.Open(), "u");
  for (const bool nothing_to_do : {true, false}) {
    world_.Enqueue("u", "", CompactionType::kMajor);
    Work({});
    EXPECT_EQ(Newest().state, CompactionState::kRefused);
    EXPECT_EQ(Newest().nothing_to_do, nothing_to_do);
    world_.InsertOne("u");
  }
  EXPECT_THAT(Newest().error, HasSubstr("write id 1 is open"));
}

TEST_F(SchedulingTest, RefusesImpossibleRebalances) {
  EXPECT_THAT(Request({.buckets = 2}), HasReason(ErrorReason::kInvalidRequest));
  EXPECT_THAT(Request({.type = CompactionType::kRebalance, .buckets = 4097}),
              HasReason(ErrorReason::kInvalidRequest));
}

TEST_F(SchedulingTest, NothingIsCompactedOnTopOfAMissedDelta) {
  const std::string delta = world_.Dir("t") + "/delta_0000002_0000002_0000";
  std::filesystem::rename(delta, world_.root / "unlisted");
  ASSERT_THAT(Request({}), IsOk());
  Work({});
  std::filesystem::rename(world_.root / "unlisted", delta);
  world_.CleanOnce();
  EXPECT_THAT(Newest().error, HasSubstr(delta));
  world_.InsertOne("t");
  ASSERT_THAT(Request({}), IsOk());
  Work({});
  EXPECT_EQ(Newest().state, CompactionState::kFailed);
  std::filesystem::remove_all(world_.Dir("t") + "/base_0000004_v0000005");
  EXPECT_THAT(world_.Rows(world_.Open(), "t"), SizeIs(5));
}

}  // namespace
}  // namespace skep::duties
