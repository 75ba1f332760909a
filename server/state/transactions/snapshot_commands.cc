// What a transaction sees: its list of transactions, and of write ids per table.

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/state/errors.h"
#include "server/state/impl.h"
#include "storage/base/status_macros.h"
#include "storage/model/properties/ownership.h"

namespace skep::state {

namespace {

// None: the newest published state.
absl::StatusOr<CommitSeq> SequenceOf(State::Impl& s, TxnId txn, Now now, Unit& unit) {
  if (txn.is_none()) return s.published;
  SKEP_ASSIGN_OR_RETURN(const OpenTxn* open, s.Use(txn, now, unit));
  const CommitSeq seq = open->row.snapshot_seq;
  // Other commands may still join the unit that this snapshot will show.
  if (seq > s.published) return NotPublishedYet(txn);
  return seq;
}

constexpr size_t kMostEntriesOfAnswer = 1'000'000;
constexpr std::string_view kFreshSnapshot = "take a fresh snapshot";

absl::Status CheckNothingGiven(const OpenTxn& txn) {
  if (!txn.row.list_given && txn.write_ids.empty()) return absl::OkStatus();
  return TxnMayNot(txn.row.id,
                   kFreshSnapshot,
                   "it already has a write id or a write-id list, so it may have read or written "
                   "under the old snapshot; run it again as a new transaction");
}

// The owner of a request that is granted now has no answer yet, and so no list.
absl::Status CheckNothingGivenBefore(const OpenTxn& txn) {
  if (!txn.row.loaded) return absl::OkStatus();
  return TxnMayNot(txn.row.id,
                   kFreshSnapshot,
                   "it was opened before the server restarted, and its earlier reads are not "
                   "recorded; run it again as a new transaction");
}

// An update or delete under SHARED_WRITE may have its row ids from another transaction. Only its
// old snapshot makes it conflict with a change of those rows.
bool AllowsRefresh(const LockRows::Request& request) {
  if (request.state() != LockState::kAcquired) return false;
  return std::ranges::any_of(request.components, [&](const LockRows::Component& c) {
    const bool inserts = c.kind == LockKind::kSharedWrite && c.op == WriteOp::kInsert;
    return c.kind >= LockKind::kExclWrite || (inserts && !request.waited_until.is_none());
  });
}

CommitSeq MoveSnapshot(State::Impl& s, OpenTxn& txn, Unit& unit) {
  if (txn.row.snapshot_seq == unit.seq()) return unit.seq();
  s.live.Remove(txn.row.snapshot_seq);
  s.live.Add(unit.seq());
  s.pins.Refresh(txn.row.id, unit.seq());
  txn.row.snapshot_seq = unit.seq();
  s.txns.Save(txn, unit);
  return unit.seq();
}

// `list` is what version `now` names; how it differs from version `known`, if that can be told.
ListVersion VersionOf(CommitSeq now,
                      CommitSeq known,
                      const ValidIds& list,
                      const ValidIdsCache::List& known_list) {
  ListVersion version{now, {}, {}};
  if (known.is_none()) return version;
  if (known == now) {
    version.change.emplace();
  } else if (known < now && known_list != nullptr) {
    version.change = ChangeBetween(*known_list, list);
  }
  if (version.change) version.since = known;
  return version;
}

}  // namespace

absl::StatusOr<TxnSnapshot> State::Snapshot(TxnId txn, Now now, Unit& unit) {
  SKEP_ASSIGN_OR_RETURN(const CommitSeq seq, SequenceOf(*impl_, txn, now, unit));
  return TxnSnapshot{seq, impl_->txns.At(seq), txn};
}

absl::StatusOr<VersionedTxns> State::SnapshotSince(TxnId txn,
                                                   CommitSeq known,
                                                   Now now,
                                                   Unit& unit) {
  SKEP_ASSIGN_OR_RETURN(const CommitSeq seq, SequenceOf(*impl_, txn, now, unit));
  const TxnTable& txns = impl_->txns;
  ValidIdsCache::List ids = txns.At(seq);
  ListVersion version = VersionOf(txns.VersionAt(seq), known, *ids, txns.Lately(known));
  return VersionedTxns{seq, txn, std::move(ids), std::move(version)};
}

absl::StatusOr<CommitSeq> State::RefreshSnapshot(TxnId txn,
                                                 Now now,
                                                 Unit& unit,
                                                 CommitSeq instead_of) {
  Impl& s = *impl_;
  SKEP_ASSIGN_OR_RETURN(OpenTxn * open, s.Use(txn, now, unit));
  // A request that arrives twice, the second time after its answer was used.
  if (!instead_of.is_none() && open->row.snapshot_seq != instead_of) return open->row.snapshot_seq;
  SKEP_RETURN_IF_ERROR(CheckNothingGiven(*open));
  SKEP_RETURN_IF_ERROR(CheckNothingGivenBefore(*open));
  bool locked = false;
  for (LockId lock : s.lock_table.LocksOf(LockOwner::OfTxn(txn))) {
    locked |= AllowsRefresh(*s.lock_rows.Find(lock));
  }
  if (!locked) {
    return TxnMayNot(
        txn, kFreshSnapshot, "it holds no EXCL_WRITE or EXCLUSIVE lock; acquire one first");
  }
  return MoveSnapshot(s, *open, unit);
}

absl::StatusOr<CommitSeq> State::SnapshotAtGrant(TxnId txn, Now now, Unit& unit) {
  Impl& s = *impl_;
  SKEP_ASSIGN_OR_RETURN(OpenTxn * open, s.Use(txn, now, unit));
  SKEP_RETURN_IF_ERROR(CheckNothingGiven(*open));
  return MoveSnapshot(s, *open, unit);
}

std::pair<WriteIdSnapshot, ListVersion> State::Impl::ListOf(const TableRow& table,
                                                            const OpenTxn& txn,
                                                            CommitSeq known) const {
  const CommitSeq seq = txn.row.snapshot_seq;
  WriteIdSnapshot list;
  list.table = table.name;
  list.table_id = table.id;
  list.seq = seq;
  list.ids = *write_ids.At(table.id, seq, table.next_write_id);
  ListVersion version = VersionOf(write_ids.VersionAt(table.id, seq),
                                  known,
                                  list.ids,
                                  known.is_none() ? nullptr : write_ids.Lately(table.id, known));
  const WriteId own = txn.write_ids.Of(table.id);
  if (!own.is_none()) {
    // Opened and allocated in one unit, an own id is part of its own snapshot; it never is an
    // exception. Such a list is nobody else's.
    list.own.push_back(own.value());
    if (std::erase(list.ids.open, own.value()) > 0) version = {};
  }
  return {std::move(list), std::move(version)};
}

absl::StatusOr<ValidWriteIds> State::ValidWriteIdsOf(const GetValidWriteIds& command,
                                                     Now now,
                                                     Unit& unit) {
  Impl& s = *impl_;
  SKEP_ASSIGN_OR_RETURN(OpenTxn * txn, s.Use(command.txn, now, unit));
  if (txn->row.snapshot_seq > s.published) return NotPublishedYet(command.txn);
  std::vector<const TableRow*> tables;
  for (const TableName& name : command.tables) {
    SKEP_ASSIGN_OR_RETURN(const TableRow* table, s.ResolveAsOf(txn->row, name));
    if (!command.checks_files || !files().ConditionOf(table->id).reads_by_partition)
      SKEP_RETURN_IF_ERROR(s.CheckNotSuspended(table->id));
    if (!command.checks_files) SKEP_RETURN_IF_ERROR(s.CheckNotDamaged(table->id));
    if (const auto error = table->properties.find(kFollowErrorProperty);
        error != table->properties.end())
      return TableMayNot(name, "read", "the last round could not follow it: " + error->second);
    if (!command.checks_files && !Ownership(*table).may_read_by_listing()) {
      return TableMayNot(name,
                         "give this client a snapshot of",
                         "it follows a table in Hive; read it through Hive's own metastore");
    }
    if (txn->row.snapshot_seq < table->cleaned_seq) {
      return SnapshotTooOld(
          command.txn,
          name,
          "files that it needs were cleaned before the transaction named the "
          "table (name all tables in the first call, or open it with all tables pinned)");
    }
    tables.push_back(table);
  }
  ValidWriteIds answer;
  size_t entries = 0;
  for (const TableRow* table : tables) {
    if (entries > kMostEntriesOfAnswer) {
      return InvalidField("tables", "their lists are too long for one reply; use several calls");
    }
    s.pins.Name(command.txn, txn->row.snapshot_seq, table->id);
    if (s.registry.Find(table->id) != nullptr) ++s.reads[table->id];
    const auto known = command.known.find(table->id);
    auto [list, version] =
        s.ListOf(*table, *txn, known == command.known.end() ? CommitSeq() : known->second);
    entries += list.ids.open.size() + list.ids.aborted.intervals().size();
    answer.tables.push_back(std::move(list));
    answer.versions.push_back(std::move(version));
  }
  txn->row.list_given |= !tables.empty();
  if (command.names_all) s.pins.NamedAll(command.txn);
  return answer;
}

}  // namespace skep::state
