#include "client/cli/output/row_printer.h"

#include <utility>

#include <arrow/array/array_decimal.h>
#include <arrow/record_batch.h>
#include <arrow/util/decimal.h>
#include <fmt/format.h>

#include "client/cli/output/reply.h"
#include "client/cli/output/separated.h"
#include "client/sql/translate/decimals.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/parquet/parquet_format.h"
#include "storage/format/value_text.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"
#include "storage/model/table.h"

namespace skep::cli {
namespace {

// Widths of a table are taken from this many rows; later ones are laid out in groups of their own.
constexpr size_t kRowsLaidOutTogether = 1'000;

// Text without its quotes, everything else as JSON writes it.
std::string Unquoted(const std::string& json) {
  if (json.empty() || json[0] != '"') return json;
  if (json.find('\\') == std::string::npos) return json.substr(1, json.size() - 2);
  Json value = Json::parse(json, nullptr, /*allow_exceptions=*/false);
  return value.is_string() ? value.get<std::string>() : json;
}

std::string QuotedDecimal(const arrow::Array& array, int64_t row, int32_t scale) {
  const arrow::Decimal128 value(static_cast<const arrow::Decimal128Array&>(array).GetValue(row));
  return '"' + sql::DecimalText(sql::FromDecimal128(value), scale) + '"';
}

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
  layout_.no_headers = run.global().no_headers || output == Output::kHive;
  layout_.escape_formulas = run.global().escape_formulas;
  layout_.keep_formulas = run.global().keep_formulas;
  layout_.null_text = run.global().null_text;
  listing_.has_nulls = !run.global().empty_as_null;
  listing_.keep_empty_columns = !row_ids;
}

client::RowSink RowPrinter::Sink() {
  if (output_ == Output::kParquet) {
    return {.start = [this](const std::vector<Column>& columns) { return Start(columns); },
            .batch = [this](const arrow::RecordBatch& batch) { return Print(batch, {}); }};
  }
  return {[this](const std::vector<std::string>& columns) { return Header(columns); },
          [this](const client::TextRow& row) { return PrintRow(row); }};
}

absl::Status RowPrinter::Start(const std::vector<Column>& columns) {
  SKEP_RETURN_IF_ERROR(Header(NamesOfColumns(columns)));
  if (output_ != Output::kParquet) return absl::OkStatus();
  for (const std::string& name : columns_) {
    if (std::ranges::count(columns_, name) == 1) continue;
    return MakeError(ErrorReason::kInvalidRequest,
                     "several columns are named " + Printable(name) + "; rename them with AS");
  }
  SKEP_ASSIGN_OR_RETURN(
      parquet_,
      format::CreateParquetExport(std::make_unique<StreamAsFile>(out_), "the output", columns));
  return absl::OkStatus();
}

absl::Status RowPrinter::Print(const arrow::RecordBatch& batch,
                               const std::vector<Column>& columns) {
  if (parquet_ != nullptr) return parquet_->Append(batch.Slice(0));
  const auto& arrays = batch.columns();
  client::TextRow text{.values = std::vector<std::string>(columns.size()), .columns = columns};
  for (int64_t row = 0; row < batch.num_rows(); ++row) {
    for (size_t i = 0; i < columns.size(); ++i) {
      const HiveType& type = columns[i].type;
      text.values[i].clear();
      if (type.kind == TypeKind::kDecimal && arrays[i]->IsValid(row)) {
        text.values[i] = QuotedDecimal(*arrays[i], row, type.scale);
      } else {
        format::AppendJson(*arrays[i], row, type, &text.values[i]);
      }
    }
    SKEP_RETURN_IF_ERROR(PrintRow(text));
  }
  return absl::OkStatus();
}

absl::Status RowPrinter::Header(const std::vector<std::string>& columns) {
  const std::optional<std::string>& marker = layout_.null_text;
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
  for (const std::string& column : columns) listing_.columns.push_back({column});
  if (output_ == Output::kJson) out_ << "[";
  return absl::OkStatus();
}

absl::Status RowPrinter::PrintRow(const client::TextRow& row) {
  ++rows_;
  if (output_ == Output::kJson || output_ == Output::kJsonl) {
    const std::string line =
        row_ids_ ? client::JsonLineWithRowId(columns_, row) : client::JsonLine(columns_, row);
    if (output_ == Output::kJson) out_ << (rows_ > 1 ? ",\n " : "\n ");
    out_ << line;
    if (output_ == Output::kJsonl) out_ << "\n";
    return CheckWritten();
  }
  std::vector<std::string> cells;
  if (row_ids_) {
    cells = {row.partition,
             std::to_string(row.write_id),
             std::to_string(row.bucket),
             std::to_string(row.row_id)};
  }
  const bool separated = output_ == Output::kCsv || output_ == Output::kTsv;
  const std::optional<std::string>& marker = layout_.null_text;
  const std::string null(!separated ? "NULL" : listing_.has_nulls ? kNullCell : "");
  for (size_t i = 0; rows_ == 1 && !row_ids_ && i < row.columns.size(); ++i) {
    const HiveType& type = row.columns[i].type;
    listing_.columns[i].typed = !format::IsCharacterType(type) && type.kind != TypeKind::kBinary;
  }
  for (size_t i = 0; i < row.values.size(); ++i) {
    const bool is_null = row.values[i] == "null";
    cells.push_back(is_null ? null : Unquoted(row.values[i]));
    // Quotes or an escape set these two apart from the marker.
    if (is_null || cells.back() != marker || marker->empty() || marker == kNullEscape) continue;
    return MakeError(ErrorReason::kValueOutOfRange,
                     fmt::format("row {}, column `{}`: the value \"{}\" would read back as NULL; "
                                 "give --null another text",
                                 rows_,
                                 columns_[i],
                                 Printable(*marker)));
  }
  if (output_ == Output::kHive) {
    out_ << JoinText(cells, "\t") << "\n";
    return CheckWritten();
  }
  listing_.rows.push_back(std::move(cells));
  if (listing_.rows.size() >= kRowsLaidOutTogether) SKEP_RETURN_IF_ERROR(Flush());
  return CheckWritten();
}

absl::Status RowPrinter::End() {
  if (parquet_ != nullptr) return parquet_->Close();
  if (output_ == Output::kJson) out_ << (rows_ > 0 ? "\n]\n" : "]\n");
  if (output_ != Output::kJson && output_ != Output::kJsonl) SKEP_RETURN_IF_ERROR(Flush());
  if (output_ == Output::kTable || output_ == Output::kWide) {
    const int64_t limit = run_.global().limit;
    run_.Say(Counted(rows_, "row") + (limit > 0 && rows_ == limit ? " (--limit)" : ""));
  }
  return absl::OkStatus();
}

absl::Status RowPrinter::Flush() {
  SKEP_ASSIGN_OR_RETURN(std::string text, Render(listing_, layout_, output_));
  out_ << text;
  listing_.rows.clear();
  listing_.rows_before = rows_;
  layout_.no_headers = true;
  return absl::OkStatus();
}

// Nobody reads any more (`| head`): no reason to go on.
absl::Status RowPrinter::CheckWritten() const {
  return out_.good() ? absl::OkStatus() : absl::CancelledError("the output is closed");
}

}  // namespace skep::cli
