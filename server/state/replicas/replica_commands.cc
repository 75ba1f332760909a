// Replicas: read-only tables that take over their source's definition, write ids and files.

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/state/catalog/definition_change.h"
#include "server/state/catalog/storable_table.h"
#include "server/state/errors.h"
#include "server/state/history/row_places.h"
#include "server/state/impl.h"
#include "server/state/replicas/in_place.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/attachment_keys.h"
#include "storage/model/properties/known_properties.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/properties/replica_source.h"

namespace skep::state {
namespace {

using ChangeKind = ReplicaChange::Kind;

absl::Status ReplicaHasChanged(TxnId txn, const std::string& table) {
  return MakeError(
      ErrorReason::kWriteConflict,
      fmt::format(
          "the replica {} has changed since transaction {} began; try again", table, txn.value()),
      {{"txnId", txn.ToString()}, {"table", table}, {"partition", ""}});
}

IdSet EndedWriteIds(const State::Impl& s, const TableRow& table) {
  IdSet ended;
  ended.AddRange(1, table.next_write_id.value() - 1);
  IdSet open;
  for (const WriteIdRow& row : s.write_ids.OpenOf(table.id)) open.Add(row.write_id.value());
  return ended.Without(open);
}

absl::Status CheckIdsGoOn(const State::Impl& s, const TableRow& table, const ValidIds& source) {
  if (source.high >= table.next_write_id.value() - 1 &&
      EndedWriteIds(s, table).Intersect(IdSet::Of(source.open)).empty())
    return absl::OkStatus();
  return TableMayNot(table.name,
                     "update the replica",
                     "it has writes that its source lacks; promote it, or drop it so that it is "
                     "copied again");
}

bool ChangesOwner(const ReplicaChange& change) {
  return change.kind != ChangeKind::kUpdate && Ownership(change.definition).is_followed();
}

absl::Status NamingReplica(const absl::Status& status, const TableName& replica) {
  if (status.ok()) return status;
  ErrorMetadata metadata = MetadataOf(status);
  metadata[kRefusedReplicaKey] = replica.ToString();
  return MakeError(ReasonOf(status), MessageOf(status), std::move(metadata));
}

// Checks all changes of one commit before any is applied.
class ReplicaChecker {
 public:
  ReplicaChecker(const State::Impl& s, const TxnFacts& txn) : s_(s), txn_(txn) {}

  absl::Status Check(const std::vector<ReplicaChange>& changes) {
    for (const ReplicaChange& change : changes) {
      if (!change.table.is_none()) SKEP_RETURN_IF_ERROR(CheckExisting(change));
    }
    for (const ReplicaChange& change : changes) {
      if (change.kind == ChangeKind::kUpdate)
        SKEP_RETURN_IF_ERROR(NamingReplica(CheckUpdate(change), change.definition.name));
    }
    // Only now are the directories of all new transactional tables known.
    for (const ReplicaChange& change : changes) {
      if (change.kind == ChangeKind::kUpdate && change.definition.kind == TableKind::kExternal)
        SKEP_RETURN_IF_ERROR(NamingReplica(CheckExternalLocations(change), change.definition.name));
    }
    return absl::OkStatus();
  }

 private:
  absl::Status CheckExisting(const ReplicaChange& change) {
    const TableRow* const table = s_.registry.Find(change.table);
    if (table == nullptr || Ownership(*table).is_replica() == (change.kind == ChangeKind::kDemote))
      return ReplicaHasChanged(txn_.id, "with id " + change.table.ToString());
    if (!tables_.insert(table->id).second) return InvalidField("changes", "a table is named twice");
    if (ChangesOwner(change)) {
      SKEP_RETURN_IF_ERROR(CheckChangeOfOwner(s_, *table, change));
    } else if (change.kind == ChangeKind::kPromote && Ownership(*table).is_followed()) {
      return CheckOwnerMayWrite(*table, "promote");
    }
    if (change.kind == ChangeKind::kDemote) return CheckDemotion(*table, change);
    if (change.kind == ChangeKind::kDrop) dropped_.insert(table->id);
    const std::set<Write> writes = {{table->id, "", WriteOp::kUpdate}};
    if (DecideCommit(writes, s_.marks, txn_.snapshot_seq))
      return ReplicaHasChanged(txn_.id, table->name.ToString());
    if (change.kind != ChangeKind::kPromote) vacated_.insert(table->name);
    return s_.CheckNotSuspended(table->id);
  }

