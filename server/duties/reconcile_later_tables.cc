#include "server/duties/reconcile_later_tables.h"

#include <map>
#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "server/duties/reconcile_evidence.h"
#include "server/state/catalog/registry.h"

namespace skep::duties {
namespace {

void CopyTable(const StoredState& from, TableRow table, Effects& effects) {
  const TableId id = table.id;
  effects.emplace_back(Put<TableRow>{std::move(table)});
  for (auto it = from.partitions.lower_bound({id, ""});
       it != from.partitions.end() && it->second.table == id;
       ++it) {
    effects.emplace_back(Put<PartitionRow>{it->second});
  }
  const IdSet aborted = AbortedWriteIdsOf(from, id).With(OpenWriteIdsOf(from, id));
  for (const auto& [first, last] : aborted.intervals())
    effects.emplace_back(Put<AbortedWriteIdsRow>{{id, WriteId(first), WriteId(last)}});
}

}  // namespace

Reconciliation AddLaterTables(const StoredState& backup, const StoredState& previous) {
  Reconciliation result;
  for (const auto& [name, database] : previous.databases) {
    if (!backup.databases.contains(name)) result.effects.emplace_back(Put<DatabaseRow>{database});
  }
  std::set<TableName> names;
  std::map<std::string, TableId> locations;
  for (const auto& [id, table] : backup.tables) {
    if (backup.dropped_tables.contains(id)) continue;
    names.insert(table.name);
    if (table.kind != TableKind::kView) locations.emplace(table.location, id);
  }
  for (auto [id, table] : previous.tables) {
    if (backup.tables.contains(id) || previous.dropped_tables.contains(id)) continue;
    if (table.kind != TableKind::kView &&
        state::FindOverlap(locations, table.location) != locations.end()) {
      continue;
    }
    const TableName wanted = table.name;
    while (!names.insert(table.name).second) table.name.table += "_later";
    std::string& line = result.report.emplace_back(
        table.name.ToString() +
        ": was created after the backup, and comes from the previous store");
    if (table.name != wanted) {
      line += fmt::format(
          "; it was {0}, but that is the backup's table. Drop or rename that one, then run "
          "`skepctl rename table {1} {0}`",
          wanted.ToString(),
          table.name.ToString());
    }
    CopyTable(previous, std::move(table), result.effects);
  }
  return result;
}

}  // namespace skep::duties
