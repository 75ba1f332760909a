#include "storage/table/rows/row_sorter.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include <arrow/api.h>
#include <arrow/util/byte_size.h>

#include "storage/base/status_macros.h"
#include "storage/format/arrow_status.h"
#include "storage/format/vocabulary.h"
#include "storage/table/row_filter.h"

namespace skep::table {
namespace {

constexpr size_t kMaxOpenRuns = 32;
constexpr int64_t kRunBatchBytes = 1 << 20;

using SortKey = std::pair<int64_t, std::string>;

const int64_t* GroupsOf(const arrow::RecordBatch& rows) {
  return rows.column_data(rows.num_columns() - 1)->GetValues<int64_t>(1);
}

std::vector<SortKey> SortKeysOf(const arrow::RecordBatch& rows, const RowKeys& order) {
  const int64_t* group = GroupsOf(rows);
  std::vector<SortKey> keys;
  keys.reserve(rows.num_rows());
  for (std::string& key : order.Encode(rows)) keys.emplace_back(*group++, std::move(key));
  return keys;
}

// An estimate that includes the keys, the concatenated copy and the bookkeeping of small arrays.
int64_t MemoryToSort(const arrow::RecordBatch& rows) {
  return 2 * arrow::util::TotalBufferSize(rows) + 88 * rows.num_rows() +
         int64_t{512} * rows.num_columns();
}

std::shared_ptr<arrow::Schema> SchemaWithGroup(const std::vector<Column>& columns) {
  arrow::FieldVector fields = format::ArrowSchemaOf(columns)->fields();
  fields.push_back(arrow::field("GROUP", arrow::int64()));  // column names are in lower case
  return arrow::schema(std::move(fields));
}

// The numbers of the keys in ascending order, and among equal keys ascending too.
std::vector<int64_t> SortedOrder(const std::vector<SortKey>& keys) {
  // Most comparisons end within the first bytes, which thus lie beside the number.
  struct Entry {
    int64_t group;
    uint64_t prefix[2];
    int64_t row;
  };
  std::vector<Entry> entries(keys.size());
  for (size_t row = 0; row < keys.size(); ++row) {
    Entry& entry = entries[row] = {keys[row].first, {}, static_cast<int64_t>(row)};
    keys[row].second.copy(reinterpret_cast<char*>(entry.prefix), sizeof(entry.prefix));
    for (uint64_t& word : entry.prefix) word = __builtin_bswap64(word);
  }
  // A merge sort, because the rows often come in sorted pieces.
  std::ranges::stable_sort(entries, [&](const Entry& a, const Entry& b) {
    if (a.group != b.group) return a.group < b.group;
    if (a.prefix[0] != b.prefix[0]) return a.prefix[0] < b.prefix[0];
    if (a.prefix[1] != b.prefix[1]) return a.prefix[1] < b.prefix[1];
    return keys[a.row].second < keys[b.row].second;
  });
  std::vector<int64_t> order(keys.size());
  std::ranges::transform(entries, order.begin(), &Entry::row);
  return order;
}

// SortedOrder without keys: a radix sort, which passes over the digits that all groups share.
std::vector<int64_t> OrderOfGroups(std::span<const int64_t> groups) {
  constexpr int kDigitBits = 11;
  constexpr uint64_t kDigitMask = (1 << kDigitBits) - 1;
  uint64_t differences = 0;
  for (const int64_t group : groups) differences |= group ^ groups.front();
  std::vector<int64_t> order(groups.size()), next(groups.size());
  std::iota(order.begin(), order.end(), 0);
  for (int shift = 0; shift < 64; shift += kDigitBits) {
    if ((differences >> shift & kDigitMask) == 0) continue;
    const auto digit = [&](int64_t group) {
      return static_cast<uint64_t>(group ^ INT64_MIN) >> shift & kDigitMask;
    };
    std::vector<size_t> places(kDigitMask + 1);
    for (const int64_t group : groups) ++places[digit(group)];
    std::exclusive_scan(places.begin(), places.end(), places.begin(), size_t{0});
    for (const int64_t row : order) next[places[digit(groups[row])]++] = row;
    order.swap(next);
  }
  return order;
}

absl::StatusOr<format::BatchPtr> WithoutGroups(const arrow::RecordBatch& rows) {
  return format::FromArrow(rows.RemoveColumn(rows.num_columns() - 1));
}

// The unread rows of a run.
struct RunReader {
  BatchFileReader file;
  format::BatchPtr rows = nullptr;  // null at the end
  std::vector<SortKey> keys = {};
  int64_t next = 0;

