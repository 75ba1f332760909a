#include <algorithm>
#include <utility>

#include <arrow/api.h>
#include <arrow/util/utf8.h>
#include <fmt/format.h>

#include "client/ingest/column_names.h"
#include "client/ingest/csv/query_output.h"
#include "client/ingest/parallel_source.h"
#include "client/ingest/reading/row_filter.h"
#include "client/ingest/value_parser.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/model/errors.h"
#include "storage/model/table.h"

namespace skep::ingest {
namespace {

constexpr char kNotUtf8[] = "not valid UTF-8; give --encoding, for example windows-1252";

std::string DescribeStop(CsvStop stop, Escapes escapes) {
  if (stop == CsvStop::kTooWide) {
    return fmt::format("the row has more than {} fields; check the delimiter and the line breaks",
                       kMaxCsvFields);
  }
  if (stop == CsvStop::kBadEscape)
    return "a backslash begins no known escape; if backslashes are ordinary text, give --escapes "
           "none";
  if (stop == CsvStop::kNone && escapes == Escapes::kAll)
    return "the input ends within a quote or an escape; if backslashes are ordinary text, give "
           "--escapes none";
  if (stop != CsvStop::kAfterQuote)
    return "a quote is not closed; if quotes are ordinary text, give --no-quoting";
  const bool escaped = escapes == Escapes::kQuoted || escapes == Escapes::kAll;
  return fmt::format(
      "text follows a closing quote; if quotes are ordinary text, give --no-quoting, and if they "
      "are {}",
      escaped ? "doubled, --escapes none" : R"(written \", --escapes quoted)");
}

class CsvSource final : public TextSource {
 public:
  CsvSource(std::unique_ptr<TextInput> input, char delimiter, const SourceOptions& options)
      : input_(std::move(input)), delimiter_(delimiter), options_(options), values_(options) {
    values_.SetBinaryEncoding(options.binary, input_->name());
  }

  absl::Status Start(const Target& target) override {
    target_ = target;
    rows_.emplace(survey_ ? std::vector<Column>() : target.columns);
    SKEP_RETURN_IF_ERROR(input_->FillSample(kConventionSampleBytes, 1));
    SKEP_ASSIGN_OR_RETURN(const bool has_text, ReadLayout());
    if (!has_text) return absl::OkStatus();
    if (survey_ && survey_->fields.empty()) SKEP_RETURN_IF_ERROR(NameColumns());
    SKEP_RETURN_IF_ERROR(MatchFields());
    Consume(reading_.rows_begin);
    if (reading_.parse.delimiter == ';') values_.DoubtDecimalPoint();
    ObserveSample();
    return reading_.is_hive_text() ? SetUpHiveText() : absl::OkStatus();
  }

