#include "storage/compact/event_merge.h"

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/compact/survey.h"
#include "storage/model/errors.h"
#include "storage/table/source_errors.h"

namespace skep::compact {

namespace {

constexpr size_t kOriginalWriteIdColumn = 2;  // ORC's column id in an ACID file (RW-1)

orc::AcidKey FirstKeyOf(int64_t write_id) {
  return {write_id, std::numeric_limits<int32_t>::min(), std::numeric_limits<int64_t>::min()};
}

std::string FormatKey(const orc::AcidKey& key) {
  return fmt::format("({},{},{})", key.original_write_id, key.bucket, key.row_id);
}

std::vector<EventMerge::Input> WholeFiles(std::vector<table::SourceFile> files) {
  std::vector<EventMerge::Input> inputs;
  for (table::SourceFile& file : files) {
    const orc::AcidKey lowest = LowestPossibleKey(file);
    inputs.push_back({std::move(file), std::nullopt, lowest});
  }
  return inputs;
}

}  // namespace

orc::AcidKey LowestPossibleKey(const table::SourceFile& file) {
  if (file.synthetic) {
    return {
        file.synthetic->write_id, file.synthetic->bucket_property, file.synthetic->first_row_id};
  }
  if (file.tail != nullptr && file.tail->StatisticsTrusted() &&
      file.tail->file_statistics.size() > kOriginalWriteIdColumn) {
    const auto& lowest = file.tail->file_statistics[kOriginalWriteIdColumn].int_min;
    if (lowest) return FirstKeyOf(*lowest);
  }
  if (file.dir && file.dir->kind == acid::DirKind::kDelta)
    return FirstKeyOf(file.dir->min_write_id);
  return FirstKeyOf(std::numeric_limits<int64_t>::min());
}

struct EventMerge::Position {
  orc::AcidKey key;
  int64_t age = 0;  // of its input
  int64_t newness = 0;  // the current write id, negative: the newest delete of one key comes first

  friend auto operator<=>(const Position&, const Position&) = default;
};

// One open source: its batch and the next event in it.
class EventMerge::Cursor {
 public:
  Cursor(table::SourceFile file,
         std::unique_ptr<table::SourceReader> reader,
         std::optional<table::ColumnMapping> mapping,
         orc::StoredRows stored,
         int64_t age)
      : file_(std::move(file)),
        reader_(std::move(reader)),
        mapping_(std::move(mapping)),
        stored_(std::move(stored)),
        age_(age) {}

  // False at the end. Skips batches without rows.
  absl::StatusOr<bool> NextBatch() {
    do {
      SKEP_ASSIGN_OR_RETURN(events_, reader_->Next());
      if (events_ == nullptr) return false;
    } while (events_->length == 0);
    at_ = 0;
    next_run_ = 0;
    rows_.reset();
    if (mapping_) {
      SKEP_ASSIGN_OR_RETURN(rows_, mapping_->Apply(events_->rows, events_->length));
    }
    return true;
  }

  Position position() const { return PositionIn(events_->runs[next_run_], 0); }

  // Moves past the batch's events that come before `limit`, and at least one. Returns their ids.
  void TakeBefore(const std::optional<Position>& limit, std::vector<orc::AcidRun>* ids) {
    ids->clear();
    for (; next_run_ < events_->runs.size(); ++next_run_) {
      orc::AcidRun& rest = events_->runs[next_run_];
      int64_t count = limit ? rest.CountBelow(limit->key) : rest.length;
      while (limit && count < rest.length && PositionIn(rest, count) < *limit) ++count;
      if (ids->empty()) count = std::max<int64_t>(count, 1);
      if (count > 0) ids->push_back(rest.Slice(0, count));
      at_ += count;
      rest = rest.Slice(count, rest.length - count);
      if (rest.length > 0) return;
    }
  }

  const table::SourceFile& file() const { return file_; }
  const std::shared_ptr<arrow::RecordBatch>& rows() const { return rows_; }
  const orc::StoredRows* stored() const { return stored_.file != nullptr ? &stored_ : nullptr; }
  int64_t first_row() const { return events_->first_row; }
  int64_t at() const { return at_; }
  int64_t length() const { return events_->length; }

 private:
  Position PositionIn(const orc::AcidRun& run, int64_t row) const {
    return {run.KeyAt(row), age_, -run.current_write_id};
  }

