// What a transaction writes: its write id of each table, and the partitions it declares.

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "server/state/errors.h"
#include "server/state/impl.h"
#include "storage/base/status_macros.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/properties/upgrade_mark.h"
#include "storage/model/values/partition_value.h"

namespace skep::state {

namespace {

absl::Status CheckWriter(const OpenTxn& txn) {
  if (txn.row.type == TxnType::kReadOnly) {
    return TxnMayNot(txn.row.id, "get a write id", "it was opened READ_ONLY; open a DEFAULT one");
  }
  if (!txn.compaction.is_none()) {
    return TxnMayNot(
        txn.row.id, "get a write id", "a compaction writes under the ids of its inputs");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<AllocatedWriteIds> State::Allocate(const AllocateWriteIds& command,
                                                  Now now,
                                                  Unit& unit) {
  Impl& s = *impl_;
  std::set<TxnId> txns(command.txns.begin(), command.txns.end());
  if (txns.empty()) return InvalidField("txn_ids", "names no transaction");
  TableId table;
  for (TxnId id :
       txns) {  // all or none of them: nothing is given out before each is checked (WID-3)
    SKEP_ASSIGN_OR_RETURN(const OpenTxn* txn, s.Use(id, now, unit));
    SKEP_RETURN_IF_ERROR(CheckWriter(*txn));
    SKEP_ASSIGN_OR_RETURN(const TableRow* row, s.ResolveFor(txn->row, command.table));
    if (!IsTransactional(row->kind)) return NotTransactional(row->name, "get a write id of");
    SKEP_RETURN_IF_ERROR(CheckOwnerMayWrite(*row, "write to"));
    SKEP_RETURN_IF_ERROR(CheckUpgraded(*row, "write to"));
    if (!command.declares_partitions || !files().ConditionOf(row->id).writes_by_partition)
      SKEP_RETURN_IF_ERROR(s.CheckNotSuspended(row->id));
    if (txn->write_ids.Of(row->id).is_none() && IsTrue(row->properties, kReadOnlyProperty)) {
      return TableMayNot(
          row->name, "write to", "it is read-only; unset its property skep.read.only");
    }
    table = row->id;
  }
  AllocatedWriteIds answer{table, {}};
  for (TxnId id : txns) {
    OpenTxn* txn = s.txns.Find(id);
    const WriteId own = txn->write_ids.Of(table);
    const bool replaced =
        std::find(command.replace.begin(), command.replace.end(), own) != command.replace.end();
    if (!own.is_none() && !replaced) {
      answer.ids.emplace_back(id, own);
      continue;
    }
    if (!own.is_none()) {
      s.ResolveWriteId(*txn, table, WriteIds::Outcome::kAborted, unit);
      s.changes.Record(table, "", unit.seq());
    }
    answer.ids.emplace_back(id, s.GiveWriteId(*txn, table, unit));
    if (command.declares_partitions && !s.registry.Find(table)->schema.partition_columns.empty())
      s.declarations.Promise(table, answer.ids.back().second, unit);
  }
  return answer;
}

WriteId State::Impl::GiveWriteId(OpenTxn& txn, TableId table, Unit& unit) {
  TableRow& row = *registry.Change(table);
  const WriteId given = std::exchange(row.next_write_id, row.next_write_id.Next());
  txn.write_ids.Set(table, given);
  write_ids.Allocate(table, given, txn.row.id, unit);
  unit.events().Allocated(EventTableOf(table), txn.row.id, given);
  return given;
}

void State::Impl::ResolveWriteId(const OpenTxn& txn,
                                 TableId table,
                                 WriteIds::Outcome outcome,
                                 Unit& unit) {
  const WriteId id = txn.write_ids.Of(table);
  write_ids.Resolve(table, id, outcome, unit);
  // Readers would take that directory for the aborted write's, and pass over it.
  if (txn.withdrawn_from == table && !parts.files.LastCheckOf(table).is_suspended())
    parts.files.SetCondition(table, {TableCondition::Kind::kUnchecked});
  if (!declarations.HasPromised(table, id)) return;
  const TableRow* const row = registry.Find(table);
  if (outcome == WriteIds::Outcome::kCommitted || row == nullptr)
    return declarations.Commit(table, id, unit);
  std::set<std::string> declared;
  for (const ComponentRow& component : txn.components.Rows(txn.row.id)) {
    if (component.table == table && !component.partition.empty())
      declared.insert(NormalizePartitionName(component.partition, row->schema.partition_columns));
  }
  declarations.Abort(table, id, declared, unit);
}

absl::Status State::AddWrites(const AddPartitions& command, Now now, Unit& unit) {
  Impl& s = *impl_;
  SKEP_ASSIGN_OR_RETURN(OpenTxn * txn, s.Use(command.txn, now, unit));
  SKEP_ASSIGN_OR_RETURN(const TableRow* table, s.ResolveFor(txn->row, command.table));
  std::vector<Write> writes;
  for (const std::string& partition : command.partitions) {
    // A withdrawal has no operation, and the default is not allowed in an insert-only table.
    const WriteOp op = command.withdraws ? WriteOp::kInsert : command.op;
    SKEP_ASSIGN_OR_RETURN(Write write, s.CheckWrite(txn->row, *table, partition, op));
    writes.push_back(std::move(write));
  }
  if (command.withdraws) {
    // A lock may have declared the partition already.
    for (const Write& write : writes) {
      for (ComponentRow& row : txn->components.Take(command.txn, table->id, write.partition))
        unit.Add(EraseComponent{std::move(row)});
    }
    const WriteId id = txn->write_ids.Of(table->id);
    if (!id.is_none() && table->schema.partition_columns.empty())
      s.declarations.Promise(table->id, id, unit);
    txn->withdrawn_from = table->id;
    return absl::OkStatus();
  }
  // The placeholders have done their duty (DYN-3); a commit that does not declare the table
  // completely still counts as an update of all of it.
  for (ComponentRow& row : txn->components.TakeDynamic(command.txn, table->id)) {
    // That of an overwrite stays: an update would let inserts through.
    if (row.op == WriteOp::kOverwrite) {
      txn->components.Add(row);
    } else {
      unit.Add(EraseComponent{std::move(row)});
    }
  }
  for (const Write& write : writes) {
    s.AddComponent(*txn, {command.txn, write.table, write.partition, write.op, false}, unit);
  }
  return absl::OkStatus();
}

}  // namespace skep::state
