#include "storage/table/row_sorter.h"

#include <algorithm>
#include <numeric>

#include <arrow/record_batch.h>
#include <arrow/util/byte_size.h>

#include "storage/base/status_macros.h"
#include "storage/format/arrow_status.h"
#include "storage/table/plain_files.h"
#include "storage/table/row_filter.h"

namespace skep::table {
namespace {

// The unread rows of one sorted file.
struct SortedFile {
  PlainFileReader reader;
  format::BatchPtr rows;  // null at the end
  std::vector<std::string> keys;
  int64_t next = 0;

  absl::Status Refill(const RowKeys& order) {
    while (next == std::ssize(keys)) {
      SKEP_ASSIGN_OR_RETURN(rows, reader.Next());
      if (rows == nullptr) break;
      keys = order.Encode(*rows);
      next = 0;
    }
    return absl::OkStatus();
  }
};

}  // namespace

int64_t RowSorter::MemoryToSort(const arrow::RecordBatch& rows) {
  return 2 * arrow::util::ReferencedBufferSize(rows).ValueOr(0) + 48 * rows.num_rows();
}

absl::Status RowSorter::DrainPending(const Sink& sink) {
  if (pending_.empty()) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const format::BatchPtr rows,
                        format::FromArrow(arrow::ConcatenateRecordBatches(pending_)));
  pending_.clear();
  const std::vector<std::string> keys = order_.keys->Encode(*rows);
  std::vector<int64_t> order(keys.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, [&](int64_t a, int64_t b) { return keys[a] < keys[b]; });
  for (auto first = order.begin(); first != order.end();) {
    const auto last = first + std::min(format::kReadBatchRows, order.end() - first);
    SKEP_ASSIGN_OR_RETURN(const format::BatchPtr part, TakeRows(rows, {first, last}));
    SKEP_RETURN_IF_ERROR(sink(part));
    first = last;
  }
  return absl::OkStatus();
}

absl::Status RowSorter::Spill() {
  if (pending_.empty()) return absl::OkStatus();
  files_.push_back(prefix_ + std::to_string(files_.size()));
  SKEP_ASSIGN_OR_RETURN(const auto file,
                        order_.format->CreateWriter(files_.back(), order_.columns));
  SKEP_RETURN_IF_ERROR(DrainPending([&](const auto& rows) { return file->Append(rows); }));
  return file->Close();
}

// Each round emits, from every file, the rows up to the lowest last key of the current batches. No
// later batch can have a lower key.
absl::Status RowSorter::MergeFiles(const Sink& sink) {
  std::vector<SortedFile> inputs;
  for (const std::string& path : files_) {
    SKEP_ASSIGN_OR_RETURN(
        PlainFileReader reader,
        PlainFileReader::Open(
            *order_.format, path, order_.columns, order_.columns, ColumnMatching::kPosition));
    inputs.push_back({std::move(reader)});
  }
  while (true) {
    for (SortedFile& input : inputs) SKEP_RETURN_IF_ERROR(input.Refill(*order_.keys));
    std::erase_if(inputs, [](const SortedFile& input) { return input.rows == nullptr; });
    if (inputs.empty()) return absl::OkStatus();
    std::string bound = inputs.front().keys.back();
    for (const SortedFile& input : inputs) bound = std::min(bound, input.keys.back());
    for (SortedFile& input : inputs) {
      const int64_t end = std::ranges::upper_bound(input.keys, bound) - input.keys.begin();
      if (end > input.next) pending_.push_back(input.rows->Slice(input.next, end - input.next));
      input.next = end;
    }
    SKEP_RETURN_IF_ERROR(DrainPending(sink));
  }
}

absl::Status RowSorter::Drain(const Sink& sink) {
  if (files_.empty()) return DrainPending(sink);
  SKEP_RETURN_IF_ERROR(Spill());
  SKEP_RETURN_IF_ERROR(MergeFiles(sink));
  for (const std::string& path : std::exchange(files_, {})) {
    SKEP_RETURN_IF_ERROR(fs_.RemoveFile(path));
  }
  return absl::OkStatus();
}

}  // namespace skep::table
