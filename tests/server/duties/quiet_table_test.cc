#include <chrono>
#include <filesystem>
#include <random>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/duties/checks/copy_check.h"
#include "tests/server/duties/checked_table.h"
#include "tests/testing/status_matchers.h"

namespace skep::duties {
namespace {

using ::skep::testing::HasReason;
using ::skep::testing::IsOk;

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

}  // namespace
}  // namespace skep::duties
