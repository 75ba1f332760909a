#include <algorithm>
#include <utility>

#include <arrow/api.h>
#include <arrow/util/utf8.h>
#include <fmt/format.h>

#include "client/ingest/column_names.h"
#include "client/ingest/csv_block.h"
#include "client/ingest/row_source.h"
#include "client/ingest/value_parser.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"
#include "storage/model/errors.h"

namespace skep::ingest {
namespace {

bool IsBlankField(std::string_view field) {
  return std::ranges::all_of(field, [](char c) { return c == ' ' || c == '\t'; });
}

class CsvSource final : public RowSource {
 public:
  CsvSource(std::unique_ptr<TextInput> input, char delimiter, const InputOptions& options)
      : input_(std::move(input)), delimiter_(delimiter), options_(options), values_(options) {}

  absl::StatusOr<std::vector<Column>> InferColumns() override {
    SKEP_RETURN_IF_ERROR(input_->FillSample(kInferenceSampleBytes, 2));
    SKEP_RETURN_IF_ERROR(ReadHeader({}));
    if (!layout_) return InputError(input_->name(), "is empty, so there are no columns to infer");
    SKEP_ASSIGN_OR_RETURN(const std::vector<CsvBlock> sample, ParseSample());
    std::vector<Column> columns;
    for (size_t i = 0; i < layout_->first_row.size(); ++i) {
      const std::string name =
          options_.header ? NormalizeColumnName(layout_->first_row[i]) : fmt::format("c{}", i + 1);
      if (options_.header && name.find_first_not_of("0123456789_") == std::string::npos) {
        if (name.empty()) continue;
        return InputError(Line(header_line_),
                          format::QuotedValue(layout_->first_row[i]) +
                              " looks like a value, not a column name; rename it, or give "
                              "--no-header if the input has no header");
      }
      columns.push_back({.name = name, .type = values_.InferType(ValuesOf(sample, i))});
    }
    return columns;
  }

