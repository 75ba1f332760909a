// The end that counts: first committer wins, and what was written becomes visible as one unit.

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/state/catalog/alterations.h"
#include "server/state/catalog/definition_change.h"
#include "server/state/catalog/loaded_files.h"
#include "server/state/catalog/partition_directories.h"
#include "server/state/errors.h"
#include "server/state/impl.h"
#include "server/state/transactions/read_set.h"
#include "storage/base/status_macros.h"
#include "storage/model/field_place.h"
#include "storage/model/properties/known_properties.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/properties/replica_source.h"
#include "storage/model/properties/stream_positions.h"
#include "storage/model/properties/undone_writes.h"
#include "storage/model/values/partition_value.h"

namespace skep::state {

namespace {

std::string_view Past(WriteOp op) {
  switch (op) {
    case WriteOp::kInsert:
      return "added rows to";
    case WriteOp::kUpdate:
    case WriteOp::kDelete:
      return "changed rows of";
    case WriteOp::kOverwrite:
    case WriteOp::kDrop:
      return "overwrote";
  }
  return "wrote";
}

absl::Status LostAgainst(const TxnFacts& txn, const TableName& table, const Conflict& conflict) {
  const std::string resource = ObjectName(table, conflict.own.partition);
  return MakeError(
      ErrorReason::kWriteConflict,
      fmt::format(
          "transaction {0} ({1} of {2}) has a write conflict: {3} it after this one's snapshot; "
          "{0} is aborted, run it again as a new transaction. To wait for other writers instead, "
          "begin with that write, or in Python with txn.lock(table)",
          txn.id.value(),
          WriteOpName(conflict.own.op),
          resource,
          conflict.winner.is_none()
              ? "an operator accepted other files for"
              : fmt::format("transaction {} {}", conflict.winner.value(), Past(conflict.theirs))),
      {{"txnId", txn.id.ToString()},
       {"table", table.ToString()},
       {"partition", conflict.own.partition},
       {"winnerTxnId", conflict.winner.ToString()}});
}

absl::Status LostToDrop(TxnId txn, const std::string& table) {
  return MakeError(ErrorReason::kWriteConflict,
                   fmt::format("transaction {} wrote to {}, which has since been dropped (a table "
                               "that now has this name is a different one); {} is aborted",
                               txn.value(),
                               table,
                               txn.value()),
                   {{"txnId", txn.ToString()}, {"table", table}, {"partition", ""}});
}

// Tables by name as this transaction knows them: one it writes to keeps its id, whatever the name
// means now.
absl::StatusOr<TableId> OwnTable(const State::Impl& s, const OpenTxn& txn, const TableName& name) {
  TableId own;
  const auto consider = [&](TableId id) {
    const TableRow* row = s.registry.Find(id);
    const DroppedTableRow* dropped = row == nullptr ? s.registry.Dropped(id) : nullptr;
    const bool means =
        row != nullptr ? row->name == name : dropped != nullptr && dropped->name == name;
    if (means && (own.is_none() || id < own)) own = id;
  };
  for (const auto& [table, write_id] : txn.write_ids.all()) consider(table);
  for (const ComponentRow& component : txn.components.Rows(txn.row.id)) consider(component.table);
  if (!own.is_none()) return own;
  SKEP_ASSIGN_OR_RETURN(const TableRow* row, s.ResolveFor(txn.row, name));
  return row->id;
}

// The tables of the properties that a commit sets. Errors leave the transaction as it is (CMT-18).
absl::StatusOr<std::vector<TableId>> ResolveProperties(
    const State::Impl& s, const OpenTxn& txn, const std::vector<CommitTxn::Property>& properties) {
  std::vector<TableId> tables;
  std::map<TableId, Properties> then;
  for (size_t i = 0; i < properties.size(); ++i) {
    const CommitTxn::Property& property = properties[i];
    if (!property.key.starts_with(kInternalPrefix)) {
      return InvalidField(
          fmt::format("properties[{}].key", i),
          fmt::format(
              "is '{}', keys that a commit sets begin with {}", property.key, kInternalPrefix));
    }
    SKEP_ASSIGN_OR_RETURN(const TableRow* row, s.ResolveFor(txn.row, property.table));
    SKEP_RETURN_IF_ERROR(CheckOwnerMayWrite(*row, "set properties of"));
    SKEP_RETURN_IF_ERROR(
        CheckPropertyWriter(*row, property.key, &property.value, PropertyWriter::kCommit));
    if (property.key.starts_with(kStreamPositionPrefix))
      SKEP_RETURN_IF_ERROR(CheckStreamsMayResume(row->name, row->properties));
    SKEP_RETURN_IF_ERROR(CheckStreamNotUndone(row->name, row->properties, property.key));
    tables.push_back(row->id);
    then.try_emplace(row->id, row->properties).first->second[property.key] = property.value;
  }
  for (const auto& [table, all] : then) SKEP_RETURN_IF_ERROR(CheckPropertiesSize(all));
  return tables;
}

absl::Status CompareProperties(const Registry& registry,
                               TxnId txn,
                               const std::vector<CommitTxn::Property>& properties,
                               const std::vector<TableId>& tables) {
  for (size_t i = 0; i < properties.size(); ++i) {
    const CommitTxn::Property& property = properties[i];
    if (!property.expected) continue;
    const Properties& stored = registry.Find(tables[i])->properties;
    const auto found = stored.find(property.key);
    const std::string value = found == stored.end() ? "" : found->second;
    if (value == *property.expected) continue;
    return MakeError(
        ErrorReason::kWriteConflict,
        fmt::format("another writer has changed {} of {} from '{}' to '{}'; {} is aborted",
                    property.key,
                    property.table.ToString(),
                    *property.expected,
                    value,
                    txn.value()),
        {{"txnId", txn.ToString()}, {"table", property.table.ToString()}, {"partition", ""}});
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<DeclaredTable>> ResolveDeclared(const State::Impl& s,
                                                           const OpenTxn& txn,
                                                           const std::vector<TableWrites>& set) {
  std::vector<DeclaredTable> declared;
  for (size_t i = 0; i < set.size(); ++i) {
    const TableWrites& table = set[i];
    SKEP_ASSIGN_OR_RETURN(const TableId id, OwnTable(s, txn, table.table));
    DeclaredTable& d = declared.emplace_back(DeclaredTable{id, {}});
    const TableRow* row = s.registry.Find(id);
    for (size_t j = 0; j < table.writes.size(); ++j) {
      const PartitionWrite& write = table.writes[j];
      if (row == nullptr) {  // dropped: which partition no longer matters
        d.writes.push_back({id, write.partition, write.op});
        continue;
      }
      absl::StatusOr<Write> checked = s.CheckWrite(txn.row, *row, write.partition, write.op);
      if (!checked.ok()) {
        return Inside(checked.status(), fmt::format("write_set[{}].writes[{}]", i, j));
      }
      d.writes.push_back(*std::move(checked));
    }
  }
  return declared;
}

std::set<Write> WriteSetOf(const OpenTxn& txn, const std::vector<DeclaredTable>& declared) {
  std::set<TableId> with_write_id;
  for (const auto& [table, write_id] : txn.write_ids.all()) with_write_id.insert(table);
  return CompleteWriteSet(declared, txn.components.Rows(txn.row.id), with_write_id);
}

// Both ascend by table. The names move.
std::vector<TableCommit> WithWrites(std::vector<TableCommit> tables, std::set<Write> writes) {
  auto table = tables.begin();
  while (!writes.empty()) {
    Write write = std::move(writes.extract(writes.begin()).value());
    while (table->table.id != write.table) ++table;
    table->writes.push_back({std::move(write.partition), write.op});
  }
  return tables;
}

// The refusal of this write set, if there is one: a write to a table that is no more, or a
// conflict.
absl::Status Refusal(const State::Impl& s, const TxnFacts& txn, const std::set<Write>& writes) {
  for (const Write& write : writes) {
    if (s.registry.Find(write.table) != nullptr) continue;
    const DroppedTableRow* dropped = s.registry.Dropped(write.table);
    return LostToDrop(
        txn.id,
        dropped != nullptr ? dropped->name.ToString() : "table id " + write.table.ToString());
  }
  // Its source decided already who came first (TYP-4).
  if (txn.type == TxnType::kReplCreated) return absl::OkStatus();
  std::set<Write> respelled;
  for (const Write& write : writes) {
    for (std::string& name : s.registry.OtherSpellings(write.table, write.partition)) {
      respelled.insert({write.table, std::move(name), write.op});
    }
  }
  auto conflict = DecideCommit(writes, s.marks, txn.snapshot_seq);
  if (!conflict) conflict = DecideCommit(respelled, s.marks, txn.snapshot_seq);
  if (!conflict) return absl::OkStatus();
  return LostAgainst(txn, s.registry.Find(conflict->own.table)->name, *conflict);
}

// Partitions whose directory there may be now. One that was locked or announced, and then not
// written to, has none: on record, every reader of the table would miss it.
std::set<Write> NewPartitionsOf(const Registry& registry,
                                const OpenTxn& txn,
                                std::span<const DeclaredTable> declared,
                                const std::set<Write>& writes) {
  std::set<Write> added;
  std::set<TableId> complete;
  std::set<Write> written;
  for (const DeclaredTable& table : declared) {
    // Who declares the whole table takes nothing back of what it announced.
    if (std::ranges::count(table.writes, "", &Write::partition) == 0) complete.insert(table.table);
    written.insert(table.writes.begin(), table.writes.end());
  }
  for (const Write& write : writes) {
    if (write.partition.empty() || write.op == WriteOp::kDelete) continue;
    const bool has_files = written.contains(write) || (!complete.contains(write.table) &&
                                                       !txn.write_ids.Of(write.table).is_none());
    const std::string directory = registry.DirectoryOf(write.table, write.partition);
    if (has_files && !registry.HasLivePartition(write.table, directory)) added.insert(write);
  }
  return added;
}

bool NamesOnlyListedPartitions(const Registry& registry,
                               const OpenTxn& txn,
                               const CommitTxn& command) {
  const auto listed = [&](TableId table, const std::string& partition) {
    return partition.empty() || registry.HasLivePartition(table, partition);
  };
  for (const TableWrites& table : command.write_set) {
    const TableRow* row = registry.Find(table.table);
    for (const PartitionWrite& write : table.writes) {
      if (row != nullptr && !listed(row->id, write.partition)) return false;
    }
  }
  return std::ranges::all_of(txn.components.Rows(txn.row.id),
                             [&](const ComponentRow& c) { return listed(c.table, c.partition); });
}

// Records the files that the commit lists, and notes where the sweeper must look for the others.
// `declared` corresponds to `command.write_set`, entry by entry.
void RecordFiles(State::Impl& s,
                 const OpenTxn& txn,
                 const CommitTxn& command,
                 const std::vector<DeclaredTable>& declared,
                 const PartitionDirectories& directories,
                 const std::set<Write>& new_partitions,
                 Now now,
                 Unit& unit) {
  std::set<TableId> listed;
  for (size_t i = 0; i < declared.size(); ++i) {
    const TableWrites& table = command.write_set[i];
    if (!table.files_listed || s.registry.Find(declared[i].table) == nullptr) continue;
    listed.insert(declared[i].table);
    for (size_t j = 0; j < table.writes.size(); ++j) {
      const Write& write = declared[i].writes[j];
      const PartitionWrite& written = table.writes[j];
      s.files.Put(
          write.table, directories.Of(write), written.files, unit, written.checksums, now.wall);
    }
  }
  for (const auto& [table, id] : txn.write_ids.all()) {
    if (listed.contains(table) || s.registry.Find(table) == nullptr) continue;
    if (!s.declarations.HasPromised(table, id)) {
      s.files.AddUnrecorded({table, "", id, id}, unit);
      continue;
    }
    for (const Write& write : WriteSetOf(txn, declared)) {
      if (write.table == table) s.files.AddUnrecorded({table, directories.Of(write), id, id}, unit);
    }
  }
  // An engine may add a partition after it has committed the files.
  for (const Write& write : new_partitions) {
    if (listed.contains(write.table)) continue;
    const WriteId last(s.registry.Find(write.table)->next_write_id.value() - 1);
    s.files.AddUnrecorded({write.table, directories.Of(write), WriteId(0), last}, unit);
  }
}

// Without the partitions that are only added. `declared` is as for RecordFiles.
std::set<Write> RowWrites(const OpenTxn& txn,
                          const CommitTxn& command,
                          const std::vector<DeclaredTable>& declared,
                          std::set<Write> writes) {
  for (size_t i = 0; i < declared.size(); ++i) {
    if (!command.write_set[i].partitions_only || !txn.write_ids.Of(declared[i].table).is_none())
      continue;
    for (const Write& write : declared[i].writes) writes.erase(write);
  }
  return writes;
}

bool Rebuilds(const CommitTxn& command, const TableName& view) {
  return std::ranges::any_of(command.alterations, [&](const TableAlteration& alteration) {
    return alteration.table == view && !alteration.built_from.empty();
  });
}

absl::Status CheckOnlyRebuildsWriteViews(const Registry& registry,
                                         const OpenTxn& txn,
                                         const CommitTxn& command,
                                         const std::set<Write>& writes) {
  if (txn.row.type == TxnType::kReplCreated) return absl::OkStatus();
  for (const auto& [id, write_id] : txn.write_ids.all()) {
    const TableRow* view = registry.Find(id);
    if (view == nullptr || !view->view) continue;
    if (Rebuilds(command, view->name) || writes.contains({id, "", WriteOp::kDrop})) continue;
    return TableMayNot(view->name,
                       "write to",
                       "it is a materialized view; change its sources, and run ALTER MATERIALIZED "
                       "VIEW … REBUILD");
  }
  return absl::OkStatus();
}

// `write_id` is that of the commit in this table, or none.
void SetProperty(const CommitTxn::Property& property, WriteId write_id, Properties& properties) {
  std::string& value = properties[property.key];
  const std::string last_write = LastWriteKey(property.key);
  if (!last_write.empty() && (!write_id.is_none() || value.empty()))
    properties[last_write] = std::to_string(write_id.value());
  value = property.value;
}

// Keeps the records of loaded files and of undone writes true. `declared` is as for RecordFiles.
void NoteOverwrites(State::Impl& s,
                    const OpenTxn& txn,
                    const CommitTxn& command,
                    const std::vector<DeclaredTable>& declared,
                    Unit& unit) {
  for (size_t i = 0; i < declared.size(); ++i) {
    const TableId table = declared[i].table;
    const auto says_which = [&](const CommitTxn::Property& property) {
      return property.table == command.write_set[i].table && property.key == kUndoneWritesProperty;
    };
    const WriteId own = txn.write_ids.Of(table);
    if (!command.write_set[i].rolls_back) {
      std::set<std::string> partitions;
      for (const Write& write : declared[i].writes) {
        if (write.op == WriteOp::kOverwrite) partitions.insert(write.partition);
      }
      ForgetLoadedFiles(s.attachments, table, partitions, unit);
    } else if (std::ranges::none_of(command.properties, says_which) && own.value() > 1 &&
               s.registry.Find(table) != nullptr) {
      // The client does not say how far it went back, so it may have undone any write.
      TableRow row = *s.registry.Find(table);
      IdSet all;
      all.AddRange(1, own.value() - 1);
      row.properties[kUndoneWritesProperty] = WithRollback(row.properties, own, all);
      s.registry.Replace(std::move(row), unit);
    }
  }
}

absl::Status CheckNoLockWaits(const State::Impl& s, TxnId txn) {
  const std::vector<LockId> waiting = s.lock_table.WaitingOf(LockOwner::OfTxn(txn));
  if (waiting.empty()) return absl::OkStatus();
  return TxnMayNot(
      txn,
      "commit",
      fmt::format("its lock {} is still waiting ({}); wait for the lock, release it or abort",
                  waiting.front().value(),
                  s.AnswerOf(waiting.front()).reason));
}

}  // namespace

absl::StatusOr<Write> State::Impl::CheckWrite(const TxnFacts& txn,
                                              const TableRow& table,
                                              const std::string& partition,
                                              WriteOp op) const {
  if (txn.type == TxnType::kReadOnly) {
    return TxnMayNot(
        txn.id, "write to " + table.name.ToString(), "it was opened READ_ONLY; open a DEFAULT one");
  }
  if (txn.type == TxnType::kCompaction) {
    return TxnMayNot(txn.id, "write to " + table.name.ToString(), "it belongs to a compaction");
  }
  if (op == WriteOp::kDrop) {
    return InvalidField("operation", "a drop cannot be declared as a write; use DropTable");
  }
  if (table.kind == TableKind::kView)
    return TableMayNot(table.name, "write to", "it is a view; write to its sources");
  if (!IsTransactional(table.kind)) {
    return TableMayNot(
        table.name,
        "write to",
        "it is an external table, whose files Skep never touches; use a managed table");
  }
  SKEP_RETURN_IF_ERROR(CheckOwnerMayWrite(table, "write to"));
  const bool changes_rows = op == WriteOp::kUpdate || op == WriteOp::kDelete;
  if (!HasRowIds(table.kind) && changes_rows) {
    return TableMayNot(table.name,
                       op == WriteOp::kUpdate ? "update" : "delete from",
                       "it is insert-only; insert, overwrite, or use a full ACID table (ORC)");
  }
  Write write{table.id, "", op};
  if (!partition.empty()) {
    SKEP_ASSIGN_OR_RETURN(write.partition, CanonicalPartition(table, partition));
    if (!registry.HasPartition(table.id, write.partition)) {
      SKEP_ASSIGN_OR_RETURN(const PartitionSpec spec, ParsePartition(write.partition));
      SKEP_RETURN_IF_ERROR(CheckPartitionValues(spec, table.schema.partition_columns));
    }
  }
  return write;
}

std::vector<TableCommit> State::Impl::TablesOfCommit(const OpenTxn& txn,
                                                     const std::set<Write>& writes) const {
  std::vector<TableCommit> tables;
  const auto write_ids = txn.write_ids.all();
  auto write_id = write_ids.begin();
  auto write = writes.begin();  // by table, as the write ids
  while (write_id != write_ids.end() || write != writes.end()) {
    const bool has_id =
        write_id != write_ids.end() && (write == writes.end() || write_id->first <= write->table);
    const TableId table = has_id ? write_id->first : write->table;
    tables.push_back({EventTableOf(table), has_id ? write_id->second : WriteId(), {}});
    if (has_id) ++write_id;
    while (write != writes.end() && write->table == table) ++write;
  }
  return tables;
}

void State::Impl::ApplyWrites(TxnId txn, const std::set<Write>& writes, Now now, Unit& unit) {
  for (const Write& write : writes) {
    marks.Record(write.table, write.partition, write.op, unit.seq(), txn);
    changes.Record(write.table, write.partition, unit.seq());
    if (write.partition.empty() && !registry.Partitions(write.table).empty()) {
      changes.Record(write.table, ChangeLog::kEveryPartition, unit.seq());
    }
    if (write.op != WriteOp::kInsert) row_changes.RowsChanged(write.table, unit.seq());
  }
  for (const Write& write : writes) {
    if (write.op == WriteOp::kDrop) DropTable(write.table, txn, now, unit);
  }
}

std::vector<PartitionCheck> State::PartitionChecks(const CommitTxn& command) const {
  const Impl& s = *impl_;
  const auto& source = command.source;
  const OpenTxn* txn = s.txns.Find(
      source ? s.replicated_txns.Find(source->policy, source->txn).value_or(TxnId()) : command.txn);
  if (txn == nullptr || NamesOnlyListedPartitions(s.registry, *txn, command)) return {};
  const auto declared = ResolveDeclared(s, *txn, command.write_set);
  if (!declared.ok()) return {};  // Commit reports the error
  const std::set<Write> writes = WriteSetOf(*txn, *declared);
  return PartitionDirectories(s.registry)
      .Checks(writes, NewPartitionsOf(s.registry, *txn, *declared, writes));
}

absl::StatusOr<CommittedTxn> State::Commit(const CommitTxn& command, Now now, Unit& unit) {
  Impl& s = *impl_;
  s.EndBypasses(now, unit);
  TxnId id = command.txn;
  if (command.source) {
    const auto replica = s.replicated_txns.Find(command.source->policy, command.source->txn);
    if (!replica) return CommittedTxn{{}, true};  // idempotent (CMT-2)
    id = *replica;
  }
  if (s.IsCommitted(id)) return CommittedTxn{};  // idempotent (CMT-4)
  if (s.txns.IsLost(id)) return TxnLost(id, ErrorReason::kOutcomeUnknown);
  SKEP_ASSIGN_OR_RETURN(const OpenTxn* txn, s.Use(id, now, unit));
  if (!txn->compaction.is_none()) {
    return TxnMayNot(id,
                     "commit",
                     fmt::format("it belongs to compaction {}, which its worker publishes",
                                 txn->compaction.value()));
  }
  if (txn->row.abort_only) {
    return TxnMayNot(
        id, "commit", "an operator released one of its locks by force; abort it and run it again");
  }
  if (!command.after.is_none() && !s.IsCommitted(command.after)) {
    return TxnMayNot(
        id, "commit", fmt::format("transaction {} must be committed first", command.after.value()));
  }
  SKEP_RETURN_IF_ERROR(CheckNoLockWaits(s, id));
  SKEP_ASSIGN_OR_RETURN(const auto declared, ResolveDeclared(s, *txn, command.write_set));
  SKEP_ASSIGN_OR_RETURN(const auto property_tables, ResolveProperties(s, *txn, command.properties));
  SKEP_ASSIGN_OR_RETURN(const auto reads, CanonicalReads(s.registry, command.read_set));
  std::set<Write> writes = WriteSetOf(*txn, declared);
  SKEP_RETURN_IF_ERROR(CheckOnlyRebuildsWriteViews(s.registry, *txn, command, writes));
  SKEP_ASSIGN_OR_RETURN(const Alterations alterations,
                        Alterations::Check(s, txn->row, command.alterations, writes));
  const std::set<Write> new_partitions = NewPartitionsOf(s.registry, *txn, declared, writes);
  writes = RowWrites(*txn, command, declared, std::move(writes));
  absl::Status refusal = Refusal(s, txn->row, writes);
  if (refusal.ok()) refusal = Refusal(s, txn->row, alterations.ConflictingAs());
  if (refusal.ok())
    refusal = CompareProperties(s.registry, id, command.properties, property_tables);
  if (refusal.ok()) refusal = alterations.CheckLoadedOnce(s, id);
  if (refusal.ok()) refusal = CheckReadsUnchanged(s.registry, s.marks, txn->row, reads);
  if (!refusal.ok()) {
    // Aborted by the same unit that says so: the owner knows, nothing lingers.
    s.EndTxn(id, {AbortCause::kConflict, Impl::EndedBy::kOwner, "it lost a conflict"}, now, unit);
    return refusal;
  }
  PartitionDirectories directories(s.registry);
  for (const auto& [table, directory] : command.used_directories) {
    SKEP_RETURN_IF_ERROR(directories.Use(table, directory));
  }
  s.EndCreations(*txn, unit);
  for (size_t i = 0; i < property_tables.size(); ++i) {
    const CommitTxn::Property& property = command.properties[i];
    TableRow& row = *s.registry.Change(property_tables[i]);
    SetProperty(property, txn->write_ids.Of(row.id), row.properties);
    unit.events().Add(
        PropertiesEvent{s.EventTableOf(property_tables[i]), {{property.key, property.value}}});
  }
  NoteOverwrites(s, *txn, command, declared, unit);
  const TxnType type = txn->row.type;
  std::vector<TableCommit> told = s.TablesOfCommit(*txn, writes);
  for (const Write& write : new_partitions) {
    s.registry.AddPartition(write.table, directories.Of(write), unit);
  }
  RecordFiles(s, *txn, command, declared, directories, new_partitions, now, unit);
  s.AddVersions(*txn, command, declared, writes, now, unit);
  writes = directories.Of(std::move(writes));
  s.ApplyWrites(id, writes, now, unit);
  alterations.Apply(s, id, now, unit);
  s.EndTxn(id, {}, now, unit);
  if (type != TxnType::kReadOnly)
    unit.events().Committed(id, type, WithWrites(std::move(told), std::move(writes)));
  return CommittedTxn{unit.seq()};
}

}  // namespace skep::state
