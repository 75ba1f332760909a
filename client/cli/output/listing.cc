#include "client/cli/output/listing.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/cli/arguments/usage.h"
#include "client/cli/output/separated.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/utf8.h"
#include "storage/model/errors.h"
#include "storage/model/quote.h"

namespace skep::cli {
namespace {

absl::StatusOr<size_t> FindColumn(const Listing& listing, std::string_view title) {
  std::vector<std::string> titles;
  for (size_t i = 0; i < listing.columns.size(); ++i) {
    titles.push_back(AsciiLower(listing.columns[i].title));
    if (titles.back() == AsciiLower(title)) return i;
  }
  return UsageError(
      "there is no column '" + Printable(title) + "'; there are " + JoinText(titles, ", "),
      {{"field", "columns"}});
}

bool IsEmptyInEveryRow(const Listing& listing, size_t column) {
  return !listing.rows.empty() &&
         std::all_of(listing.rows.begin(), listing.rows.end(), [column](const auto& row) {
           return row[column].empty();
         });
}

absl::StatusOr<std::vector<size_t>> Chosen(const Listing& listing,
                                           const GlobalOptions& global,
                                           Output output) {
  std::vector<size_t> chosen;
  for (const std::string& title : global.columns) {
    SKEP_ASSIGN_OR_RETURN(size_t column, FindColumn(listing, title));
    chosen.push_back(column);
  }
  if (!global.columns.empty()) return chosen;
  if (output == Output::kName) return std::vector<size_t>{listing.name_column};
  for (size_t i = 0; i < listing.columns.size(); ++i) {
    const bool hidden =
        output == Output::kTable &&
        (listing.columns[i].wide || (!listing.keep_empty_columns && IsEmptyInEveryRow(listing, i)));
    if (!hidden) chosen.push_back(i);
  }
  return chosen;
}

// Numbers by value and before text, text by bytes.
bool CellLess(const std::string& a, const std::string& b) {
  if (a == kNullCell || b == kNullCell)
    return CellLess(a == kNullCell ? "" : a, b == kNullCell ? "" : b);
  std::optional<double> x = ParseDouble(a);
  std::optional<double> y = ParseDouble(b);
  if (x.has_value() && y.has_value()) return *x < *y;
  if (x.has_value() != y.has_value()) return x.has_value();
  return a < b;
}

absl::Status Sort(Listing& listing, std::string_view by) {
  const bool descending = by[0] == '-';
  SKEP_ASSIGN_OR_RETURN(size_t column, FindColumn(listing, descending ? by.substr(1) : by));
  const auto& keys = listing.sort_keys.empty() ? listing.rows : listing.sort_keys;
  std::vector<size_t> order(listing.rows.size());
  std::iota(order.begin(), order.end(), size_t{0});
  std::stable_sort(order.begin(), order.end(), [&](size_t a, size_t b) {
    const std::string& x = keys[descending ? b : a][column];
    return CellLess(x, keys[descending ? a : b][column]);
  });
  std::vector<std::vector<std::string>> sorted;
  for (const size_t row : order) sorted.push_back(std::move(listing.rows[row]));
  listing.rows = std::move(sorted);
  return absl::OkStatus();
}

bool IsBlankOrControl(unsigned char c) { return c <= ' '; }

// Whether a function's name ends `text`. Prose has a blank before a parenthesis, so there it takes
// a leading = or a function that reaches outside the spreadsheet.
bool EndsWithFunction(std::string_view text) {
  constexpr std::string_view kOutward[] = {"dde",
                                           "hyperlink",
                                           "image",
                                           "importdata",
                                           "importfeed",
                                           "importhtml",
                                           "importrange",
                                           "importxml",
                                           "rtd",
                                           "webservice"};
  const auto is_letter = [](unsigned char c) { return c > 127 || absl::ascii_isalpha(c); };
  const auto last = std::find_if_not(text.rbegin(), text.rend(), IsBlankOrControl);
  const auto first = std::find_if_not(
      last, text.rend(), [&](char c) { return is_letter(c) || absl::ascii_isdigit(c); });
  const std::string_view name(first.base(), last.base());
  return std::ranges::any_of(name, is_letter) &&
         (last == text.rbegin() || text[0] == '=' ||
          std::ranges::count(kOutward, AsciiLower(name)) > 0);
}

// Whether it is a formula with a call, or with a DDE link: program|topic!item.
bool IsActiveFormula(std::string_view text) {
  while (!text.empty() && IsBlankOrControl(text[0])) text.remove_prefix(1);
  if (text.empty() || std::string_view("=+-@").find(text[0]) == text.npos) return false;
  if (text.find('(') == text.npos && text.find('|') == text.npos) return false;
  const size_t item = text.rfind('!', text.size() - 2);
  for (size_t i = 1; i < text.size(); ++i) {
    if (text[i] == '(' && EndsWithFunction(text.substr(0, i))) return true;
    if (text[i] != '|' || item == text.npos || item < i) continue;
    const std::string_view topic = TrimBlanks(text.substr(i + 1, item - i));
    const size_t end = topic.find_first_of(" |!'\"");
    if (text[0] == '=' || (topic[end] != ' ' && topic[end] != '|')) return true;
  }
  return false;
}

// A spreadsheet would evaluate it, also within quotes.
bool LooksLikeFormula(const std::string& text) {
  return (text.size() > 1 && text.find_first_of("=+-@\t\r") == 0 && !ParseDouble(text)) ||
         IsActiveFormula(text);
}

absl::Status FormulaError(const std::string& place, std::string_view text) {
  return MakeError(
      ErrorReason::kValueOutOfRange,
      fmt::format("{}: a spreadsheet would run \"{}\" as a formula; give --escape-formulas to put "
                  "a ' before it, or --keep-formulas to print it unchanged",
                  place,
                  Quoted(text, 60)));
}

using Lines = std::vector<std::vector<std::string>>;

std::string Aligned(const Lines& lines, const std::vector<bool>& right) {
  std::vector<size_t> widths(right.size(), 0);
  for (const auto& line : lines) {
    for (size_t i = 0; i < line.size(); ++i)
      widths[i] = std::max<size_t>(widths[i], CharacterCount(line[i]));
  }
  std::string text;
  for (const auto& line : lines) {
    std::string row;
    for (size_t i = 0; i < line.size(); ++i) {
      const std::string padding(widths[i] - CharacterCount(line[i]), ' ');
      if (i > 0) row += "  ";
      row += right[i] ? padding + line[i] : line[i] + padding;
    }
    row.erase(row.find_last_not_of(' ') + 1);
    text += row + "\n";
  }
  return text;
}

}  // namespace

absl::StatusOr<std::string> Render(const Listing& listing,
                                   const GlobalOptions& global,
                                   Output output) {
  std::optional<Listing> copy;
  if (!global.sort.empty()) SKEP_RETURN_IF_ERROR(Sort(copy.emplace(listing), global.sort));
  const Listing& sorted = copy ? *copy : listing;
  SKEP_ASSIGN_OR_RETURN(std::vector<size_t> chosen, Chosen(listing, global, output));
  const bool separated = output == Output::kCsv || output == Output::kTsv;
  const bool escapes = separated && global.escape_formulas;
  const bool refuses = output == Output::kCsv && !escapes && !global.keep_formulas;
  const bool headers =
      !global.no_headers && output != Output::kName && (separated || !sorted.rows.empty());

  Lines lines;
  std::vector<bool> right;
  if (headers) lines.emplace_back();
  for (size_t column : chosen) {
    right.push_back(listing.columns[column].right);
    if (!headers) continue;
    const std::string& title = listing.columns[column].title;
    if (refuses && IsActiveFormula(title))
      return FormulaError(fmt::format("the name of column {}", right.size()), title);
    lines[0].push_back(separated ? AsciiLower(title) : title);
    if (escapes && LooksLikeFormula(title)) lines[0].back().insert(0, 1, '\'');
  }
  int64_t number = listing.rows_before;
  for (const auto& row : sorted.rows) {
    lines.emplace_back();
    ++number;
    for (size_t column : chosen) {
      if (refuses && IsActiveFormula(row[column])) {
        return FormulaError(fmt::format("row {}, column `{}`",
                                        number,
                                        Printable(AsciiLower(listing.columns[column].title))),
                            row[column]);
      }
      // A name goes to other commands, but must stay on its line.
      const bool exact = separated || (output == Output::kName &&
                                       std::ranges::none_of(row[column], absl::ascii_iscntrl));
      lines.back().push_back(exact ? row[column] : Printable(row[column]));
      if (escapes && LooksLikeFormula(row[column])) lines.back().back().insert(0, 1, '\'');
    }
  }
  if (!separated) return Aligned(lines, right);
  const SeparatedForm form{.tabs = output == Output::kTsv,
                           .has_nulls = listing.has_nulls,
                           .null_text = global.null_text,
                           .first_is_typed = !chosen.empty() && listing.columns[chosen[0]].typed};
  std::string text;
  for (const auto& line : lines) AppendSeparatedLine(line, form, &text);
  return text;
}

}  // namespace skep::cli