  absl::Status CheckDemotion(const TableRow& table, const ReplicaChange& change) const {
    const auto refuse = [&](const char* why) {
      return TableMayNot(table.name, "make a replica of", why);
    };
    if (table.kind == TableKind::kExternal && !ChangesOwner(change))
      return refuse("it is external");
    if (!s_.HoldsTable(txn_.id, {}, table.name, LockKind::kExclusive))
      return refuse("the transaction does not hold EXCLUSIVE on it");
    if (!s_.write_ids.OpenOf(table.id).empty())
      return refuse("a transaction is writing to it; stop its writers, and try again");
    return s_.CheckNotSuspended(table.id);
  }

  absl::Status CheckUpdate(const ReplicaChange& change) {
    const TableRow& wanted = change.definition;
    if (!Ownership(wanted).is_replica())
      return InvalidField("definition", "it does not name its source");
    SKEP_RETURN_IF_ERROR(CheckSchema(wanted.schema));
    SKEP_RETURN_IF_ERROR(CheckStorable(wanted));
    if (!names_.insert(wanted.name).second) return InvalidField("changes", "a name is given twice");
    if (!vacated_.contains(wanted.name))
      SKEP_RETURN_IF_ERROR(s_.registry.CheckNameFree(wanted.name));
    if (change.write_ids.high > kMaxForeignId) return InvalidField("write_ids", "are too large");
    for (const ReplicaChange::Partition& partition : change.partitions) {
      SKEP_ASSIGN_OR_RETURN(const std::string name, CanonicalPartition(wanted, partition.name));
      const bool is_external = wanted.kind == TableKind::kExternal && !name.empty();
      if (name != partition.name || (partition.dropped && name.empty()) ||
          !(IsTransactional(wanted.kind) || is_external))
        return InvalidField("partitions", "\"" + partition.name + "\" does not fit its table");
    }
    return change.table.is_none() ? CheckNew(wanted) : CheckKept(change);
  }

  absl::Status CheckNew(const TableRow& wanted) {
    if (!IsTransactional(wanted.kind)) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(s_.CheckRootOf(wanted.location));
    SKEP_RETURN_IF_ERROR(CheckLocation(wanted, wanted.location));
    locations_.Add(wanted.location, wanted.name);
    return absl::OkStatus();
  }

  absl::Status CheckExternalLocations(const ReplicaChange& change) const {
    for (const ReplicaChange::Partition& partition : change.partitions) {
      if (!partition.storage.location.empty())
        SKEP_RETURN_IF_ERROR(CheckLocation(change.definition, partition.storage.location));
    }
    return CheckLocation(change.definition, change.definition.location);
  }

  absl::Status CheckLocation(const TableRow& table, const std::string& location) const {
    if (const auto others = locations_.Overlapping(s_.registry.PlaceOf(location)); !others.empty())
      return InvalidField(
          "changes",
          table.name.ToString() + " and " + others[0]->ToString() + " would share " + location);
    absl::Status free =
        s_.registry.CheckUse(location,
                             table.kind == TableKind::kExternal ? PlaceUse::kExternalTable
                                                                : PlaceUse::kTransactionalTable);
    const bool may_share = !free.ok() && Ownership(table).is_followed() &&
                           HasOnlyFormerReplicas(s_, location, dropped_);
    return may_share ? absl::OkStatus() : free;
  }

  absl::Status CheckKept(const ReplicaChange& change) const {
    const TableRow& table = *s_.registry.Find(change.table);
    const TableRow& wanted = change.definition;
    if (wanted.location != table.location) return ReplicaHasChanged(txn_.id, table.name.ToString());
    if (wanted.kind != table.kind || wanted.format != table.format ||
        Ownership(wanted).is_followed() != Ownership(table).is_followed() ||
        wanted.schema.partition_columns.size() != table.schema.partition_columns.size())
      return InvalidField("definition", table.name.ToString() + " is another kind of table");
    return CheckIdsGoOn(s_, table, change.write_ids);
  }

