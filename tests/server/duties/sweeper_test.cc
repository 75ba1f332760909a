#include "server/duties/checks/sweeper.h"

#include <chrono>
#include <filesystem>
#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/duties/checks/table_checker.h"
#include "storage/fs/forwarding_file_system.h"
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

class SweeperTest : public ::testing::Test {
 protected:
  void SetUp() override {
    world_.CreateTable("t");
    world_.InsertOne("t");
  }

  void SweepFor(std::chrono::milliseconds time, Sweeper::Options options = {}) {
    options.interval = minutes(10);
    Sweeper sweeper(options, world_.port, world_.executor, world_.clock, world_.fs);
    sweeper.Start();
    world_.executor.RunReady();
    world_.executor.Advance(time);
    world_.Stop(sweeper);
  }

  void AbortOneWrite(const std::string& table, const std::string& partition = "") {
    const TxnId txn = world_.Open();
    const WriteId id = world_.Allocate(txn, table);
    compact::WriteAcidFile(world_.fs,
                           world_.Dir(table, partition),
                           acid::DeltaDirName(acid::DirKind::kDelta, id, id, 0),
                           {{.write_id = id.value(), .id = -1}});
    world_.Abort(txn);
  }

  void RestartOn(const StoredState& store, bool asked = true) {
    world_.port.stored() = store;
    world_.port.Restart();
    State& state = world_.port.state();
    TableChecker checker({}, world_.port, world_.executor, world_.fs);
    checker.SuspendTables(state);
    if (!asked) return;
    for (const state::SweepTarget& table : state.files().SweepTargets())
      checker.Begin(state, table.id);
    world_.executor.RunReady();
  }

  absl::Status TryToWrite(const std::string& table) {
    const TxnId txn = world_.Open();
    return world_.port.Do([&](State& s, Now now, Unit& unit) {
      return s.Allocate({NameOf(table), {txn}}, now, unit).status();
    });
  }

  state::TableView ViewOf(const std::string& table) {
    return *world_.port.state().catalog().View(world_.Table(table).id);
  }

  DutyWorld world_;
};

TEST_F(SweeperTest, RemovesAbortedWritesAndForgetsThemAfterTheRetention) {
  AbortOneWrite("t");
  SweepFor(hours(23));
  EXPECT_THAT(world_.Names("t"), ElementsAre("delta_0000001_0000001_0000"));
  EXPECT_EQ(ViewOf("t").write_ids.ids.aborted, IdSet({2}));
  SweepFor(hours(25));
  EXPECT_TRUE(ViewOf("t").write_ids.ids.aborted.empty());
  EXPECT_THAT(world_.Rows(world_.Open(), "t"), SizeIs(1));
  EXPECT_THAT(world_.Compactions(), SizeIs(0));
}

TEST_F(SweeperTest, RemembersAnIdWhoseDirectoryCannotBeRemoved) {
  for (int i = 0; i < 3; ++i) AbortOneWrite("t");
  const std::string note = world_.Dir("t") + "/delta_0000003_0000003_0000/notes.txt";
  ASSERT_THAT(fs::WriteSmallFile(world_.fs, note, "mine"), IsOk());
  SweepFor(hours(50));
  EXPECT_TRUE(std::filesystem::exists(note));
  EXPECT_EQ(ViewOf("t").write_ids.ids.aborted, IdSet({3}));
}

TEST_F(SweeperTest, FindsAbortedWritesInUndeclaredPartitions) {
  world_.CreateTable("p", "k int");
  world_.InsertOne("p", "k=1");
  AbortOneWrite("p", "k=2");
  SweepFor(hours(25));
  EXPECT_THAT(world_.Names("p", "k=2"), SizeIs(0));
  EXPECT_TRUE(ViewOf("p").write_ids.ids.aborted.empty());
}

TEST_F(SweeperTest, ForgetsNothingOnAnEmptyMountPoint) {
  AbortOneWrite("t");
  std::filesystem::rename(world_.Dir("t"), world_.root / "away");
  std::filesystem::create_directory(world_.Dir("t"));
  SweepFor(hours(50));
  EXPECT_EQ(ViewOf("t").write_ids.ids.aborted, IdSet({2}));
}

TEST_F(SweeperTest, ForgetsNothingWhileAPartitionIsAnEmptyMountPoint) {
  world_.CreateTable("p", "k int");
  world_.InsertOne("p", "k=1");
  world_.InsertOne("p", "k=2");
  AbortOneWrite("p", "k=2");
  std::filesystem::rename(world_.Dir("p", "k=2"), world_.root / "away");
  std::filesystem::create_directory(world_.Dir("p", "k=2"));
  SweepFor(hours(50));
  EXPECT_EQ(ViewOf("p").write_ids.ids.aborted, IdSet({3}));
}

