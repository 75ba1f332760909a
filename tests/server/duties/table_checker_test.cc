#include "server/duties/checks/table_checker.h"

#include <atomic>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/duties/checks/copy_check.h"
#include "server/duties/checks/sweeper.h"
#include "server/state/table_check.h"
#include "storage/fs/forwarding_file_system.h"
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
  absl::Status Need(std::optional<Names> partitions, CheckNeed::Use use = CheckNeed::Use::kRead) {
    const CheckNeed need{table_, std::move(partitions), use};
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

TEST_F(TableCheckerTest, AnOngoingWriteWaitsOnlyForItsPartitions) {
  world_.InsertOne("p", "k=1");
  RestartOnBackup();
  EXPECT_THAT(Need(Names{"k=2"}, CheckNeed::Use::kOngoingWrite), IsOk());
  EXPECT_THAT(Need(Names{"k=1"}, CheckNeed::Use::kOngoingWrite),
              HasReason(ErrorReason::kTableAheadOfStore));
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

// The server's view of a storage that only the clients may read whole.
class DenyingFs final : public fs::ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;
  std::set<std::string> denied;
  std::atomic<int> requests = 0;  // in partitions
  std::chrono::minutes lead{0};   // of the storage's clock over the real one

  absl::StatusOr<fs::FileInfo> Stat(const std::string& path) override {
    absl::StatusOr<fs::FileInfo> info = ForwardingFileSystem::Stat(path);
    if (info.ok() && path.find(".clock") != std::string::npos) info->modified += lead;
    return info;
  }

 private:
  absl::Status CheckUse(const std::string& path, fs::PathUse /*use*/) override {
    requests += path.find("/k=") != std::string::npos ? 1 : 0;
    for (const std::string& dir : denied) {
      if (path.starts_with(dir)) return MakeError(ErrorReason::kStorageUnreadable, "denied");
    }
    return absl::OkStatus();
  }
};

// The same table with a watermark. Another system writes to it while the server is down.
class ProvisionalTableTest : public TableCheckerTest {
 protected:
  void SetUp() override {
    table_ = world_.CreateTable("p", "k int").id;
    for (int k = 1; k <= 3; ++k) world_.InsertOne("p", "k=" + std::to_string(k));
    checks_.emplace(world_, fs_);
  }

  void KillAndStart() {
    checks_->watermarks.Review(state());
    world_.executor.RunReady();
    AwaitLaterFileTimes();
    world_.port.Restart();
    checks_.emplace(world_, fs_);
    checks_->checker.SuspendTables(state());
  }

  // Also runs the next server until the table can be written.
  void Restart() {
    KillAndStart();
    checks_->checker.Begin(state(), table_);
    checks_->executor.RunOne();
    world_.executor.RunReady();
    ASSERT_TRUE(state::ProvisionalSince(Suspension()));
  }

  void AwaitLaterFileTimes() {
    const std::string path = world_.Warehouse() + "/clock";
    const auto now = [&] {
      std::ofstream(path) << "x";
      return world_.fs.Stat(path).value().modified;
    };
    for (const Timestamp before = now(); now() == before;) {
    }
  }

  std::string WriteDelta(const std::string& partition, WriteId id) {
    const std::string name = acid::DeltaDirName(acid::DirKind::kDelta, id, id, 0);
    compact::WriteAcidFile(
        world_.fs, world_.Dir("p", partition), name, {{.write_id = id.value(), .id = -1}});
    std::string dir = fs::JoinPath(world_.Dir("p", partition), name);
    for (const std::string& path : {dir, dir + "/bucket_00000"})
      std::filesystem::last_write_time(path, std::filesystem::last_write_time(path) + fs_.lead);
    return dir;
  }

  void Write(bool commits) {
    if (commits) return world_.InsertOne("p", "k=1");
    const TxnId txn = world_.Open();
    WriteDelta("k=1", world_.Allocate(txn, "p"));
    world_.Abort(txn);
  }

  void FinishCheck() {
    do {
      world_.executor.RunReady();
    } while (checks_->executor.RunOne());
  }

  void Sweep() {
    Sweeper sweeper = MakeSweeper();
    world_.RunOnce(sweeper);
  }

  Sweeper MakeSweeper(std::chrono::milliseconds interval = std::chrono::seconds(5)) {
    return {{.interval = interval,
             .aborted_retention = std::chrono::days(7),
             .quiet_interval = quiet_interval_,
             .watermarks = &checks_->watermarks},
            world_.port,
            world_.executor,
            world_.clock,
            fs_};
  }

  absl::Status Suspension() { return state().files().CheckNotSuspended(table_); }

  struct Checks {
    Checks(DutyWorld& world, fs::FileSystem& fs)
        : executor(world.clock),
          watermarks({.roots = {world.Warehouse()}, .many_partitions = 2},
                     world.executor,
                     world.clock,
                     fs),
          checker({.many_partitions = 2, .watermarks = &watermarks}, world.port, executor, fs) {}
    testing::ManualExecutor executor;
    Watermarks watermarks;
    TableChecker checker;
  };
  std::chrono::hours quiet_interval_ = std::chrono::days(7);
  DenyingFs fs_{world_.fs};
  std::optional<Checks> checks_;
};

TEST_F(ProvisionalTableTest, OnlyAForeignDeltaSuspendsItAndIsNeverRemoved) {
  for (unsigned seed = 0; seed < 24; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    std::string foreign;
    for (unsigned starts = 1 + random() % 3; starts > 0; --starts) {
      if (foreign.empty() && random() % 2 == 0)
        foreign = WriteDelta(random() % 2 == 0 ? "k=2" : "k=9", world_.Table("p").next_write_id);
      ASSERT_NO_FATAL_FAILURE(Restart());
      for (unsigned writes = random() % 3; writes > 0; --writes) Write(random() % 2 == 0);
    }
    if (random() % 2 == 0) {
      FinishCheck();
      EXPECT_EQ(Suspension().ok(), foreign.empty());
    }
    Sweep();
    if (!foreign.empty()) {
      EXPECT_THAT(Suspension(), HasReason(ErrorReason::kTableAheadOfStore));
      EXPECT_EQ(MetadataOf(Suspension())["path"], foreign);
      EXPECT_GT(std::filesystem::remove_all(foreign), 0);
      Sweep();
    }
    ASSERT_THAT(Suspension(), IsOk());
  }
}

TEST_F(ProvisionalTableTest, AForeignDeltaIsFoundOnceItsDirectoryCanBeListed) {
  for (unsigned seed = 0; seed < 24; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    std::string foreign;
    for (unsigned starts = 1 + random() % 3; starts > 0; --starts) {
      fs_.denied = {world_.Dir("p", random() % 2 == 0 ? "k=2" : "")};
      if (foreign.empty() && random() % 2 == 0)
        foreign = WriteDelta("k=2", world_.Table("p").next_write_id);
      KillAndStart();
      if (random() % 2 == 0) {
        checks_->checker.Begin(state(), table_);
        FinishCheck();
      } else {
        Sweep();
      }
      ASSERT_THAT(Suspension(), IsOk());
      for (unsigned writes = random() % 3; writes > 0; --writes) Write(random() % 2 == 0);
    }
    fs_.denied.clear();
    if (random() % 2 == 0) fs_.denied = {world_.Dir("p", "k=3")};
    Sweep();
    if (!foreign.empty()) {
      EXPECT_EQ(MetadataOf(Suspension())["path"], foreign);
      EXPECT_GT(std::filesystem::remove_all(foreign), 0);
      Sweep();
    }
    ASSERT_THAT(Suspension(), IsOk());
  }
}

// Another system writes while the server runs and has no reason to list the table.
class QuietTableTest : public ProvisionalTableTest {
 protected:
  void Wait(unsigned minutes) {
    for (unsigned waited = 0; waited < minutes; waited += 10) {
      fs_.lead += kStep;
      state().ExtendLeases(kStep);
      world_.executor.Advance(kStep);
    }
  }

  // Without a list of files, a commit would have the table listed.
  void CommitWithFiles(unsigned count) {
    for (; count > 0 && Suspension().ok(); --count) {
      const state::CommitTxn commit{world_.Open(), {{.table = NameOf("p"), .files_listed = true}}};
      world_.Allocate(commit.txn, "p");
      EXPECT_THAT(world_.port.Do([&](state::State& s, state::Now now, state::Unit& unit) {
        return s.Commit(commit, now, unit).status();
      }),
                  IsOk());
      Wait(random_() % 150);
    }
  }

  absl::Status CheckAsReader(const std::string& partition) {
    const state::TableView view = state().catalog().View(table_).value();
    const FileRecord record = state().files().RecordOf(table_, partition).value();
    EXPECT_LE(record.issued.early.size(), 4);
    return AuditPartition(fs_, view, record, AuditMode::kRecord).value().foreign;
  }

  static constexpr std::chrono::minutes kStep{10};
  std::mt19937 random_;
  RunInLoop run_ = [this](const auto& command) { return world_.port.Do(command); };
};

TEST_F(QuietTableTest, AForeignDeltaIsNotTakenForALaterWriteWithItsId) {
  for (unsigned seed = 0; seed < 24; ++seed) {
    SCOPED_TRACE(seed);
    random_.seed(seed);
    Sweeper sweeper = MakeSweeper(kStep);
    sweeper.Start();
    Wait(10);
    CommitWithFiles(random_() % 8);
    const std::string partition = random_() % 3 == 0 ? "k=9" : "k=2";
    const unsigned commits = random_() % 4;
    const WriteId id(world_.Table("p").next_write_id.value() + commits);
    const std::string foreign = seed % 4 == 0 ? "" : WriteDelta(partition, id);
    Wait(80);
    CommitWithFiles(commits);
    EXPECT_THAT(Suspension(), IsOk());
    if (random_() % 4 == 0) world_.port.Restart();  // a takeover, which checks nothing first
    const TxnId txn = world_.Open();
    const std::string own = WriteDelta("k=1", world_.Allocate(txn, "p"));
    CommitWithFiles(random_() % 8);
    if (random_() % 3 == 0 && Suspension().ok()) {
      Write(/*commits=*/false);  // has the table listed while `txn` is open
      Wait(10);
    }
    world_.Stop(sweeper);
    if (random_() % 2 == 0) world_.port.Restart();
    const bool engine_commits = random_() % 2 == 0 && Suspension().ok();
    if (engine_commits) {
      EXPECT_THAT(world_.Commit(txn), IsOk());
    } else {
      world_.Abort(txn);
    }
    EXPECT_THAT(CheckAsReader("k=1"), IsOk());
    EXPECT_EQ(MetadataOf(CheckAsReader(partition))["path"], foreign);
    Sweep();
    EXPECT_EQ(MetadataOf(Suspension())["path"], foreign);
    KillAndStart();
    Sweep();
    EXPECT_EQ(MetadataOf(Suspension())["path"], foreign);
    if (!foreign.empty()) EXPECT_GT(std::filesystem::remove_all(foreign), 0);
    Sweep();
    ASSERT_THAT(Suspension(), IsOk());
    EXPECT_EQ(std::filesystem::exists(own), engine_commits);
  }
}

TEST_F(QuietTableTest, AForeignPartitionIsFoundAfterAWriteThatListsItsFiles) {
  Sweeper sweeper = MakeSweeper(kStep);
  sweeper.Start();
  Wait(10);
  const std::string foreign = WriteDelta("k=9", world_.Table("p").next_write_id);
  Wait(80);
  CommitWithFiles(3);
  world_.Stop(sweeper);
  Sweep();
  EXPECT_EQ(MetadataOf(Suspension())["path"], foreign);
}

TEST_F(QuietTableTest, AStalledSweeperDoesNotHideAForeignDelta) {
  Sweeper sweeper = MakeSweeper(kStep);
  sweeper.Start();
  Wait(10);
  world_.Stop(sweeper);
  Wait(60);
  const std::string foreign = WriteDelta("k=2", world_.Table("p").next_write_id);
  Wait(10);
  Write(/*commits=*/false);
  Sweep();
  EXPECT_EQ(MetadataOf(Suspension())["path"], foreign);
}

TEST_F(QuietTableTest, AForeignDeltaIsFoundBeforeACopy) {
  for (unsigned seed = 0; seed < 16; ++seed) {
    SCOPED_TRACE(seed);
    random_.seed(seed);
    Sweeper sweeper = MakeSweeper(kStep);
    sweeper.Start();
    Wait(10);
    const std::string partition = random_() % 3 == 0 ? "k=9" : "k=2";
    const std::string foreign =
        seed % 4 == 0 ? "" : WriteDelta(partition, world_.Table("p").next_write_id);
    Wait(80);
    world_.Stop(sweeper);
    for (unsigned writes = random_() % 3; writes > 0; --writes) {
      const TxnId txn = world_.Open();
      WriteDelta("k=1", world_.Allocate(txn, "p"));
      if (random_() % 2 == 0) {
        EXPECT_THAT(world_.Commit(txn), IsOk());
      } else {
        world_.Abort(txn);
      }
    }
    if (random_() % 2 == 0) fs_.denied = {world_.Dir("p", "k=3")};
    const absl::Status found =
        CheckBeforeCopy(fs_, world_.Table("p"), run_, [] { return false; }).status();
    EXPECT_EQ(MetadataOf(found)["path"], foreign);
    EXPECT_EQ(Suspension(), found);
    fs_.denied.clear();
    std::filesystem::remove_all(foreign);
  }
}

TEST_F(QuietTableTest, AMoveIsToldToWaitAndItsRetriesShareOneListing) {
  MoveChecker moves(run_, checks_->watermarks, checks_->executor, fs_);
  const auto attempt = [&, mover = world_.Open()] {
    return moves.Await(*moves.Begin(state(), world_.Table("p"), mover), world_.Dir("p", ""), {});
  };
  EXPECT_THAT(attempt(), HasReason(ErrorReason::kStoreBusy));
  EXPECT_THAT(MessageOf(attempt()), ::testing::HasSubstr("--timeout"));
  FinishCheck();
  EXPECT_THAT(attempt(), IsOk());
  EXPECT_EQ(fs_.requests, 3);
}

TEST_F(QuietTableTest, TheCopyOfAnUnlistedDeltaIsOlderThanItsWriteId) {
  MoveChecker moves(run_, checks_->watermarks, checks_->executor, fs_);
  fs_.denied = {world_.Dir("p", "k=2")};
  const auto check = moves.Begin(state(), world_.Table("p"), world_.Open());
  FinishCheck();
  const std::string copied = WriteDelta("k=2", world_.Table("p").next_write_id);
  AwaitLaterFileTimes();
  ASSERT_THAT(moves.Await(*check, world_.Dir("p", ""), {}), IsOk());
  fs_.denied.clear();
  Write(/*commits=*/false);
  Sweep();
  EXPECT_EQ(MetadataOf(Suspension())["path"], copied);
}

TEST_F(QuietTableTest, AClockThatCannotBeReadGoesOnFromItsLastReading) {
  const auto read = [&] { return checks_->watermarks.ReadStorageClocks().at(world_.Warehouse()); };
  const Timestamp first = read();
  Wait(60);
  fs_.denied = {world_.Warehouse()};
  EXPECT_EQ(read(), first + std::chrono::hours(1));
}

TEST_F(QuietTableTest, HourlyListingsJudgeNoWriteByItsAge) {
  for (const int hours : {24, 1}) {
    quiet_interval_ = std::chrono::hours(hours);
    Sweeper sweeper = MakeSweeper(kStep);
    sweeper.Start();
    Wait(10);
    world_.Stop(sweeper);
  }
  Wait(70);
  world_.InsertOne("p", "k=1");  // with a clock that is behind
  Sweep();
  EXPECT_THAT(Suspension(), IsOk());
}

TEST_F(QuietTableTest, TheLastRunsTimeDoesNotReplaceThatOfTheStart) {
  Sweeper sweeper = MakeSweeper(kStep);
  sweeper.Start();
  Wait(10);
  world_.Stop(sweeper);
  const std::string foreign = WriteDelta("k=2", world_.Table("p").next_write_id);
  fs_.denied = {world_.Dir("p", "k=2")};
  KillAndStart();
  Sweep();
  Write(/*commits=*/false);
  fs_.denied.clear();
  Sweep();
  EXPECT_EQ(MetadataOf(Suspension())["path"], foreign);
}

TEST_F(QuietTableTest, PeriodsDoNotPileUpWhileItCannotBeListed) {
  fs_.denied = {world_.Dir("p", "k=2")};
  Sweeper sweeper = MakeSweeper(kStep);
  sweeper.Start();
  for (int hours = 0; hours < 40; ++hours) {
    Wait(60);
    Write(/*commits=*/false);
  }
  world_.Stop(sweeper);
  EXPECT_THAT(state().files().IssuedIds(table_).early, ::testing::SizeIs(32));
}

TEST_F(QuietTableTest, ARecordedWriteIsNotJudgedByItsAge) {
  Sweeper sweeper = MakeSweeper(kStep);
  sweeper.Start();
  Wait(130);
  world_.Stop(sweeper);
  world_.InsertOne("p", "k=1");  // with a clock that is two hours behind
  ASSERT_THAT(CheckAsReader("k=1"), HasReason(ErrorReason::kTableAheadOfStore));
  const std::string name = acid::DeltaDirName(acid::DirKind::kDelta, WriteId(4), WriteId(4), 0);
  const std::string file = name + "/bucket_00000";
  const int64_t size = fs_.Stat(fs::JoinPath(world_.Dir("p", "k=1"), file)).value().size;
  ASSERT_THAT(world_.port.Do([&](state::State& s, state::Now now, state::Unit& unit) {
    s.files().UpdateRecord({.table = table_, .partition = "k=1", .put = {{file, size}}}, now, unit);
    return absl::OkStatus();
  }),
              IsOk());
  Sweep();
  EXPECT_THAT(Suspension(), IsOk());
}

// A foreign delta has the id of an aborted write, and the check could not see it.
class UnlistedPartitionTest : public ProvisionalTableTest {
 protected:
  void SetUp() override {
    ProvisionalTableTest::SetUp();
    world_.InsertOne("p", "k=2");
    foreign_ = WriteDelta("k=2", WriteId(5));
    fs_.denied = {world_.Dir("p", "k=2")};
    KillAndStart();
    Sweep();
    Write(/*commits=*/false);
  }

  std::string foreign_;
};

TEST_F(UnlistedPartitionTest, NoCompactionHidesTheDelta) {
  const CompactionId id = world_.Enqueue("p", "k=2", CompactionType::kMajor);
  world_.WorkOnce();
  EXPECT_EQ(world_.Compaction(id).state, CompactionState::kFailed);
  EXPECT_THAT(world_.Compaction(id).error, ::testing::HasSubstr(foreign_));
}

TEST_F(UnlistedPartitionTest, TheCleanerKeepsTheDelta) {
  const CompactionId id = world_.Enqueue("p", "k=2", CompactionType::kMajor);
  // The worker of an earlier release overlooks it.
  const std::string hidden = world_.Dir("p", "k=2") + "/_hidden";
  std::filesystem::rename(foreign_, hidden);
  world_.WorkOnce();
  std::filesystem::rename(hidden, foreign_);
  world_.CleanOnce();
  EXPECT_THAT(world_.Compaction(id).error, ::testing::HasSubstr("is ahead of the store"));
  EXPECT_THAT(Suspension(), HasReason(ErrorReason::kTableAheadOfStore));
  EXPECT_TRUE(std::filesystem::exists(foreign_));
}

TEST_F(UnlistedPartitionTest, ADeltaThatCannotBeDatedIsLookedAtAgain) {
  fs_.denied = {foreign_};
  Sweep();
  EXPECT_THAT(Suspension(), IsOk());
  fs_.denied.clear();
  Sweep();
  EXPECT_EQ(MetadataOf(Suspension())["path"], foreign_);
}

TEST_F(UnlistedPartitionTest, TheSweeperOnlyRetriesTheRefusedDirectory) {
  Sweeper sweeper = MakeSweeper();
  sweeper.Start();
  world_.executor.Advance(std::chrono::seconds(1));
  fs_.requests = 0;
  world_.executor.Advance(std::chrono::seconds(5));
  EXPECT_EQ(fs_.requests, 1);
  fs_.denied.clear();
  world_.executor.Advance(std::chrono::seconds(5));
  EXPECT_EQ(MetadataOf(Suspension())["path"], foreign_);
  world_.Stop(sweeper);
}

TEST_F(ProvisionalTableTest, APartitionIsCheckedBeforeItsFirstUse) {
  Restart();
  const auto is_met = [&](const CheckNeed& need) {
    return checks_->checker.Verdict(state(), need).ok();
  };
  EXPECT_TRUE(is_met({table_, Names(), CheckNeed::Use::kNewWrite}));
  EXPECT_FALSE(is_met({table_, Names{"k=9"}, CheckNeed::Use::kNewWrite}));
  EXPECT_FALSE(is_met({table_, Names()}));
  EXPECT_FALSE(is_met({table_}));
}

TEST_F(ProvisionalTableTest, AWriterThatDeclaresNoPartitionsWaitsForTheCheck) {
  Restart();
  EXPECT_THAT(TryToGetWriteId(), HasReason(ErrorReason::kStoreBusy));
  FinishCheck();
  EXPECT_THAT(TryToGetWriteId(), IsOk());
}

TEST_F(ProvisionalTableTest, EarlyWriteIdsAreKeptUntilAWholeSweep) {
  Restart();
  Write(/*commits=*/true);
  Write(/*commits=*/true);
  Restart();
  EXPECT_THAT(state().files().IssuedIds(table_).early, ::testing::ElementsAre(::testing::Key(4)));
  Sweep();
  Restart();
  EXPECT_THAT(state().files().IssuedIds(table_).early, ::testing::IsEmpty());
}

TEST_F(ProvisionalTableTest, TheErrorForALaterIdAlsoWarnsOfTheReusedOne) {
  WriteDelta("k=2", WriteId(4));
  WriteDelta("k=2", WriteId(5));
  Restart();
  Write(/*commits=*/false);
  FinishCheck();
  EXPECT_THAT(MessageOf(Suspension()), ::testing::HasSubstr("has issued write ids from 4 since"));
}

TEST_F(ProvisionalTableTest, CompactionWaitsForTheCheck) {
  world_.InsertOne("p", "k=1");
  const CompactionId id = world_.Enqueue("p", "k=1", CompactionType::kMajor);
  Restart();
  world_.WorkOnce();
  EXPECT_EQ(world_.Compaction(id).state, CompactionState::kInitiated);
  FinishCheck();
  world_.WorkOnce();
  EXPECT_EQ(world_.Compaction(id).state, CompactionState::kReadyForCleaning);
}

TEST_F(ProvisionalTableTest, AnOldFileIsForeignUnlessItWasLoaded) {
  for (const bool is_loaded : {true, false}) {
    const std::string old = world_.Warehouse() + "/old";
    std::ofstream(old) << "rows";
    Restart();
    const std::string delta = WriteDelta("k=1", world_.Allocate(world_.Open(), "p"));
    std::filesystem::rename(old, delta + (is_loaded ? "/000000_0" : "/bucket_00001"));
    FinishCheck();
    EXPECT_EQ(Suspension().ok(), is_loaded) << Suspension();
    if (is_loaded) continue;
    std::filesystem::last_write_time(delta + "/bucket_00001",
                                     std::filesystem::last_write_time(delta));
    Sweep();
    EXPECT_THAT(Suspension(), IsOk());
  }
}

}  // namespace
}  // namespace skep::duties
