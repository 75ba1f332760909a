#include "client/ingest/reading/row_filter.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <optional>
#include <utility>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/ingest/column_names.h"
#include "client/ingest/csv/query_output.h"
#include "client/ingest/reading/nulls.h"
#include "storage/base/text.h"

namespace skep::ingest {
namespace {

constexpr int64_t kRowsPerSample = 61;
constexpr double kRounding = 1e-3;  // how far the sum of rounded terms may be off

// A number or an amount of money, read with a decimal point and with a comma.
std::optional<std::array<double, 2>> AmountOf(std::string_view text) {
  static constexpr double kTenths[] = {1,     1e-1,  1e-2,  1e-3,  1e-4,  1e-5,  1e-6,
                                       1e-7,  1e-8,  1e-9,  1e-10, 1e-11, 1e-12, 1e-13,
                                       1e-14, 1e-15, 1e-16, 1e-17, 1e-18, 1e-19};
  // Accountants write (15.50) or 15.50-.
  const bool negative = !text.empty() && (text[0] == '-' || text[0] == '(' || text.back() == '-');
  if (negative) text = text.substr(text.back() == '-' ? 0 : 1, text.size() - 1);
  uint64_t digits = 0;
  int count = 0, point = -1, comma = -1;
  for (const char c : text.substr(0, 30)) {
    if (c >= '0' && c <= '9') {
      digits = digits * 10 + (c - '0');
      ++count;
    } else if (c == '.' || c == ',') {
      (c == '.' ? point : comma) = count;
    } else if (c > ' ' && c != '\'' && c != '$' && c != '%' && c != ')') {
      return std::nullopt;
    }
  }
  if (count == 0 || count >= std::ssize(kTenths)) return std::nullopt;
  const double whole = negative ? -static_cast<double>(digits) : static_cast<double>(digits);
  return std::array{whole * kTenths[point < 0 ? 0 : count - point],
                    whole * kTenths[comma < 0 ? 0 : count - comma]};
}

bool IsLabelOfTotals(std::string_view field) {
  static constexpr std::string_view kWords[] = {
      "total",  "totals",        "subtotal", "sum",         "all",      "average",
      "summe",  "zwischensumme", "gesamt",   "gesamtsumme", "ergebnis", "gesamtergebnis",
      "totaal", "totale",        "totalt",   "totaux",      "somme",    "suma",
      "summa",  "soma",          "razem",    "celkem",      "Итого",    "Всего",
      "合计",   "合計",          "总计",     "総計"};
  const std::string name = NormalizeColumnName(field);
  return std::ranges::any_of(SplitText(name, '_'),
                             [](auto word) { return std::ranges::count(kWords, word) > 0; });
}

}  // namespace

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
      tallies_(reading.first_row.size()) {}

RowFilter RowFilter::Fork(const Reading& reading) const {
  RowFilter fork(reading, options_, names_, has_key_);
  fork.is_fork_ = true;
  return fork;
}

void RowFilter::Absorb(const RowFilter& fork) {
  for (size_t i = 0; i < tallies_.size(); ++i) {
    Tally& tally = tallies_[i];
    const Tally& later = fork.tallies_[i];
    for (const size_t mark : {0, 1})
      tally.above[mark] +=
          kRowsPerSample * (later.above[mark] + later.last.value_or(Tally::Amount())[mark]);
    tally.terms += kRowsPerSample * later.terms;
    tally.is_estimate = true;
    tally.nulls += later.nulls;
    tally.has_negatives |= later.has_negatives;
  }
}

bool RowFilter::KeepsBlankRows() const {
  return !options_.skip_blank_rows && (options_.keep_blank_rows || options_.keep_all_rows ||
                                       reading_.marks_nulls || options_.null_text == "");
}

std::string_view RowFilter::WithoutFooter(std::string_view text, bool at_end) const {
  const bool is_list = tallies_.size() == 1;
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
  if (IsRowCount(LastLine(rows))) {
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
  const bool unused =
      is_list ? tallies_[0].nulls == 0 : has_key_ && delimiters >= 2 * (std::ssize(tallies_) - 1);
  return unused && !KeepsBlankRows() ? rows : text;
}

void RowFilter::Tally::Add(std::string_view field) {
  if (last) above = {above[0] + (*last)[0], above[1] + (*last)[1]};
  last = AmountOf(field);
  if (!last) {
    nulls += field.size() <= 4 && IsWordForNull(field);
    return;
  }
  terms += (*last)[0] != 0;
  has_negatives |= (*last)[0] < 0;
}

bool RowFilter::Tally::IsSum(double times, double tolerance) const {
  const auto matches = [&](size_t mark) {
    // No ordinary row of so many comes near their sum.
    if (is_estimate) {
      const double share = (*last)[mark] / above[mark];
      return terms > 1000 && !has_negatives && share > 0.25 && share < 4;
    }
    return std::abs(times * (*last)[mark] - above[mark]) < std::abs(above[mark]) * tolerance;
  };
  return last && (matches(0) || matches(1));
}

// Totals are sums to the right of a label. A last row is also taken for them if it has sums to the
// right of unusual gaps, both a label and such a gap, or sums that are too long for chance.
RowFilter::Verdict RowFilter::JudgeSums(Fields fields) const {
  bool label = false, names_group = false, gap = false, doubt = false, single_terms = false,
       others = false;
  int64_t nulls = 0, terms = 0, most_terms = 0;
  for (size_t i = 0; i < std::min(fields.size(), tallies_.size()); ++i) {
    const Tally& tally = tallies_[i];
    most_terms = std::max(most_terms, tally.terms);
    if (!tally.last) {
      const bool is_null = IsWordForNull(fields[i]);
      nulls += is_null;
      gap |= is_null && tally.nulls == 1;
      if (label || !IsLabelOfTotals(fields[i])) continue;
      label = true;
      names_group = fields[i].find(' ') != std::string_view::npos;
      continue;
    }
    const bool is_sum = tally.IsSum(1, kRounding);
    if (is_sum && label && tally.terms > 2) return Verdict::kTotals;
    doubt |= label && tally.is_estimate;
    (is_sum ? single_terms : others) |= label;
    doubt |= is_sum && gap && tally.terms > 2;
    // Each level of subtotals counts the rows once more.
    for (const int64_t levels : {2, 3})
      if ((label || nulls >= levels) && !tally.is_estimate && tally.terms > 2 * levels &&
          tally.IsSum(static_cast<double>(levels), kRounding))
        return Verdict::kGrandTotals;
    if (tally.top && tally.terms > 2) {
      const Tally rest{
          .above = {tally.above[0] + (*tally.last)[0], tally.above[1] + (*tally.last)[1]},
          .last = tally.top};
      if (rest.IsSum(2, tally.is_estimate ? 0.25 : kRounding)) return Verdict::kTotalsOnTop;
    }
    if (tally.terms > 3 && !tally.has_negatives && tally.IsSum(1, 1e-12)) terms += tally.terms - 1;
  }
  if (single_terms && !others) return names_group ? Verdict::kTotals : Verdict::kTotalsIfLast;
  doubt |= (label && gap && most_terms > 2) || terms >= 6;
  return doubt ? Verdict::kTotalsIfLast : Verdict::kData;
}

RowFilter::Verdict RowFilter::Judge(Fields fields, const FieldForm* forms, bool may_be_last) {
  if (IsBlankRow(fields, forms)) {
    if (options_.skip_blank_rows || (fields.size() == 1 && tallies_.size() > 1))
      return Verdict::kSkipped;
    if (has_key_ && tallies_.size() > 1 && !KeepsBlankRows()) return Verdict::kBlank;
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
  if (!is_plain && tallies_.size() > 1 && IsRuleOfDashes(fields)) return Verdict::kRule;
  if (++rows_ % kRowsPerSample != 0 && is_fork_ && !(tallies_.size() == 1 && fields[0].empty()))
    return Verdict::kData;
  bool has_sum = false;
  for (size_t i = 0; i < std::min(fields.size(), tallies_.size()); ++i) {
    tallies_[i].Add(fields[i]);
    has_sum |= tallies_[i].IsSum(1, kRounding);
  }
  if (rows_ == 1) {
    const size_t label = std::ranges::find_if(fields, IsLabelOfTotals) - fields.begin();
    for (size_t i = label; i < std::min(fields.size(), tallies_.size()); ++i)
      tallies_[i].top = tallies_[i].last;
  }
  const Verdict verdict =
      !is_fork_ && (has_sum || may_be_last) ? JudgeSums(fields) : Verdict::kData;
  return verdict == Verdict::kTotals || may_be_last ? verdict : Verdict::kData;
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
  if (verdict == Verdict::kGrandTotals)
    return NotData(place, fields, "a row of totals", "remove it and the subtotals above it");
  if (verdict == Verdict::kHeader)
    return NotData(place, fields, "a header", "remove it, or give each part as a file of its own");
  return NotData(place,
                 fields,
                 verdict == Verdict::kRule ? "a rule" : "a row of totals",
                 "remove it, or give --skip-footer with the number of lines from it to the end");
}

}  // namespace skep::ingest