  absl::Status Start(const Target& target) override {
    target_ = target;
    rows_.emplace(target.columns);
    SKEP_RETURN_IF_ERROR(input_->FillSample(kConventionSampleBytes, 1));
    if (!layout_) SKEP_RETURN_IF_ERROR(ReadHeader(target.columns));
    if (!layout_) return absl::OkStatus();
    if (options_.header) {
      SKEP_ASSIGN_OR_RETURN(targets_,
                            MatchColumns(Line(header_line_), layout_->first_row, target, options_));
    } else {
      const size_t count = target.fixed_partition ? target.data_columns : target.columns.size();
      for (size_t i = 0; i < count; ++i) targets_.emplace_back(i);
    }
    for (size_t i = 0; i < targets_.size(); ++i) {
      if (!options_.header || !IsBlankField(layout_->first_row[i])) required_fields_ = i + 1;
    }
    SKEP_ASSIGN_OR_RETURN(const std::vector<CsvBlock> sample, ParseSample());
    for (size_t i = 0; i < targets_.size(); ++i) {
      if (!targets_[i]) continue;
      const HiveType& type = target.columns[*targets_[i]].type;
      for (const std::string_view value : ValuesOf(sample, i)) values_.Observe(value, type);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<format::BatchPtr> Next(int64_t max_rows) override {
    lines_.clear();
    if (!layout_) return nullptr;
    while (std::ssize(lines_) < max_rows) {
      SKEP_ASSIGN_OR_RETURN(
          const CsvBlock block,
          ParseCsvBlock(input_->text(), *layout_, max_rows - std::ssize(lines_), &width_));
      if (block.bytes > 0) {
        SKEP_RETURN_IF_ERROR(AppendBlock(block));
        continue;
      }
      if (!lines_.empty()) break;
      if (block.too_wide) {
        return InputError(
            NextRowLine(),
            fmt::format("the row has more than {} fields; check the delimiter and the line breaks",
                        kMaxCsvFields));
      }
      if (input_->full()) return LongRow("row", kMaxRowBytes);
      if (input_->at_end()) {
        if (TrimBlanks(input_->text()).empty()) return nullptr;
        return InputError(Line(line_),
                          "a quote is not closed; if quotes are ordinary text, give --no-quoting");
      }
      SKEP_ASSIGN_OR_RETURN(const bool arrived, input_->Fill());
      if (!arrived) break;
    }
    return rows_->Finish(std::ssize(lines_));
  }

  RowPlaces Places() const override { return {input_->name() + ", line ", lines_}; }
  std::vector<int> GivenColumns() const override {
    std::vector<int> given;
    for (const std::optional<size_t>& target : targets_) {
      if (target) given.push_back(static_cast<int>(*target));
    }
    std::ranges::sort(given);
    return given;
  }
  int64_t bytes_read() const override { return input_->bytes_read(); }

 private:
  std::string Line(int64_t line) const { return fmt::format("{}, line {}", input_->name(), line); }

  void Skip(size_t bytes) {
    line_ += std::ranges::count(input_->text().substr(0, bytes), newline_);
    input_->Consume(bytes);
  }

  std::string NextRowLine() const {
    const std::string_view text = input_->text();
    return Line(line_ +
                std::ranges::count(text.substr(0, text.find_first_not_of("\r\n")), newline_));
  }

  absl::Status LongRow(std::string_view what, size_t limit) const {
    return InputError(
        NextRowLine(),
        fmt::format("the {} is longer than the limit of {} MiB; look for missing line breaks{}",
                    what,
                    limit >> 20,
                    options_.quoting ? " or a quote that is not closed, and give --no-quoting if "
                                       "quotes are ordinary text"
                                     : ""));
  }

  // Consumes the blank lines at the start, however many there are.
  absl::Status SkipBlankLines() {
    while (true) {
      const std::string_view text = input_->text();
      const size_t filled = text.find_first_not_of(" \t\r\n");
      const size_t line_end = text.substr(0, filled).rfind('\n');
      Skip(line_end == std::string_view::npos ? 0 : line_end + 1);
      if (filled != std::string_view::npos || input_->at_end()) return absl::OkStatus();
      if (input_->full()) return LongRow("row", kMaxRowBytes);
      SKEP_RETURN_IF_ERROR(input_->Fill().status());
    }
  }

  absl::Status NoHeader() const {
    const std::string_view text = input_->text();
    InputOptions positional = options_;
    positional.header = false;
    if (text.size() >= kMaxLayoutRowBytes && !DetectCsvLayout(text, delimiter_, {}, positional)) {
      return LongRow("first row", kMaxLayoutRowBytes);
    }
    return InputError(input_->name(),
                      "found no header that names the table's columns; the input begins with " +
                          format::QuotedValue(text.substr(0, text.find_first_of("\r\n"))) +
                          ". Give --no-header to take fields by position, or --delimiter");
  }

  // Leaves `layout_` unset if the input is empty.
  absl::Status ReadHeader(const std::vector<Column>& columns) {
    constexpr int64_t kHeaderLines = 20;
    SKEP_RETURN_IF_ERROR(SkipBlankLines());
    for (int64_t lines = 1; true; ++lines) {
      layout_ = DetectCsvLayout(input_->text(), delimiter_, columns, options_);
      if (layout_ || input_->at_end() || lines > kHeaderLines) break;
      SKEP_RETURN_IF_ERROR(input_->FillSample(kConventionSampleBytes, lines + 1));
    }
    const std::string_view text = input_->text();
    if (!layout_)
      return input_->at_end() && TrimBlanks(text).empty() ? absl::OkStatus() : NoHeader();
    newline_ = text[layout_->first_row_end - 1];
    if (layout_->parse.delimiter == ';') values_.DoubtDecimalPoint();
    width_ = static_cast<int32_t>(layout_->first_row.size());
    const std::string_view title = TrimBlanks(text.substr(0, layout_->first_row_begin));
    Skip(layout_->first_row_begin);
    header_line_ = line_;
    if (title.find_first_not_of(layout_->parse.delimiter) != std::string_view::npos) {
      options_.on_warning(fmt::format("{}: skipped {} above the header: {}",
                                      input_->name(),
                                      Counted(line_ - 1, "line"),
                                      format::QuotedValue(title)));
    }
    if (options_.header) Skip(layout_->first_row_end - layout_->first_row_begin);
    return absl::OkStatus();
  }

  // The complete rows that have been read so far, without consuming them.
  absl::StatusOr<std::vector<CsvBlock>> ParseSample() {
    constexpr size_t kMaxSampleBlocks = 1000;
    std::vector<CsvBlock> blocks;
    for (std::string_view text = input_->text(); blocks.size() < kMaxSampleBlocks;) {
      SKEP_ASSIGN_OR_RETURN(CsvBlock block,
                            ParseCsvBlock(text.substr(0, kConventionSampleBytes),
                                          *layout_,
                                          arrow::csv::kMaxParserNumRows,
                                          &width_));
      if (block.bytes == 0) break;
      text.remove_prefix(block.bytes);
      blocks.push_back(std::move(block));
    }
    return blocks;
  }

  static std::vector<std::string_view> ValuesOf(const std::vector<CsvBlock>& blocks, size_t field) {
    std::vector<std::string_view> values;
    for (const CsvBlock& block : blocks) {
      for (size_t row = 0; row < block.rows; ++row) {
        if (field < block.Row(row).size()) values.push_back(block.Row(row)[field]);
      }
    }
    return values;
  }

  absl::Status AppendBlock(const CsvBlock& block) {
    const std::string_view text = input_->text().substr(0, block.bytes);
    const bool valid_utf8 = arrow::util::ValidateUTF8(text);
    const int64_t first_line = line_;
    Skip(block.bytes);
    // Otherwise there are empty lines, or line breaks within quotes.
    const bool line_per_row = line_ - first_line == static_cast<int64_t>(block.rows) &&
                              text.front() != newline_ && text.back() == newline_;
    int64_t line = first_line;
    for (size_t row = 0, at = 0; row < block.rows; ++row) {
      const Fields fields = block.Row(row);
      int64_t breaks = 1;
      if (!line_per_row) {
        for (; at < text.size() && (text[at] == '\r' || text[at] == '\n'); ++at) {
          line += text[at] == newline_ ? 1 : 0;
        }
        for (const std::string_view field : fields) breaks += std::ranges::count(field, newline_);
        for (int64_t i = 0; i < breaks; ++i) at = text.find(newline_, at) + 1;
      }
      const bool is_record = block.starts_quoted[row] && fields.size() >= required_fields_;
      if (is_record || !std::ranges::all_of(fields, IsBlankField)) {
        SKEP_RETURN_IF_ERROR(AppendRow(fields, line, valid_utf8));
      }
      line += breaks;
    }
    return absl::OkStatus();
  }

  absl::Status WrongWidth(Fields fields, int64_t line) const {
    return InputError(Line(line),
                      fmt::format("{} where {} {}; the row begins with {}. Check its quotes and "
                                  "delimiters, or remove it if it is not data",
                                  Counted(std::ssize(fields), "field"),
                                  options_.header ? "the header has" : "the table needs",
                                  required_fields_,
                                  format::QuotedValue(fields.front())));
  }

  absl::Status AppendRow(Fields fields, int64_t line, bool valid_utf8) {
    const size_t width = options_.header ? layout_->first_row.size() : targets_.size();
    const bool may_be_wider = !options_.header && options_.ignore_extra_columns;
    if (fields.size() < required_fields_ ||
        (fields.size() > width && !may_be_wider &&
         !std::ranges::all_of(fields.subspan(width), IsBlankField))) {
      return WrongWidth(fields, line);
    }
    for (size_t i = 0; i < fields.size(); ++i) {
      if (i >= targets_.size() || !targets_[i]) {
        if (IsBlankField(fields[i]) || options_.ignore_extra_columns) continue;
        return InputError(Line(line),
                          fmt::format("field {} has a value but no name in the header; name it, "
                                      "or give --ignore-extra-columns",
                                      i + 1));
      }
      const absl::Status status =
          valid_utf8 || IsValidUtf8(fields[i])
              ? values_.AppendField(fields[i], rows_->column(*targets_[i]))
              : InputError(format::QuotedValue(fields[i]),
                           "not valid UTF-8; give --encoding, for example windows-1252");
      if (status.ok()) continue;
      return Annotate(
          status, fmt::format("{}, column `{}`", Line(line), target_.columns[*targets_[i]].name));
    }
    lines_.push_back(line);
    return absl::OkStatus();
  }

  const std::unique_ptr<TextInput> input_;
  const char delimiter_;
  const InputOptions& options_;
  ValueParser values_;
  Target target_;
  std::optional<CsvLayout> layout_;
  std::vector<std::optional<size_t>> targets_;  // by field
  size_t required_fields_ = 0;
  int32_t width_ = 1;
  char newline_ = '\n';
  int64_t line_ = 1;  // of the next byte
  int64_t header_line_ = 1;
  std::optional<format::BatchBuilder> rows_;
  std::vector<int64_t> lines_;  // by row of the batch
};

}  // namespace

std::unique_ptr<RowSource> MakeCsvSource(std::unique_ptr<TextInput> input,
                                         char delimiter,
                                         const InputOptions& options) {
  arrow::util::InitializeUTF8();
  return std::make_unique<CsvSource>(std::move(input), delimiter, options);
}

}  // namespace skep::ingest
