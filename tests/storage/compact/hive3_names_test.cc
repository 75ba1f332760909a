#include <string>
#include <vector>

#include "tests/storage/compact/generated_table.h"

namespace skep::compact {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class Hive3NamesTest : public GeneratedTableTest {
 protected:
  CompactionRequest Hive3(CompactionType type, const std::string& write_ids) const {
    CompactionRequest request = Request(type, write_ids);
    request.naming = OutputNaming::kHive3;
    return request;
  }

  CompactionResult Compact(CompactionType type, const std::string& write_ids) {
    return RunCompaction(posix_, Hive3(type, write_ids)).value();
  }
};

TEST_F(Hive3NamesTest, RunsAMinorWithBothKindsOfDeltaAsAMajor) {
  WriteWorkedExample(posix_, root_.path());
  const CompactionResult result = Compact(CompactionType::kMinor, "3:::");
  EXPECT_EQ(result.plan.type, CompactionType::kMajor);
  EXPECT_THAT(result.plan.because, HasSubstr("cannot be installed atomically"));
  EXPECT_THAT(result.outputs, ElementsAre("base_0000003"));
  EXPECT_EQ(fs::ReadSmallFile(posix_, root_ / "base_0000003/_metadata_acid", 100).value(),
            R"({"thisFileVersion":"0","dataFormat":"compacted","skepTxn":"9"})");
}

TEST_F(Hive3NamesTest, LeavesNoVisibilitySuffixBehind) {
  Write("base_0000001_v0000005", Numbered(1, 2));
  Write("delta_2_2", Numbered(2, 2));
  Write("delta_3_3", Numbered(3, 2));
  EXPECT_EQ(PlanCompaction(posix_, Hive3(CompactionType::kMinor, "3:::")).value().base,
            "base_0000003");
  EXPECT_THAT(Compact(CompactionType::kMajor, "1:::").outputs, ElementsAre("base_0000001"));
  EXPECT_EQ(Compact(CompactionType::kMajor, "1:::").plan.outcome, PlanOutcome::kCleanOnly);
  EXPECT_THAT(Compact(CompactionType::kMinor, "3:::").outputs,
              ElementsAre("delta_0000002_0000003"));
}

TEST_F(Hive3NamesTest, AvoidsTheNameOfAnAbortedOverwrite) {
  WriteWorkedExample(posix_, root_.path());
  Write("base_0000004", Numbered(4, 1));
  EXPECT_THAT(Compact(CompactionType::kMajor, "4:::4").outputs, ElementsAre("base_0000003"));
}

TEST_F(Hive3NamesTest, WaitsForTheCleanerIfTheNameIsTaken) {
  Write("base_0000001", Numbered(1, 1));
  Write("base_0000001_v0000005", Numbered(1, 1));
  const Plan plan = Compact(CompactionType::kMajor, "1:::").plan;
  EXPECT_EQ(plan.outcome, PlanOutcome::kCleanOnly);
  EXPECT_THAT(plan.because, HasSubstr("base_0000001 has the output's name"));
}

TEST_F(Hive3NamesTest, RefusesARebalance) {
  WriteWorkedExample(posix_, root_.path());
  EXPECT_THAT(RunCompaction(posix_, Hive3(CompactionType::kRebalance, "3:::")),
              testing::HasReason(ErrorReason::kNotSupported));
}

TEST_F(Hive3NamesTest, TheLoserOfARaceLeavesTheWinnersOutput) {
  WriteWorkedExample(posix_, root_.path());
  CompactionRequest loser = Hive3(CompactionType::kMajor, "3:::");
  loser.txn = TxnId(8);
  loser.at_step = [&](std::string_view step) {
    if (step == kStepVerified) Compact(CompactionType::kMajor, "3:::");
  };
  EXPECT_FALSE(RunCompaction(posix_, loser).ok());
  EXPECT_EQ(table::ListDirectory(posix_, root_.path()).value().dirs.at(0).compactor, TxnId(9));
  EXPECT_EQ(TailOf("base_0000003").rows, 1U);
}

}  // namespace
}  // namespace skep::compact
