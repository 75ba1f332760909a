#include <string>
#include <thread>
#include <vector>

#include "tests/storage/compact/generated_table.h"

namespace skep::compact {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class StripePlanTest : public GeneratedTableTest {
 protected:
  // Compacts, compares the rows, and returns for each insert stripe "copy" or why it was rewritten.
  std::vector<std::string> Decisions(CompactionType type, const std::string& write_ids) {
    CompactionRequest request = Request(type, write_ids);
    request.min_copy_bytes = 1000;
    request.properties = properties_;
    result_ = RunCompaction(posix_, request).value();
    EXPECT_EQ(Rows(write_ids), Rows(write_ids, "8:::"));
    EXPECT_EQ(result_.bytes, result_.plan.bytes);
    std::vector<std::string> decisions;
    for (const InputFilePlan& file : result_.plan.buckets.at(0).files) {
      for (const StripePlan& stripe : file.stripes) {
        EXPECT_FALSE(stripe.because.empty());
        if (file.holds_deletes) continue;
        decisions.push_back(stripe.action == StripeAction::kCopy ? "copy" : stripe.because);
      }
    }
    return decisions;
  }

  std::string StripeBytes(const std::string& dir, size_t index) {
    const orc::Stripe stripe = TailOf(dir).stripes.at(index);
    return fs::ReadSmallFile(posix_, root_ / (dir + "/bucket_00000"), 1 << 20)
        .value()
        .substr(stripe.offset, stripe.length());
  }