  const State::Impl& s_;
  const TxnFacts& txn_;
  std::set<TableId> tables_;
  std::set<TableId> dropped_;
  std::set<TableName> vacated_;
  std::set<TableName> names_;
  PlaceMap<TableName> locations_;  // of new tables
};

class ReplicaCommit {
 public:
  ReplicaCommit(State::Impl& s, const TxnFacts& txn, Now now, Unit& unit)
      : s_(s), txn_(txn), now_(now), unit_(unit) {}

  void Apply(const std::vector<ReplicaChange>& changes) {
    // Names are given up first, because tables may have exchanged them.
    for (const ReplicaChange& change : changes) {
      if (ChangesOwner(change)) {
        ChangeOwner(s_, change, now_, unit_);
        continue;
      }
      if (change.kind == ChangeKind::kDrop) Drop(change.table);
      if (change.kind == ChangeKind::kPromote) Promote(change.table);
      if (change.kind == ChangeKind::kDemote)
        Demote(change.table, change.source, change.source_run);
      if (change.kind == ChangeKind::kUpdate && !change.table.is_none()) BeginAlteration(change);
    }
    std::vector<TableId> updated;
    for (const ReplicaChange& change : changes) {
      if (change.kind == ChangeKind::kUpdate) updated.push_back(Update(change));
    }
    for (const TableId id : updated) LinkForeignKeys(id);
    s_.EndTxn(txn_.id, {}, now_, unit_);
    unit_.events().Committed(txn_.id, txn_.type, std::move(told_));
  }

 private:
  void Drop(TableId id) {
    const TableRow& table = *s_.registry.Find(id);
    const bool has_files = IsTransactional(table.kind) && !ForbidsCleanup(table.properties);
    s_.ApplyWrites(txn_.id, {{id, "", WriteOp::kDrop}}, now_, unit_);
    if (has_files) s_.SchedulePurge(id, /*trash=*/true, unit_);
  }

  void Demote(TableId id, const ReplicaSource& source, int64_t run) {
    for (const CompactionId compaction : s_.queue.OfTable(id)) {
      if (s_.queue.Find(compaction)->state == CompactionState::kInitiated)
        s_.queue.Erase(compaction, unit_);
    }
    TableRow row = *s_.registry.Find(id);
    // The purger cannot have a replica's partitions compacted.
    for (const auto& [partition, seq] : s_.registry.DroppedPartitions(id))
      Clean(id, partition, WriteId(row.next_write_id.value() - 1));
    row.properties[kReplicaProperty] = source.ToString();
    row.properties[kReplicaRunProperty] = std::to_string(run);
    if (row.view) row.view->built_from.clear();
    s_.ReplaceTable(std::move(row), now_, unit_);
    s_.attachments.Apply(id, {{"", ReplicaAttachmentKey(source.store), ""}}, unit_);
  }

  void Promote(TableId id) {
    TableRow row = *s_.registry.Find(id);
    const Promotion promotion{SourceOfReplica(row).value_or(ReplicaSource()),
                              ParseInt64(row.properties[kReplicaRunProperty]).value_or(0),
                              EndedWriteIds(s_, row)};
    s_.attachments.Apply(id, {{"", kPromotionAttachment, promotion.ToString()}}, unit_);
    for (const WriteIdRow& open : s_.write_ids.OpenOf(id))
      s_.write_ids.Resolve(id, open.write_id, WriteIds::Outcome::kAborted, unit_);
    row.properties.erase(kReplicaProperty);
    row.properties.erase(kReplicaRunProperty);
    ApplyDefinitionRules(s_.registry.Find(id), row);
    s_.ReplaceTable(std::move(row), now_, unit_);
    s_.changes.RecordTable(id, unit_.seq());
  }

