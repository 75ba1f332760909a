#include "client/ingest/csv/query_output.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/base/utf8.h"

namespace skep::ingest {
namespace {

constexpr size_t kScreenSampleBytes = 256 << 10;
constexpr size_t kScreenSampleLines = 40;

bool HasPart(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

bool IsMadeOf(std::string_view text, std::string_view characters) {
  return text.find_first_not_of(characters) == std::string_view::npos;
}

std::string QuotedForJson(std::string_view text) {
  std::string json = "\"";
  for (const char c : text) {
    json += c == '"' || c == '\\' || absl::ascii_iscntrl(c) ? fmt::format("\\u{:04x}", int{c})
                                                            : std::string(1, c);
  }
  return json + '"';
}

bool IsJsonLiteral(std::string_view word) {
  return word == "null" || word == "true" || word == "false" ||
         (ParseDouble(word) && absl::ascii_isdigit(word.back()));
}

}  // namespace

std::optional<std::string> DescribeScreenLayout(std::string_view text,
                                                bool delimited,
                                                bool follows_blank_line) {
  std::vector<std::string_view> lines;
  bool in_quotes = false;
  for (std::string_view line : SplitText(text.substr(0, kScreenSampleBytes), '\n')) {
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (!in_quotes && !TrimBlanks(line).empty()) lines.push_back(line);
    in_quotes ^= std::ranges::count(line, '"') % 2 == 1;
    if (lines.size() == kScreenSampleLines) break;
  }
  if (!lines.empty() && lines[0].starts_with("SQL> "))
    return "has the prompts of SQL*Plus; export it with sqlplus -S and SET MARKUP CSV ON";
  bool aligned = false;
  for (size_t i = 1; i < lines.size(); ++i) {
    const std::string_view above = lines[i - 1], line = lines[i];
    if (above.starts_with("+-") && IsMadeOf(above, "+-") && line.starts_with('|')) {
      return "is a table drawn for a screen; export it with beeline --outputformat=tsv2 or mysql "
             "--batch";
    }
    constexpr std::string_view kRule = "- ,;|\t+";
    if (!line.starts_with('-') || !HasPart(line, "--") || !IsMadeOf(line, kRule) ||
        IsMadeOf(above, kRule) || std::ssize(line) < CharacterCount(above))
      continue;
    // A plain run of dashes may also underline a title. SQL*Plus begins with a blank line.
    const bool padded = HasPart(above, "  ") || TrimBlanks(above) != above;
    aligned |= HasPart(line, "- -") || HasPart(line, "-+-") ||
               (padded && (!delimited || !IsMadeOf(line, "-"))) ||
               (i == 1 && follows_blank_line && !delimited);
  }
  if (!aligned) return std::nullopt;
  return "has columns that are aligned for a screen; export it with SET MARKUP CSV ON in SQL*Plus, "
         "or with sqlcmd -W -s '|' or bcp -c from SQL Server";
}

bool IsUnderline(std::string_view line, const std::vector<std::string>& header, char delimiter) {
  const auto dashes = [](const std::string& name) {
    return std::string(std::max<size_t>(CharacterCount(name), 1), '-');
  };
  return line == JoinText(header, std::string(1, delimiter), dashes);
}

std::optional<int64_t> ParseRowCount(std::string_view line) {
  line = TrimBlanks(line);
  if (line.starts_with('(')) line.remove_prefix(1);
  const size_t digits = line.find_first_not_of("0123456789");
  if (digits == 0 || digits == std::string_view::npos) return std::nullopt;
  constexpr std::string_view kEndings[] = {" rows affected)",
                                           " row affected)",
                                           " rows selected.",
                                           " row selected.",
                                           " Zeilen betroffen)",
                                           " Zeile betroffen)",
                                           " row(s) affected)",
                                           " Zeile(n) betroffen)",
                                           " lignes affectées)",
                                           " ligne affectée)",
                                           " filas afectadas)",
                                           " fila afectada)"};
  if (std::ranges::count(kEndings, line.substr(digits)) == 0) return std::nullopt;
  return ParseInt64(line.substr(0, digits));
}

std::string_view LastLine(std::string_view text) {
  const size_t end = text.size() - (text.ends_with("\r\n") ? 2 : std::min<size_t>(text.size(), 1));
  return text.substr(text.substr(0, end).find_last_of("\r\n") + 1);
}

std::optional<std::string> WithoutTablePrefix(std::string_view name) {
  name = TrimBlanks(name);
  const auto dot =
      std::ranges::find_if_not(name, [](char c) { return absl::ascii_isalnum(c) || c == '_'; });
  if (dot == name.begin() || dot == name.end() || *dot != '.') return std::nullopt;
  return std::string(dot + 1, name.end());
}

bool HasTablePrefixes(const std::vector<std::string>& names) {
  return std::ranges::all_of(names, [&](const std::string& name) {
    return WithoutTablePrefix(name) || (TrimBlanks(name).empty() && &name != names.data());
  });
}

std::string JsonOfHiveValue(std::string_view text, bool has_binary) {
  std::string json;
  std::string open;  // the brackets
  char before = 0;   // the last token's first character
  for (size_t at = 0; at < text.size();) {
    const char c = text[at];
    const bool is_key = open.ends_with('{') && (before == '{' || before == ',');
    const bool is_due = before == ',' || before == ':' || (before == '[' && c != ']') ||
                        (before == '{' && c != '}');
    size_t end = at + 1;
    if (c == '"') {
      while (end < text.size() && text[end] != '"') end += text[end] == '\\' ? 2 : 1;
      json += text.substr(at, ++end - at);
      before = c;
    } else if (is_due && (is_key || (c != '[' && c != '{'))) {
      end = std::min(text.find_first_of(is_key ? ":" : ",]}", at), text.size());
      const std::string_view word = text.substr(at, end - at);
      const bool is_text = is_key || word == "NaN" || word == "Infinity" || word == "-Infinity" ||
                           (has_binary && !IsJsonLiteral(word));
      json += is_text ? QuotedForJson(word) : std::string(word);
      before = '"';
    } else {
      json += before = c;
      if (c == '[' || c == '{') open += c;
      if ((c == ']' || c == '}') && !open.empty()) open.pop_back();
    }
    at = end;
  }
  return json;
}

}  // namespace skep::ingest