  absl::StatusOr<format::BatchPtr> Next(int64_t max_rows) override {
    lines_.clear();
    if (!filter_) return nullptr;
    while (true) {
      const std::string_view text = RowText();
      const bool is_due = std::ssize(lines_) == max_rows;
      // Whether the last row holds totals is known only when the input ends or goes on.
      if (is_due && (totals_.ok() || !text.empty())) break;
      const CsvBlock block = SplitCsv(text, reading_, max_rows - std::ssize(lines_));
      if (block.bytes > 0) {
        SKEP_RETURN_IF_ERROR(AppendBlock(block));
        continue;
      }
      if (!lines_.empty() && (totals_.ok() || !text.empty())) break;
      if (input_->at_end() && text.empty()) {
        SKEP_RETURN_IF_ERROR(totals_);
        SKEP_RETURN_IF_ERROR(CheckRowCount());
        SKEP_RETURN_IF_ERROR(nulls_->Finish(input_->name(), options_.load->nulls));
        return nullptr;
      }
      SKEP_ASSIGN_OR_RETURN(const bool goes_on, GetPast(block.stop));
      if (!goes_on) break;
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

  TextInput& input() override { return *input_; }
  std::string_view RowText() override {
    return filter_ && !is_fork_ ? filter_->WithoutFooter(input_->text(), input_->at_end())
                                : input_->text();
  }
  int64_t lines() const override { return line_ - 1; }
  bool Absorb(const TextSource& fork, size_t bytes) override {
    if (!filter_->Absorb(*static_cast<const CsvSource&>(fork).filter_)) return false;
    line_ += fork.lines();
    row_count_ += static_cast<const CsvSource&>(fork).row_count_;
    input_->Consume(bytes);
    return true;
  }

  std::unique_ptr<TextSource> Fork(std::unique_ptr<TextInput> input,
                                   const SourceOptions& options) const override {
    auto fork = std::make_unique<CsvSource>(std::move(input), delimiter_, options);
    fork->is_fork_ = true;
    fork->values_.ContinueFrom(values_);
    fork->survey_ = survey_;
    fork->target_ = target_;
    fork->reading_ = reading_;
    fork->nulls_.emplace(*nulls_);
    fork->filter_.emplace(filter_->Fork(fork->reading_));
    fork->targets_ = targets_;
    fork->required_fields_ = required_fields_;
    fork->rows_.emplace(survey_ ? std::vector<Column>() : target_.columns);
    return fork;
  }

  bool AgreesWith(const TextSource& fork) const override {
    const auto& other = static_cast<const CsvSource&>(fork);
    return values_.AgreesWith(other.values_) && nulls_->AgreesWith(*other.nulls_);
  }

 private:
  TextSample Sample(std::string_view text) const {
    return {input_->name(), text, line_, input_->at_end(), options_};
  }
  std::string NextPlace() const { return Sample(input_->text()).Place(0); }
  std::string Line(int64_t line) const { return fmt::format("{}, line {}", input_->name(), line); }

  void Consume(size_t bytes) {
    const std::string_view text = input_->text().substr(0, bytes);
    for (size_t at = 0; (at = text.find(reading_.newline, at)) != std::string_view::npos; ++at)
      ++line_;
    input_->Consume(bytes);
  }

  absl::Status LongRow(std::string_view what, size_t limit) const {
    return InputError(
        NextPlace(),
        fmt::format("the {} is longer than the limit of {} MiB; look for missing line breaks{}",
                    what,
                    limit >> 20,
                    options_.quoting ? " or a quote that is not closed, and give --no-quoting if "
                                       "quotes are ordinary text"
                                     : ""));
  }

  // The programs that count their rows do not quote a value's line breaks.
  absl::Status CheckRowCount() const {
    const std::string_view footer = LastLine(TrimBlanks(input_->text()));
    if (options_.skip_footer > 0 || row_count_ <= ParseRowCount(footer).value_or(row_count_))
      return absl::OkStatus();
    return InputError(input_->name(),
                      fmt::format("has {}, but ends with {}; if values have line breaks, export "
                                  "them in quotes, and otherwise give --skip-footer 1",
                                  Counted(row_count_, "row"),
                                  format::QuotedValue(footer)));
  }

  // Reads more, or decides the escapes. Returns false if there is nothing to do for now.
  absl::StatusOr<bool> GetPast(CsvStop stop) {
    if (is_fork_) return false;
    if (stop == CsvStop::kUndecided) {
      SKEP_RETURN_IF_ERROR(input_->FillSample(kConventionSampleBytes, 0));
      SKEP_ASSIGN_OR_RETURN(const bool decided,
                            ChooseEscapes(Sample(RowText()), TypedFields(), reading_));
      if (decided) return true;
    }
    if (input_->at_end() || (stop != CsvStop::kNone && stop != CsvStop::kUndecided))
      return InputError(NextPlace(), DescribeStop(stop, reading_.escapes));
    if (input_->full()) return LongRow("row", kMaxRowBytes);
    return input_->Fill();
  }

  // Without a header, the columns of a row of `width` fields. It may lack those of its directory.
  std::vector<size_t> Positions(size_t width) const {
    std::vector<size_t> positions;
    for (const auto& column : FindColumnsByName(target_.columns, options_.load->fields))
      positions.push_back(column.value_or(0));
    const size_t count = target_.fixed_partition ? target_.data_columns : target_.columns.size();
    for (size_t i = 0; i < count && options_.load->fields.empty(); ++i) {
      if (width >= count || !target_.IsSupplied(i)) positions.push_back(i);
    }
    return positions;
  }

  absl::Status SkipLines() {
    for (int32_t line = 0; line < options_.skip_lines; ++line) {
      SKEP_RETURN_IF_ERROR(input_->FillSample(kConventionSampleBytes, 1));
      const std::string_view text = input_->text();
      const size_t end = std::min(text.find_first_of("\r\n"), text.size());
      input_->Consume(std::min(end + (text.substr(end, 2) == "\r\n" ? 2 : 1), text.size()));
      ++line_;
    }
    return input_->FillSample(kConventionSampleBytes, 1);
  }

  // Consumes what comes before the first line that is not blank, however much that is.
  absl::Status SkipBlankLines() {
    while (true) {
      const std::string_view text = input_->text();
      const size_t filled = text.find_first_not_of(" \t\r\n");
      Consume(text.substr(0, filled).rfind('\n') + 1);
      if (filled != std::string_view::npos || input_->at_end()) return absl::OkStatus();
      if (input_->full()) return LongRow("row", kMaxRowBytes);
      SKEP_RETURN_IF_ERROR(input_->Fill().status());
    }
  }

  // Returns false if the input is empty.
  absl::StatusOr<bool> ReadLayout() {
    constexpr int64_t kHeaderLines = 20;
    const std::vector<size_t> positions = Positions(0);
    const std::vector<Column> in_order =
        Transformed(positions, [this](size_t i) { return target_.columns[i]; });
    SKEP_RETURN_IF_ERROR(SkipLines());
    const bool is_blank = TrimBlanks(input_->text()).empty();
    // With another text for NULL, each empty line of one column is an empty string.
    const bool has_only_strings = is_blank && !options_.header && in_order.size() == 1 &&
                                  !options_.null_text.value_or("").empty();
    if (!has_only_strings && (options_.header || is_blank)) SKEP_RETURN_IF_ERROR(SkipBlankLines());
    for (int64_t lines = 1; lines <= kHeaderLines; ++lines) {
      SKEP_RETURN_IF_ERROR(input_->FillSample(kConventionSampleBytes,
                                              std::max<int64_t>(lines, options_.header_rows)));
      SKEP_ASSIGN_OR_RETURN(std::optional<Reading> reading,
                            ChooseLayout(Sample(has_only_strings ? "value\n" : input_->text()),
                                         delimiter_,
                                         target_.columns,
                                         in_order));
      if (reading) {
        reading_ = *std::move(reading);
        return true;
      }
      if (input_->at_end()) break;
    }
    const std::string_view text = input_->text();
    if (input_->at_end() && TrimBlanks(text).empty()) return false;
    if (text.find_first_of("\r\n") >= kMaxLayoutRowBytes)
      return LongRow("first row", kMaxLayoutRowBytes);
    return InputError(
        input_->name(),
        "found no header that names the table's columns; the input begins with " +
            format::QuotedValue(text.substr(0, text.find_first_of("\r\n"))) +
            (text.starts_with('\'') ? ". From Beeline, export with --outputformat=tsv2" : "") +
            ". If that is a header, correct its names or give --delimiter or --skip-lines. Give "
            "--no-header if it is a row");
  }

  // Of a new table.
  absl::Status NameColumns() {
    const std::string_view line = TrimBlanks(input_->text().substr(0, input_->text().find('\n')));
    if (reading_.header && line.find_first_of("[{") == 0 &&
        format::ParseJson(line, kMaxJsonValues).ok()) {
      return InputError(input_->name(),
                        "begins with JSON, which names no columns; each line must hold one "
                        R"(object, as pandas writes with orient="records", lines=True)");
    }
    for (size_t i = 0; i < reading_.first_row.size(); ++i) {
      const std::string name =
          reading_.header ? NormalizeColumnName(reading_.first_row[i]) : fmt::format("c{}", i + 1);
      if (!IsValidUtf8(name)) return InputError(NextPlace(), kNotUtf8);
      if (!name.empty()) survey_->Field(name, name);
    }
    SKEP_ASSIGN_OR_RETURN(target_.columns, survey_->Columns());
    target_.data_columns = target_.columns.size();
    return absl::OkStatus();
  }

  absl::Status MatchFields() {
    const std::vector<std::string>& cells = reading_.first_row;
    if (!reading_.header) {
      size_t width = cells.size();
      // A delimiter that ends the rows begins no field for the directory's column.
      if (target_.supplied.size() == 1 && target_.IsSupplied(width - 1) &&
          width == target_.columns.size() && IsBlankField(cells.back()))
        --width;
      for (const size_t column : Positions(width)) {
        targets_.emplace_back(column);
        if (target_.IsSupplied(column))
          options_.warn(fmt::format("{}: `{}` is taken from field {}, not from the directory",
                                    NextPlace(),
                                    target_.columns[column].name,
                                    column + 1));
      }
      required_fields_ = targets_.size();
      return absl::OkStatus();
    }
    const std::string place = Sample(input_->text()).Place(reading_.first_row_begin);
    const std::string_view title = TrimBlanks(input_->text().substr(0, reading_.first_row_begin));
    if (title.find_first_not_of(reading_.parse.delimiter) != std::string_view::npos)
      options_.warn(fmt::format(
          "{}: skipped what is above the header: {}", place, format::QuotedValue(title)));
    const std::vector<std::string> names = NamesInHeader(cells, target_.columns);
    SKEP_ASSIGN_OR_RETURN(targets_, MatchColumns(place, names, target_, options_));
    for (size_t i = 0; i < names.size(); ++i) {
      if (!IsBlankField(cells[i])) required_fields_ = i + 1;
      const std::optional<std::string> bare = WithoutTablePrefix(names[i]);
      const auto other = bare ? FindColumnByName(target_.columns, *bare) : std::nullopt;
      if (!targets_[i] || !other || std::ranges::count(targets_, other) > 0) continue;
      options_.warn(fmt::format("{}: {} is taken for the column `{}`; if it is `{}`, rename it",
                                place,
                                format::QuotedValue(names[i]),
                                target_.columns[*targets_[i]].name,
                                target_.columns[*other].name));
    }
    return absl::OkStatus();
  }

  std::vector<bool> TypedFields() const {
    return Transformed(targets_, [this](const auto& i) {
      return i && !survey_ && !IsTextType(target_.columns[*i].type);
    });
  }

  // Learns from the rows that have been read so far, without consuming them.
  void ObserveSample() {
    const std::vector<std::string> names =
        reading_.header
            ? reading_.first_row
            : Transformed(targets_, [this](const auto& i) { return target_.columns[*i].name; });
    const std::string_view text =
        RowFilter(reading_, options_, names, true).WithoutFooter(input_->text(), /*at_end=*/false);
    ChooseEscapes(
        {input_->name(), text, line_, input_->at_end(), options_}, TypedFields(), reading_)
        .IgnoreError();  // Next reports it
    nulls_.emplace(reading_, options_);
    std::vector<ValueEvidence> values(target_.columns.size());
    std::vector<int64_t> filled(targets_.size());
    int64_t rows = 0;
    for (const CsvBlock& block : SplitBlocks(text, reading_)) {
      for (size_t row = 0; row < block.rows; ++row) {
        const Fields fields = block.Row(row);
        if (fields.size() < required_fields_ || IsBlankRow(fields, block.Forms(row)) ||
            std::ranges::equal(fields, names))
          continue;
        ++rows;
        for (size_t i = IsNullRow(fields, block.Forms(row));
             i < std::min(fields.size(), targets_.size());
             ++i) {
          filled[i] += !fields[i].empty();
          if (!targets_[i] || survey_) continue;
          const bool typed = !IsTextType(target_.columns[*targets_[i]].type);
          if (nulls_->MayBeNull(fields[i])) nulls_->Observe(fields[i], block.Forms(row)[i], typed);
          if (typed && options_.load->conventions.empty() &&
              !IsNullValue(fields[i], options_.null_text))
            values[*targets_[i]].Add(fields[i]);
        }
      }
    }
    nulls_->Follow(options_.load->nulls);
    reading_.marks_nulls = nulls_->marks_nulls();
    reading_.spells_nulls = nulls_->spells_nulls() && reading_.has_tabs();
    values_.Start(*options_.load, values);
    filter_.emplace(reading_, options_, names, rows > 0 && std::ranges::count(filled, rows) > 0);
    for (size_t i = 0; survey_ && i < survey_->fields.size(); ++i)
      survey_->fields[i].values.Begin(reading_, options_.decimal_mark);
  }

  bool IsNullRow(Fields fields, const FieldForm* forms) const {
    return fields.size() > 1 && IsRowOfNulls(fields, forms) && !reading_.marks_nulls;
  }

  absl::Status SetUpHiveText() {
    const std::string advice =
        "use LOAD DATA on a table with those types, which reads Hive's nested delimiters";
    for (const int index : GivenColumns()) {
      const Column& column = target_.columns[index];
      if (format::IsPrimitive(column.type)) continue;
      return InputError(
          input_->name(),
          fmt::format("column `{}` is {}; {}", column.name, column.type.ToString(), advice));
    }
    if (input_->text().find_first_of("\x02\x03") != std::string_view::npos)
      options_.warn(input_->name() + ": its arrays, maps and structs are stored as strings; " +
                    advice);
    if (options_.binary == BinaryEncoding::kDetect)
      values_.SetBinaryEncoding(BinaryEncoding::kBase64, input_->name());
    return absl::OkStatus();
  }

  absl::Status AppendBlock(const CsvBlock& block) {
    using Verdict = RowVerdict;
    const std::string_view text = input_->text().substr(0, block.bytes);
    const bool valid_utf8 = arrow::util::ValidateUTF8(text);
    int64_t line = line_;
    Consume(block.bytes);
    // Otherwise there are empty lines, or line breaks within fields.
    const bool line_per_row = line_ - line == static_cast<int64_t>(block.rows) &&
                              text.front() != reading_.newline && text.back() == reading_.newline;
    for (size_t row = 0, at = 0; row < block.rows; ++row) {
      const size_t from = std::exchange(at, block.starts[row]);
      line += line_per_row ? int64_t{row > 0}
                           : std::ranges::count(text.substr(from, at - from), reading_.newline);
      const Fields fields = block.Row(row);
      const bool may_be_last = !is_fork_ && (row + 1 == block.rows ||
                                             IsBlankRow(block.Row(row + 1), block.Forms(row + 1)));
      const Verdict verdict = filter_->Judge(fields, block.Forms(row), may_be_last);
      if (verdict == Verdict::kSkipped) continue;
      if (verdict != Verdict::kData || !totals_.ok())
        totals_ = verdict == Verdict::kData ? absl::OkStatus()
                                            : RowFilter::Refuse(verdict, Line(line), fields);
      if (verdict > Verdict::kSkipped && verdict < Verdict::kTotalsIfLast) return totals_;
      const absl::Status status = AppendRow(fields, block.Forms(row), line, valid_utf8);
      if (!status.ok()) return totals_.ok() ? status : totals_;
    }
    return absl::OkStatus();
  }

  absl::Status AppendValue(std::string_view field, FieldForm form, size_t column) {
    if (survey_) {
      if (!IsNullValue(field, options_.null_text)) survey_->fields[column].values.Add(field);
      return absl::OkStatus();
    }
    format::ColumnBuilder& out = rows_->column(column);
    const bool typed = !IsTextType(out.type());
    if (nulls_->MayBeNull(field)) {
      SKEP_ASSIGN_OR_RETURN(const bool is_null, nulls_->IsNull(field, form, typed));
      if (is_null && !typed) {
        out.AppendNull();
        return absl::OkStatus();
      }
      // bcp writes the empty string as a zero byte.
      if (field == std::string_view("\0", 1) && form == FieldForm::kBare && !reading_.header &&
          !reading_.marks_nulls && format::IsCharacterType(out.type()))
        field = "";
    }
    values_.Select(column);
    return typed ? values_.AppendField(field, out) : values_.AppendPrimitive(field, out);
  }

  absl::Status WrongWidth(Fields fields, int64_t line) const {
    const bool may_be_unquoted =
        reading_.parse.delimiter == ',' && !reading_.has_quotes && fields.size() > required_fields_;
    return InputError(
        Line(line),
        fmt::format("{} where {} {}; the row begins with {}. Check its quotes and "
                    "delimiters (--delimiter, --escapes), or remove it if it is not data "
                    "(--skip-lines, --skip-footer){}",
                    Counted(std::ssize(fields), "field"),
                    reading_.header ? "the header has" : "the table needs",
                    required_fields_,
                    format::QuotedValue(fields.front()),
                    may_be_unquoted
                        ? ". If values have commas without quotes, export with tabs, as "
                          "beeline --outputformat=tsv2 does"
                        : ""));
  }

  absl::Status AppendRow(Fields fields, const FieldForm* forms, int64_t line, bool valid_utf8) {
    const bool may_be_wider = !reading_.header && options_.ignore_extra_columns;
    if (fields.size() < required_fields_ ||
        (fields.size() > targets_.size() && !may_be_wider &&
         !std::ranges::all_of(fields.subspan(targets_.size()), IsBlankField))) {
      return WrongWidth(fields, line);
    }
    const bool is_null_row = IsNullRow(fields, forms);
    for (size_t i = 0; i < fields.size(); ++i) {
      if (i >= targets_.size() || !targets_[i]) {
        if (IsBlankField(fields[i]) || options_.ignore_extra_columns) continue;
        return InputError(Line(line),
                          fmt::format("field {} has a value but no name in the header; name it, or "
                                      "give --ignore-extra-columns or --no-header",
                                      i + 1));
      }
      const Column& column = target_.columns[*targets_[i]];
      if (i == 0 && is_null_row) {
        if (!survey_) rows_->column(*targets_[i]).AppendNull();
        continue;
      }
      const absl::Status status =
          valid_utf8 || column.type.kind == TypeKind::kBinary || IsValidUtf8(fields[i])
              ? AppendValue(fields[i], forms[i], *targets_[i])
              : InputError(format::QuotedValue(fields[i]), kNotUtf8);
      if (!status.ok())
        return Annotate(status, fmt::format("{}, column `{}`", Line(line), column.name));
    }
    lines_.push_back(line);
    ++row_count_;
    return absl::OkStatus();
  }

  const std::unique_ptr<TextInput> input_;
  const char delimiter_;
  const SourceOptions& options_;
  ValueParser values_;
  Target target_;
  Reading reading_;
  std::optional<NullRule> nulls_;
  std::optional<RowFilter> filter_;             // unset if the input is empty
  std::vector<std::optional<size_t>> targets_;  // by field
  size_t required_fields_ = 0;
  bool is_fork_ = false;
  int64_t line_ = 1;  // of the next byte
  int64_t row_count_ = 0;
  absl::Status totals_;  // the error if no row follows
  std::optional<format::BatchBuilder> rows_;
  std::vector<int64_t> lines_;  // by row of the batch
};

}  // namespace

std::unique_ptr<RowSource> MakeCsvSource(std::unique_ptr<TextInput> input,
                                         char delimiter,
                                         const SourceOptions& options) {
  arrow::util::InitializeUTF8();
  return ParseInParallel(std::make_unique<CsvSource>(std::move(input), delimiter, options),
                         options);
}

}  // namespace skep::ingest
