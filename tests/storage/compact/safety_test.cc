// The checks that keep a compaction from losing rows or values.

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <arrow/scalar.h>

#include "storage/format/vocabulary.h"
#include "storage/table/record/manifest.h"
#include "tests/storage/compact/generated_table.h"

namespace skep::compact {
namespace {

using ::testing::ElementsAre;
using testing::HasReason;
using ::testing::HasSubstr;
using ::testing::Key;

using SafetyTest = GeneratedTableTest;

TEST_F(SafetyTest, RefusesAnOutputWithOtherRowIds) {
  WriteWorkedExample(posix_, root_.path());
  // The right one is {.write_id = 2}.
  const std::vector<std::vector<TestEvent>> wrong_outputs = {
      {},
      {{.write_id = 1}},
      {{.write_id = 2, .row_id = 1}},
      {{.write_id = 2, .bucket = acid::EncodeBucket(0, 1)}},
      {{.write_id = 2, .current_write_id = 3}},
      {{.write_id = 1}, {.write_id = 2}}};
  for (const std::vector<TestEvent>& events : wrong_outputs) {
    CompactionRequest request = Request(CompactionType::kMajor, "3:::");
    request.at_step = [&](std::string_view step) {
      if (step != kStepSealed) return;
      const std::string output = ".skep-tmp-9/base_0000003";
      EXPECT_TRUE(std::filesystem::remove(root_ / (output + "/bucket_00000")));
      Write(output, events);
    };
    EXPECT_THAT(RunCompaction(posix_, request), HasReason(ErrorReason::kInternal));
    EXPECT_EQ(NamesIn(root_.path()).size(), 4U);
  }
}

TEST_F(SafetyTest, DropsAColumnOnlyIfItHasNoValues) {
  Write("delta_1_1", {{.write_id = 1, .id = 1}});
  Write("delta_2_2", {{.write_id = 2, .id = 2}});
  Write("delta_3_3", Numbered(3, 1));
  for (const CompactionType type : {CompactionType::kMajor, CompactionType::kMinor}) {
    CompactionRequest request = Request(type, "3:::");
    request.columns.pop_back();
    const absl::Status refusal = RunCompaction(posix_, request).status();
    ASSERT_THAT(refusal, HasReason(ErrorReason::kNotSupported));
    EXPECT_EQ(MetadataOf(refusal).at("column"), "status");
    EXPECT_EQ(MetadataOf(refusal).at("path"), root_ / "delta_3_3/bucket_00000");
    request.write_ids = testing::WriteIds("2:::");
    EXPECT_THAT(RunCompaction(posix_, request), testing::IsOk());
  }
}

TEST_F(SafetyTest, RefusesToDropANestedField) {
  const std::vector<Column> columns = *ParseColumns("s struct<a:int,b:int>");
  const auto schema = format::ArrowSchemaOf(columns);
  const arrow::StructScalar value({arrow::MakeScalar(1), arrow::MakeScalar(2)},
                                  schema->field(0)->type());
  for (const int64_t id : {1, 2}) WriteValue(id, columns[0], value);
  CompactionRequest request = Request(CompactionType::kMajor, "2:::");
  request.columns = *ParseColumns("s struct<a:int>");
  const absl::Status refusal = RunCompaction(posix_, request).status();
  ASSERT_THAT(refusal, HasReason(ErrorReason::kNotSupported));
  EXPECT_THAT(MessageOf(refusal), HasSubstr("delta_1_1/bucket_00000: column `s`"));
}

TEST_F(SafetyTest, RecordsWhatWasReadInEachOutput) {
  WriteWorkedExample(posix_, root_.path());
  Write("delta_4_4", Numbered(4, 1));
  std::ofstream(root_ / "000000_0").flush();
  std::ofstream(root_ / "delta_0000001_0000001_0000/bucket_00001").flush();
  for (const CompactionType type : {CompactionType::kMinor, CompactionType::kMajor}) {
    SKEP_ASSERT_OK_AND_ASSIGN(const auto result, RunCompaction(posix_, Request(type, "4:::4")));
    table::Manifest expected =
        table::ListInputFiles(posix_, root_.path(), result.plan.inputs).value();
    EXPECT_EQ(expected.size(), 5U);
    if (type == CompactionType::kMajor) expected["000000_0"] = 0;
    EXPECT_EQ(result.outputs.size(), type == CompactionType::kMajor ? 1U : 2U);
    for (const std::string& output : result.outputs) {
      EXPECT_EQ(table::ReadManifest(posix_, root_ / output).value(), expected);
    }
  }
}

// Whenever a hidden file comes to light, it is merged, stops the compaction or is not recorded.
TEST_F(SafetyTest, NeverRecordsAFileThatAStaleListingHid) {
  for (const std::string hidden : {"delta_2_2", "delta_2_2/bucket_00000"}) {
    bool verified = false;
    for (int reveal_at = 0; !verified; ++reveal_at) {
      SCOPED_TRACE(hidden + " " + std::to_string(reveal_at));
      ASSERT_TRUE(posix_.RemoveTree(root_.path()).ok());
      Write("delta_1_1", Numbered(1, 1));
      Write("delta_2_2", Numbered(2, 1));
      Write("delta_3_3", Numbered(3, 1));
      std::filesystem::rename(root_ / hidden, root_ / ".hidden");
      CompactionRequest request = Request(CompactionType::kMajor, "3:::");
      int calls = 0;
      request.at_step = [&](std::string_view step) {
        verified |= step == kStepVerified && calls <= reveal_at;
      };
      request.on_progress = [&](const CompactionProgress&) {
        if (verified || calls++ != reveal_at) return absl::OkStatus();
        return posix_.RenameNoReplace(root_ / ".hidden", root_ / hidden);
      };
      const auto result = RunCompaction(posix_, request);
      if (verified) {
        EXPECT_THAT(table::ReadManifest(posix_, root_ / result.value().plan.base).value().value(),
                    ElementsAre(Key("delta_1_1/bucket_00000"), Key("delta_3_3/bucket_00000")));
        continue;
      }
      EXPECT_EQ(Rows("3:::").size(), 3U);
      if (result.ok()) continue;
      EXPECT_THAT(MessageOf(result.status()), HasSubstr("delta_2_2/bucket_00000 was added"));
    }
  }
}

TEST_F(SafetyTest, RewritesALoneDeltaWithAbortedRowsOnce) {
  Write("delta_1_2", {{.write_id = 1}, {.write_id = 2}});
  const CompactionRequest request = Request(CompactionType::kMajor, "2:::2");
  EXPECT_EQ(RunCompaction(posix_, request).value().totals.rows_aborted, 1);
  std::filesystem::rename(root_ / "delta_1_2", root_ / "delta_1_2_v5");
  EXPECT_EQ(PlanCompaction(posix_, request).value().outcome, PlanOutcome::kNothing);
}

TEST_F(SafetyTest, LeavesTheSourceAloneWithAnOutputDirectory) {
  Write("base_1_v9", Numbered(1, 3));
  const auto modified = std::filesystem::last_write_time(root_.path());
  for (const TxnId txn : {TxnId(), TxnId(9)}) {
    const testing::TempDir output;
    CompactionRequest request = Request(CompactionType::kMajor, "1:::");
    request.txn = txn;
    request.write_ids = EverythingVisible();
    request.output_directory = output.path();
    ASSERT_THAT(RunCompaction(posix_, request), testing::IsOk());
    EXPECT_THAT(NamesIn(output.path()), ElementsAre(acid::BaseDirName(WriteId(1), txn)));
    EXPECT_TRUE(table::ListDirectory(posix_, output.path()).value().dirs.at(0).IsCompactedBase());
    EXPECT_EQ(ScanRows(posix_, output.path(), request.write_ids, request.visibility), Rows("1:::"));
  }
  EXPECT_TRUE(std::filesystem::last_write_time(root_.path()) == modified);
}

}  // namespace
}  // namespace skep::compact
