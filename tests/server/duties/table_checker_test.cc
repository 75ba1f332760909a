#include "server/duties/checks/table_checker.h"

#include <filesystem>
#include <fstream>
#include <optional>
#include <random>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/duties/checked_table.h"
#include "tests/testing/status_matchers.h"

namespace skep::duties {
namespace {

using ::skep::testing::HasReason;
using ::skep::testing::IsOk;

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
