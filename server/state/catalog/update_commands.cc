// Catalog changes that need no transaction: properties, statistics, constraints and the storage of
// partitions.

#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/state/catalog/constraints.h"
#include "server/state/catalog/legacy_properties.h"
#include "server/state/catalog/property_checks.h"
#include "server/state/errors.h"
#include "server/state/impl.h"
#include "storage/base/status_macros.h"
#include "storage/model/known_properties.h"
#include "storage/model/partition_value.h"

namespace skep::state {
namespace {

absl::Status CheckStatistics(const TableRow& table, const TableStatistics& statistics) {
  if (!IsTransactional(table.kind)) return NotTransactional(table.name, "keep statistics of");
  if (statistics.version.id != table.id) {
    return InvalidField("statistics.version",
                        table.name.ToString() + " is not the table that was analyzed");
  }
  for (const auto& [column, unused] : statistics.columns) {
    if (FindColumn(table.schema, column) != nullptr) continue;
    return InvalidField("statistics.columns",
                        fmt::format("{} has no column `{}`", table.name.ToString(), column));
  }
  return absl::OkStatus();
}

// Readers list an external table's directory for its partitions, and would take the bases and
// deltas of a transactional table for plain files.
absl::Status CheckPartitionLocation(const Registry& registry,
                                    const TableRow& table,
                                    const std::string& location) {
  for (const auto& [id, dropped] : registry.dropped()) {
    if (!dropped.purge ||
        (!IsInside(location, dropped.location) && !IsInside(dropped.location, location)))
      continue;
    return MakeError(ErrorReason::kLocationNotAllowed,
                     fmt::format("{} overlaps {}, which is about to be purged; try again later",
                                 location,
                                 dropped.location),
                     {{"path", location}});
  }
  const TableRow* other = registry.Overlapping(location);
  if (other == nullptr || (other->id != table.id && !IsTransactional(other->kind) &&
                           IsInside(location, other->location)))
    return absl::OkStatus();
  return MakeError(ErrorReason::kLocationNotAllowed,
                   fmt::format("{} overlaps {}, the location of {}; choose another directory",
                               location,
                               other->location,
                               other->name.ToString()),
                   {{"path", location}});
}

// Gives the partition its registered name.
absl::Status CheckStoredPartition(const Registry& registry,
                                  const TableRow& table,
                                  StoredPartition& partition) {
  auto& [name, storage] = partition;
  SKEP_ASSIGN_OR_RETURN(name, CanonicalPartition(table, name));
  SKEP_ASSIGN_OR_RETURN(const PartitionSpec spec, ParsePartition(name));
  SKEP_RETURN_IF_ERROR(CheckPartitionValues(spec, table.schema.partition_columns));
  name = registry.DirectoryOf(table.id, name);
  if (storage.location == PartitionDirectory(table.location, name)) storage.location.clear();
  SKEP_RETURN_IF_ERROR(CheckPropertiesSize(storage.properties));
  if (!IsTransactional(table.kind)) {
    return storage.location.empty() ? absl::OkStatus()
                                    : CheckPartitionLocation(registry, table, storage.location);
  }
  if (!registry.HasLivePartition(table.id, name)) return NoSuchPartition(table.name, name);
  if (!storage.location.empty() || storage.format.value_or(table.format) != table.format) {
    return TableMayNot(table.name,
                       "move or convert a partition of",
                       "it is transactional, so all partitions have its directory and format");
  }
  storage.format.reset();
  if (!ForbidsCleanup(storage.properties)) return absl::OkStatus();
  return InvalidField("partitions", "NO_CLEANUP applies to whole tables; set it there");
}

// A file below two partitions would be read twice.
absl::Status CheckLocationsApart(const Registry& registry,
                                 const TableRow& table,
                                 const std::vector<StoredPartition>& changed) {
  std::map<std::string, std::string> partitions;  // by location
  for (const auto& [name, storage] : registry.Storage(table.id))
    partitions[storage.location] = name;
  for (const StoredPartition& one : changed)
    partitions.erase(registry.StorageOf(table.id, one.name).location);
  partitions.erase("");
  for (const auto& [name, storage] : changed) {
    if (storage.location.empty()) continue;
    if (const auto other = FindOverlap(partitions, storage.location); other != partitions.end()) {
      return MakeError(ErrorReason::kLocationNotAllowed,
                       fmt::format("{} overlaps {}, the location of {}; choose another directory",
                                   storage.location,
                                   other->first,
                                   ObjectName(table.name, other->second)),
                       {{"path", storage.location}});
    }
    partitions[storage.location] = name;
  }
  return absl::OkStatus();
}

}  // namespace

void State::Impl::ReplaceTable(TableRow row, Unit& unit) {
  const TableRow& old = *registry.Find(row.id);
  if (row == old) return;
  const Properties before = WithLegacyProperties(old);
  const Properties after = WithLegacyProperties(row);
  PropertiesEvent changed{EventTableOf(row.id), {}};
  for (const auto& [key, value] : before) {
    if (!after.contains(key)) changed.properties.emplace_back(key, std::nullopt);
  }
  for (const auto& [key, value] : after) {
    const auto found = before.find(key);
    if (found == before.end() || found->second != value)
      changed.properties.emplace_back(key, value);
  }
  if (!changed.properties.empty()) unit.events().Add(std::move(changed));
  registry.Replace(std::move(row), unit);
}

absl::Status State::SetProperties(const TableName& name,
                                  const Properties& set,
                                  const std::vector<std::string>& unset,
                                  Now /*now*/,
                                  Unit& unit) {
  const TableRow* found = impl_->registry.Find(name);
  if (found == nullptr) return NoSuchTable(name);
  SKEP_ASSIGN_OR_RETURN(TableRow changed, WithProperties(*found, set, unset));
  impl_->ReplaceTable(std::move(changed), unit);
  return absl::OkStatus();
}

absl::Status State::UpdateTable(const TableName& name, const TableUpdate& update, Unit& unit) {
  const Registry& registry = impl_->registry;
  const TableRow* found = registry.Find(name);
  if (found == nullptr) return NoSuchTable(name);
  TableRow table = *found;
  if (update.statistics) {
    SKEP_RETURN_IF_ERROR(CheckStatistics(table, *update.statistics));
    table.statistics = update.statistics;
  }
  if (update.rewrite) {
    if (!table.view || !table.view->materialized)
      return TableMayNot(name, "change the rewriting of", "it is not a materialized view");
    table.view->rewrite = *update.rewrite;
  }
  if (table.view && !update.add_constraints.empty())
    return TableMayNot(name, "add a constraint to", "it is a view; add it to the view's sources");
  SKEP_RETURN_IF_ERROR(ChangeConstraints(registry, update, table));
  impl_->ReplaceTable(std::move(table), unit);
  return absl::OkStatus();
}

absl::Status State::SetPartitions(SetPartitionStorage command, Unit& unit) {
  Registry& registry = impl_->registry;
  const TableRow* table = registry.Find(command.table);
  if (table == nullptr) return NoSuchTable(command.table);
  if (table->schema.partition_columns.empty())
    return TableMayNot(table->name, "set partitions of", "it is not partitioned");
  std::set<std::string> named;
  for (StoredPartition& partition : command.partitions) {
    SKEP_RETURN_IF_ERROR(CheckStoredPartition(registry, *table, partition));
    if (!named.insert(registry.NormalizedName(table->id, partition.name)).second)
      return InvalidField("partitions", partition.name + " is named twice");
  }
  SKEP_RETURN_IF_ERROR(CheckLocationsApart(registry, *table, command.partitions));
  for (auto& [name, storage] : command.partitions) {
    // The partitions of an external table are otherwise known by their directories alone.
    if (IsTransactional(table->kind) || storage != PartitionStorage()) {
      registry.SetStorage(table->id, name, std::move(storage), unit);
    } else if (registry.HasPartition(table->id, name)) {
      registry.ForgetPartition(table->id, name, unit);
    }
  }
  return absl::OkStatus();
}

PartitionStorage State::StorageOf(TableId table, const std::string& partition) const {
  return impl_->registry.StorageOf(table, partition);
}

}  // namespace skep::state
