// Changes of a table that need no transaction.

#include <algorithm>
#include <memory>
#include <ranges>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/state/catalog/constraints.h"
#include "server/state/catalog/layout_changes.h"
#include "server/state/catalog/loaded_files.h"
#include "server/state/catalog/partition_commands.h"
#include "server/state/catalog/property_checks.h"
#include "server/state/catalog/storable_table.h"
#include "server/state/errors.h"
#include "server/state/history/row_places.h"
#include "server/state/impl.h"
#include "server/state/replicas/in_place.h"
#include "storage/base/status_macros.h"
#include "storage/model/hive/clustering.h"
#include "storage/model/hive/column_matching.h"
#include "storage/model/hive/compaction_properties.h"
#include "storage/model/properties/known_properties.h"
#include "storage/model/properties/ownership.h"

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

absl::Status Redefine(const State::Impl& s, const TableDefinition& wanted, TableRow& table) {
  const Registry& registry = s.registry;
  if (IsTransactional(table.kind) && !MayChangeBuckets(s, table, wanted))
    return TableMayNot(table.name, "redefine", "it is transactional; alter it in a transaction");
  if (wanted.view.has_value() != table.view.has_value() ||
      (wanted.view && wanted.view->materialized))
    return TableMayNot(table.name, "change the kind of", "drop it and create another");
  if (!std::ranges::equal(wanted.schema.partition_columns,
                          table.schema.partition_columns,
                          {},
                          &Column::name,
                          &Column::name))
    return TableMayNot(table.name, "change the partition columns of", "create another table");
  const bool retypes = !std::ranges::equal(wanted.schema.partition_columns,
                                           table.schema.partition_columns,
                                           {},
                                           &Column::type,
                                           &Column::type);
  if (retypes && !HasCatalogPartitions(table.properties))
    return TableMayNot(table.name, "change the partition columns of", "create another table");
  if (wanted.name != table.name) SKEP_RETURN_IF_ERROR(registry.CheckNameFree(wanted.name));
  if (!table.view && wanted.location != table.location) {
    if (wanted.location.empty()) return InvalidField("definition.location", "is missing");
    SKEP_RETURN_IF_ERROR(registry.CheckUse(wanted.location, PlaceUse::kExternalTable));
  }
  SKEP_RETURN_IF_ERROR(CheckEnabledConstraintsStay(table, wanted.schema.columns));
  table.name = wanted.name;
  table.format = wanted.format;
  table.location = wanted.location;
  table.schema = wanted.schema;
  table.view = wanted.view;
  SKEP_RETURN_IF_ERROR(CheckSchema(table.schema));
  return CheckStorable(table);
}

// Writes into each partition what it had from the table's former definition.
void KeepPartitionsInPlace(Registry& registry,
                           const TableRow& former,
                           const TableDefinition& wanted,
                           Unit& unit) {
  const bool moves = wanted.location != former.location;
  if (!moves && !wanted.former_storage) return;
  for (const auto& [name, created] : registry.Partitions(former.id)) {
    const PartitionStorage before = registry.StorageOf(former.id, name);
    PartitionStorage storage = before;
    if (wanted.former_storage && !storage.format) {
      storage.format = wanted.former_storage->format;
      storage.properties.insert(wanted.former_storage->properties.begin(),
                                wanted.former_storage->properties.end());
    }
    if (moves) storage.location = PartitionDirectory(former.location, name, before);
    if (storage != before) registry.SetStorage(former.id, name, std::move(storage), unit);
  }
}

void ApplyDefinition(State::Impl& s, TableId id, const TableDefinition& wanted, Unit& unit) {
  TableRow row = *s.registry.Find(id);
  if (wanted.location != row.location) {
    s.LeaveTrashBeside(row, row.location, unit);
    if (!row.view) NoteRowPlace(s, row.name, RowPlace::kMove, row.location, unit);
  }
  KeepPartitionsInPlace(s.registry, row, wanted, unit);
  const bool renamed = wanted.name != row.name;
  const TableAlteredEvent::Changes changes{renamed ? std::optional(wanted.name) : std::nullopt,
                                           wanted.schema.columns != row.schema.columns,
                                           {}};
  if (renamed) s.KeepDatabase(row.name.database, unit);
  if (renamed && !row.view) NoteRename(s, row.name, wanted.name, unit);
  row.format = wanted.format;
  row.location = wanted.location;
  row.schema = wanted.schema;
  row.view = wanted.view;
  if (row != *s.registry.Find(id)) s.registry.Relocate(std::move(row), unit);
  if (!renamed && !changes.columns_changed) return;
  unit.events().Add(TableAlteredEvent{s.EventTableOf(id),
                                      std::make_shared<const TableAlteredEvent::Changes>(changes)});
  s.registry.Alter(id, wanted.name, wanted.schema.columns, unit);
}

absl::Status ApplyUpdate(const Registry& registry, const TableUpdate& update, TableRow& table) {
  if (update.statistics) {
    SKEP_RETURN_IF_ERROR(CheckStatistics(table, *update.statistics));
    table.statistics = update.statistics;
  }
  if (update.rewrite) {
    if (!table.view || !table.view->materialized)
      return TableMayNot(table.name, "change the rewriting of", "it is not a materialized view");
    table.view->rewrite = *update.rewrite;
  }
  if (table.view && !update.add_constraints.empty())
    return TableMayNot(
        table.name, "add a constraint to", "it is a view; add it to the view's sources");
  return ChangeConstraints(registry, update, table);
}

