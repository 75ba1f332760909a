// Writes that the store does not know: telling them from its own, and adopting them.

#include <algorithm>
#include <utility>

#include "server/state/errors.h"
#include "server/state/impl.h"
#include "storage/base/status_macros.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/properties/stream_positions.h"
#include "storage/model/remedy.h"
#include "storage/model/values/partition_value.h"

namespace skep::state {
namespace {

absl::Status CheckMayAdopt(const State::Impl& s, const TableRow& table) {
  if (const Ownership owner(table); !owner.issues_write_ids())
    return owner.Refuse(table.name, "adopt writes for");
  // Its output would count as committed before it is.
  for (const CompactionId id : s.queue.InState(CompactionState::kWorking)) {
    if (s.queue.Find(id)->table != table.id) continue;
    return WithRemedy(TableMayNot(table.name, "adopt writes for", "it is being compacted"),
                      "skepctl cancel compaction " + id.ToString());
  }
  return absl::OkStatus();
}

absl::Status AdoptDirectories(State::Impl& s,
                              TableRow table,
                              const Adoption& adoption,
                              Unit& unit) {
  const int64_t next = table.next_write_id.value();
  int64_t last = next;  // views and statistics are judged by write ids, so this takes at least one
  const IdSet left_out = LeftOutWriteIds(table);
  IdSet committed;
  std::vector<UnrecordedRow> ranges;
  for (const auto& [given, ids, compactor] : adoption.directories) {
    std::string partition;
    if (!given.empty() || !table.schema.partition_columns.empty()) {
      SKEP_ASSIGN_OR_RETURN(partition, CanonicalPartition(table, given));
    }
    ranges.push_back({table.id, partition, WriteId(ids.first), WriteId(ids.last)});
    last = std::max(last, ids.last);
    if (ids.first == ids.last && compactor.is_none() && !adoption.aborted.Contains(ids.first))
      committed.Add(ids.first);
    // A stream may have made the write, even as its first, unless it is a late one of Hive's.
    const int64_t first = compactor.is_none() ? std::max<int64_t>(ids.first, 1) : next;
    if (first <= ids.last && !left_out.Contains(ids.last))
      table.properties[kRestoredWritesProperty] = HoldFrom(table.properties, first);
    table.adopted_txn_bound = std::max(table.adopted_txn_bound, compactor);
  }
  for (const UnrecordedRow& range : ranges) {
    if (!range.partition.empty()) s.registry.AddPartition(table.id, range.partition, unit);
    s.files.AddUnrecorded(range, unit);
    s.changes.Record(table.id, range.partition, unit.seq());
    s.marks.Record(table.id, range.partition, WriteOp::kUpdate, unit.seq(), TxnId());
  }
  s.txns.Skip(table.adopted_txn_bound, unit);
  s.registry.Replace(table, unit);
  s.parts.files.ForgetAbortedWriteIds(table.id, committed, unit);
  s.SkipWriteIds(table.id, WriteId(last), unit);
  IdSet skipped;
  skipped.AddRange(next, last);
  s.write_ids.AbortSkipped(table.id, skipped.Intersect(adoption.aborted), unit);
  return absl::OkStatus();
}

}  // namespace

bool Files::HasDeclared(TxnId txn, TableId table, const std::string& partition) const {
  const OpenTxn* const open = impl_->txns.Find(txn);
  return open != nullptr && open->components.Names(table, partition);
}

bool Files::NeverDeclared(const TableRow& table,
                          int64_t write_id,
                          const std::string& partition) const {
  const Declarations& declarations = impl_->declarations;
  return declarations.WasAborted(table.id, WriteId(write_id)) &&
         !declarations.HadDeclared(
             table.id,
             WriteId(write_id),
             NormalizePartitionName(partition, table.schema.partition_columns));
}

std::map<int64_t, Timestamp> Files::EarlyWriteIds(TableId table) const {
  std::map<int64_t, Timestamp> periods;
  for (const auto& [since, first] :
       impl_->attachments.GetAll(kEarlyWriteIdKey, table.ToString() + "."))
    DecodeStored(since, periods[first]);
  return periods;
}

void Files::ForgetEarlyWriteIds(TableId table, Unit& unit) {
  const std::string start = table.ToString() + ".";
  for (const auto& [since, first] : impl_->attachments.GetAll(kEarlyWriteIdKey, start))
    impl_->attachments.Set(kEarlyWriteIdKey, start + since, std::nullopt, unit);
}

absl::Status Files::Adopt(const Adoption& adoption, Now now, Unit& unit) {
  Impl& s = *impl_;
  const TableRow* const table = s.registry.Find(adoption.table);
  if (table == nullptr) return NoSuchTable(adoption.table);
  const TableId id = table->id;
  if (!TargetOf(id)) return absl::OkStatus();
  if (!adoption.directories.empty()) {
    SKEP_RETURN_IF_ERROR(CheckMayAdopt(s, *table));
    SKEP_RETURN_IF_ERROR(AdoptDirectories(s, *table, adoption, unit));
    s.RestartHistory(id, now, unit, adoption.user);
    ForgetEarlyWriteIds(id, unit);
    SetCondition(id, {});  // the check must know the transactions that were skipped
  }
  SetCondition(id, {TableCondition::Kind::kUnchecked});
  return absl::OkStatus();
}

}  // namespace skep::state