  absl::Status Refill(const RowKeys& order) {
    if (next < std::ssize(keys)) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(rows, file.Next());
    if (rows == nullptr) return absl::OkStatus();
    keys = SortKeysOf(*rows, order);
    next = 0;
    return absl::OkStatus();
  }
};

}  // namespace

RowSorter::RowSorter(fs::FileSystem& fs, Options options)
    : fs_(fs), options_(std::move(options)), schema_(SchemaWithGroup(options_.columns)) {}

RowSorter::~RowSorter() {
  // Readers skip a file that stays, and it goes with its directory.
  for (const std::string& path : runs_) fs_.RemoveFile(path).IgnoreError();
}

absl::Status RowSorter::Add(const format::BatchPtr& rows, const std::vector<int64_t>& groups) {
  arrow::ArrayVector columns = rows->columns();
  columns.push_back(
      std::make_shared<arrow::Int64Array>(rows->num_rows(), arrow::Buffer::Wrap(groups)));
  const auto grouped = arrow::RecordBatch::Make(schema_, rows->num_rows(), std::move(columns));
  for (int64_t first = 0; first < rows->num_rows(); first += format::kReadBatchRows) {
    // Concatenation copies; a slice would keep the caller's whole batch in memory.
    SKEP_ASSIGN_OR_RETURN(format::BatchPtr copy,
                          format::FromArrow(arrow::ConcatenateRecordBatches(
                              {grouped->Slice(first, format::kReadBatchRows)})));
    pending_bytes_ += MemoryToSort(*copy);
    pending_.push_back(std::move(copy));
    if (pending_bytes_ >= options_.memory) SKEP_RETURN_IF_ERROR(Spill());
  }
  return absl::OkStatus();
}

absl::Status RowSorter::SortBatches(std::vector<format::BatchPtr> batches,
                                    const BatchSink& sink) const {
  if (batches.empty()) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const format::BatchPtr rows,
                        format::FromArrow(arrow::ConcatenateRecordBatches(batches)));
  batches.clear();
  const std::vector<int64_t> order =
      options_.keys.names().empty()
          ? OrderOfGroups({GroupsOf(*rows), static_cast<size_t>(rows->num_rows())})
          : SortedOrder(SortKeysOf(*rows, options_.keys));
  const int64_t step =
      std::clamp<int64_t>(kRunBatchBytes * rows->num_rows() / arrow::util::TotalBufferSize(*rows),
                          1,
                          format::kReadBatchRows);
  for (auto first = order.begin(); first != order.end();) {
    const auto last = first + std::min(step, order.end() - first);
    SKEP_ASSIGN_OR_RETURN(const format::BatchPtr part, TakeRows(rows, {first, last}));
    SKEP_RETURN_IF_ERROR(options_.poll());
    SKEP_RETURN_IF_ERROR(sink(part));
    first = last;
  }
  return absl::OkStatus();
}

// Each round emits, from every run, the rows up to the lowest last key of the current batches. No
// later batch can have a lower key.
absl::Status RowSorter::MergeSpilledRuns(std::span<const std::string> paths,
                                         const BatchSink& sink) const {
  std::vector<RunReader> inputs;
  for (const std::string& path : paths) {
    SKEP_ASSIGN_OR_RETURN(auto file, BatchFileReader::Open(fs_, path, schema_));
    inputs.push_back({std::move(file)});
  }
  while (true) {
    for (RunReader& input : inputs) SKEP_RETURN_IF_ERROR(input.Refill(options_.keys));
    std::erase_if(inputs, [](const RunReader& input) { return input.rows == nullptr; });
    if (inputs.empty()) return absl::OkStatus();
    const auto lowest = std::ranges::min_element(
        inputs, [](const auto& a, const auto& b) { return a.keys.back() < b.keys.back(); });
    const SortKey& bound = lowest->keys.back();
    std::vector<format::BatchPtr> batches;
    for (auto input = inputs.begin(); input != inputs.end(); ++input) {
      // Equal keys of later runs wait, because the lowest run's next batch may have more of them.
      const auto stop = input <= lowest ? std::ranges::upper_bound(input->keys, bound)
                                        : std::ranges::lower_bound(input->keys, bound);
      const int64_t count = stop - input->keys.begin() - input->next;
      if (count <= 0) continue;
      batches.push_back(input->rows->Slice(input->next, count));
      input->next += count;
    }
    SKEP_RETURN_IF_ERROR(SortBatches(std::move(batches), sink));
  }
}