absl::Status CheckNamedPartitions(const Registry& registry,
                                  const TableRow& table,
                                  const ChangeTable& command) {
  for (const Attachment& attachment : command.attachments)
    SKEP_RETURN_IF_ERROR(CheckAttachable(registry, table, attachment.partition));
  for (const FileChange& change : command.file_changes)
    SKEP_RETURN_IF_ERROR(CheckFileChange(registry, table, change));
  return absl::OkStatus();
}

void EraseOutdatedAttachments(AttachmentMap& attachments,
                              TableId table,
                              const std::vector<FileChange>& changes,
                              Unit& unit) {
  using enum Notification::Type;
  std::set<std::string> emptied;
  for (const FileChange& change : changes) {
    if (change.type == kDropPartitions) attachments.EraseAll(table, change.partition, unit);
    if (change.type == kDropPartitions || change.type == kOverwrite || change.type == kTruncate)
      emptied.insert(change.partition);
  }
  ForgetLoadedFiles(attachments, table, emptied, unit);
}

// A promotion by release 0.5.0 left out no write ids, and is marked again to be finished.
void PartWriteIdsIfMarked(State::Impl& s, const TableRow& old, TableRow& row, Unit& unit) {
  if (row.properties.contains(kUnfinishedPromotionProperty) &&
      !old.properties.contains(kUnfinishedPromotionProperty) && Ownership(old).issues_write_ids() &&
      s.CheckNotSuspended(old.id).ok())
    LeaveOutWriteIds(s, row, unit);
}

}  // namespace

void State::Impl::ReplaceTable(TableRow row, Now now, Unit& unit) {
  const TableRow& old = *registry.Find(row.id);
  if (row == old) return;
  KeepFormerDefinition(row, now, unit);
  // A concurrent change of columns has checked the files under the former matching.
  if (ColumnMatchingOf(row.format, row.properties) != ColumnMatchingOf(old.format, old.properties))
    matching_changes[row.id] = unit.seq();
  const Properties& before = old.properties;
  const Properties& after = row.properties;
  for (const char* const key : {kNoAutoCompactionProperty, kClusterByProperty}) {
    if (PropertyIgnoreCase(before, key) != PropertyIgnoreCase(after, key))
      changes.RecordTable(row.id, unit.seq());
  }
  PropertiesEvent changed{EventTableOf(row.id), {}};
  for (const auto& [key, value] : before) {
    if (!after.contains(key)) changed.properties.emplace_back(key, std::nullopt);
  }
  for (const auto& [key, value] : after) {
    const auto found = before.find(key);
    if (found == before.end() || found->second != value)
      changed.properties.emplace_back(key, value);
  }
  // Watchers learn of new statistics and of a rebuilt view by this event too.
  if (!changed.properties.empty() || row.statistics != old.statistics ||
      (IsTransactional(row.kind) && row.view != old.view))
    unit.events().Add(std::move(changed));
  registry.Replace(std::move(row), unit);
}

absl::Status Catalog::SetProperties(const TableName& name,
                                    const Properties& set,
                                    const std::vector<std::string>& unset,
                                    Now now,
                                    Unit& unit) {
  return UpdateTable(name, {.set_properties = set, .unset_properties = unset}, now, unit).status();
}

absl::StatusOr<TableInfo> Catalog::UpdateTable(const TableName& name,
                                               const ChangeTable& command,
                                               Now now,
                                               Unit& unit) {
  const TableRow* found = impl_->registry.Find(name);
  if (found == nullptr) return NoSuchTable(name);
  SKEP_ASSIGN_OR_RETURN(TableRow table,
                        WithProperties(*found,
                                       command.set_properties,
                                       command.unset_properties,
                                       command.writer(),
                                       command.buckets_checked));
  const TableUpdate& update = command.update;
  if (command.definition || command.inherited || update.rewrite ||
      !update.add_constraints.empty() || !update.drop_constraints.empty())
    SKEP_RETURN_IF_ERROR(CheckOwnerMayWrite(*found, "alter"));
  SKEP_RETURN_IF_ERROR(ApplyUpdate(impl_->registry, update, table));
  SKEP_RETURN_IF_ERROR(command.definition ? Redefine(*impl_, *command.definition, table)
                                          : CheckLayoutHolds(*found, table));
  SKEP_RETURN_IF_ERROR(CheckOrdersStillFit(*found, table));
  SKEP_RETURN_IF_ERROR(CheckNamedPartitions(impl_->registry, table, command));
  std::vector<std::string> notes = ApplyDefinitionRules(found, table, {command.inherited});
  PartWriteIdsIfMarked(*impl_, *found, table, unit);
  impl_->recorder.AddFileChanges(table.id, command.file_changes);
  EraseOutdatedAttachments(impl_->attachments, table.id, command.file_changes, unit);
  const std::vector<Column> former_columns = found->schema.columns;
  if (command.definition) {
    ApplyDefinition(*impl_, table.id, *command.definition, unit);
    table.altered_seq = found->altered_seq;
  }
  impl_->attachments.Apply(table.id, command.attachments, unit);
  impl_->ReplaceTable(std::move(table), now, unit);
  CarryConstraints(impl_->registry, found->id, former_columns, found->schema.columns, unit);
  if (command.definition && IsTransactional(found->kind))
    OutdateSnapshotsOf(*impl_, found->id, unit);
  TableInfo info = impl_->InfoOf(*found);
  info.notes = std::move(notes);
  return info;
}

}  // namespace skep::state
