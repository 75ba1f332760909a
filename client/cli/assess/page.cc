#include "client/cli/assess/page.h"

#include <algorithm>
#include <functional>
#include <map>
#include <vector>

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include "client/cli/assess/summary.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

constexpr char kPageHead[] = R"(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'">
<title>Hive assessment</title>
<style>
:root { color-scheme: light dark; font: 15px/1.4 system-ui, sans-serif; print-color-adjust: exact; --tone: #3b82c4 }
body { max-width: 76em; margin: 1em auto; padding: 0 1em; overflow-wrap: anywhere }
h1 { margin: 0 } h2 { font-size: 1.15em; margin: 1.4em 0 .4em }
.ready { --tone: #1a7f37 } .afterStep { --tone: #b86e00 } .notPossible { --tone: #cf222e }
.share { display: flex; gap: 2px; height: 1.5em } .share i, .bars i { background: var(--tone); min-width: 2px }
dl { display: grid; gap: 1em 1.5em; grid-template-columns: repeat(auto-fit, minmax(10em, 1fr)) }
dt, small, th { font-weight: normal; opacity: .75 } dd { margin: 0; font-weight: 600 }
dd[class] { font-size: 2em; color: var(--tone) } b { color: var(--tone); white-space: nowrap }
.charts { display: grid; gap: 0 3em; grid-template-columns: repeat(auto-fit, minmax(min(26em, 100%), 1fr)) }
.bars { display: grid; gap: .25em .7em; grid-template-columns: fit-content(40%) 1fr auto; white-space: nowrap }
.bars span { overflow: hidden; text-overflow: ellipsis } .bars small { text-align: right }
.wide { overflow-x: auto } table { border-collapse: collapse; width: 100% }
th, td { text-align: left; vertical-align: top; padding: .3em 1em .3em 0; border-bottom: 1px solid #8884 }
td { min-width: 6em } td:first-child { min-width: 11em } td p { margin: 0 0 .3em; min-width: 16em }
td[data-key], th.number { text-align: right; min-width: 0 } td[data-key] { white-space: nowrap }
th button { all: unset; cursor: pointer; overflow-wrap: normal } th button:focus-visible { outline: auto }
[aria-sort=ascending] button::after { content: " ▲" } [aria-sort=descending] button::after { content: " ▼" }
pre { padding: .5em .8em; background: #8882; white-space: pre-wrap; user-select: all }
</style>
<script>
addEventListener("click", event => {
  const head = event.target.closest("th");
  if (!head) return;
  const isNumber = head.classList.contains("number");
  const rises = head.ariaSort ? head.ariaSort == "descending" : !isNumber;
  for (const other of head.parentNode.cells) other.ariaSort = null;
  head.ariaSort = rises ? "ascending" : "descending";
  const key = row => isNumber ? +row.cells[head.cellIndex].dataset.key : row.cells[head.cellIndex].textContent;
  const body = head.closest("table").tBodies[0], rows = [...body.rows];
  body.replaceChildren();
  for (const row of rows.sort((a, b) => ((key(a) > key(b)) - (key(a) < key(b))) * (rises ? 1 : -1))) body.append(row);
});
</script></head><body>
)";

// In the order in which the tables are listed.
constexpr std::pair<const char*, const char*> kVerdictWords[] = {
    {"notPossible", "not possible"},
    {"afterStep", "ready after a step"},
    {"ready", "ready"},
    {"promoted", "promoted"}};

std::string Escaped(const std::string& text) {
  constexpr char kReversal[] = "\xe2\x80\xae";  // it would also turn round the names that follow
  return absl::StrReplaceAll(
      text,
      {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}, {kReversal, "\\u202e"}});
}

// These give the HTML for one value of the report.
using Markup = std::string (*)(const Json&);
std::string AsText(const Json& value) {
  return Escaped(value.is_string() ? value.get<std::string>() : value.dump());
}
std::string AsBytes(const Json& value) { return FormatBytes(value); }
std::string AsList(const Json& texts) { return Escaped(JoinFirst(texts, 8)); }
std::string AsYesOrNo(const Json& value) { return value == true ? "yes" : "no"; }

std::string AsVerdict(const Json& verdict) {
  const auto* found =
      std::ranges::find_if(kVerdictWords, [&](const auto& one) { return verdict == one.first; });
  return fmt::format("<b class={}>{}</b>", found->first, found->second);
}

std::string AsParagraphs(const Json& texts) {
  constexpr size_t kMost = 5;
  std::string html;
  for (size_t i = 0; i < std::min(texts.size(), kMost); ++i)
    html += "<p>" + AsText(texts[i]) + "</p>";
  return html +
         (texts.size() > kMost ? fmt::format("<p>and {} more</p>", texts.size() - kMost) : "");
}

struct PageColumn {
  const char* title;
  const char* field;
  Markup markup = AsText;
};

std::string TableSection(const char* title,
                         const Json& rows,
                         const std::vector<PageColumn>& columns) {
  if (rows.empty()) return "";
  std::string html = fmt::format("<h2>{}</h2><div class=wide><table><thead><tr>", title);
  for (const PageColumn& column : columns) {
    html += fmt::format("<th{}><button>{}</button></th>",
                        rows[0][column.field].is_number() ? " class=number" : "",
                        column.title);
  }
  html += "</tr></thead><tbody>\n";
  for (const Json& row : rows) {
    html += "<tr>";
    for (const PageColumn& column : columns) {
      const Json& value = row[column.field];
      html += value.is_number() ? "<td data-key=" + value.dump() + ">" : "<td>";
      html += column.markup(value) + "</td>";
    }
    html += "</tr>\n";
  }
  return html + "</tbody></table></div>\n";
}

// The rows with the largest values.
std::string BarChart(const Json& rows, const char* label, const PageColumn& column) {
  constexpr size_t kMostBars = 8;
  std::multimap<double, const Json*, std::greater<>> ranked;
  for (const Json& row : rows) {
    if (row[column.field] > 0) ranked.emplace(row[column.field], &row);
    if (ranked.size() > kMostBars) ranked.erase(std::prev(ranked.end()));
  }
  std::string bars;
  for (const auto& [value, row] : ranked) {
    bars += fmt::format(
        R"(<span title="{0}">{0}</span><i style="width:{1:.1f}%"></i><small>{2}</small>)",
        AsText((*row)[label]),
        100 * value / ranked.begin()->first,
        column.markup((*row)[column.field]));
  }
  return bars.empty()
             ? ""
             : fmt::format("<div><h2>{}</h2><div class=bars>{}</div></div>", column.title, bars);
}

std::string PageOverview(const Json& report) {
  std::string counts;
  std::string share;
  for (const auto& [verdict, words] : kVerdictWords) {
    const int64_t count = report["totals"][verdict];
    if (count == 0 && std::string_view(verdict) == "promoted") continue;
    counts.insert(0,
                  fmt::format("<div><dt>{}</dt><dd class={}>{}</dd></div>", words, verdict, count));
    if (count > 0)
      share.insert(0, fmt::format(R"(<i class={} style="flex:{}"></i>)", verdict, count));
  }
  std::string upkeep;
  for (const auto& [heading, text] : DescribeUpkeep(report))
    upkeep += fmt::format("<div><dt>{}</dt><dd>{}</dd></div>", heading, Escaped(text));
  return fmt::format(
      "<h1>Hive assessment</h1><p>{}. <small>Assessed at {} UTC.</small></p><h2>What Skep can take "
      "over</h2><dl>{}</dl><div class=share>{}</div><h2>Hive's upkeep</h2><dl>{}</dl><div "
      "class=charts>{}{}</div>\n",
      Escaped(DescribeSite(report)),
      absl::StrReplaceAll(AsText(report["time"]).substr(0, 16), {{"T", " "}}),
      counts,
      share,
      upkeep,
      BarChart(report["tables"], "table", {"Most deltas", "deltas"}),
      report["canPromote"] == true
          ? BarChart(
                report["databases"], "database", {"Longest pauses", "pauseSeconds", FormatEstimate})
          : BarChart(report["tables"], "table", {"Most bytes to compact", "dueBytes", AsBytes}));
}

std::string PagePlan(const Json& report) {
  std::vector<PageColumn> columns = {{"Database", "database"},
                                     {"Ready", "ready"},
                                     {"After a step", "afterStep"},
                                     {"Not possible", "notPossible"},
                                     {"Size", "bytes", AsBytes},
                                     {"Compaction", "compactionSeconds", FormatEstimate}};
  const bool can_promote = report["canPromote"];
  if (can_promote) {
    columns.insert(columns.end(),
                   {{"Pause", "pauseSeconds", FormatEstimate},
                    {"Turn", "turn"},
                    {"Waits for", "waitsFor", AsList}});
  }
  std::string html =
      TableSection("Steps", report["steps"], {{"Step", "title"}, {"Tables", "tables", AsList}}) +
      TableSection("Databases", report["databases"], columns) +
      fmt::format("<p><small>Compaction: {}</small></p>", AsText(report["compactionBasis"]));
  if (can_promote)
    html += fmt::format("<p><small>Pause: {}</small></p>", AsText(report["pauseBasis"]));
  for (const auto& [title, text] :
       {std::pair("Run in Hive", JoinText(report["hiveStatements"], "\n", AsText)),
        std::pair("Add to the daemon's settings", AsText(report["settings"])),
        std::pair("Run, with the writers in Hive stopped",
                  JoinText(report["commands"], "\n", AsText))}) {
    if (!text.empty()) html += fmt::format("<h2>{}</h2><pre>{}</pre>\n", title, text);
  }
  return html;
}

std::string PageFindings(const Json& report) {
  return TableSection("Views that cross databases",
                      report["crossingViews"],
                      {{"View", "view"},
                       {"Materialized", "materialized", AsYesOrNo},
                       {"Reads", "reads", AsList}}) +
         TableSection("Old open transactions",
                      report["oldOpenTransactions"],
                      {{"Client", "client"},
                       {"Id", "id"},
                       {"Started", "startTime"},
                       {"Locks", "locks", AsList},
                       {"Delays the cleaning of", "delaysCleaningOf", AsList}}) +
         TableSection("Failed compactions",
                      report["failedCompactions"],
                      {{"Table or partition", "object"}, {"Id", "id"}, {"Error", "error"}}) +
         (report["unchecked"].empty() ? ""
                                      : "<h2>Not checked</h2>" + AsParagraphs(report["unchecked"]));
}

std::string AsDetails(const Json& table) {
  std::string html =
      AsParagraphs(Transformed(table[0], [](const Json& one) { return one["why"]; }));
  if (table[1].empty()) return html;
  return html + "<details><summary><small>notes</small></summary>" + AsParagraphs(table[1]) +
         "</details>";
}

std::string PageTables(const Json& report) {
  Json rows = Json::array();
  for (const auto& [verdict, words] : kVerdictWords) {
    for (const Json& table : report["tables"]) {
      if (table["verdict"] != verdict) continue;
      rows.push_back(table);
      rows.back()["details"] = Json::array({table["obstacles"], table["notes"]});
    }
  }
  return TableSection("Tables",
                      rows,
                      {{"Table", "table"},
                       {"Verdict", "verdict", AsVerdict},
                       {"Obstacles", "details", AsDetails},
                       {"Size", "bytes", AsBytes},
                       {"Partitions", "partitions"},
                       {"Due", "duePartitions"},
                       {"Deltas", "deltas"},
                       {"Not cleaned", "leftoverBytes", AsBytes},
                       {"Aborted writes", "abortedWrites"},
                       {"Small files", "smallFiles"},
                       {"Misread by Trino", "misreadPartitions"}});
}

}  // namespace

std::string PageOf(const Json& report) {
  return kPageHead + PageOverview(report) + PagePlan(report) + PageFindings(report) +
         PageTables(report) + "</body></html>\n";
}

}  // namespace skep::cli