  Properties properties_;
  CompactionResult result_;
};

TEST_F(StripePlanTest, CopiesWhatNoDeleteOrAbortTouches) {
  Write("delta_1_1", Numbered(1, 500));
  Write("delta_2_2", Numbered(2, 500));
  Write("delta_3_4", Numbered(3, 500));
  Write("delta_5_6", Numbered(6, 500));
  Write("delete_delta_7_8",
        {{.write_id = 1, .row_id = 3, .current_write_id = 7},
         {.write_id = 2, .row_id = 499, .current_write_id = 8}});
  EXPECT_THAT(Decisions(CompactionType::kMinor, "8:::4,6,7"),
              ElementsAre("copy", "copy", "copy", HasSubstr("aborted")));
  EXPECT_THAT(Decisions(CompactionType::kMajor, "8:::4,6,7"),
              ElementsAre("copy", HasSubstr("deleted"), "copy", HasSubstr("aborted")));
  EXPECT_EQ(StripeBytes(result_.plan.base, 0), StripeBytes("delta_1_1", 0));
  EXPECT_EQ(StripeBytes(result_.plan.base, 2), StripeBytes("delta_3_4", 0));
  EXPECT_EQ(TailOf(result_.plan.base).user_metadata.at("hive.acid.key.index"),
            "1,536870912,499;2,536870912,498;3,536870912,499;");
}

TEST_F(StripePlanTest, DescribesWhatBecomesOfEveryStripe) {
  Write("delta_1_1", Numbered(1, 10));
  Write("delete_delta_2_2",
        {{.write_id = 1, .current_write_id = 2},
         {.write_id = 1, .bucket = acid::EncodeBucket(1, 0), .current_write_id = 2}});
  SKEP_ASSERT_OK_AND_ASSIGN(const Plan plan,
                            PlanCompaction(posix_, Request(CompactionType::kMajor, "2:::")));
  ASSERT_EQ(plan.buckets.size(), 2U);
  EXPECT_EQ(plan.buckets[0].files.size(), 2U);
  EXPECT_TRUE(plan.buckets[1].files.at(0).holds_deletes);
  EXPECT_EQ(plan.highest_write_id, WriteId(2));
  EXPECT_EQ(plan.base, "base_0000002_v0000009");
  EXPECT_THAT(plan.inputs, ::testing::Contains("delete_delta_2_2"));
  const StripePlan& stripe = plan.buckets[0].files[0].stripes.at(0);
  EXPECT_EQ(stripe.rows, 10U);
  EXPECT_EQ(stripe.bytes, StripeBytes("delta_1_1", 0).size());
  EXPECT_EQ(stripe.action, StripeAction::kMerge);
}

TEST_F(StripePlanTest, MergesNeighbouringSmallStripes) {
  Write("delta_1_1", Numbered(1, 2));
  Write("delta_2_2", Numbered(2, 500));
  Write("delta_3_3", Numbered(3, 2));
  Write("delta_4_4", Numbered(4, 2));
  EXPECT_THAT(Decisions(CompactionType::kMajor, "4:::"),
              ElementsAre("copy", "copy", "it is small", "it is small"));
  EXPECT_EQ(TailOf(result_.plan.base).stripes.size(), 3U);
}

TEST_F(StripePlanTest, RewritesStripesWhoseRowIdsOverlap) {
  std::vector<TestEvent> outer = Numbered(1, 500);
  outer.push_back({.write_id = 3});
  Write("delta_1_3", outer);
  Write("delta_2_4", Numbered(2, 500));
  Write("delta_5_5", Numbered(5, 500));
  EXPECT_THAT(Decisions(CompactionType::kMajor, "5:::"),
              ElementsAre(HasSubstr("overlap"), HasSubstr("overlap"), "copy"));
}

TEST_F(StripePlanTest, FollowsTheInputsFormatUnlessThePropertiesSayOtherwise) {
  Write("delta_1_1",
        Numbered(1, 2000),
        {{"orc.compress", "SNAPPY"},
         {"orc.compress.size", "1048576"},
         {"orc.row.index.stride", "1000"}});
  Write("delta_2_2", Numbered(2, 500));
  EXPECT_THAT(Decisions(CompactionType::kMajor, "2:::"), ElementsAre("copy", HasSubstr("zlib")));
  properties_ = {{"orc.compress", "ZLIB"}};
  EXPECT_THAT(Decisions(CompactionType::kMajor, "2:::"), ElementsAre(HasSubstr("snappy"), "copy"));
  properties_ = {{"orc.bloom.filter.columns", "id"}};
  EXPECT_THAT(Decisions(CompactionType::kMajor, "2:::"),
              ElementsAre(HasSubstr("bloom"), HasSubstr("zlib")));
}

TEST_F(StripePlanTest, KeepsTheWriterVersionOfCopiedStripesWithUnreliableDecimalBounds) {
  CompactionRequest request = Request(CompactionType::kMajor, "2:::");
  request.columns = *ParseColumns("d decimal(10,2)");
  const arrow::Decimal128Scalar value(arrow::Decimal128(5), arrow::decimal128(10, 2));
  for (const int64_t id : {1, 2}) {
    WriteValue(id, request.columns[0], value, {.unreliable_decimal_bounds = true});
  }
  for (const bool copy : {true, false}) {
    request.min_copy_bytes = copy ? 0 : 1 << 20;
    SKEP_ASSERT_OK_AND_ASSIGN(const CompactionResult result, RunCompaction(posix_, request));
    EXPECT_EQ(result.bytes.copied, copy ? result.bytes.total : 0);
    EXPECT_EQ(orc::HasUnreliableDecimalBounds(TailOf(result.plan.base)), copy);
    EXPECT_EQ(Rows("2:::"), Rows("2:::", "8:::"));
  }
}

TEST_F(StripePlanTest, RewritesOneBucketOnManyThreadsAndReportsOnTheCallingOne) {
  const Properties small_groups = {{"orc.row.index.stride", "1000"}};
  Write("delta_1_1", Numbered(1, 110'000), small_groups);  // more than one slice
  Write("delta_2_2", Numbered(2, 5000), small_groups);
  Write("delta_3_3", Numbered(3, 5000), small_groups);
  std::vector<TestEvent> deletes;
  for (int64_t row = 0; row < 110'000; ++row) {  // so is this
    if (row % 20 != 0) deletes.push_back({.write_id = 1, .row_id = row, .current_write_id = 4});
  }
  Write("delete_delta_4_4", deletes);
  Write("delete_delta_5_5", {{.write_id = 3, .current_write_id = 5}});
  CompactionRequest request = Request(CompactionType::kMajor, "5:::");
  request.threads = 4;
  request.properties = {{"orc.stripe.size", "65536"}};
  const std::thread::id caller = std::this_thread::get_id();
  CompactionBytes reported;
  request.on_progress = [&](const CompactionProgress& progress) {
    EXPECT_EQ(std::this_thread::get_id(), caller);
    reported = progress.bytes;
    return absl::OkStatus();
  };
  request.at_step = [&](std::string_view) { EXPECT_EQ(std::this_thread::get_id(), caller); };
  SKEP_ASSERT_OK_AND_ASSIGN(const CompactionResult result, RunCompaction(posix_, request));
  EXPECT_EQ(result.totals.rows_written, 15'499);
  EXPECT_GT(reported.copied, 0);
  EXPECT_EQ(reported.copied + reported.rewritten, reported.total);
  EXPECT_EQ(Rows("5:::"), Rows("5:::", "8:::"));
}

}  // namespace
}  // namespace skep::compact