  const table::SourceFile file_;
  const std::unique_ptr<table::SourceReader> reader_;
  const std::optional<table::ColumnMapping> mapping_;
  const orc::StoredRows stored_;
  const int64_t age_;
  std::unique_ptr<orc::Batch> events_;  // its runs are used up from the front
  size_t next_run_ = 0;
  std::shared_ptr<arrow::RecordBatch> rows_;
  int64_t at_ = 0;
};

EventMerge::EventMerge(fs::FileSystem& fs, std::vector<Input> inputs, Options options)
    : fs_(fs), options_(std::move(options)), pending_(std::move(inputs)) {
  for (size_t i = 0; i < pending_.size() && options_.kind == EventKind::kVersions; ++i)
    pending_[i].age = static_cast<int64_t>(pending_.size() - i);
  std::ranges::stable_sort(pending_, std::greater(), &Input::lowest);
}

EventMerge::EventMerge(fs::FileSystem& fs, std::vector<table::SourceFile> files, Options options)
    : EventMerge(fs, WholeFiles(std::move(files)), std::move(options)) {}

EventMerge::~EventMerge() = default;

bool EventMerge::Later(const std::unique_ptr<Cursor>& a, const std::unique_ptr<Cursor>& b) {
  return b->position() < a->position();
}

absl::StatusOr<std::unique_ptr<EventMerge::Cursor>> EventMerge::Open(Input input) {
  table::SourceFile& file = input.file;
  orc::ReadOptions read_options{.columns = std::vector<std::string>(),
                                .rows = input.rows,
                                .batch_rows = options_.batch_rows,
                                .acid_runs = true,
                                .keys = orc::KeySource::kStatistics};
  std::optional<table::ColumnMapping> mapping;
  const bool has_rows = options_.kind != EventKind::kDeletes && !options_.columns.empty();
  if (has_rows) SKEP_RETURN_IF_ERROR(LoadTail(fs_, &file));
  const auto stays_encoded = [&](const orc::Tail& tail) {
    return input.stored_as && orc::CanAppendStored(tail, options_.columns, *input.stored_as);
  };
  if (has_rows && !stays_encoded(*file.tail)) {
    const auto& wanted = options_.wanted.empty() ? options_.columns : options_.wanted;
    SKEP_ASSIGN_OR_RETURN(mapping,
                          table::ColumnMapping::Make(table::ColumnsOfTail(*file.tail),
                                                     options_.columns,
                                                     wanted,
                                                     file.path,
                                                     options_.matching));
    read_options.columns = mapping->file_names();
  }
  const orc::ReaderOptions reader_options{.logical_length = file.logical_length,
                                          .time_defaults = options_.time_defaults,
                                          .tail = file.tail};
  SKEP_ASSIGN_OR_RETURN(auto reader, table::OpenSource(fs_, file, reader_options, read_options));
  orc::StoredRows stored;
  if (has_rows && !mapping) {
    if (!stays_encoded(reader->file()->tail()))
      return table::CorruptError(file.path, "changed while it was being read");
    stored = {reader->file(), input.rows ? input.rows->end : INT64_MAX, options_.batch_rows};
  }
  auto cursor = std::make_unique<Cursor>(
      std::move(file), std::move(reader), std::move(mapping), std::move(stored), input.age);
  SKEP_ASSIGN_OR_RETURN(const bool any, cursor->NextBatch());
  if (!any) return std::unique_ptr<Cursor>();
  events_read_ += cursor->length();
  if (options_.after_batch) SKEP_RETURN_IF_ERROR(options_.after_batch(events_read_));
  return cursor;
}

// Opens every source that may hold the next event.
absl::Status EventMerge::OpenDue() {
  while (!pending_.empty()) {
    const orc::AcidKey lowest = pending_.back().lowest;
    if (!open_.empty() && open_.front()->position().key < lowest) break;
    SKEP_ASSIGN_OR_RETURN(std::unique_ptr<Cursor> cursor, Open(std::move(pending_.back())));
    pending_.pop_back();
    if (cursor == nullptr) continue;
    if (cursor->position().key < lowest) {
      return MakeError(
          ErrorReason::kCorruptFile,
          fmt::format("{} begins with row id {}, below what its name or statistics allow",
                      Printable(cursor->file().path),
                      FormatKey(cursor->position().key)),
          {{"path", cursor->file().path}});
    }
    open_.push_back(std::move(cursor));
    std::ranges::push_heap(open_, Later);
  }
  return absl::OkStatus();
}

// Puts the source of the last run back among the others.
absl::Status EventMerge::Advance() {
  if (current_ == nullptr) return absl::OkStatus();
  std::unique_ptr<Cursor> cursor = std::move(current_);
  if (cursor->at() == cursor->length()) {
    SKEP_ASSIGN_OR_RETURN(const bool more, cursor->NextBatch());
    if (!more) return absl::OkStatus();
    events_read_ += cursor->length();
    if (options_.after_batch) SKEP_RETURN_IF_ERROR(options_.after_batch(events_read_));
  }
  open_.push_back(std::move(cursor));
  std::ranges::push_heap(open_, Later);
  return absl::OkStatus();
}

absl::Status EventMerge::CheckOrder(const Cursor& next) {
  if (ids_.empty() || options_.kind != EventKind::kInserts) return absl::OkStatus();
  const orc::AcidKey key = next.position().key;
  const orc::AcidKey last = ids_.back().LastKey();
  if (last < key) return absl::OkStatus();
  return MakeError(ErrorReason::kCorruptFile,
                   fmt::format("{} has a row with row id {} after row id {} of {}: row ids must be "
                               "unique and ascend; the inputs are unchanged",
                               Printable(next.file().path),
                               FormatKey(key),
                               FormatKey(last),
                               Printable(last_path_)),
                   {{"path", next.file().path}, {"other", last_path_}});
}

absl::StatusOr<std::optional<EventRun>> EventMerge::Next() {
  SKEP_RETURN_IF_ERROR(Advance());
  SKEP_RETURN_IF_ERROR(OpenDue());
  if (open_.empty()) return std::nullopt;
  std::ranges::pop_heap(open_, Later);
  current_ = std::move(open_.back());
  open_.pop_back();
  SKEP_RETURN_IF_ERROR(CheckOrder(*current_));

  std::optional<Position> limit;
  if (!pending_.empty()) limit = {pending_.back().lowest, 0, std::numeric_limits<int64_t>::min()};
  if (!open_.empty() && (!limit || open_.front()->position() < *limit))
    limit = open_.front()->position();
  const int64_t begin = current_->at();
  current_->TakeBefore(limit, &ids_);
  last_path_ = current_->file().path;
  return EventRun{&current_->file(),
                  ids_,
                  current_->rows(),
                  begin,
                  current_->at(),
                  current_->stored(),
                  current_->first_row()};
}

}  // namespace skep::compact
