#include "server/monitor/pages/html.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <absl/time/time.h>
#include <fmt/format.h>

#include "storage/base/quantities.h"
#include "storage/base/text.h"

namespace skep::monitor {
namespace {

constexpr std::string_view kHead = R"(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<style>
:root { color-scheme: light dark; font: 15px/1.4 system-ui, sans-serif }
body { max-width: 80em; margin: .6em auto; padding: 0 1em; overflow-wrap: anywhere }
h1 { margin: 0; font-size: 1.6em }
h1 a { color: inherit; text-decoration: none }
h2 { font-size: 1.15em; margin: 1.6em 0 .4em }
.answers { display: grid; gap: 0 2em; grid-template-columns: repeat(auto-fit, minmax(min(30em, 100%), 1fr)) }
.answers h2 { margin-top: .5em } .answers p { margin: .3em 0 }
table { border-collapse: collapse; width: 100% }
th, td { text-align: left; vertical-align: top; padding: .3em 1.2em .3em 0; border-bottom: 1px solid #8884 }
th, td:not(.long) { white-space: nowrap }
th, small, dt, td::before { font-weight: normal; color: color-mix(in srgb, currentColor 70%, transparent) }
.healthy { --tone: #1a7f37 } .warning, .note { --tone: #a86400 } .critical, [role=alert] { --tone: #cf222e }
[role=status], [role=alert], article { margin: .6em 0; padding: .5em 1em;
  border-left: .3em solid var(--tone); background: color-mix(in srgb, var(--tone) 9%, transparent) }
[role=status] b { font-size: 1.3em }
dl, .charts { display: grid; gap: .8em 1.5em; margin: 1.2em 0 }
dl { grid-template-columns: repeat(auto-fit, minmax(8.5em, 1fr)) }
dd { margin: 0; font-size: 1.3em; font-weight: 600 }
.charts { grid-template-columns: repeat(auto-fit, minmax(15em, 1fr)) }
figure { margin: 0; display: grid; gap: 0 .4em; grid-template-columns: auto 1fr }
figcaption { grid-column: span 2 } footer { grid-column: 2 }
figure div { display: grid; align-content: space-between; text-align: right; line-height: 1 }
svg { display: block; width: 100%; height: 3.6em; fill: #3b82c4; background: #8881 }
footer, header, [role=status] { display: flex; flex-wrap: wrap; gap: 0 .7em; align-items: baseline }
footer { justify-content: space-between }
mark { background: var(--tone); color: #fff; padding: .1em .6em; border-radius: 1em; font-size: .85em }
h3, article p, pre { margin: .3em 0; font-size: 1em }
pre + p, pre + details { margin-top: 1em }
h3::first-letter { text-transform: uppercase }
pre, code { font: .9em ui-monospace, monospace }
pre { width: fit-content; padding: .3em .6em; background: Canvas; border: 1px solid #8884; white-space: pre-wrap; user-select: all }
@media (max-width: 60em) {
  :root { font-size: 14px }
  tr { display: flex; flex-wrap: wrap; gap: 0 1em; padding: .3em 0; border-bottom: 1px solid #8884 }
  tr:first-child, td:empty { display: none }
  td { padding: 0; border: 0 }
  td::before { content: attr(data-column) " " }
  td[data-column=Table] { order: -1; width: 100% } td[data-column=Table]::before { content: none }
}
</style>)";

std::string EncodeParameter(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    encoded += absl::ascii_isalnum(byte) || c == '_' || c == '.' ? std::string(1, c)
                                                                 : fmt::format("%{:02X}", byte);
  }
  return encoded;
}

std::string InUtc(const char* format, Timestamp time) {
  return absl::FormatTime(format, absl::FromChrono(time), absl::UTCTimeZone());
}

std::string Cell(const std::string& column, const std::string& text) {
  if (column == "Table") return TableLink(text.substr(0, text.find('/')), text);
  if (column != "Done" || text.empty()) return Escape(text);
  return fmt::format(R"(<progress max="100" value="{0}"></progress>&nbsp;{0}%)", Escape(text));
}

}  // namespace

std::string Escape(std::string_view text) {
  return absl::StrReplaceAll(Printable(text),
                             {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}});
}

std::string Document(std::string_view title,
                     std::string_view host,
                     Timestamp now,
                     const std::string& body,
                     bool refreshes) {
  static constexpr char kPage[] = R"({0}{1}<title>{2} – Skep on {3}</title></head><body><header>
<h1><a href=".">Skep</a></h1> <small>{3}, {4} UTC</small> <a href="table">Tables</a></header>
{5}</body></html>
)";
  return fmt::format(kPage,
                     kHead,
                     refreshes ? R"(<meta http-equiv="refresh" content="30">)" : "",
                     Escape(title),
                     Escape(host),
                     InUtc("%Y-%m-%d %H:%M:%S", now),
                     body);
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
  return fmt::format("<section><h2>{}</h2>{}</section>\n",
                     title,
                     rows.empty() ? "<p>None.</p>" : HtmlTable(columns, rows));
}

std::string HtmlTable(const std::vector<std::string>& columns, const Rows& rows) {
  std::string html = "<table><tr><th>" + JoinText(columns, "</th><th>") + "</th></tr>\n";
  for (const std::vector<std::string>& row : rows) {
    html += "<tr>";
    for (size_t i = 0; i < row.size(); ++i) {
      html += fmt::format(R"(<td data-column="{}"{}>{}</td>)",
                          columns[i],
                          row[i].size() > 20 ? R"( class="long")" : "",
                          Cell(columns[i], row[i]));
    }
    html += "</tr>\n";
  }
  return html + "</table>";
}

std::string Chart(std::string_view title, const std::vector<int64_t>& minutes, Timestamp now) {
  static constexpr char kBar[] =
      R"(<rect x="{0}" y="{1}" width=".8" height="{2}"><title>{3} min ago: {4}</title></rect>)";
  static constexpr char kFigure[] = R"(<figure><figcaption>{0}</figcaption>
<div><small>{1}</small> <small>0</small></div>
<svg role="img" aria-label="{0}" viewBox="0 0 60 100" preserveAspectRatio="none">{2}</svg>
<footer><small>{3}</small> <small>{4}</small> <small>{5} UTC</small></footer></figure>
)";
  const int64_t peak = std::ranges::max(minutes);
  std::string bars;
  int64_t age = std::ssize(minutes);
  for (const int64_t value : minutes) {
    --age;
    if (value == 0) continue;
    const int64_t height = std::max<int64_t>(100 * value / peak, 3);  // so that a small one shows
    bars += fmt::format(kBar, 59 - age, 100 - height, height, age, value);
  }
  const auto before = [&](int ago) { return InUtc("%H:%M", now - std::chrono::minutes(ago)); };
  return fmt::format(
      kFigure, title, std::max<int64_t>(peak, 1), bars, before(60), before(30), before(0));
}

std::string CompactionsSection(std::string_view title,
                               const std::vector<CompactionRow>& compactions,
                               Timestamp now) {
  Rows rows;
  rows.reserve(compactions.size());
  for (const CompactionRow& row : compactions) {
    const auto [total, copied, rewritten] = row.bytes;
    const bool has_progress = row.state == CompactionState::kWorking && total > 0;
    rows.push_back({row.id.ToString(),
                    ObjectName(row.name, row.partition),
                    AsciiLower(CompactionTypeName(row.type)),
                    absl::StrReplaceAll(AsciiLower(CompactionStateName(row.state)), {{"_", " "}}),
                    has_progress ? std::to_string(100 * (copied + rewritten) / total) : "",
                    total > 0 ? FormatBytes(total) : "",
                    Age(now, std::max(row.enqueue_time, row.end_time)),
                    row.worker,
                    row.error});
  }
  return Section(
      title, {"Id", "Table", "Type", "State", "Done", "Input", "Age", "Worker", "Error"}, rows);
}

}  // namespace skep::monitor
