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

}  // namespace
}  // namespace skep::table