TEST_F(SweeperTest, ChecksAnEmptyMountPointOnceItFills) {
  const StoredState backup = world_.port.stored();
  world_.InsertOne("t");
  std::filesystem::rename(world_.Dir("t"), world_.root / "away");
  std::filesystem::create_directory(world_.Dir("t"));
  RestartOn(backup);
  world_.executor.PostAt(world_.clock.MonoNow() + minutes(1),
                         [&] { std::filesystem::rename(world_.root / "away", world_.Dir("t")); });
  SweepFor(minutes(11));
  EXPECT_THAT(TryToWrite("t"), HasReason(ErrorReason::kTableAheadOfStore));
}

TEST_F(SweeperTest, HonorsNoCleanup) {
  world_.CreateTable("kept", "", {{"NO_CLEANUP", "true"}});
  AbortOneWrite("kept");
  SweepFor(hours(50));
  EXPECT_THAT(world_.Names("kept"), SizeIs(1));
  EXPECT_EQ(ViewOf("kept").write_ids.ids.aborted, IdSet({1}));
}

TEST_F(SweeperTest, ExpiresTheTrash) {
  AbortOneWrite("t");
  SweepFor(hours(4), {.trash_retention = hours(5)});
  EXPECT_THAT(world_.Names("t"), ElementsAre(".skep-trash", "delta_0000001_0000001_0000"));
  SweepFor(hours(2), {.trash_retention = hours(5)});
  EXPECT_THAT(world_.Names("t"), SizeIs(1));
}

TEST_F(SweeperTest, UnlistsAbortedTransactionsButKeepsTheirOutcomeAndCompactions) {
  world_.Enqueue("t", "", CompactionType::kMajor);
  const TxnId compactor = world_.port.Do([](State& s, Now now, Unit& unit) {
    return s.compactions().Claim({"w"}, now, unit).value()->row.txn;
  });
  world_.Abort(compactor);
  TxnId aborted;
  for (int i = 0; i < 250; ++i) {
    aborted = world_.Open();
    world_.Abort(aborted);
    ASSERT_THAT(world_.Commit(world_.Open()), IsOk());
  }
  const TxnId still_open = world_.Open();
  SweepFor(minutes(0));
  world_.Abort(still_open);
  for (int start = 0; start < 2; ++start) {
    EXPECT_EQ(ViewOf("t").txns.ids->aborted, IdSet({compactor.value(), still_open.value()}));
    EXPECT_THAT(world_.Commit(aborted), HasReason(ErrorReason::kTxnAborted));
    world_.port.Restart();
  }
}

TEST_F(SweeperTest, SuspendsOnlyTheTableWithUnknownWriteIds) {
  world_.CreateTable("p", "k int");
  const StoredState backup = world_.port.stored();
  world_.InsertOne("p", "k=1");
  RestartOn(backup);
  EXPECT_THAT(TryToWrite("p"), HasReason(ErrorReason::kTableAheadOfStore));
  EXPECT_THAT(world_.Rows(world_.Open(), "p"), ElementsAre(HasSubstr("skepctl repair sales.p")));
  EXPECT_THAT(TryToWrite("t"), IsOk());
  std::filesystem::remove_all(world_.Dir("p", "k=1"));
  SweepFor(minutes(0));
  EXPECT_THAT(TryToWrite("p"), IsOk());
}

TEST_F(SweeperTest, KeepsTheOnlyBaseWhenTheStoreForgotItsCommit) {
  world_.InsertOne("t");
  std::vector<StoredState> backups = {world_.port.stored()};
  world_.Enqueue("t", "", CompactionType::kMajor);
  Worker::Options options;
  options.at_step = [&](std::string_view step) {
    if (step == compact::kStepPlanned) backups.push_back(world_.port.stored());
  };
  Worker worker(options, world_.queue, world_.executor, world_.clock, world_.fs);
  world_.RunOnce(worker);
  world_.CleanOnce();
  ASSERT_THAT(backups, SizeIs(2));
  for (const StoredState& backup : backups) {
    RestartOn(backup);
    for (int start = 0; start < 2; ++start) {  // by the second, the base's transaction has aborted
      EXPECT_THAT(TryToWrite("t"), HasReason(ErrorReason::kTableAheadOfStore));
      SweepFor(hours(2));
      world_.WorkOnce();
      world_.CleanOnce();
      EXPECT_THAT(world_.Names("t"), ElementsAre("base_0000002_v0000003"));
      RestartOn(world_.port.stored());
    }
  }
}