  void BeginAlteration(const ReplicaChange& change) {
    const TableRow& table = *s_.registry.Find(change.table);
    const TableRow& wanted = change.definition;
    const bool renamed = wanted.name != table.name;
    if (!renamed && wanted.schema == table.schema && !change.outdates_snapshots) return;
    const TableAlteredEvent::Changes told{renamed ? std::optional(wanted.name) : std::nullopt,
                                          wanted.schema.columns != table.schema.columns,
                                          {}};
    unit_.events().Add(TableAlteredEvent{s_.EventTableOf(table.id),
                                         std::make_shared<const TableAlteredEvent::Changes>(told)});
    TableRow altered = table;
    altered.schema = wanted.schema;
    s_.KeepFormerDefinition(altered, now_, unit_);
    TableName name = table.name;
    if (renamed) {
      s_.EndWaiters(table, name.ToString() + " was renamed at its source", now_, unit_);
      s_.KeepDatabase(name.database, unit_);
      NoteRename(s_, name, wanted.name, unit_);
      name.table = "#" + table.id.ToString();  // no table's name
    }
    s_.registry.Alter(table.id, name, wanted.schema.columns, unit_);
  }

  TableId Create(const TableRow& wanted) {
    TableRow row{.name = wanted.name,
                 .kind = wanted.kind,
                 .format = wanted.format,
                 .location = wanted.location,
                 .schema = wanted.schema,
                 .properties = wanted.properties,
                 .files_recorded = true};
    std::erase_if(row.properties,
                  [](const auto& one) { return one.first.starts_with(kReplicaProperty); });
    const TableId id = s_.AddTable(std::move(row), State::Impl::Added::kCreated, {}, now_, unit_);
    s_.ReleaseInheritedIds(id, unit_);
    return id;
  }

  TableId Update(const ReplicaChange& change) {
    const TableRow& wanted = change.definition;
    const TableId id = change.table.is_none() ? Create(wanted) : change.table;
    if (s_.registry.Find(id)->name != wanted.name)
      s_.registry.Alter(id, wanted.name, wanted.schema.columns, unit_);
    TableRow row = *s_.registry.Find(id);
    if (row.schema != wanted.schema) row.statistics.reset();
    row.schema = wanted.schema;
    row.properties = wanted.properties;
    const bool in_place = Ownership(row).is_followed();
    if (in_place) LeaveToHive(row);
    row.constraints = wanted.constraints;
    row.view = wanted.view;
    // Those versions are the source's, so a materialized view counts as outdated here.
    if (row.view) row.view->built_from.clear();
    s_.ReplaceTable(std::move(row), now_, unit_);
    s_.attachments.Apply(id, change.attachments, unit_);
    if (IsTransactional(wanted.kind)) {
      // Until then, their records make older snapshots miss the files instead of reading no rows.
      if (in_place) ForgetDroppedPartitions(s_, id, s_.live.OldestOr(s_.published), unit_);
      for (const ReplicaChange::Partition& partition : change.partitions) {
        if (in_place && !partition.dropped) s_.files.ErasePartition(id, partition.name, unit_);
        AddFiles(id, partition);
      }
      FollowWriteIds(id, change);
    } else {
      FollowExternalPartitions(s_, id, change, unit_);
    }
    s_.marks.Record(id, "", WriteOp::kUpdate, unit_.seq(), txn_.id);
    return id;
  }

  void AddFiles(TableId id, const ReplicaChange::Partition& partition) {
    if (!partition.name.empty()) s_.registry.AddPartition(id, partition.name, unit_);
    s_.files.Put(id,
                 partition.name,
                 partition.files,
                 unit_,
                 partition.checksums,
                 now_.wall,
                 partition.times);
    if (partition.dropped) {
      s_.registry.DropPartition(id, partition.name, unit_);
      s_.attachments.EraseAll(id, partition.name, unit_);
    }
    if (!partition.replaced_up_to.is_none()) Clean(id, partition.name, partition.replaced_up_to);
  }

