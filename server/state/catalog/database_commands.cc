// A database exists if it has a row or a table.

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "server/state/impl.h"
#include "storage/model/errors.h"
#include "storage/model/hive/compaction_properties.h"

namespace skep::state {
namespace {

const TableName* FirstTableOf(const Registry& registry, const std::string& database) {
  const auto first = registry.names().lower_bound({database, ""});
  const bool found = first != registry.names().end() && first->first.database == database;
  return found ? &first->first : nullptr;
}

}  // namespace

void State::Impl::KeepDatabase(const std::string& name, Unit& unit) {
  const auto [entry, is_new] = databases.try_emplace(name, DatabaseRow{.name = name});
  if (is_new) unit.Add(Put<DatabaseRow>{entry->second});
}

std::optional<DatabaseRow> State::Impl::FindDatabase(const std::string& name) const {
  if (const auto found = databases.find(name); found != databases.end()) return found->second;
  if (FirstTableOf(registry, name) == nullptr) return std::nullopt;
  return DatabaseRow{.name = name};
}

std::optional<DatabaseRow> Catalog::FindDatabase(const std::string& name) const {
  return impl_->FindDatabase(name);
}

bool Catalog::CreateDatabase(const DatabaseRow& row, Unit& unit, const Attachments& attachments) {
  if (FindDatabase(row.name)) return false;
  UpdateDatabase(row, attachments, unit);
  return true;
}

void Catalog::UpdateDatabase(const DatabaseRow& row, const Attachments& attachments, Unit& unit) {
  impl_->recorder.Watch(TableId(), row.name);
  const DatabaseRow former = std::exchange(impl_->databases[row.name], row);
  if (former != row) unit.Add(Put<DatabaseRow>{row});
  impl_->attachments.Apply(row.name, attachments, unit);
  if (PropertyIgnoreCase(former.properties, kNoAutoCompactionProperty) ==
      PropertyIgnoreCase(row.properties, kNoAutoCompactionProperty))
    return;
  // The initiator returns to what it has passed over.
  for (const TableInfo& table : Tables(row.name, "", INT64_MAX))
    impl_->changes.RecordTable(table.row.id, unit.seq());
}

absl::StatusOr<bool> Catalog::DropDatabase(const std::string& name, Unit& unit) {
  Impl& s = *impl_;
  if (const TableName* table = FirstTableOf(s.registry, name)) {
    return MakeError(ErrorReason::kOperationNotAllowed,
                     "database " + name + " still has tables, such as " + table->ToString() +
                         "; drop them first",
                     {{"table", table->ToString()}, {"operation", "drop database"}});
  }
  s.recorder.Watch(TableId(), name);
  if (s.databases.erase(name) == 0) return false;
  unit.Add(EraseDatabase{name});
  s.attachments.EraseAll(TableId(), name, unit);
  return true;
}

std::vector<DatabaseInfo> Catalog::Databases(const std::string& after, int64_t limit) const {
  std::map<std::string, DatabaseInfo> all;
  for (const auto& [name, row] : impl_->databases) all[name].row = row;
  for (const auto& [name, id] : impl_->registry.names()) {
    DatabaseInfo& info = all[name.database];
    info.row.name = name.database;
    ++info.tables;
  }
  std::vector<DatabaseInfo> page;
  for (auto it = all.upper_bound(after); it != all.end() && std::ssize(page) < limit; ++it) {
    page.push_back(it->second);
  }
  return page;
}

}  // namespace skep::state
