#include "client/cli/compaction/targets.h"

#include <algorithm>
#include <utility>

#include "client/catalog/warehouse_layout.h"
#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/arguments/where.h"
#include "client/session/readable_tables.h"
#include "client/session/table_wire.h"
#include "client/table/conditions.h"
#include "proto/wire/table_wire.h"
#include "storage/base/text.h"
#include "storage/model/remedy.h"

namespace skep::cli {
namespace {

absl::StatusOr<std::vector<TableRow>> TablesMatching(Run& run, const std::string& pattern) {
  const auto list = [&](const std::string& database) -> absl::StatusOr<std::vector<TableRow>> {
    v1::ListTablesRequest request;
    request.set_database(database);
    SKEP_ASSIGN_OR_RETURN(const auto reply, run.List(request));
    std::vector<TableRow> found;
    for (const v1::Table& table : reply.tables()) {
      SKEP_ASSIGN_OR_RETURN(TableRow row, wire::FromProto(table));
      if (IsTransactional(row.kind) && client::IsSelected(row.name, {pattern}))
        found.push_back(std::move(row));
    }
    return found;
  };
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  const std::string database = pattern.substr(0, pattern.find('.'));
  auto tables = HasWildcard(database) ? client::ListReadable(*session, list) : list(database);
  if (!tables.ok() || !tables->empty() || pattern == "*.*") return tables;
  SKEP_ASSIGN_OR_RETURN(const auto databases, session->ListDatabases());
  for (const client::DatabaseDescription& one : databases) {
    if (client::IsSelected({one.name, ""}, {pattern})) return tables;
  }
  return MakeError(ErrorReason::kNoSuchTable,
                   "no database or transactional table matches '" + Printable(pattern) +
                       "'; give DB, DB.TABLE or a pattern such as 'DB.*'");
}

// Whether the values suit the types of the table's partition columns.
absl::Status CheckConditions(const TableRow& table,
                             const std::string& where,
                             const std::vector<client::Condition>& conditions) {
  const std::vector<Column>& keys = table.schema.partition_columns;
  SKEP_RETURN_IF_ERROR(ParseWhere(where, keys).status());
  SKEP_ASSIGN_OR_RETURN(const auto predicate, client::PredicateOf(conditions));
  return predicate ? format::BoundPredicate::Bind(*predicate, keys).status() : absl::OkStatus();
}

absl::Status KeepSuitableTables(Run& run,
                                const std::string& names,
                                const std::string& where,
                                Targets& targets) {
  for (const client::Condition& condition : targets.conditions) {
    const size_t lacking = std::erase_if(targets.tables, [&](const TableRow& table) {
      return FindColumn(table.schema.partition_columns, AsciiLower(condition.column)) == nullptr;
    });
    if (lacking == 0 || !targets.tables.empty()) continue;
    return MakeError(ErrorReason::kInvalidRequest,
                     Printable(names + " has no partition column " + condition.column) +
                         "; compactions are chosen by partition, not by row");
  }
  for (TableRow& table : std::exchange(targets.tables, {})) {
    const absl::Status fits = CheckConditions(table, where, targets.conditions);
    SKEP_RETURN_IF_ERROR(targets.PassOver(run, table.name, fits));
    if (fits.ok()) targets.tables.push_back(std::move(table));
  }
  return absl::OkStatus();
}

}  // namespace

bool HasWildcard(std::string_view text) { return text.find_first_of("*?[") != text.npos; }

absl::StatusOr<Targets> FindTargets(Run& run, const std::string& target, const std::string& where) {
  const std::string names = target.substr(0, target.find('/'));
  SKEP_ASSIGN_OR_RETURN(
      const PartitionSpec spec,
      AsUsage(ParsePartition(target.substr(std::min(names.size() + 1, target.size())))));
  Targets targets{
      .names_table = !HasWildcard(names) && names.find('.') != names.npos,
      .words = ShellWord(target) + (where.empty() ? "" : " --where " + ShellWord(where))};
  SKEP_ASSIGN_OR_RETURN(targets.conditions, ParseWhere(where));
  for (const auto& [column, value] : spec.values) {
    targets.conditions.push_back(value ? client::Condition{.column = column, .values = {*value}}
                                       : client::Condition{column, client::Comparison::kIsNull});
  }
  if (targets.names_table) {
    SKEP_ASSIGN_OR_RETURN(const TableName name, ParseTableArgument(names));
    SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(client::RequestForTable(name)));
    SKEP_ASSIGN_OR_RETURN(targets.tables.emplace_back(), wire::FromProto(reply.table()));
    const auto is_key = [](const auto& value, const Column& key) {
      const auto& [column, unused] = value;
      return AsciiEqualsIgnoreCase(column, key.name);
    };
    if (where.empty() &&
        std::ranges::equal(spec.values, targets.tables[0].schema.partition_columns, is_key))
      targets.partition = FormatPartition(spec);
  } else {
    SKEP_ASSIGN_OR_RETURN(targets.tables, TablesMatching(run, names));
  }
  SKEP_RETURN_IF_ERROR(KeepSuitableTables(run, names, where, targets));
  return targets;
}

absl::Status Targets::CheckTransactional() const {
  if (!names_table || IsTransactional(tables[0].kind)) return absl::OkStatus();
  return MakeError(ErrorReason::kTableNotTransactional,
                   tables[0].name.ToString() + " is not transactional, so it is not compacted");
}

absl::StatusOr<bool> Targets::Has(const TableRow& table, const std::string& name) const {
  if (conditions.empty() || name == partition) return true;
  SKEP_ASSIGN_OR_RETURN(const auto values,
                        table::PartitionValuesOf(name, table.schema.partition_columns));
  return client::PartitionMayMatch(values, conditions);
}

absl::Status Targets::PassOver(Run& run, const TableName& table, const absl::Status& status) {
  if (status.ok() || names_table || ExitCodeOf(status) == kUnavailable) return status;
  if (ReasonOf(status) == ErrorReason::kNoSuchTable) return absl::OkStatus();  // dropped meanwhile
  run.PrintError(run.words() + " " + table.ToString(), status);
  code = ExitCodeOf(status);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<v1::CompactionNeed>> Targets::Rank(Run& run) {
  std::vector<v1::CompactionNeed> needs;
  for (const TableRow& table : tables) {
    v1::ListCompactionNeedsRequest request;
    *request.mutable_table() = ProtoName(table.name);
    auto reply = run.List(request);
    SKEP_RETURN_IF_ERROR(PassOver(run, table.name, reply.status()));
    if (!reply.ok()) continue;
    if (reply->incomplete()) {
      run.Warn("the server is still recording the files of " + table.name.ToString() +
               ", so some partitions may be missing; run this again later");
      if (code == kDone) code = kProblemsFound;
    }
    for (v1::CompactionNeed& need : *reply->mutable_needs()) {
      SKEP_ASSIGN_OR_RETURN(const bool has, Has(table, need.partition()));
      if (has) needs.push_back(std::move(need));
    }
  }
  std::ranges::stable_sort(needs, std::greater(), &v1::CompactionNeed::cost);
  return needs;
}

}  // namespace skep::cli
