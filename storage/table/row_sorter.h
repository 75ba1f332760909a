#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/data_format.h"
#include "storage/table/row_keys.h"

namespace skep::table {

struct SortOrder {
  std::vector<Column> columns;
  absl::StatusOr<RowKeys> keys;          // an error refuses new rows, but not deletes
  format::DataFormat* format = nullptr;  // of temporary files: the table's, which fits its values
};

// An external merge sort. Thread-compatible.
class RowSorter {
 public:
  using Sink = std::function<absl::Status(const format::BatchPtr&)>;

  // `fs` and `order` must outlive the sorter, and `order.keys` must be OK. The paths of temporary
  // files begin with `prefix`; after an error the caller removes them.
  RowSorter(fs::FileSystem& fs, const SortOrder& order, std::string prefix)
      : fs_(fs), order_(order), prefix_(std::move(prefix)) {}

  // An estimate, with the keys and the sorted copy.
  static int64_t MemoryToSort(const arrow::RecordBatch& rows);

  void Add(format::BatchPtr rows) { pending_.push_back(std::move(rows)); }
  // Writes the rows in memory to a sorted temporary file.
  absl::Status Spill();
  // Passes all rows to `sink` in order, and removes the temporary files.
  absl::Status Drain(const Sink& sink);

 private:
  absl::Status DrainPending(const Sink& sink);
  absl::Status MergeFiles(const Sink& sink);

  fs::FileSystem& fs_;
  const SortOrder& order_;
  const std::string prefix_;
  std::vector<format::BatchPtr> pending_;
  std::vector<std::string> files_;
};

}  // namespace skep::table
