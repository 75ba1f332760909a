#pragma once

#include <cstdint>
#include <memory>
#include <numeric>
#include <string>
#include <vector>

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

namespace arrow {
class Array;
}  // namespace arrow

namespace skep::format {

// Positions in a batch, ascending.
using RowSelection = std::vector<uint32_t>;

// Returns a column of a batch by its name, or null if the batch has no such column.
using ColumnSource =
    absl::FunctionRef<absl::StatusOr<std::shared_ptr<arrow::Array>>(const std::string& name)>;

inline void SelectRange(int64_t first, int64_t count, RowSelection* rows) {
  rows->resize(rows->size() + count);
  std::iota(rows->end() - count, rows->end(), static_cast<uint32_t>(first));
}

// Unlike std::erase_if, this does not branch on the result, which is hard to predict.
template <class Passes>
void KeepRows(RowSelection* rows, Passes passes) {
  uint32_t* kept = rows->data();
  for (const uint32_t row : *rows) {
    *kept = row;
    kept += passes(row) ? 1 : 0;
  }
  rows->resize(kept - rows->data());
}

}  // namespace skep::format
