#include "client/cli/output/separated.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/quote.h"

namespace skep::cli {
namespace {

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
  if (text.empty() || (text[0] != '=' && text[0] != '+' && text[0] != '-' && text[0] != '@'))
    return false;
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
bool LooksLikeFormula(std::string_view text) {
  return (text.size() > 1 && std::string_view("=+-@\t\r").find(text[0]) != text.npos &&
          !ParseDouble(text)) ||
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

void AppendCsvField(std::string_view text, bool marked, std::string* out) {
  const auto needs_quotes = [](char c) { return c == ',' || c == '"' || c == '\r' || c == '\n'; };
  if (!marked && std::ranges::none_of(text, needs_quotes)) {
    *out += text;
    return;
  }
  *out += '"';
  for (const char c : text) out->append(c == '"' ? 2 : 1, c);
  *out += '"';
}

void AppendTsvField(std::string_view text, bool marked, std::string* out) {
  if (text.starts_with('"') || (marked && text.starts_with(' '))) *out += '\\';
  // C:\new would be taken for a path.
  if (text.size() > 2 && absl::ascii_isupper(text[0]) && text[1] == ':' &&
      text.find_first_of("\t\n\r") == 2) {
    out->append({text[0], '\\'});
    text.remove_prefix(1);
  }
  for (const char c : text) {
    if (c == '\t' || c == '\n' || c == '\r' || c == '\\') *out += '\\';
    *out += c == '\t' ? 't' : c == '\n' ? 'n' : c == '\r' ? 'r' : c;
  }
}

void AppendCells(std::span<const std::string_view> cells,
                 const SeparatedForm& form,
                 std::string* out) {
  const auto is_null = [&](std::string_view cell) { return form.has_nulls && cell == kNullCell; };
  const std::string_view null = form.null_text ? std::string_view(*form.null_text) : "";
  const bool blank = std::ranges::all_of(cells, [&](std::string_view cell) {
    return TrimBlanks(is_null(cell) ? null : cell).empty();
  });
  const size_t first_value = std::ranges::find_if_not(cells, is_null) - cells.begin();
  for (size_t i = 0; i < cells.size(); ++i) {
    const std::string_view cell = cells[i];
    if (i > 0) *out += form.tabs ? '\t' : ',';
    if (i == 0 && first_value == cells.size() && !form.null_text) {
      *out += form.first_is_typed && !form.tabs ? "\"\"" : kNullEscape;
    } else if (is_null(cell)) {
      AppendCsvField(null, false, out);  // TSV has only \N
    } else if (cell.empty() && form.has_nulls && null.empty()) {
      *out += "\"\"";
    } else if (form.tabs) {
      AppendTsvField(cell, blank && i == first_value, out);
    } else {
      AppendCsvField(cell, (blank && i == first_value) || cell == kNullEscape, out);
    }
  }
  *out += '\n';
}

}  // namespace

SeparatedForm SeparatedFormOf(const GlobalOptions& global,
                              Output output,
                              std::vector<std::string> titles) {
  return {.tabs = output == Output::kTsv,
          .escapes_formulas = global.escape_formulas,
          .refuses_formulas =
              output == Output::kCsv && !global.escape_formulas && !global.keep_formulas,
          .null_text = global.null_text,
          .titles = std::move(titles)};
}

absl::Status AppendSeparatedHeader(const SeparatedForm& form, std::string* out) {
  std::vector<std::string> names;
  for (const std::string& title : form.titles) {
    names.push_back(AsciiLower(title));
    if (form.refuses_formulas && IsActiveFormula(title))
      return FormulaError(fmt::format("the name of column {}", names.size()), title);
  }
  return AppendSeparatedLine(
      std::vector<std::string_view>(names.begin(), names.end()), 0, form, out);
}

absl::Status AppendSeparatedLine(std::span<const std::string_view> cells,
                                 int64_t number,
                                 const SeparatedForm& form,
                                 std::string* out) {
  for (size_t i = 0; form.refuses_formulas && i < cells.size(); ++i) {
    if (IsActiveFormula(cells[i]))
      return FormulaError(
          fmt::format("row {}, column `{}`", number, Printable(AsciiLower(form.titles[i]))),
          cells[i]);
  }
  if (!form.escapes_formulas || std::ranges::none_of(cells, LooksLikeFormula)) {
    AppendCells(cells, form, out);
    return absl::OkStatus();
  }
  std::vector<std::string> escaped;
  for (const std::string_view cell : cells)
    escaped.emplace_back(LooksLikeFormula(cell) ? "'" : "") += cell;
  AppendCells(std::vector<std::string_view>(escaped.begin(), escaped.end()), form, out);
  return absl::OkStatus();
}

}  // namespace skep::cli
