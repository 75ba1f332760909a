#include "server/state/compaction/rebalance.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/state/compaction/giving_way.h"
#include "server/state/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/properties/internal_keys.h"
#include "storage/model/quote.h"

namespace skep::state {
namespace {

// Whether a transaction that pins the table may yet write to the partition by the old row ids.
// That leaves out an engine's query, and whoever only appends to other partitions.
bool MayChangeRows(const State::Impl& s, const OpenTxn& txn, const CompactionRow& row) {
  if (txn.row.type == TxnType::kReadOnly || !txn.compaction.is_none()) return false;
  const std::vector<LockId> locks = s.lock_table.LocksOf(LockOwner::OfTxn(txn.row.id));
  if (locks.empty() || txn.row.keep_all_pinned || txn.row.list_given || txn.row.loaded) return true;
  const auto may_change = [&](const LockRows::Component& one) {
    if (one.table != row.table || (one.kind == LockKind::kSharedRead && !one.declares))
      return false;
    const std::string& partition = one.resource->partition;
    return one.kind >= LockKind::kExclWrite || one.op != WriteOp::kInsert || partition.empty() ||
           s.registry.DirectoryOf(row.table, partition) == row.partition;
  };
  return std::ranges::any_of(locks, [&](LockId lock) {
    return std::ranges::any_of(s.lock_rows.Find(lock)->components, may_change);
  });
}

// A transaction opened by `time` that could fail if a rebalance committed `write_id` now. The base
// would hide what is written under a lower write id.
const OpenTxn* FindWriterInTheWay(const State::Impl& s,
                                  const CompactionRow& row,
                                  WriteId write_id,
                                  Timestamp time) {
  for (const WriteIdRow& open : s.write_ids.OpenOf(row.table)) {
    const OpenTxn* const txn = s.txns.Find(open.txn);
    if (txn != nullptr && open.write_id < write_id &&
        (txn->row.open_time <= time || !txn->compaction.is_none()))
      return txn;
  }
  for (const TxnId id : s.txns.open_ended()) {
    if (const OpenTxn* const txn = s.txns.Find(id); txn->row.open_time <= time) return txn;
  }
  const std::string& database = s.registry.Find(row.table)->name.database;
  for (const TxnId id : s.pins.Of(row.table, database, CommitSeq(INT64_MAX))) {
    const OpenTxn* const txn = s.txns.Find(id);
    if (txn != nullptr && txn->row.open_time <= time && MayChangeRows(s, *txn, row)) return txn;
  }
  return nullptr;
}

// The initiator asks again when it is time. A user's request is queued again a few times.
absl::Status GiveWay(
    State::Impl& s, CompactionRow row, const std::string& to_whom, Now now, Unit& unit) {
  constexpr int64_t kMaxClaims = 5;
  const bool again = !CanWait(row) && row.claim < kMaxClaims;
  std::string why = "it gave way to " + to_whom;
  if (!again) {
    if (!CanWait(row)) why += "; ask again when the partition is quiet";
    row.error = why;
    s.FinishRow(row, CompactionState::kRefused, now, unit);
  }
  s.EndTxn(row.txn, {AbortCause::kCompaction, State::Impl::EndedBy::kOwner, why}, now, unit);
  return WithCompactionState(CompactionMayNot(row.id, "continue", why),
                             again ? CompactionState::kInitiated : CompactionState::kRefused);
}

void NoteRebalanced(State::Impl& s, TableId table, int64_t write_id, const Unit& unit) {
  Properties& properties = s.registry.Change(table)->properties;
  properties[kRebalancedProperty] = std::to_string(unit.seq().value());
  std::string& range = properties[kRebalancedIdsProperty];
  IdSet ids = {write_id};
  if (const std::optional<IdSet> before = ParseRanges(range); before && !before->empty()) {
    const auto [first, last] = before->intervals().back();
    if (s.write_ids.AbortedOf(table).CountWithin(last + 1, write_id) == write_id - last - 1)
      ids.AddRange(first, write_id);
  }
  range = FormatRanges(ids);
}

}  // namespace

bool MayStartRebalance(const State::Impl& s, const CompactionRow& row, Timestamp now) {
  const Timestamp old = std::max(row.enqueue_time, now - std::chrono::minutes(1));
  if (FindWriterInTheWay(s, row, WriteId(INT64_MAX), old) != nullptr) return false;
  const TableName& name = s.registry.Find(row.table)->name;
  const auto is_first = [&](const CompactionRow& other) {
    return other.id > row.id &&
           (other.state == CompactionState::kInitiated || other.state == CompactionState::kWorking);
  };
  return s.IsFree({{name.database, name.table, row.partition}, LockKind::kExclWrite}) &&
         std::ranges::none_of(s.queue.OfObject(row.table, row.partition), is_first);
}

std::string NameWriterInTheWay(const State::Impl& s, const CompactionRow& row, WriteId write_id) {
  const OpenTxn* const other = FindWriterInTheWay(s, row, write_id, Timestamp::max());
  if (other == nullptr) return "";
  return fmt::format("transaction {} of {} may still write to the table",
                     other->row.id.value(),
                     OwnerText(other->row.client->user, other->row.client->host));
}

bool NeedsCompactionFirst(const State::Impl& s, const CompactionRow& row) {
  if (row.type != CompactionType::kRebalance || !s.options.trino.enabled ||
      s.queue.OfObject(row.table, row.partition).back().id != row.id)
    return false;
  const FileRecord record = s.files.Of(*s.registry.Find(row.table), row.partition);
  const auto is_original = [](const auto& file) {
    return !file.first.starts_with("base_") && !file.first.starts_with("del");
  };
  return record.unrecorded.Contains(0) || std::ranges::any_of(record.files, is_original);
}

void BeginRebalance(State::Impl& s, OpenTxn& txn, const CompactionRow& row, Unit& unit) {
  const WriteId write_id = s.GiveWriteId(txn, row.table, unit);
  // So that only this partition is swept after an abort.
  s.AddComponent(txn, {txn.row.id, row.table, row.partition, WriteOp::kOverwrite}, unit);
  if (!row.partition.empty()) s.declarations.Promise(row.table, write_id, unit);
}

absl::Status GiveWayIfOutdated(State::Impl& s, const CompactionRow& row, Now now, Unit& unit) {
  if (row.type != CompactionType::kRebalance) return absl::OkStatus();
  const OpenTxn& txn = *s.txns.Find(row.txn);
  const CommitSeq snapshot = txn.row.snapshot_seq;
  if (snapshot > s.published) return absl::OkStatus();  // nothing is later yet
  // An append under a higher write id stays beside the new base.
  const auto ids = s.write_ids.At(row.table, snapshot, s.registry.Find(row.table)->next_write_id);
  const bool hides_appends = ids->MinOpen() < txn.write_ids.Of(row.table).value();
  const Write own{row.table, row.partition, hides_appends ? WriteOp::kOverwrite : WriteOp::kUpdate};
  const std::optional<Conflict> conflict = DecideCommit({own}, s.marks, snapshot);
  if (!conflict) return absl::OkStatus();
  return GiveWay(s, row, "the write of transaction " + conflict->winner.ToString(), now, unit);
}

absl::Status CommitRebalance(State::Impl& s, const CompactionRow& row, Now now, Unit& unit) {
  SKEP_RETURN_IF_ERROR(GiveWayIfOutdated(s, row, now, unit));
  const WriteId write_id = s.txns.Find(row.txn)->write_ids.Of(row.table);
  if (const std::string who = NameWriterInTheWay(s, row, write_id); !who.empty())
    return MakeError(ErrorReason::kTxnOpen, who);
  // For a transaction that is not open-ended, and still turns to the table only now.
  s.marks.Record(row.table, row.partition, WriteOp::kUpdate, unit.seq(), row.txn);
  NoteRebalanced(s, row.table, write_id.value(), unit);
  return absl::OkStatus();
}

void MakeWayFor(State::Impl& s, const CompactionRow& row, Now now, Unit& unit) {
  if (CanWait(row) || row.type == CompactionType::kRebalance) return;
  for (const WriteIdRow& open : s.write_ids.OpenOf(row.table)) {
    const OpenTxn* const txn = s.txns.Find(open.txn);
    const CompactionRow* const other = txn != nullptr ? s.queue.Find(txn->compaction) : nullptr;
    if (other == nullptr || !IsAutomaticRebalance(*other) ||
        open.write_id.Next() == s.registry.Find(row.table)->next_write_id)
      continue;
    return GiveWay(s, *other, "compaction " + row.id.ToString(), now, unit).IgnoreError();
  }
}

}  // namespace skep::state
