#include "client/cli/output/row_printer.h"

#include <utility>

#include <arrow/record_batch.h>
#include <arrow/util/byte_size.h>
#include <fmt/format.h>

#include "client/cli/output/column_text.h"
#include "client/table/row_json.h"
#include "storage/base/counted.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/task_runner.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/format/parquet/parquet_format.h"
#include "storage/format/value_text.h"
#include "storage/model/errors.h"
#include "storage/model/table.h"

namespace skep::cli {
namespace {

// Widths of a table are taken from this many rows; later ones are laid out in groups of their own.
constexpr size_t kRowsLaidOutTogether = 1'000;
constexpr int64_t kRowsPerPart = 1'024;
constexpr int64_t kBytesPrintedTogether = 1 << 20;

class StreamAsFile final : public fs::WritableFile {
 public:
  explicit StreamAsFile(std::ostream& out) : out_(out) {}

  absl::Status Append(std::string_view bytes) override {
    size_ += std::ssize(bytes);
    return out_ << bytes ? absl::OkStatus() : absl::CancelledError("the output is closed");
  }
  int64_t size() const override { return size_; }
  absl::Status Sync() override { return absl::OkStatus(); }
  void KeepUnclosed() override {}
  absl::Status Close() override { return absl::OkStatus(); }

 private:
  std::ostream& out_;
  int64_t size_ = 0;
};

}  // namespace

RowPrinter::RowPrinter(Run& run, bool row_ids, Output output)
    : run_(run), out_(run.io().out), row_ids_(row_ids), output_(output) {
  layout_.no_headers = run.global().no_headers;
  listing_.keep_empty_columns = !row_ids;
}

client::RowSink RowPrinter::Sink() {
  all_places_ = false;
  return {std::bind_front(&RowPrinter::Start, this), std::bind_front(&RowPrinter::Add, this)};
}

absl::Status RowPrinter::Start(const std::vector<Column>& columns) {
  const std::optional<std::string>& marker = run_.global().null_text;
  if (marker && output_ != Output::kCsv && (output_ != Output::kTsv || marker != kNullEscape)) {
    return MakeError(ErrorReason::kInvalidRequest,
                     R"(--null applies only to -o csv, and as '\N' to -o tsv)");
  }
  columns_ = columns;
  // Row ids stand before the columns, and the partition only says where they count.
  if (row_ids_) {
    listing_.columns = {
        {"partition"}, {"writeid", false, true}, {"bucket", false, true}, {"rowid", false, true}};
  }
  for (const Column& column : columns) listing_.columns.push_back({column.name});
  form_ = SeparatedFormOf(
      run_.global(), output_, Transformed(listing_.columns, &Listing::Column::title));
  form_.has_nulls = !run_.global().empty_as_null;
  form_.first_is_typed = !row_ids_ && !columns.empty() &&
                         !format::IsCharacterType(columns[0].type) &&
                         columns[0].type.kind != TypeKind::kBinary;
  if (output_ == Output::kJson) out_ << "[";
  if (output_ != Output::kParquet) return absl::OkStatus();
  for (const Column& column : columns) {
    if (std::ranges::count(columns, column.name, &Column::name) == 1) continue;
    return MakeError(
        ErrorReason::kInvalidRequest,
        "several columns are named " + Printable(column.name) + "; rename them with AS");
  }
  SKEP_ASSIGN_OR_RETURN(
      parquet_,
      format::CreateParquetExport(std::make_unique<StreamAsFile>(out_), "the output", columns));
  return absl::OkStatus();
}

absl::Status RowPrinter::Print(const arrow::RecordBatch& batch) {
  return Add({batch.Slice(0)}, "");
}

absl::Status RowPrinter::Add(table::ScanBatch batch, const std::string& partition) {
  if (parquet_ != nullptr) return parquet_->Append(batch.rows);
  const auto shared = std::make_shared<const table::ScanBatch>(std::move(batch));
  const int64_t length = shared->rows->num_rows();
  for (int64_t begin = 0; begin < length; begin += kRowsPerPart)
    parts_.push_back(
        {shared, partition, begin, std::min(begin + kRowsPerPart, length), rows_ + begin});
  rows_ += length;
  waiting_bytes_ += length + arrow::util::TotalBufferSize(*shared->rows);
  return waiting_bytes_ < kBytesPrintedTogether ? absl::OkStatus() : Flush();
}

void RowPrinter::AppendJson(const Part& part, std::string* out) const {
  const table::ScanBatch& batch = *part.batch;
  std::vector<std::pair<std::string, ColumnText>> fields;
  for (int i = 0; i < std::ssize(columns_); ++i) {
    std::string key = i > 0 ? "," : "";
    client::AppendJsonString(columns_[i].name, &key);
    fields.emplace_back(key + ':',
                        ColumnText(batch.rows->column(i), columns_[i].type, all_places_));
  }
  for (int64_t row = part.begin; row < part.end; ++row) {
    if (output_ == Output::kJson) *out += part.rows_before > 0 || row > part.begin ? ",\n " : "\n ";
    if (row_ids_)
      *out += client::RowIdPrefix(
          part.partition, batch.write_id[row], batch.bucket[row], batch.row_id[row]);
    *out += '{';
    for (auto& [key, values] : fields) values.AppendJson(row, &(*out += key));
    *out += '}';
    if (row_ids_) *out += '}';
    if (output_ == Output::kJsonl) *out += '\n';
  }
}

// `visit` gets the cells and the number of each row.
absl::Status RowPrinter::ForEachLine(
    const Part& part,
    absl::FunctionRef<absl::Status(std::span<const std::string_view>, int64_t)> visit) const {
  const table::ScanBatch& batch = *part.batch;
  std::vector<ColumnText> values;
  for (int i = 0; i < std::ssize(columns_); ++i)
    values.emplace_back(batch.rows->column(i), columns_[i].type, all_places_);
  const std::string_view null = !is_separated() ? "NULL" : form_.has_nulls ? kNullCell : "";
  // Quotes or an escape set these two apart from a value.
  const std::optional<std::string>& marker = form_.null_text;
  const bool checks_marker = marker && !marker->empty() && marker != kNullEscape;
  std::vector<std::string> ids;
  std::vector<std::string_view> cells;
  for (int64_t row = part.begin; row < part.end; ++row) {
    const int64_t number = part.rows_before + row - part.begin + 1;
    if (row_ids_)
      ids = {part.partition,
             std::to_string(batch.write_id[row]),
             std::to_string(batch.bucket[row]),
             std::to_string(batch.row_id[row])};
    cells.assign(ids.begin(), ids.end());
    for (size_t i = 0; i < values.size(); ++i) {
      const bool is_null = values[i].IsNull(row);
      cells.push_back(is_null ? null : values[i].At(row));
      if (!checks_marker || is_null || cells.back() != marker) continue;
      return MakeError(ErrorReason::kValueOutOfRange,
                       fmt::format("row {}, column `{}`: the value \"{}\" would read back as NULL; "
                                   "give --null another text",
                                   number,
                                   columns_[i].name,
                                   Printable(*marker)));
    }
    SKEP_RETURN_IF_ERROR(visit(cells, number));
  }
  return absl::OkStatus();
}

absl::Status RowPrinter::Format(const Part& part, std::string* out) const {
  if (output_ == Output::kJson || output_ == Output::kJsonl) {
    AppendJson(part, out);
    return absl::OkStatus();
  }
  return ForEachLine(part, [&](std::span<const std::string_view> cells, int64_t number) {
    if (is_separated()) return AppendSeparatedLine(cells, number, form_, out);
    for (size_t i = 0; i < cells.size(); ++i) (*out += i > 0 ? "\t" : "") += cells[i];
    *out += '\n';
    return absl::OkStatus();
  });
}

absl::Status RowPrinter::End() {
  if (parquet_ != nullptr) return parquet_->Close();
  SKEP_RETURN_IF_ERROR(Flush());
  if (output_ == Output::kJson) out_ << (rows_ > 0 ? "\n]\n" : "]\n");
  if (is_aligned()) SKEP_RETURN_IF_ERROR(FlushTable());
  if (output_ == Output::kTable || output_ == Output::kWide) {
    const int64_t limit = run_.global().limit;
    run_.Say(Counted(rows_, "row") + (limit > 0 && rows_ == limit ? " (--limit)" : ""));
  }
  return absl::OkStatus();
}

absl::Status RowPrinter::Flush() {
  const std::vector<Part> parts = std::exchange(parts_, {});
  waiting_bytes_ = 0;
  if (is_aligned()) {
    for (const Part& part : parts) {
      SKEP_RETURN_IF_ERROR(
          ForEachLine(part, [this](std::span<const std::string_view> cells, int64_t) {
            listing_.rows.emplace_back(cells.begin(), cells.end());
            return listing_.rows.size() < kRowsLaidOutTogether ? absl::OkStatus() : FlushTable();
          }));
    }
    return CheckWritten();
  }
  std::string header;
  if (is_separated() && !std::exchange(layout_.no_headers, true))
    SKEP_RETURN_IF_ERROR(AppendSeparatedHeader(form_, &header));
  texts_.resize(parts.size());
  static const ParallelLimit limit{.threads = std::min<size_t>(AvailableCores(), 4),
                                   .min_count = 4};
  SKEP_RETURN_IF_ERROR(ParallelFor(limit, parts.size(), [&](size_t i) {
    // Neighbouring strings share a cache line.
    std::string text = std::move(texts_[i]);
    text.clear();
    absl::Status status = Format(parts[i], &text);
    texts_[i] = std::move(text);
    return status;
  }));
  out_ << header;
  for (const std::string& text : texts_) out_ << text;
  return CheckWritten();
}

absl::Status RowPrinter::FlushTable() {
  SKEP_ASSIGN_OR_RETURN(std::string text, Render(listing_, layout_, output_));
  out_ << text;
  listing_.rows.clear();
  layout_.no_headers = true;
  return absl::OkStatus();
}

// Nobody reads any more (`| head`): no reason to go on.
absl::Status RowPrinter::CheckWritten() const {
  return out_.good() ? absl::OkStatus() : absl::CancelledError("the output is closed");
}

}  // namespace skep::cli