  // The cleaner takes it from here, as after any compaction.
  void Clean(TableId id, const std::string& partition, WriteId replaced_up_to) {
    CompactionRow row =
        s_.NewRow(*s_.registry.Find(id), partition, {.initiator = "replication"}, now_);
    row.state = CompactionState::kReadyForCleaning;
    row.reason = "its directories were replaced at the source";
    row.txn = txn_.id;
    row.highest_write_id = replaced_up_to;
    row.published_seq = unit_.seq();
    row.start_time = row.commit_time = now_.wall;
    s_.queue.Save(std::move(row), unit_);
    s_.row_changes.Compacted(id, unit_.seq());
  }

  void FollowWriteIds(TableId id, const ReplicaChange& change) {
    const WriteId next = s_.registry.Find(id)->next_write_id;
    const IdSet committed = s_.write_ids.Follow(id, next, change.write_ids, unit_);
    // Hive reads whatever is left of a write once it has forgotten the abort.
    if (Ownership(change.definition).is_followed())
      s_.write_ids.ForgetAborted(
          id, s_.write_ids.AbortedOf(id).Without(change.write_ids.aborted), unit_);
    s_.registry.Change(id)->next_write_id = WriteId(change.write_ids.high + 1);
    if (change.table.is_none() || (committed.empty() && change.partitions.empty())) return;
    s_.row_changes.RowsChanged(id, unit_.seq());
    told_.push_back({s_.EventTableOf(id), WriteId(), {{"", WriteOp::kUpdate}}});
    if (!Ownership(change.definition).keeps_history()) return;
    const int64_t high = next.value() - 1;
    s_.history.AddVersion(id,
                          {.time = now_.wall,
                           .seq = unit_.seq(),
                           .write_ids = committed,
                           .high = high,
                           .low = s_.write_ids.CompactorHigh(id, next).value(),
                           .user = txn_.client->user,
                           .op = VersionOp::kReplicate},
                          unit_.effects());
    if (s_.options.serves_thrift) RememberForHive(id, committed);
  }

  // Hive's clients ask for the write ids that a list of transactions sees.
  void RememberForHive(TableId id, const IdSet& committed) {
    constexpr int64_t kMostIds = 100'000;
    const TableRow& table = *s_.registry.Find(id);
    if (committed.Count() > kMostIds)
      return s_.registry.Alter(id, TableName(table.name), table.schema.columns, unit_);
    const TxnId highest(s_.txns.next().value() - 1);
    for (const int64_t write_id : committed.Ids())
      s_.recent_commits.Add({unit_.seq(), txn_.id, highest, id, WriteId(write_id)});
  }

  void LinkForeignKeys(TableId id) {
    for (TableConstraint& key : s_.registry.Change(id)->constraints) {
      const TableRow* const parent = s_.registry.Find(key.parent);
      key.parent_id = parent != nullptr ? parent->id : TableId();
    }
  }

  State::Impl& s_;
  const TxnFacts txn_;
  const Now now_;
  Unit& unit_;
  std::vector<TableCommit> told_;
};

}  // namespace

absl::Status Replicas::CommitReplicas(TxnId id,
                                      const std::vector<ReplicaChange>& changes,
                                      Now now,
                                      Unit& unit) {
  Impl& s = *impl_;
  if (s.IsCommitted(id)) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const OpenTxn* const txn, s.Use(id, now, unit));
  if (txn->row.type != TxnType::kDefault || !txn->write_ids.empty() || !txn->components.empty())
    return TxnMayNot(id, "change replicas", "it must be a DEFAULT one that writes nothing else");
  if (txn->row.abort_only)
    return TxnMayNot(id, "change replicas", "an operator released one of its locks by force");
  SKEP_RETURN_IF_ERROR(ReplicaChecker(s, txn->row).Check(changes));
  ReplicaCommit(s, txn->row, now, unit).Apply(changes);
  return absl::OkStatus();
}

std::map<int64_t, TxnId> Replicas::NoteReplication(int64_t run, Unit& unit) {
  State::Impl& s = *impl_;
  s.attachments.Set(kReplicationRunKey, std::to_string(run), s.txns.next().value() - 1, unit);
  std::map<int64_t, TxnId> runs;
  for (const auto& [name, last] : s.attachments.GetAll(kReplicationRunKey))
    runs.emplace(ParseInt64(name).value_or(0), TxnId(last));
  return runs;
}

}  // namespace skep::state
