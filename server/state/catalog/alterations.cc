#include "server/state/catalog/alterations.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "server/state/catalog/constraints.h"
#include "server/state/catalog/property_checks.h"
#include "server/state/catalog/storable_table.h"
#include "server/state/errors.h"
#include "server/state/history/row_places.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/attachment_keys.h"
#include "storage/model/catalog_json.h"
#include "storage/model/properties/known_properties.h"
#include "storage/model/properties/ownership.h"

namespace skep::state {
namespace {

absl::StatusOr<std::vector<Column>> CheckNewColumns(TableRow table, std::vector<Column> columns) {
  if (table.view) {
    return TableMayNot(table.name,
                       "alter",
                       fmt::format("it is a {}view; drop it and create it with another query",
                                   table.view->materialized ? "materialized " : ""));
  }
  for (const std::string& name : table.schema.bucketing.columns) {
    const auto before = std::ranges::find(table.schema.columns, name, &Column::name);
    const auto after = std::ranges::find(columns, name, &Column::name);
    if (after == columns.end() || after->type != before->type) {
      return TableMayNot(table.name,
                         "alter",
                         fmt::format("`{}` decides each row's bucket, so its name and type are "
                                     "fixed; create another table and copy the rows",
                                     name));
    }
  }
  SKEP_RETURN_IF_ERROR(CheckEnabledConstraintsStay(table, columns));
  table.schema.columns = std::move(columns);
  SKEP_RETURN_IF_ERROR(CheckSchema(table.schema));
  SKEP_RETURN_IF_ERROR(CheckStorable(table));
  return std::move(table.schema.columns);
}

absl::Status CheckRebuild(const TableRow& table, const TableAlteration& alteration) {
  if (!table.view || !table.view->materialized)
    return TableMayNot(table.name, "rebuild", "it is not a materialized view");
  if (std::ranges::count(alteration.built_from, table.id, &TableVersion::id) != 1)
    return InvalidField("built_from", "it must have the view's own version, once");
  // The versions are stored in the same row as the properties.
  ViewDefinition rebuilt = *table.view;
  rebuilt.built_from = alteration.built_from;
  Properties all = table.properties;
  all[""] += EncodeCatalogValue(std::optional(std::move(rebuilt)));
  return CheckPropertiesSize(all);
}

absl::Status CheckNewDefinition(const State::Impl& s,
                                const TxnFacts& txn,
                                const TableRow& table,
                                TableAlteration& alteration) {
  const std::string operation = "alter " + table.name.ToString();
  if (txn.type == TxnType::kReadOnly) {
    return TxnMayNot(txn.id, operation, "it was opened READ_ONLY; open a DEFAULT one");
  }
  if (!s.HoldsTable(txn.id, alteration.lock, table.name, LockKind::kExclusive)) {
    return TxnMayNot(
        txn.id, operation, "it does not hold EXCLUSIVE on the table; acquire that lock first");
  }
  SKEP_ASSIGN_OR_RETURN(
      TableRow altered,
      WithProperties(
          table, alteration.properties, alteration.unset_properties, PropertyWriter::kCommit));
  SKEP_RETURN_IF_ERROR(CheckLayoutHolds(table, altered));
  if (alteration.columns.empty()) return CheckOrdersStillFit(table, altered);
  if (const auto changed = s.matching_changes.find(table.id);
      changed != s.matching_changes.end() && changed->second > txn.snapshot_seq)
    return TableMayNot(
        table.name, "alter", "its columns are matched differently by now; try again");
  SKEP_ASSIGN_OR_RETURN(alteration.columns, CheckNewColumns(table, alteration.columns));
  altered.schema.columns = alteration.columns;
  return CheckOrdersStillFit(table, altered);
}

// Replaces `partition` by its registered name.
absl::Status CheckDroppedPartition(const State::Impl& s,
                                   const TableRow& table,
                                   const std::set<Write>& writes,
                                   std::string& partition) {
  SKEP_ASSIGN_OR_RETURN(const std::string spelled, CanonicalPartition(table, partition));
  partition = s.registry.DirectoryOf(table.id, spelled);
  if (!s.registry.HasLivePartition(table.id, partition)) {
    return InvalidField("dropped_partitions",
                        fmt::format("{} has no partition {}", table.name.ToString(), partition));
  }
  if (writes.contains({table.id, spelled, WriteOp::kOverwrite})) return absl::OkStatus();
  return TableMayNot(table.name,
                     "drop a partition of",
                     "the transaction has not overwritten " + partition + " with an empty base");
}

bool HasNothingToPurge(const TableRow& table) {
  return table.kind == TableKind::kView || Ownership(table).is_followed();
}

absl::Status CheckPurge(const State::Impl& s, const TableRow& table) {
  if (HasNothingToPurge(table)) return absl::OkStatus();
  if (!IsTransactional(table.kind)) {
    return TableMayNot(
        table.name, "purge", "it is external; drop it and delete its files yourself");
  }
  if (ForbidsCleanup(table.properties)) {
    return TableMayNot(table.name, "purge", "it has NO_CLEANUP=true; unset that first");
  }
  if (AsciiEqualsIgnoreCase(PropertyIgnoreCase(table.properties, "EXTERNAL"), "true")) {
    return TableMayNot(table.name, "purge", "it has EXTERNAL=TRUE; unset that first");
  }
  return s.CheckNotSuspended(table.id);
}

// Such an alteration only records the files of LOAD DATA.
bool RecordsLoad(const TableAlteration& alteration) {
  const auto is_record = [](const Attachment& one) {
    return one.key.starts_with(kLoadedAttachment);
  };
  return !alteration.attachments.empty() && !alteration.changes_definition() &&
         std::ranges::all_of(alteration.attachments, is_record);
}

absl::Status CheckAlteration(const State::Impl& s,
                             const TxnFacts& txn,
                             const TableRow& table,
                             const std::set<Write>& writes,
                             TableAlteration& alteration) {
  const bool drops = writes.contains({table.id, "", WriteOp::kDrop});
  const bool rebuilds = !alteration.built_from.empty();
  const bool alters =
      alteration.changes_definition() || !alteration.dropped_partitions.empty() || rebuilds;
  if (alteration.purge != drops || alters == drops) {
    return InvalidField("alterations",
                        table.name.ToString() + " must be either dropped and purged, or changed");
  }
  const bool sets = !alteration.properties.empty() || !alteration.unset_properties.empty() ||
                    !alteration.attachments.empty();
  if (sets && !alteration.changes_definition()) {
    return InvalidField("alterations",
                        "properties need a new name or new columns; use SetTableProperties");
  }
  if (drops) return CheckPurge(s, table);
  SKEP_RETURN_IF_ERROR(CheckOwnerMayWrite(table, "alter"));
  if (rebuilds) SKEP_RETURN_IF_ERROR(CheckRebuild(table, alteration));
  for (std::string& partition : alteration.dropped_partitions) {
    SKEP_RETURN_IF_ERROR(CheckDroppedPartition(s, table, writes, partition));
  }
  return alteration.changes_definition() ? CheckNewDefinition(s, txn, table, alteration)
                                         : absl::OkStatus();
}

}  // namespace

absl::StatusOr<Alterations> Alterations::Check(const State::Impl& s,
                                               const TxnFacts& txn,
                                               const std::vector<TableAlteration>& requested,
                                               const std::set<Write>& writes) {
  Alterations all;
  std::set<TableName> names, new_names;
  for (const TableAlteration& alteration : requested) {
    SKEP_ASSIGN_OR_RETURN(const TableRow* table, s.ResolveFor(txn, alteration.table));
    if (RecordsLoad(alteration)) {
      SKEP_RETURN_IF_ERROR(CheckOwnerMayWrite(*table, "load into"));
      all.loads_.push_back({alteration, table->id});
      continue;
    }
    Checked& checked = all.checked_.emplace_back(Checked{alteration, table->id});
    SKEP_RETURN_IF_ERROR(CheckAlteration(s, txn, *table, writes, checked));
    if (!names.insert(checked.table).second ||
        (checked.new_name && !new_names.insert(*checked.new_name).second)) {
      return InvalidField("alterations", "a table is named twice");
    }
    if (!checked.new_name) continue;
    // A table that this commit drops gives up its name.
    const TableRow* const holder = s.registry.Find(*checked.new_name);
    if (holder == nullptr || !writes.contains({holder->id, "", WriteOp::kDrop}))
      SKEP_RETURN_IF_ERROR(s.registry.CheckNameFree(*checked.new_name));
  }
  return all;
}

std::set<Write> Alterations::ConflictingAs() const {
  std::set<Write> writes;
  for (const Checked& one : checked_) {
    if (one.changes_definition()) writes.insert({one.id, "", WriteOp::kOverwrite});
  }
  return writes;
}

absl::Status Alterations::CheckLoadedOnce(const State::Impl& s, TxnId txn) const {
  std::set<std::pair<TableId, std::string_view>> seen;
  for (const Checked& load : loads_) {
    for (const auto& [partition, key, value] : load.attachments) {
      if (value.empty() ||
          (seen.emplace(load.id, key).second && s.attachments.Find(load.id, "", key).empty()))
        continue;
      return MakeError(
          ErrorReason::kWriteConflict,
          fmt::format("another LOAD DATA has already loaded one of these files into {}; {} is "
                      "aborted",
                      load.table.ToString(),
                      txn.value()),
          {{"txnId", txn.ToString()}, {"table", load.table.ToString()}, {"partition", ""}});
    }
  }
  return absl::OkStatus();
}

void Alterations::Apply(State::Impl& s, TxnId txn, Now now, Unit& unit) const {
  for (const Checked& load : loads_) {
    if (s.registry.Find(load.id) != nullptr) s.attachments.Apply(load.id, load.attachments, unit);
  }
  for (const Checked& one : checked_) {
    if (one.purge) {
      if (!HasNothingToPurge(*s.registry.RowOfDropped(one.id)))
        s.SchedulePurge(one.id, one.trash, unit);
      continue;
    }
    if (TableRow row = *s.registry.Find(one.id); row.view && !one.built_from.empty()) {
      row.view->built_from = one.built_from;
      // A view that comes with this commit is newer than the snapshot that it was built in.
      for (TableVersion& version : row.view->built_from) {
        if (version.id == one.id) version.snapshot = std::max(version.snapshot, row.created_seq);
      }
      s.ReplaceTable(std::move(row), now, unit);
      if (!one.changes_definition() && one.dropped_partitions.empty()) continue;
    }
    using Changes = TableAlteredEvent::Changes;
    const Changes changes{one.new_name, !one.columns.empty(), one.dropped_partitions};
    unit.events().Add(
        TableAlteredEvent{s.EventTableOf(one.id), std::make_shared<const Changes>(changes)});
    for (const std::string& name : one.dropped_partitions) {
      s.registry.DropPartition(one.id, name, unit);
      s.attachments.EraseAll(one.id, name, unit);
    }
    if (!one.changes_definition()) continue;
    const TableRow& table = *s.registry.Find(one.id);
    TableRow with_properties =
        WithProperties(table, one.properties, one.unset_properties, PropertyWriter::kCommit)
            .value_or(table);
    if (!one.columns.empty()) {
      TableRow altered = table;
      altered.schema.columns = one.columns;
      s.KeepFormerDefinition(altered, now, unit);
    }
    s.ReplaceTable(std::move(with_properties), now, unit);
    s.attachments.Apply(one.id, one.attachments, unit);
    if (one.new_name) {
      s.EndWaiters(
          table, one.table.ToString() + " was renamed to " + one.new_name->ToString(), now, unit);
      s.KeepDatabase(one.table.database, unit);
      NoteRename(s, one.table, *one.new_name, unit);
    }
    s.marks.Record(one.id, "", WriteOp::kOverwrite, unit.seq(), txn);
    if (!one.columns.empty()) {
      s.row_changes.RowsChanged(one.id, unit.seq());
      CarryConstraints(s.registry, one.id, table.schema.columns, one.columns, unit);
    }
    s.registry.Alter(one.id,
                     one.new_name.value_or(one.table),
                     one.columns.empty() ? table.schema.columns : one.columns,
                     unit);
  }
}

}  // namespace skep::state