absl::Status RowSorter::WriteRun(const std::function<absl::Status(const BatchSink&)>& produce) {
  SKEP_ASSIGN_OR_RETURN(const std::string directory, options_.directory());
  const std::string path = fs::JoinPath(directory, "_sort_" + std::to_string(runs_written_++));
  SKEP_RETURN_IF_ERROR(WriteBatchFile(fs_, path, produce));
  runs_.push_back(path);
  return absl::OkStatus();
}

absl::Status RowSorter::Spill() {
  if (pending_.empty()) return absl::OkStatus();
  pending_bytes_ = 0;
  return WriteRun(
      [&](const BatchSink& sink) { return SortBatches(std::exchange(pending_, {}), sink); });
}

absl::Status RowSorter::ReduceRuns() {
  // Neighbours are merged, from left to right and then again, which keeps the sort stable.
  for (size_t first = 0; runs_.size() > kMaxOpenRuns; ++first) {
    if (first + 1 >= runs_.size()) first = 0;
    const size_t count =
        std::min({kMaxOpenRuns, runs_.size() - first, runs_.size() - kMaxOpenRuns + 1});
    SKEP_RETURN_IF_ERROR(WriteRun([&](const BatchSink& sink) {
      return MergeSpilledRuns(std::span(runs_).subspan(first, count), sink);
    }));
    const auto merged = runs_.begin() + static_cast<int64_t>(first);
    const auto merged_end = merged + static_cast<int64_t>(count);
    for (auto run = merged; run != merged_end; ++run) SKEP_RETURN_IF_ERROR(fs_.RemoveFile(*run));
    *merged = runs_.back();
    runs_.erase(merged + 1, merged_end);
    runs_.pop_back();
  }
  return absl::OkStatus();
}

absl::Status RowSorter::Drain(const Sink& sink) {
  return DrainWithGroups([&](const format::BatchPtr& grouped) -> absl::Status {
    SKEP_ASSIGN_OR_RETURN(const format::BatchPtr rows, WithoutGroups(*grouped));
    const int64_t* const groups = GroupsOf(*grouped);
    const int64_t* const end = groups + rows->num_rows();
    for (const int64_t* first = groups; first != end;) {
      const int64_t* const last = std::upper_bound(first, end, *first);
      SKEP_RETURN_IF_ERROR(sink(*first, rows->Slice(first - groups, last - first)));
      first = last;
    }
    return absl::OkStatus();
  });
}

absl::Status RowSorter::DrainBatches(const BatchSink& sink) {
  return DrainWithGroups([&](const format::BatchPtr& grouped) -> absl::Status {
    SKEP_ASSIGN_OR_RETURN(const format::BatchPtr rows, WithoutGroups(*grouped));
    return sink(rows);
  });
}

absl::Status RowSorter::DrainWithGroups(const BatchSink& sink) {
  if (runs_.empty()) {
    pending_bytes_ = 0;
    return SortBatches(std::exchange(pending_, {}), sink);
  }
  SKEP_RETURN_IF_ERROR(Spill());
  SKEP_RETURN_IF_ERROR(ReduceRuns());
  SKEP_RETURN_IF_ERROR(MergeSpilledRuns(runs_, sink));
  for (; !runs_.empty(); runs_.pop_back()) SKEP_RETURN_IF_ERROR(fs_.RemoveFile(runs_.back()));
  return absl::OkStatus();
}

}  // namespace skep::table
