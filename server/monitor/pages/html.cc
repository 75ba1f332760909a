#include "server/monitor/pages/html.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <absl/time/time.h>
#include <fmt/format.h>

#include "storage/base/text.h"

namespace skep::monitor {
namespace {

constexpr std::string_view kHead = R"(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<meta http-equiv="refresh" content="30"><title>Skep</title><style>
:root { color-scheme: light dark; font: 15px/1.4 system-ui, sans-serif }
body { max-width: 80em; margin: 1em auto; padding: 0 1em }
h1 a { color: inherit; text-decoration: none }
h2 { font-size: 1.15em; margin: 1.6em 0 .4em }
section { overflow-x: auto }
table { border-collapse: collapse; width: 100% }
th, td { text-align: left; vertical-align: top; padding: .3em 1.2em .3em 0; border-bottom: 1px solid #8884 }
[role=alert] { border-left: .3em solid #d33; padding: .5em 1em; background: #d332; overflow-wrap: anywhere }
</style></head><body><h1><a href=".">Skep</a></h1>
)";

std::string EncodeParameter(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    encoded += absl::ascii_isalnum(byte) || c == '_' || c == '.' ? std::string(1, c)
                                                                 : fmt::format("%{:02X}", byte);
  }
  return encoded;
}

// Escapes the text, and sets what is between backquotes as code.
std::string WithCode(std::string_view text) {
  std::string html;
  bool is_code = false;
  for (const std::string_view part : SplitText(text, '`')) {
    html += is_code ? "<code>" + Escape(part) + "</code>" : Escape(part);
    is_code = !is_code;
  }
  return html;
}

}  // namespace

std::string Escape(std::string_view text) {
  return absl::StrReplaceAll(Printable(text),
                             {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}});
}

std::string Document(const std::string& body) {
  return std::string(kHead) + body + "</body></html>\n";
}

std::string Age(Timestamp now, Timestamp since) {
  const int64_t seconds = std::chrono::floor<std::chrono::seconds>(now - since).count();
  return seconds <= 0 ? "0s" : absl::FormatDuration(absl::Seconds(seconds));
}

std::string TableLink(const std::string& table, std::string_view text, const std::string& after) {
  return fmt::format("<a href=\"table?name={}{}{}\">{}</a>",
                     EncodeParameter(table),
                     after.empty() ? "" : "&amp;after=",
                     EncodeParameter(after),
                     Escape(text));
}

std::string Section(std::string_view title,
                    const std::vector<std::string>& columns,
                    const Rows& rows) {
  std::string html = fmt::format("<section><h2>{}</h2>", title);
  if (rows.empty()) return html + "<p>None.</p></section>\n";
  html += "<table><tr><th>" + JoinText(columns, "</th><th>") + "</th></tr>\n";
  for (const std::vector<std::string>& row : rows) {
    html += "<tr>";
    for (size_t i = 0; i < row.size(); ++i) {
      const std::string& cell = row[i];
      html +=
          "<td>" +
          (columns[i] == "Table" ? TableLink(cell.substr(0, cell.find('/')), cell) : Escape(cell)) +
          "</td>";
    }
    html += "</tr>\n";
  }
  return html + "</table></section>\n";
}

std::string FindingsSection(const std::vector<Finding>& findings) {
  std::string html = "<section><h2>Needs attention</h2>\n";
  for (const Finding& one : findings) {
    html += fmt::format("<p role=\"alert\"><b>{}</b> {}<br>{}<br>→ {}</p>\n",
                        absl::StrReplaceAll(std::string(one.check), {{"_", " "}}),
                        one.table.empty() ? "" : TableLink(one.table, one.table),
                        WithCode(one.problem),
                        WithCode(one.remedy));
  }
  return html + (findings.empty() ? "<p>Nothing.</p>" : "") + "</section>\n";
}

std::string CompactionsSection(std::string_view title,
                               const std::vector<CompactionRow>& compactions,
                               Timestamp now) {
  Rows rows;
  rows.reserve(compactions.size());
  for (const CompactionRow& row : compactions) {
    rows.push_back({row.id.ToString(),
                    ObjectName(row.name, row.partition),
                    AsciiLower(CompactionTypeName(row.type)),
                    absl::StrReplaceAll(AsciiLower(CompactionStateName(row.state)), {{"_", " "}}),
                    Age(now, row.enqueue_time),
                    row.worker,
                    row.error});
  }
  return Section(title, {"Id", "Table", "Type", "State", "Age", "Worker", "Error"}, rows);
}

}  // namespace skep::monitor
