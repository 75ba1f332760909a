#include "storage/table/row_filter.h"

#include <vector>

#include <arrow/api.h>
#include <arrow/json/from_string.h>
#include <gtest/gtest.h>

namespace skep::table {
namespace {

TEST(TakeRows, KeepsValuesAndNullsOfSlicedNestedColumns) {
  const auto type = arrow::struct_({{"n", arrow::int16()},
                                    {"s", arrow::utf8()},
                                    {"b", arrow::boolean()},
                                    {"l", arrow::list(arrow::int32())}});
  const auto all = *arrow::json::ArrayFromJSONString(type, R"([
      [0, "skipped", true, [0]], [1, "one", false, [1, 1]], null, [3, "three", true, []],
      [null, null, null, null], [5, "", true, [5]], [6, "six", false, [null]]])");
  const auto batch =
      arrow::RecordBatch::Make(arrow::schema({{"c", type}}), all->length(), {all})->Slice(1);
  for (int subset = 0; subset < 64; ++subset) {
    std::vector<int64_t> rows;
    for (int row = 0; row < 6; ++row) {
      if ((subset >> row & 1) != 0) rows.push_back(row);
    }
    const auto taken = TakeRows(batch, rows).value();
    ASSERT_TRUE(taken->ValidateFull().ok()) << subset;
    ASSERT_EQ(taken->num_rows(), std::ssize(rows));
    for (int64_t i = 0; i < taken->num_rows(); ++i) {
      EXPECT_TRUE(taken->Slice(i, 1)->Equals(*batch->Slice(rows[i], 1))) << subset;
    }
  }
}

TEST(InterleaveRuns, TakesEachRunFromItsBatch) {
  const auto batch_of = [](const std::shared_ptr<arrow::DataType>& type, const char* json) {
    const auto all = *arrow::json::ArrayFromJSONString(type, json);
    return arrow::RecordBatch::Make(arrow::schema({{"c", type}}), all->length(), {all})->Slice(1);
  };
  const auto type = arrow::struct_({{"n", arrow::int16()},
                                    {"s", arrow::utf8()},
                                    {"b", arrow::boolean()},
                                    {"l", arrow::list(arrow::int32())}});
  auto whole = batch_of(type, R"([[0, "skipped", true, [0]], [1, "one", false, [1, 1]],
      [2, "", true, []], [3, "three", true, [3]], [4, "four", false, [4]]])");
  whole->column_data(0)->buffers[0] = nullptr;  // as readers leave it without nulls
  const std::vector batches = {whole, batch_of(type, R"([null, [5, "five", true, [null]], null,
      [null, null, null, null], [8, "eight", false, [8]]])")};
  const std::vector<RowRun> runs = {{0, 1}, {1, 2}, {3, 1}, {0, 4}};
  for (size_t choice = 0; choice < 16; ++choice) {
    const std::vector sources = {choice & 1, choice >> 1 & 1, choice >> 2 & 1, choice >> 3};
    const auto joined = InterleaveRuns(batches, runs, sources).value();
    ASSERT_TRUE(joined->ValidateFull().ok()) << choice;
    ASSERT_EQ(joined->num_rows(), 8);
    int64_t at = 0;
    for (size_t i = 0; i < runs.size(); at += runs[i++].length) {
      const auto expected = batches[sources[i]]->Slice(runs[i].first, runs[i].length);
      EXPECT_TRUE(joined->Slice(at, runs[i].length)->Equals(*expected)) << choice;
    }
  }
  const std::vector unlike = {whole, batch_of(arrow::int64(), "[0, 1, 2, 3, 4]")};
  EXPECT_FALSE(InterleaveRuns(unlike, runs, std::vector<size_t>{0, 1, 0, 1}).ok());
}

}  // namespace
}  // namespace skep::table
