#include "client/cli/assess/summary.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>

#include <fmt/format.h>

#include "storage/base/counted.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

std::string SummaryLine(std::string_view heading, std::string_view text) {
  return fmt::format("{:<22}{}\n", heading, text);
}

std::string DescribeReadiness(const Json& report) {
  const Json& totals = report["totals"];
  std::string text = SummaryLine("ready", totals["ready"].dump());
  if (totals["promoted"] > 0) text += SummaryLine("promoted already", totals["promoted"].dump());
  text += SummaryLine("ready after a step", totals["afterStep"].dump());
  std::string impossible = "0";
  for (const Json& step : report["steps"]) {
    const std::string tables = JoinFirst(step["tables"], 2);
    if (step["step"] == "none") {
      impossible = fmt::format("{}: {}", step["tables"].size(), tables);
    } else {
      text += fmt::format("  {}: {}\n", step["title"].get<std::string>(), tables);
    }
  }
  return text + SummaryLine("not possible", impossible);
}

std::string DescribeMove(const Json& report) {
  std::string text =
      SummaryLine("compaction in Skep", FormatEstimate(report["totals"]["compactionSeconds"]));
  const Json& databases = report["databases"];
  if (report["canPromote"] == false) return text;
  const auto longest = std::ranges::max_element(
      databases, {}, [](const Json& one) -> double { return one["pauseSeconds"]; });
  Json order = Json::array();
  for (const Json& one : databases)
    order.push_back(one["database"].get<std::string>() +
                    (one["waitsFor"].empty() ? "" : " (waits)"));
  return text +
         SummaryLine("longest pause",
                     fmt::format("{}, for {}",
                                 FormatEstimate((*longest)["pauseSeconds"]),
                                 (*longest)["database"].get<std::string>())) +
         SummaryLine("order of promotion",
                     fmt::format("{} ({} across databases)",
                                 JoinFirst(order, 4),
                                 Counted(std::ssize(report["crossingViews"]), "view")));
}

std::string ListFindings(const Json& report) {
  std::string text;
  const auto add = [&](const Json& name, const std::string& finding) {
    text += fmt::format("{}: {}\n", name.get<std::string>(), finding);
  };
  for (const Json& table : report["tables"]) {
    const Json& name = table["table"];
    for (const Json& obstacle : table["obstacles"]) add(name, obstacle["why"]);
    if (const Json& count = table["duePartitions"]; count > 0)
      add(name, Counted(count, "partition") + " due for compaction");
    if (const Json& count = table["leftovers"]; count > 0)
      add(name, Counted(count, "directory") + " not cleaned");
    if (const Json& count = table["misreadPartitions"]; count > 0)
      add(name, Counted(count, "partition") + " misread by Trino");
  }
  for (const Json& view : report["crossingViews"])
    add(view["view"], "this view reads " + JoinFirst(view["reads"], SIZE_MAX));
  return text;
}

std::string IndentedBlock(const char* heading, const std::vector<std::string>& lines, bool whole) {
  const size_t shown = whole ? lines.size() : std::min<size_t>(lines.size(), 4);
  std::string text = lines.empty() ? "" : fmt::format("{}\n", heading);
  for (size_t i = 0; i < shown; ++i) text += "  " + lines[i] + "\n";
  if (lines.size() > shown)
    text += fmt::format("  and {} more, which -o wide shows\n", lines.size() - shown);
  return text;
}

}  // namespace

std::string JoinFirst(const Json& texts, size_t limit) {
  std::vector<std::string> first = texts;
  if (first.size() <= limit) return JoinText(first, ", ");
  first.resize(limit);
  return fmt::format("{} and {} more", JoinText(first, ", "), texts.size() - limit);
}

std::string FormatEstimate(const Json& seconds) {
  if (seconds < 1) return "under 1s";
  return "about " + FormatSpan(std::chrono::seconds(std::llround(seconds.get<double>())));
}

std::string DescribeSite(const Json& report) {
  const std::string version = report["hiveVersion"];
  return fmt::format("{}{}: {} in {}; the transactional ones have {} in {}",
                     version.empty() ? "" : "Hive " + version + " at ",
                     report["source"].get<std::string>(),
                     Counted(std::ssize(report["tables"]), "table"),
                     Counted(std::ssize(report["databases"]), "database"),
                     FormatBytes(report["totals"]["bytes"]),
                     Counted(report["totals"]["partitions"], "partition"));
}

std::vector<std::pair<std::string, std::string>> DescribeUpkeep(const Json& report) {
  const Json& totals = report["totals"];
  std::vector<std::pair<std::string, std::string>> lines = {
      {"compaction debt",
       fmt::format("{} with {}; {} due",
                   Counted(totals["deltas"], "delta"),
                   FormatBytes(totals["deltaBytes"]),
                   Counted(totals["duePartitions"], "partition"))},
      {"not cleaned",
       fmt::format("{} with {}",
                   Counted(totals["leftovers"], "directory"),
                   FormatBytes(totals["leftoverBytes"]))},
      {"small files", fmt::format("{} of {}", totals["smallFiles"].dump(), totals["files"].dump())},
      {"misread by Trino", Counted(totals["misreadPartitions"], "partition")}};
  if (report["hiveVersion"].get<std::string>().empty()) {
    lines.emplace_back("transactions",
                       "unknown, and aborted writes count unless --write-ids names them");
    return lines;
  }
  lines.emplace_back("failed compactions", std::to_string(report["failedCompactions"].size()));
  lines.emplace_back("old transactions",
                     fmt::format("{} open, {} aborted",
                                 report["oldOpenTransactions"].size(),
                                 report["oldAbortedTransactions"]["count"].dump()));
  return lines;
}

std::string SummaryOf(const Json& report, bool all_obstacles) {
  std::string text = all_obstacles ? ListFindings(report) : "";
  text += DescribeSite(report) + "\n\n" + DescribeReadiness(report) + "\n";
  for (const auto& [heading, finding] : DescribeUpkeep(report))
    text += SummaryLine(heading, finding);
  const std::string settings = report["settings"];
  std::vector<std::string> lines;
  for (const std::string_view line : SplitText(settings, '\n')) {
    if (!line.empty()) lines.emplace_back(line);
  }
  return text + DescribeMove(report) + "\n" +
         IndentedBlock("Run in Hive:", report["hiveStatements"], all_obstacles) +
         IndentedBlock("Add to the daemon's settings:", lines, all_obstacles) +
         IndentedBlock("Run, with the writers in Hive stopped:", report["commands"], all_obstacles);
}

}  // namespace skep::cli