TEST_F(SweeperTest, ChecksATableThatIsMountedLate) {
  const StoredState backup = world_.port.stored();
  world_.InsertOne("t");
  std::filesystem::rename(world_.Warehouse(), world_.root / "away");
  RestartOn(backup);
  std::filesystem::rename(world_.root / "away", world_.Warehouse());
  EXPECT_THAT(TryToWrite("t"), HasReason(ErrorReason::kMalformedDirectory));
  SweepFor(minutes(0), {.clean = false});
  EXPECT_THAT(TryToWrite("t"), HasReason(ErrorReason::kTableAheadOfStore));
}

TEST_F(SweeperTest, ChecksWhatNobodyAsksFor) {
  RestartOn(world_.port.stored(), /*asked=*/false);
  EXPECT_TRUE(absl::IsUnavailable(TryToWrite("t")));
  SweepFor(minutes(0));
  EXPECT_THAT(TryToWrite("t"), IsOk());
}

class RequestCounter final : public fs::ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;
  int requests = 0;

 private:
  absl::StatusOr<Route> RouteOf(const std::string& path) override {
    requests += path.find("/k=") != std::string::npos ? 1 : 0;
    return ForwardingFileSystem::RouteOf(path);
  }
};

// One sweeper runs throughout.
class QuietSweepTest : public SweeperTest {
 protected:
  void SetUp() override {
    world_.CreateTable("p", "k int");
    for (const char* partition : {"k=0", "k=1", "k=2"}) world_.InsertOne("p", partition);
    sweeper_.Start();
    world_.executor.Advance(hours(2));
  }
  void TearDown() override { world_.Stop(sweeper_); }

  int RequestsIn(hours time) {
    counter_.requests = 0;
    world_.executor.Advance(time);
    return counter_.requests;
  }
  std::set<std::string> Damaged() {
    return world_.port.state().files().DamagedPartitions(world_.Table("p").id);
  }
  void LoseFirstDelta(const std::string& partition) {
    std::filesystem::remove_all(world_.Dir("p", partition) + "/" +
                                world_.Names("p", partition).front());
  }

  RequestCounter counter_{world_.fs};
  Sweeper sweeper_{{.interval = minutes(10), .trash_retention = hours(24)},
                   world_.port,
                   world_.executor,
                   world_.clock,
                   counter_};
};

TEST_F(QuietSweepTest, ListsAQuietPartitionOncePerInterval) {
  LoseFirstDelta("k=1");
  EXPECT_EQ(RequestsIn(hours(7 * 24 - 3)), 0);
  EXPECT_GT(RequestsIn(hours(2)), 0);
  EXPECT_THAT(Damaged(), ElementsAre("k=1"));
}

TEST_F(QuietSweepTest, VerifiesAWrittenPartitionWithinAnHour) {
  world_.InsertOne("p", "k=2");
  world_.executor.Advance(minutes(15));
  LoseFirstDelta("k=1");
  LoseFirstDelta("k=2");
  world_.executor.Advance(hours(1));
  EXPECT_THAT(Damaged(), ElementsAre("k=2"));
}

TEST_F(QuietSweepTest, LeavesNothingBehindInAnyOrderAndFallsQuiet) {
  std::mt19937 chance(1);
  for (int round = 0; round < 12; ++round) {
    for (int step = 0; step < 3; ++step) {
      const std::string partition = "k=" + std::to_string(chance() % 3);
      if (chance() % 6 == 0) AbortOneWrite("p", partition);
      world_.InsertOne("p", partition);
      world_.executor.Advance(minutes(chance() % 300));
      world_.Enqueue("p", partition, CompactionType::kMajor);
      world_.WorkOnce();
      world_.executor.Advance(minutes(chance() % 300));
      Cleaner cleaner({.use_trash = true}, world_.port, world_.executor, world_.clock, world_.fs);
      world_.RunOnce(cleaner);
      ASSERT_THAT(world_.Names("p", partition), ::testing::Contains(".skep-trash"));
    }
    world_.executor.Advance(hours(26));
    for (const char* partition : {"k=0", "k=1", "k=2"})
      ASSERT_THAT(world_.Names("p", partition), SizeIs(1)) << round;
  }
  world_.executor.Advance(hours(50));
  EXPECT_TRUE(ViewOf("p").write_ids.ids.aborted.empty());
  EXPECT_EQ(std::min(RequestsIn(hours(48)), RequestsIn(hours(48))),
            0);  // one may have the weekly check
}

}  // namespace
}  // namespace skep::duties
