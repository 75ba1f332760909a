#include "storage/compact/event_output.h"

#include <algorithm>
#include <utility>

#include <arrow/api.h>

#include "storage/base/status_macros.h"

namespace skep::compact {

namespace {

constexpr int64_t kLongRun = 512;           // is written without waiting for more
constexpr int64_t kJoinedRows = 2 << 10;
constexpr int kMaxFinishedBatches = 2;

}  // namespace

EventOutput::EventOutput(std::unique_ptr<orc::EventWriter> writer,
                         EventKind kind,
                         std::optional<orc::AcidKey> renumber_from)
    : writer_(std::move(writer)), kind_(kind), next_key_(renumber_from) {}

EventOutput::~EventOutput() = default;

void EventOutput::TakeEvents(const EventRun& run, const std::vector<table::RowRun>& kept) {
  const size_t before = buffer_.runs.size();
  orc::AcidRunSlicer ids(run.ids);
  for (const table::RowRun& rows : kept)
    ids.Slice(rows.first - run.begin, rows.length, &buffer_.runs);
  for (orc::AcidRun& taken : std::span(buffer_.runs).subspan(before)) {
    buffer_.length += taken.length;
    if (kind_ == EventKind::kInserts) taken.operation = table::kInsertOperation;
    if (next_key_) {
      taken.original_write_id = next_key_->original_write_id;
      taken.bucket = next_key_->bucket;
      taken.row_id = std::exchange(next_key_->row_id, next_key_->row_id + taken.length);
      taken.row_id_step = 1;
    }
    if (kind_ == EventKind::kInserts) taken.current_write_id = taken.original_write_id;
  }
}

void EventOutput::NoteRows(const format::BatchPtr& batch, const std::vector<table::RowRun>& kept) {
  const size_t source = std::ranges::find(batches_, batch) - batches_.begin();
  if (source == batches_.size()) batches_.push_back(batch);
  runs_.insert(runs_.end(), kept.begin(), kept.end());
  sources_.resize(runs_.size(), source);
}

absl::Status EventOutput::Add(const EventRun& run, const std::vector<table::RowRun>& kept) {
  if (run.stored != nullptr) return AddStored(run, kept);
  if (!kept.empty()) {
    TakeEvents(run, kept);
    if (kind_ != EventKind::kDeletes) NoteRows(run.rows, kept);
  }
  if (!batches_.empty() && run.end == run.rows->num_rows()) ++finished_batches_;
  const bool is_full = buffer_.length >= kJoinedRows || finished_batches_ >= kMaxFinishedBatches;
  return is_full || table::CountRows(kept) >= kLongRun ? Flush() : absl::OkStatus();
}

absl::Status EventOutput::AddStored(const EventRun& run, const std::vector<table::RowRun>& kept) {
  SKEP_RETURN_IF_ERROR(Flush());
  TakeEvents(run, kept);
  std::vector<orc::RowRange> rows;
  rows.reserve(kept.size());
  for (const auto& [first, length] : kept)
    rows.push_back({run.first_row + first, run.first_row + first + length});
  return writer_->AppendStored(std::exchange(buffer_, {}), *run.stored, std::move(rows));
}

absl::Status EventOutput::Flush() {
  finished_batches_ = 0;
  if (buffer_.length == 0) return absl::OkStatus();
  if (kind_ != EventKind::kDeletes) {
    SKEP_ASSIGN_OR_RETURN(buffer_.rows, table::InterleaveRuns(batches_, runs_, sources_));
  }
  SKEP_RETURN_IF_ERROR(writer_->Append(buffer_));
  buffer_ = orc::Batch();
  batches_.clear();
  runs_.clear();
  sources_.clear();
  return absl::OkStatus();
}

absl::StatusOr<orc::FileSummary> EventOutput::Close() {
  SKEP_RETURN_IF_ERROR(Flush());
  return writer_->Close();
}

}  // namespace skep::compact
