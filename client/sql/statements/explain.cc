#include "client/sql/statements/explain.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "client/sql/statements/views.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::sql {
namespace {

std::string ConditionText(const client::Condition& condition) {
  constexpr std::string_view kWords[] = {
      "=", "<>", "<", "<=", ">", ">=", "IN", "BETWEEN", "IS NULL", "IS NOT NULL"};
  const bool between = condition.comparison == client::Comparison::kBetween;
  return std::string(TrimBlanks(fmt::format("{} {} {}",
                                            condition.column,
                                            kWords[static_cast<int>(condition.comparison)],
                                            JoinText(condition.values, between ? " AND " : ", "))));
}

// Relative to the table's location.
std::set<std::string> DirectoriesOf(const TableScan& scan) {
  std::set<std::string> directories;
  const auto add = [&](const table::SourceFile& file) {
    const std::string relative = file.path.substr(scan.table.location.size());
    directories.insert("." + relative.substr(0, relative.rfind('/')));
  };
  for (const client::Split& split : scan.splits) {
    for (const client::Split::Partition& partition : split.partitions) {
      for (const table::ScanPiece& piece : partition.pieces) {
        add(piece.file);
        if (piece.deletes != nullptr) std::ranges::for_each(*piece.deletes, add);
      }
    }
  }
  return directories;
}

void AddScan(const TableScan& scan, std::vector<std::string>* lines) {
  lines->push_back(fmt::format("Scan {}{} at {}",
                               scan.table.view ? "materialized view " : "",
                               scan.table.name.ToString(),
                               scan.table.location));
  for (const client::Condition& condition : scan.where)
    lines->push_back("  pushed down: " + ConditionText(condition));
  lines->push_back(fmt::format("  about {}, from {}; {}",
                               Counted(scan.estimated_rows, "row"),
                               scan.has_statistics ? "statistics" : "the files",
                               Counted(std::ssize(scan.splits), "split")));
  for (const std::string& directory : DirectoriesOf(scan))
    lines->push_back("  directory " + directory);
}

void AddOperators(const nlohmann::ordered_json& nodes,
                  size_t indent,
                  std::vector<std::string>* lines) {
  for (const nlohmann::ordered_json& node : nodes) {
    const std::string name(TrimBlanks(node.value("name", "")));
    const bool shown = name != "PROJECTION";
    if (shown) lines->push_back(std::string(indent, ' ') + name);
    const auto details = node.value("extra_info", nlohmann::ordered_json::object());
    for (const auto& [key, value] : details.items()) {
      if (!shown || key == "Function" || value.empty()) continue;
      const std::string text = value.is_array()
                                   ? JoinText(value.get<std::vector<std::string>>(), ", ")
                                   : value.get<std::string>();
      if (!text.empty()) lines->push_back(fmt::format("{:{}}{}: {}", "", indent + 4, key, text));
    }
    AddOperators(
        node.value("children", nlohmann::ordered_json::array()), indent + (shown ? 2 : 0), lines);
  }
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ExplainPlans(Engine& engine,
                                                      const std::vector<client::LockTarget>& locks,
                                                      std::vector<Plan> plans,
                                                      bool extended) {
  std::vector<std::string> lines;
  if (locks.empty()) lines.emplace_back("Locks: none; a query reads its snapshot");
  for (const client::LockTarget& lock : locks) {
    lines.push_back(
        fmt::format("Lock {} on {}.{}",
                    lock.mode == client::LockMode::kExclWrite ? "EXCL_WRITE" : "SHARED_WRITE",
                    lock.database,
                    lock.table));
  }
  for (Plan& plan : plans) {
    for (const TableScan& scan : plan.scans) AddScan(scan, &lines);
    if (extended) lines.push_back("Translated: " + plan.sql);
    plan.sql = "EXPLAIN (FORMAT json) " + plan.sql;
    plan.columns = {{"kind", {}}, {"plan", {}}};
    SKEP_ASSIGN_OR_RETURN(const auto row, engine.FirstRow(plan));
    const auto operators = nlohmann::ordered_json::parse(
        row[1].value_or(Scalar()).text, nullptr, /*allow_exceptions=*/false);
    lines.emplace_back("Operators:");
    if (operators.is_array()) AddOperators(operators, 2, &lines);
  }
  return lines;
}

}  // namespace skep::sql
