#include "storage/compact/event_output.h"

#include <utility>

#include <arrow/api.h>

#include "storage/base/status_macros.h"
#include "storage/model/errors.h"
#include "storage/table/row_filter.h"

namespace skep::compact {

namespace {

constexpr int64_t kFlushRows = 512;
constexpr int kMaxFinishedBatches = 2;
constexpr int32_t kInsert = 0;
constexpr int32_t kDelete = 2;

}  // namespace

EventOutput::EventOutput(std::unique_ptr<orc::EventWriter> writer,
                         EventKind kind,
                         std::optional<orc::AcidKey> renumber_from)
    : writer_(std::move(writer)), kind_(kind), next_key_(renumber_from) {}

EventOutput::~EventOutput() = default;

void EventOutput::TakeEvents(const orc::Batch& events, const std::vector<int64_t>& kept) {
  const bool inserts = kind_ == EventKind::kInserts;
  const auto before = static_cast<size_t>(buffer_.length);
  const size_t size = before + kept.size();
  buffer_.length = static_cast<int64_t>(size);
  buffer_.operation.resize(size, inserts ? kInsert : kDelete);
  if (next_key_) {
    buffer_.original_write_id.resize(size, next_key_->original_write_id);
    buffer_.current_write_id.resize(size, next_key_->original_write_id);
    buffer_.bucket.resize(size, next_key_->bucket);
    while (buffer_.row_id.size() < size) buffer_.row_id.push_back(next_key_->row_id++);
    return;
  }
  const auto take = [&](const auto& from, auto* to) {
    to->resize(size);
    for (size_t i = 0; i < kept.size(); ++i) (*to)[before + i] = from[static_cast<size_t>(kept[i])];
  };
  take(events.original_write_id, &buffer_.original_write_id);
  take(events.bucket, &buffer_.bucket);
  take(events.row_id, &buffer_.row_id);
  take(inserts ? events.original_write_id : events.current_write_id, &buffer_.current_write_id);
}

absl::Status EventOutput::Add(const EventRun& run, const std::vector<int64_t>& kept) {
  if (!kept.empty()) {
    TakeEvents(*run.events, kept);
    if (kind_ == EventKind::kInserts) {
      SKEP_ASSIGN_OR_RETURN(std::shared_ptr<arrow::RecordBatch> rows,
                            table::TakeRows(run.rows, kept));
      row_pieces_.push_back(std::move(rows));
    }
  }
  if (run.end == run.events->length && !row_pieces_.empty()) ++finished_batches_;
  if (buffer_.length < kFlushRows && finished_batches_ < kMaxFinishedBatches) {
    return absl::OkStatus();
  }
  return Flush();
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
  if (kind_ == EventKind::kInserts) {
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
