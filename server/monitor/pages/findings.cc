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
std::string Folded(std::span<const std::string> parts) {
  constexpr size_t kShown = 3;
  if (parts.size() <= kShown + 1) return JoinText(parts, "");
  return fmt::format("{}<details><summary>{} more</summary>{}</details>\n",
                     JoinText(parts.first(kShown), ""),
                     parts.size() - kShown,
                     JoinText(parts.subspan(kShown), ""));
}

std::string CauseBox(const Group& group) {
  std::set<std::string> links, told = {""};
  std::vector<std::string> entries;
  for (const Group& alike : GroupBy(group, &Finding::command)) {
    std::vector<std::string> problems;
    std::string advice;
    for (const Finding& one : alike) {
      problems.push_back("<p>" + WithCode(one.problem) + "</p>\n");
      if (told.insert(one.advice).second) advice += "<p>→ " + WithCode(one.advice) + "</p>\n";
      if (!one.table.empty()) links.insert(" " + TableLink(one.table, one.table));
    }
    entries.push_back(Folded(problems) + advice + "<pre>" + Escape(alike.front().command) +
                      "</pre>\n");
  }
  return fmt::format(
      "<article class=\"{0}\"><header><mark>{0}</mark> <h3>{1}</h3>{2}</header>\n{3}</article>\n",
      SeverityName(group.front().severity),
      absl::StrReplaceAll(std::string(group.front().cause), {{"_", " "}}),
      Folded(std::vector(links.begin(), links.end())),
      Folded(entries));
}

}  // namespace

std::string Verdict(const std::vector<Finding>& findings) {
  if (findings.empty()) return "<p role=\"status\" class=\"healthy\"><b>Healthy</b></p>\n";
  const std::vector<Group> causes = GroupBy(findings, &Finding::cause);
  const int64_t critical = std::ranges::count(
      causes, Severity::kCritical, [](const Group& group) { return group.front().severity; });
  return fmt::format("<p role=\"status\" class=\"{}\"><b>{}</b> {}, {}</p>\n",
                     SeverityName(findings.front().severity),
                     critical > 0 ? "Not healthy" : "Needs attention",
                     Counted(critical, "critical problem"),
                     Counted(std::ssize(causes) - critical, "warning"));
}

std::string FindingsSection(const std::vector<Finding>& findings) {
  if (findings.empty()) return "";
  return "<section><h2>Findings</h2>\n" +
         JoinText(GroupBy(findings, &Finding::cause), "", CauseBox) + "</section>\n";
}

}  // namespace skep::monitor
