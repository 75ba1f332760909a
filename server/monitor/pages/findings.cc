#include "server/monitor/pages/findings.h"

#include <algorithm>
#include <set>
#include <span>

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include "server/monitor/pages/html.h"
#include "storage/base/counted.h"
#include "storage/base/text.h"

namespace skep::monitor {
namespace {

using Group = std::vector<Finding>;

// In the order of their first members.
std::vector<Group> GroupBy(const std::vector<Finding>& findings, auto key) {
  std::vector<Group> groups;
  for (const Finding& one : findings) {
    const auto same =
        std::ranges::find(groups, one.*key, [&](const Group& group) { return group.front().*key; });
    (same == groups.end() ? groups.emplace_back() : *same).push_back(one);
  }
  return groups;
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

// Shows the first parts, and the others on a click.
std::string Folded(std::span<const std::string> parts, size_t shown) {
  if (parts.size() <= shown + 1) return JoinText(parts, "");
  return fmt::format("{}<details><summary>{} more</summary>{}</details>\n",
                     JoinText(parts.first(shown), ""),
                     parts.size() - shown,
                     JoinText(parts.subspan(shown), ""));
}

std::string CauseBox(const Group& group) {
  constexpr size_t kShown = 3;
  static constexpr char kWithoutCopy[] =
      "<p>If the trash has no good copy, add <code>--from</code> with the directory of a backup. "
      "Without one, add <code>--accept-loss</code>, which gives up the rows for good.</p>\n";
  std::set<std::string> links;
  for (const Finding& one : group) {
    if (!one.table.empty()) links.insert(" " + TableLink(one.table, one.table));
  }
  return fmt::format(
      "<article class=\"{0}\"><header><mark>{0}</mark> <h3>{1}</h3>{2}</header>\n{3}</article>\n",
      SeverityName(group.front().severity),
      absl::StrReplaceAll(std::string(group.front().cause), {{"_", " "}}),
      Folded(std::vector(links.begin(), links.end()), kShown),
      ProblemsByCommand(group, kShown) +
          (group.front().cause == kDamagedFiles ? kWithoutCopy : ""));
}

}  // namespace

std::string ProblemsByCommand(const std::vector<Finding>& findings, size_t shown) {
  std::set<std::string> told = {""};
  std::vector<std::string> entries;
  for (const Group& alike : GroupBy(findings, &Finding::command)) {
    std::vector<std::string> problems;
    std::string advice;
    for (const Finding& one : alike) {
      problems.push_back("<p>" + WithCode(one.problem) + "</p>\n");
      if (told.insert(one.advice).second) advice += "<p>→ " + WithCode(one.advice) + "</p>\n";
    }
    entries.push_back(Folded(problems, shown) + advice + "<pre>" + Escape(alike.front().command) +
                      "</pre>\n");
  }
  return Folded(entries, shown);
}

std::string Verdict(const std::vector<Finding>& findings, bool locks_wait) {
  if (findings.empty()) {
    return locks_wait ? "<p role=\"status\" class=\"warning\"><b>Locks are waiting</b></p>\n"
                      : "<p role=\"status\" class=\"healthy\"><b>Healthy</b></p>\n";
  }
  const std::vector<Group> causes = GroupBy(findings, &Finding::cause);
  const int64_t critical = std::ranges::count(
      causes, Severity::kCritical, [](const Group& group) { return group.front().severity; });
  return fmt::format(
      "<p role=\"status\" class=\"{}\"><b>{}</b> <a href=\"#findings\">{}, {}</a></p>\n",
      SeverityName(findings.front().severity),
      critical > 0 ? "Not healthy" : "Needs attention",
      Counted(critical, "critical problem"),
      Counted(std::ssize(causes) - critical, "warning"));
}

std::string FindingsSection(const std::vector<Finding>& findings) {
  if (findings.empty()) return "";
  return "<section id=\"findings\"><h2>Findings</h2>\n" +
         JoinText(GroupBy(findings, &Finding::cause), "", CauseBox) + "</section>\n";
}

}  // namespace skep::monitor
