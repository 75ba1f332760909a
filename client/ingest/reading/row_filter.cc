#include "client/ingest/reading/row_filter.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/ingest/csv/query_output.h"
#include "client/ingest/input_errors.h"
#include "storage/base/text.h"

namespace skep::ingest {
bool IsRuleOfDashes(Fields fields) {
  const auto is_dashes = [](auto field) {
    return field.find_first_not_of("-=:+ ") == std::string_view::npos;
  };
  const auto is_long = [](auto field) {
    return field.find("--") != std::string_view::npos || field.find("==") != std::string_view::npos;
  };
  return std::ranges::all_of(fields, is_dashes) && std::ranges::any_of(fields, is_long) &&
         (fields.size() == 1 || std::ranges::count(fields, false, IsBlankField) > 1);
}

absl::Status NotData(const std::string& place,
                     Fields fields,
                     std::string_view what,
                     std::string_view remedy) {
  return InputError(
      place,
      fmt::format("{} looks like {}; if it is no data, {}, and if it is, give --keep-all-rows",
                  QuotedFields({fields.begin(), fields.end()}),
                  what,
                  remedy));
}

RowFilter::RowFilter(const Reading& reading,
                     const SourceOptions& options,
                     std::vector<std::string> names,
                     bool has_key)
    : reading_(reading),
      options_(options),
      names_(std::move(names)),
      has_key_(has_key),
      totals_(reading.first_row.size()) {}

RowFilter RowFilter::Fork(const Reading& reading) const {
  RowFilter fork(reading, options_, names_, has_key_);
  fork.totals_.OnlyAddUp();
  return fork;
}

bool RowFilter::KeepsBlankRows() const {
  return !options_.skip_blank_rows && (options_.keep_blank_rows || options_.keep_all_rows ||
                                       reading_.marks_nulls || options_.null_text == "");
}

std::string_view RowFilter::WithoutFooter(std::string_view text, bool at_end) const {
  const bool is_list = width() == 1;
  const std::string_view breaks = reading_.newline == '\n' ? "\n" : "\r\n";
  const std::string blanks = is_list ? "\r\n" : std::string("\r\n \t") + reading_.parse.delimiter;
  const auto without_blank_lines = [&](std::string_view lines) {
    const size_t last = lines.find_last_not_of(blanks);
    return lines.substr(0,
                        last == std::string_view::npos ? 0 : lines.find_first_of(breaks, last) + 1);
  };
  const auto drop_line = [](std::string_view& lines) {
    lines.remove_suffix(LastLine(lines).size());
  };
  std::string_view rows = without_blank_lines(text.substr(0, text.find_last_of(breaks) + 1));
  for (int32_t line = 0; line < options_.skip_footer; ++line) drop_line(rows);
  if (options_.skip_footer > 0) rows = without_blank_lines(rows);
  if (ParseRowCount(LastLine(rows))) {
    std::string_view before = rows;
    drop_line(before);
    const bool after_empty_line = !before.empty() && TrimBlanks(LastLine(before)).empty();
    if (after_empty_line) drop_line(before);
    // In one column, only that line or its lack of quotes tells the count from a value.
    if (after_empty_line || !is_list || reading_.quotes_all) return before;
  }
  if (!at_end || options_.skip_footer > 0) return rows;
  // A spreadsheet saves its unused rows, and an editor leaves empty lines.
  const int64_t delimiters = std::ranges::count(text.substr(rows.size()), reading_.parse.delimiter);
  const bool unused = is_list ? !totals_.has_nulls(0)
                              : has_key_ && delimiters >= 2 * (static_cast<int64_t>(width()) - 1);
  return unused && !KeepsBlankRows() ? rows : text;
}

RowVerdict RowFilter::Judge(Fields fields, const FieldForm* forms, bool may_be_last) {
  if (IsBlankRow(fields, forms)) {
    if (options_.skip_blank_rows || (fields.size() == 1 && width() > 1)) return Verdict::kSkipped;
    if (has_key_ && width() > 1 && !KeepsBlankRows()) return Verdict::kBlank;
  }
  if (options_.keep_all_rows) return Verdict::kData;
  const auto is_name = [](std::string_view field, std::string_view name) {
    return field.size() == name.size() && AsciiEqualsIgnoreCase(field, name);
  };
  if (fields.size() == names_.size() && names_.size() > 1 &&
      std::ranges::any_of(names_, std::bind_front(is_name, fields.back()))) {
    // Files that were joined keep their byte order marks.
    const bool begins_file = WithoutByteOrderMark(fields[0]) != fields[0];
    if (std::equal(
            fields.begin() + begins_file, fields.end(), names_.begin() + begins_file, is_name))
      return reading_.has_names ? Verdict::kSkipped : Verdict::kHeader;
    if (std::is_permutation(fields.begin(), fields.end(), names_.begin(), is_name))
      return Verdict::kHeader;
  }
  if (names_.size() == 1 && WithoutByteOrderMark(fields[0]) == names_[0]) return Verdict::kHeader;
  const bool is_plain = !fields[0].empty() && absl::ascii_isalnum(fields[0][0]);
  if (!is_plain && width() > 1 && IsRuleOfDashes(fields)) return Verdict::kRule;
  return totals_.Judge(fields, may_be_last);
}

absl::Status RowFilter::Refuse(Verdict verdict, const std::string& place, Fields fields) {
  if (verdict == Verdict::kBlank) {
    return InputError(place,
                      "the blank row can be a row of NULLs or no data; give --keep-blank-rows or "
                      "--skip-blank-rows");
  }
  if (verdict == Verdict::kTotalsOnTop)
    return InputError(place,
                      "the first row looks like the totals of the rows down to here; if it is no "
                      "data, give --header-rows 2, and if it is, give --keep-all-rows");
  if (verdict == Verdict::kTotalsAmongRows)
    return InputError(
        place,
        "down to here, the rows with empty fields, or with a word such as Total, look "
        "like totals of the others; if they are no data, remove them, and if they are, "
        "give --keep-all-rows");
  if (verdict == Verdict::kGrandTotals)
    return NotData(place, fields, "a row of totals", "remove it and the subtotals above it");
  if (verdict == Verdict::kSubtotals)
    return NotData(place, fields, "the end of a group with a subtotal", "remove the subtotals");
  if (verdict == Verdict::kHeader)
    return NotData(place, fields, "a header", "remove it, or give each part as a file of its own");
  return NotData(place,
                 fields,
                 verdict == Verdict::kRule ? "a rule" : "a row of totals",
                 "remove it or, if no data follows it, give --skip-footer with the number of lines "
                 "from it to the end");
}

}  // namespace skep::ingest
