#pragma once

// Rows of a batch, taken by number.

#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/row_selection.h"

namespace arrow {
class RecordBatch;
}  // namespace arrow

namespace skep::table {

// Consecutive rows of a batch.
struct RowRun {
  int64_t first = 0;
  int64_t length = 0;
  friend bool operator==(const RowRun&, const RowRun&) = default;
};

// Extends the last run if the rows follow it. Ignores an empty run.
inline void AppendRun(int64_t first, int64_t length, std::vector<RowRun>* runs) {
  if (length <= 0) return;
  if (!runs->empty() && runs->back().first + runs->back().length == first) {
    runs->back().length += length;
  } else {
    runs->push_back({first, length});
  }
}

int64_t CountRows(std::span<const RowRun> runs);
std::vector<RowRun> RunsOf(const format::RowSelection& rows);
format::RowSelection SelectionOf(std::span<const RowRun> runs);
// Removes the rows that are in none of `runs`, which must ascend.
void KeepRuns(std::span<const RowRun> runs, format::RowSelection* rows);
// The rows that are in both. Each must ascend.
std::vector<RowRun> Intersect(std::span<const RowRun> a, std::span<const RowRun> b);

// Hands out the rows of runs in order, a given number at a time.
class RowRunCursor {
 public:
  explicit RowRunCursor(std::vector<RowRun> runs = {})
      : runs_(std::move(runs)), remaining_(CountRows(runs_)) {}

  int64_t remaining() const { return remaining_; }
  // `count` must be at most remaining().
  std::vector<RowRun> Take(int64_t count);

 private:
  std::vector<RowRun> runs_;
  size_t next_ = 0;
  int64_t remaining_;
};

// The rows `indices` of the batch, in that order. Runs of neighbours are copied as one; the batch
// itself comes back where all of its rows are asked for in order. A batch without columns keeps its
// row count.
absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> TakeRows(
    const std::shared_ptr<arrow::RecordBatch>& batch, const std::vector<int64_t>& indices);
absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> TakeRuns(
    const std::shared_ptr<arrow::RecordBatch>& batch, const std::vector<RowRun>& runs);
// As TakeRuns, but run i is of `batches[sources[i]]`. There is at least one run.
absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> InterleaveRuns(
    std::span<const std::shared_ptr<arrow::RecordBatch>> batches,
    const std::vector<RowRun>& runs,
    std::span<const size_t> sources);

}  // namespace skep::table
