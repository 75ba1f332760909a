#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/data_format.h"
#include "storage/table/rows/batch_file.h"
#include "storage/table/rows/row_keys.h"

namespace skep::table {

// A stable external merge sort of rows by a group number, and within a group by optional keys. The
// open files and the memory do not depend on the number of rows or groups. Thread-compatible.
class RowSorter {
 public:
  struct Options {
    std::vector<Column> columns;
    RowKeys keys;        // may have no columns
    int64_t memory = 0;  // bytes of rows that are held before they go to a temporary file
    // Returns an existing directory for temporary files. It is not called if all rows fit.
    std::function<absl::StatusOr<std::string>()> directory;
    // Called for each batch of sorted rows; an error ends the sort.
    std::function<absl::Status()> poll = absl::OkStatus;
  };
  // Takes consecutive rows of one group.
  using Sink = std::function<absl::Status(int64_t group, const format::BatchPtr& rows)>;

  // `fs` must outlive the sorter.
  RowSorter(fs::FileSystem& fs, Options options);
  // Removes the temporary files.
  ~RowSorter();
  RowSorter(const RowSorter&) = delete;
  RowSorter& operator=(const RowSorter&) = delete;

  // Copies `rows`. `groups` has one number for each.
  absl::Status Add(const format::BatchPtr& rows, const std::vector<int64_t>& groups);
  // Passes all rows to `sink` in order, and leaves the sorter empty.
  absl::Status Drain(const Sink& sink);
  // The same, in batches that may span groups.
  absl::Status DrainBatches(const BatchSink& sink);

 private:
  // The batches of these have the group as a last column.
  absl::Status DrainWithGroups(const BatchSink& sink);
  absl::Status SortBatches(std::vector<format::BatchPtr> batches, const BatchSink& sink) const;
  absl::Status MergeSpilledRuns(std::span<const std::string> paths, const BatchSink& sink) const;
  // Writes what `produce` passes on to a new temporary file at the end of `runs_`.
  absl::Status WriteRun(const std::function<absl::Status(const BatchSink&)>& produce);
  absl::Status Spill();
  // Merges runs until they can all be open at once.
  absl::Status ReduceRuns();

  fs::FileSystem& fs_;
  const Options options_;
  const std::shared_ptr<arrow::Schema> schema_;  // with the group
  std::vector<format::BatchPtr> pending_;
  int64_t pending_bytes_ = 0;
  std::vector<std::string> runs_;  // sorted temporary files; earlier rows are in earlier files
  int64_t runs_written_ = 0;
};

}  // namespace skep::table
