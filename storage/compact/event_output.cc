#include "storage/compact/event_output.h"

#include <utility>

#include <arrow/api.h>

#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::compact {

namespace {

constexpr int64_t kFlushRows = 512;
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

absl::Status EventOutput::Add(const EventRun& run, const std::vector<table::RowRun>& kept) {
  if (run.stored != nullptr) return AddStored(run, kept);
  if (!kept.empty()) {
    TakeEvents(run, kept);
    if (kind_ != EventKind::kDeletes) {
      SKEP_ASSIGN_OR_RETURN(std::shared_ptr<arrow::RecordBatch> rows,
                            table::TakeRuns(run.rows, kept));
      row_pieces_.push_back(std::move(rows));
    }
  }
  if (!row_pieces_.empty() && run.end == run.rows->num_rows()) ++finished_batches_;
  if (buffer_.length < kFlushRows && finished_batches_ < kMaxFinishedBatches) {
    return absl::OkStatus();
  }
  return Flush();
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

absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> EventOutput::JoinRows() {
  if (row_pieces_.size() == 1) return row_pieces_.front();
  const std::shared_ptr<arrow::Schema> schema = row_pieces_.front()->schema();
  arrow::ArrayVector columns;
  for (int i = 0; i < schema->num_fields(); ++i) {
    arrow::ArrayVector pieces;
    pieces.reserve(row_pieces_.size());
    for (const auto& rows : row_pieces_) pieces.push_back(rows->column(i));
    arrow::Result<std::shared_ptr<arrow::Array>> joined = arrow::Concatenate(pieces);
    if (!joined.ok()) return MakeError(ErrorReason::kInternal, joined.status().ToString());
    columns.push_back(*std::move(joined));
  }
  return arrow::RecordBatch::Make(schema, buffer_.length, std::move(columns));
}

absl::Status EventOutput::Flush() {
  finished_batches_ = 0;
  if (buffer_.length == 0) return absl::OkStatus();
  if (kind_ != EventKind::kDeletes) {
    SKEP_ASSIGN_OR_RETURN(buffer_.rows, JoinRows());
  }
  SKEP_RETURN_IF_ERROR(writer_->Append(buffer_));
  buffer_ = orc::Batch();
  row_pieces_.clear();
  return absl::OkStatus();
}

absl::StatusOr<orc::FileSummary> EventOutput::Close() {
  SKEP_RETURN_IF_ERROR(Flush());
  return writer_->Close();
}

}  // namespace skep::compact
