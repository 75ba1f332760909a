// The versions of tables, and who may read which of them.

#include <algorithm>
#include <set>
#include <utility>

#include "server/state/errors.h"
#include "server/state/history/history.h"
#include "server/state/impl.h"
#include "storage/base/status_macros.h"
#include "storage/model/attachment_keys.h"
#include "storage/model/history/read_properties.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/properties/replica_source.h"

namespace skep::state {
namespace {

// Unset if `writes` has none to the table.
std::optional<VersionOp> OperationOn(TableId table, const std::set<Write>& writes) {
  std::optional<VersionOp> all;
  for (auto it = writes.lower_bound({table, "", WriteOp{}});
       it != writes.end() && it->table == table;
       ++it) {
    if (it->op == WriteOp::kOverwrite) return VersionOp::kOverwrite;
    if (it->op == WriteOp::kDrop) continue;
    const VersionOp one = it->op == WriteOp::kInsert   ? VersionOp::kInsert
                          : it->op == WriteOp::kDelete ? VersionOp::kDelete
                                                       : VersionOp::kUpdate;
    all = all.value_or(one) == one ? one : VersionOp::kUpdate;
  }
  return all;
}

// An overwrite may drop the partitions that it empties, beside those that it fills.
bool OnlyDrops(const TableAlteration& alteration, TableId table, const std::set<Write>& writes) {
  const auto is_of_partition = [&](const Write& write) {
    return write.table == table && !write.partition.empty() && write.op == WriteOp::kOverwrite;
  };
  const std::vector<std::string>& dropped = alteration.dropped_partitions;
  return !dropped.empty() && std::ranges::count_if(writes, is_of_partition) <= std::ssize(dropped);
}

bool ListsNoFile(const TableWrites& table) {
  return table.files_listed && std::ranges::all_of(table.writes, [](const PartitionWrite& write) {
           return write.files.empty();
         });
}

struct PinnedTable {
  const TableRow& row;
  Timestamp cutoff;
};

absl::StatusOr<PinnedTable> PinHistory(
    State::Impl& s, TxnId id, const TableName& name, Now now, Unit& unit) {
  SKEP_ASSIGN_OR_RETURN(const OpenTxn* txn, s.Use(id, now, unit));
  SKEP_ASSIGN_OR_RETURN(const TableRow* table, s.ResolveAsOf(txn->row, name));
  if (!IsTransactional(table->kind)) return NotTransactional(name, "read the history of");
  if (!Ownership(*table).keeps_history())
    return TableMayNot(name, "read the history of", "it follows a table in Hive, which keeps none");
  SKEP_RETURN_IF_ERROR(s.CheckNotSuspended(table->id));
  s.pins.Name(id, txn->row.snapshot_seq, table->id);
  return PinnedTable{*table, txn->row.open_time - s.RetentionOf(*table).history};
}

// When the oldest transaction that pins the table began, or else now. After a start all of them pin
// every table, and then only the first one matters, and those that are older than it.
Timestamp OldestReader(const State::Impl& s, const TableRow& table, Now now) {
  constexpr int kMaxOlder = 200;
  Timestamp oldest = now.wall;
  CommitSeq below;  // above the snapshots of the older ones
  const auto note = [&](const TxnFacts& txn) {
    if (txn.open_time >= oldest) return;
    if (s.pins.PinsEveryTable(txn.id)) {
      oldest = txn.open_time;
    } else {
      below = std::max(below, txn.snapshot_seq.Next());
    }
  };
  int seen = 0;
  for (const auto& [id, txn] : s.txns.open()) {
    note(txn.row);
    if (txn.row.open_time >= oldest && id >= s.txns.in_time_order_from()) break;
    if (++seen < kMaxOlder) continue;
    below = CommitSeq(INT64_MAX);
    break;
  }
  for (const auto& [id, txn] : s.lingering) {
    if (txn.open_time < oldest && !s.lingering_leases.IsOver(id, now.mono)) note(txn);
  }
  for (const Pin& pin : s.PinsBelow(table, below, now)) oldest = std::min(oldest, pin.open_time);
  return oldest;
}

}  // namespace

Retention State::Impl::RetentionOf(const TableRow& table) const {
  return Retention::Of(table.properties, options.trash_retention());
}

void State::Impl::AddVersions(const OpenTxn& txn,
                              const CommitTxn& command,
                              const std::vector<DeclaredTable>& declared,
                              const std::set<Write>& writes,
                              Now now,
                              Unit& unit) {
  for (const auto& [id, write_id] : txn.write_ids.all()) {
    const TableRow* const table = registry.Find(id);
    if (table == nullptr) continue;
    CommittedVersion version{.time = now.wall,
                             .seq = unit.seq(),
                             .write_ids = {write_id.value()},
                             .high = table->next_write_id.value() - 1,
                             .low = write_ids.CompactorHigh(id, table->next_write_id).value(),
                             .user = txn.row.client->user,
                             .op = OperationOn(id, writes).value_or(VersionOp::kWrite)};
    for (const TableAlteration& alteration : command.alterations) {
      if (alteration.table != table->name) continue;
      if (OnlyDrops(alteration, id, writes)) version.op = VersionOp::kDropPartition;
      // The former columns end before the version, whose rows have the new ones.
      if (!alteration.columns.empty() && alteration.columns != table->schema.columns)
        history.AddFormerColumns(*table, unit.seq(), now.wall, unit.effects());
    }
    if (const auto found = std::ranges::find(declared, id, &DeclaredTable::table);
        found != declared.end()) {
      const TableWrites& said = command.write_set[found - declared.begin()];
      if (ListsNoFile(said)) continue;
      version.rows = said.rows;
      if (said.rolls_back) version.op = VersionOp::kRollback;
    }
    history.AddVersion(id, std::move(version), unit.effects());
  }
}

void State::Impl::KeepFormerDefinition(const TableRow& changed, Now now, Unit& unit) {
  const TableRow& table = *registry.Find(changed.id);
  if (IsTransactional(table.kind) &&
      (changed.schema.columns != table.schema.columns ||
       !ChangedReadProperty(changed.properties, table.properties).empty()))
    history.AddFormerColumns(table, unit.seq(), now.wall, unit.effects());
}

void State::Impl::RestartHistory(TableId table, Now now, Unit& unit, const std::string& user) {
  // Its former source may now have the last copy of any write.
  if (auto promotion = Promotion::Parse(attachments.Find(table, "", kPromotionAttachment))) {
    promotion->received = {};
    attachments.Apply(table, {{"", kPromotionAttachment, promotion->ToString()}}, unit);
  }
  history.AddVersion(
      table,
      {.time = now.wall, .seq = unit.seq(), .user = user, .op = VersionOp::kAcceptFiles},
      unit.effects());
  history.Restart(table, now.wall, unit.effects());
}

absl::StatusOr<VersionList> History::Versions(
    TxnId txn, const TableName& name, int64_t first, size_t limit, Now now, Unit& unit) {
  SKEP_ASSIGN_OR_RETURN(const PinnedTable table, PinHistory(*impl_, txn, name, now, unit));
  const TableHistory& history = impl_->history;
  VersionList list{.oldest_time = history.OldestTime(table.row.id, table.cutoff, now.wall)};
  list.oldest = history.VersionAt(table.row.id, list.oldest_time);
  list.versions = history.VersionsFrom(table.row.id, std::max(first, list.oldest), limit);
  return list;
}

absl::StatusOr<PastState> History::FindPast(
    TxnId txn, const TableName& name, const HistoryPoint& point, Now now, Unit& unit) {
  Impl& s = *impl_;
  SKEP_ASSIGN_OR_RETURN(const PinnedTable table, PinHistory(s, txn, name, now, unit));
  if (const Timestamp* const time = std::get_if<Timestamp>(&point)) {
    CorrectCommitTimes(now, unit);
    SKEP_RETURN_IF_ERROR(s.CheckTimeIsKnown(table.row, *time));
  }
  // Not a published list, which would lack the versions of the open write batch.
  PastState current{table.row};
  current.write_ids = {
      table.row.next_write_id.value() - 1, {}, s.write_ids.AbortedOf(table.row.id)};
  for (const WriteIdRow& open : s.write_ids.OpenOf(table.row.id))
    current.write_ids.open.push_back(open.write_id.value());
  return s.history.Find(std::move(current), point, table.cutoff, now.wall);
}

std::vector<std::string> History::PastPartitions(const PastState& past,
                                                 const std::string& after,
                                                 size_t limit) const {
  const Registry::PartitionMap& all = impl_->registry.Partitions(past.table.id);
  std::vector<std::string> names;
  for (auto it = all.upper_bound(after); it != all.end() && names.size() < limit; ++it) {
    const CommitSeq created = it->second;
    // Two versions can share a write batch.
    if (past.ended_seq.is_none() || created < past.ended_seq || created <= past.seq)
      names.push_back(it->first);
  }
  return names;
}

PastFiles History::FilesSince(const TableRow& table,
                              const std::string& partition,
                              Timestamp time) const {
  const Impl& s = *impl_;
  return {{.partition = partition, .unrecorded = s.files.Of(table, partition).unrecorded},
          s.history.ReplacedSince(table.id, partition, time) +
              EncodeRecordedFiles(s.files.FilesOf(table.id, partition))};
}

std::vector<CommittedVersion> History::NewestVersions(TableId table, int64_t limit, Now now) const {
  const VersionRange ended = impl_->parts.trash.VersionsEndedBy(table, Timestamp::max(), now);
  const int64_t newest = ended.last + 1;
  return impl_->history.VersionsFrom(table, std::max(ended.first, newest - limit + 1), SIZE_MAX);
}

TrashLimits History::ExpireHistory(TableId table, Now now, Unit& unit) {
  Impl& s = *impl_;
  const TableRow* const row = s.registry.Find(table);
  if (row == nullptr) return {};
  const Timestamp oldest_reader = OldestReader(s, *row, now);
  const std::chrono::milliseconds retention = s.RetentionOf(*row).history;
  s.history.Expire(table, oldest_reader - retention, now.wall, unit.effects());
  const Timestamp erased = s.history.ErasedAt(table);
  const Timestamp needed_after = retention.count() > 0 ? oldest_reader - retention : now.wall;
  if (erased >= oldest_reader) return {needed_after};
  return {needed_after, erased, s.history.ErasedBatches(table)};
}

absl::Status History::EraseHistoryOf(const TableName& name,
                                     const std::set<Timestamp>& batches,
                                     Now now,
                                     Unit& unit) {
  Impl& s = *impl_;
  const TableRow* const table = s.registry.Find(name);
  if (table == nullptr) return NoSuchTable(name);
  if (!IsTransactional(table->kind)) return NotTransactional(name, "erase the history of");
  s.history.Erase(table->id, now.wall, batches, unit.effects());
  if (table->statistics) {
    TableRow row = *table;
    row.statistics.reset();
    s.ReplaceTable(std::move(row), now, unit);
  }
  s.attachments.EraseWithPrefix(table->id, kColumnStatisticsAttachment, unit);
  // The name of a dropped partition may be an erased value.
  for (const CompactionId id : s.queue.OfTable(table->id)) {
    const CompactionRow& row = *s.queue.Find(id);
    const bool is_dropped = !s.registry.Partitions(table->id).contains(row.partition) ||
                            s.registry.DroppedPartitions(table->id).contains(row.partition);
    if (!row.partition.empty() && is_dropped && IsTerminal(row.state)) s.queue.Erase(id, unit);
  }
  return absl::OkStatus();
}

}  // namespace skep::state
