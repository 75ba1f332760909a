// A worker's claim on a compaction, from its start to its end. Its lease is that of its
// transaction, so neither can outlive the other.

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/state/compaction/compaction_rules.h"
#include "server/state/compaction/giving_way.h"
#include "server/state/compaction/install_lock.h"
#include "server/state/compaction/rebalance.h"
#include "server/state/compaction/request_checks.h"
#include "server/state/errors.h"
#include "server/state/impl.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/hive/row_order.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/properties/known_properties.h"

namespace skep::state {
namespace {

// The names of `overrides` are in lower case, and the table's in any.
TableRow WithOverrides(TableRow table, const Properties& overrides) {
  std::erase_if(table.properties,
                [&](const auto& one) { return overrides.contains(AsciiLower(one.first)); });
  table.properties.insert(overrides.begin(), overrides.end());
  return table;
}

LockTarget WorkerLock(const TableRow& table, const CompactionRow& row) {
  return {{table.name.database, table.name.table, row.partition}, LockKind::kSharedRead};
}

bool IsClaimable(const State::Impl& s, const CompactionRow& row, Timestamp now) {
  if (row.state != CompactionState::kInitiated || s.suspended.contains(row.table)) return false;
  if (!s.CheckRootOf(s.registry.Find(row.table)->location).ok()) return false;
  if (row.type == CompactionType::kRebalance) return MayStartRebalance(s, row, now);
  return s.IsFree(WorkerLock(*s.registry.Find(row.table), row));
}

const CompactionRow* FirstClaimable(State::Impl& s,
                                    const std::set<CompactionId>& ids,
                                    const std::string& pool,
                                    Now now) {
  // Bounds the cost of WakesCompactors. Workers find the others when they next poll.
  constexpr size_t kMaxBlockedClaims = 16;
  for (CompactionId id : ids) {
    const CompactionRow& row = *s.queue.Find(id);
    if (!PoolMayClaim(pool, row, s.options, now.wall)) continue;
    if (CanWait(row) && s.options.pools->NextStart(row.pool, now.wall) > now.wall) continue;
    if (IsClaimable(s, row, now.wall)) return &row;
    // Blocked: another entry's turn (W-42: no failure is counted).
    if (s.blocked_claims.size() < kMaxBlockedClaims) s.blocked_claims.push_back(id);
  }
  return nullptr;
}

int64_t BudgetOfRequest(const State::Impl& s, const CompactionRow& row) {
  return CanWait(row) ? s.options.pools->BudgetOf(row.pool) : 0;
}

void NoteActiveWorker(State::Impl& s, const std::string& worker, const std::string& pool, Now now) {
  std::erase_if(s.active_workers, [&](const auto& one) { return one.second.until <= now.mono; });
  s.active_workers[worker] = {pool, now.wall, now.mono + std::chrono::minutes(1)};
}

// Back to where another worker may take it.
void Unclaim(CompactionRow& row, const std::string& why) {
  row.state = CompactionState::kInitiated;
  row.worker.clear();
  row.txn = TxnId();
  row.highest_write_id = WriteId();
  row.start_time = Timestamp();
  row.bytes = {};
  row.error = why;
}

// The commit of a rebalance proves that the open writes below its own added nothing to the
// partition, so it need not stop at them.
void SetInputs(WriteIdSnapshot list, WriteId own, ClaimedCompaction& claim) {
  if (!own.is_none()) {
    list.own.clear();
    list.ids.CutAt(own.value() - 1);
    list.ids.aborted = list.ids.aborted.With(IdSet::Of(std::exchange(list.ids.open, {})));
  }
  claim.write_ids = list.ForCompactor();
  claim.write_id = own;
}

// Whether a reader that may find the output early does not see all write ids up to `high`. A delta
// with a Hive 3 name is read by every snapshot that sees one of its write ids. Trino and the
// readers of insert-only tables cannot then skip the rows of the others. They do skip a newer base.
bool HasOlderReader(const State::Impl& s, const TableRow& table, CommitSeq seq, WriteId high) {
  if (NamingOf(table, s.options) == OutputNaming::kHive4) return false;
  CommitSeq oldest = seq;
  if (table.kind == TableKind::kInsertOnly) {
    oldest = s.live.OldestIn(table.created_seq, seq);
  } else if (s.options.trino.outputs_are_read_early()) {
    for (const TxnId id : s.pins.Of(table.id, table.name.database, seq)) {
      const OpenTxn* txn = s.txns.Find(id);
      if (txn == nullptr || txn->row.snapshot_seq < table.created_seq) continue;
      oldest = std::min(oldest, txn->row.snapshot_seq);
    }
  }
  const WriteIdSnapshot seen{.ids = *s.write_ids.At(table.id, oldest, table.next_write_id)};
  return seen.ForCompactor().ids.high < high.value();
}

// Whether the next claim would see a write id that is committed now.
bool CanCommitEmptyWrite(const State::Impl& s, const TableRow& table) {
  return !IsTrue(table.properties, kReadOnlyProperty) && s.CheckNotSuspended(table.id).ok() &&
         s.write_ids.CompactorHigh(table.id, table.next_write_id).Next() == table.next_write_id;
}

}  // namespace

absl::StatusOr<std::optional<ClaimedCompaction>> Compactions::Claim(const ClaimCompaction& command,
                                                                    Now now,
                                                                    Unit& unit) {
  Impl& s = *impl_;
  const std::string& worker = command.worker;
  const std::string pool = CanonicalPool(command.pool);
  NoteActiveWorker(s, worker, pool, now);
  std::erase_if(s.blocked_claims, [&](CompactionId id) {
    const CompactionRow* row = s.queue.Find(id);
    return row == nullptr || row->state != CompactionState::kInitiated ||
           PoolMayClaim(pool, *row, s.options, now.wall) || IsClaimable(s, *row, now.wall);
  });
  const Pools& pools = *s.options.pools;
  const CompactionRow* next =
      pools.IsLimited(pool) ? FirstClaimable(s, s.queue.urgent(), pool, now) : nullptr;
  if (next == nullptr && pools.NextStart(pool, now.wall) == now.wall)
    next = FirstClaimable(s, s.queue.InState(CompactionState::kInitiated), pool, now);
  if (next == nullptr) return std::nullopt;
  CompactionRow row = *next;
  const TableRow* table = s.registry.Find(row.table);
  if (NeedsCompactionFirst(s, row)) {
    row = s.NewRow(*table, row.partition, {.initiator = row.initiator, .pool = row.pool}, now);
    row.reason = "gives Trino a base before compaction " + next->id.ToString();
  }
  const LockTarget target = WorkerLock(*table, row);
  TxnFacts txn;
  txn.type = TxnType::kCompaction;
  txn.client = s.clients.Get(
      {"skep",
       worker,
       fmt::format("compaction {} of {}", row.id.value(), ObjectName(row.name, row.partition))});
  txn.timeout_ms = s.options.claim_lease.count();
  OpenTxn& open = s.OpenOne(std::move(txn), Pins::Reach::kNamed, now, unit);
  open.compaction = row.id;
  AcquireLocks locks;
  locks.txn = open.row.id;
  locks.components.push_back({target.resource, target.kind, std::nullopt, false});
  SKEP_ASSIGN_OR_RETURN(LockRows::Request request, s.MakeLockRequest(locks, &open, now));
  s.Enqueue(std::move(request), IfBlocked::kWait, now, unit);
  if (row.type == CompactionType::kRebalance) BeginRebalance(s, open, row, unit);
  row.state = CompactionState::kWorking;
  row.worker = worker;
  row.claim += 1;
  row.txn = open.row.id;
  row.start_time = now.wall;
  s.queue.Save(row, unit);
  return ClaimedCompaction{.row = row, .table = *table, .budget = BudgetOfRequest(s, row)};
}

absl::StatusOr<CompactionRow> State::Impl::Claimed(CompactionId id,
                                                   int64_t claim,
                                                   Now now,
                                                   Unit& unit) {
  const CompactionRow* row = queue.Find(id);
  if (row == nullptr) return NoSuchCompaction(id);
  const auto lost = [&](std::string_view how) {
    return CompactionMayNot(
        id, "continue", fmt::format("claim {} {}; discard its output", claim, how));
  };
  if (row->claim != claim) return lost(fmt::format("was superseded by claim {}", row->claim));
  if (row->state != CompactionState::kWorking) {
    const absl::Status ended =
        lost(fmt::format("has ended, the compaction is {}", CompactionStateName(row->state)));
    return IsTerminal(row->state) ? WithCompactionState(ended, row->state) : ended;
  }
  if (!Use(row->txn, now, unit).ok()) return lost("was not renewed in time");
  return *queue.Find(id);
}

absl::StatusOr<ClaimedCompaction> Compactions::ClaimView(CompactionId id,
                                                         int64_t claim,
                                                         Now now,
                                                         Unit& unit) {
  Impl& s = *impl_;
  SKEP_ASSIGN_OR_RETURN(CompactionRow row, s.Claimed(id, claim, now, unit));
  const OpenTxn& txn = *s.txns.Find(row.txn);
  if (txn.row.snapshot_seq > s.published) return NotPublishedYet(row.txn);
  const TableRow& table = *s.registry.Find(row.table);
  ClaimedCompaction view;
  SetInputs(s.ListOf(table, txn, CommitSeq()).first, txn.write_ids.Of(table.id), view);
  view.txns = {txn.row.snapshot_seq, s.txns.At(txn.row.snapshot_seq), row.txn};
  view.table = WithOverrides(table, row.properties);
  view.naming = NamingOf(table, s.options);
  view.budget = BudgetOfRequest(s, row);
  SKEP_ASSIGN_OR_RETURN(view.files, s.parts.files.RecordOf(table.id, row.partition));
  const WriteId high = std::max(WriteId(view.write_ids.ids.high), view.write_id);
  const bool has_older_reader = HasOlderReader(s, table, txn.row.snapshot_seq, high);
  view.needs_placeholder = s.options.trino.enabled && has_older_reader;
  if (row.type == CompactionType::kMinor && has_older_reader) {
    row.type = CompactionType::kMajor;
    row.reason += "; ran as a major compaction because of Hive 3 names and an older reader";
    s.queue.Save(row, unit);
  }
  if (row.highest_write_id != high) {
    row.highest_write_id = high;
    s.queue.Save(row, unit);
  }
  view.row = std::move(row);
  return view;
}

absl::StatusOr<ClaimedCompaction> Compactions::PreviewClaim(
    const EnqueueCompaction& command) const {
  const Impl& s = *impl_;
  const TableRow* table = s.registry.Find(command.table);
  if (table == nullptr) return NoSuchTable(command.table);
  SKEP_ASSIGN_OR_RETURN(const std::string spelled, CanonicalPartition(*table, command.partition));
  const std::string partition = s.registry.DirectoryOf(table->id, spelled);
  SKEP_RETURN_IF_ERROR(CheckCompactionRequest(s, *table, partition, command));
  SKEP_ASSIGN_OR_RETURN(TableView view, impl_->parts.catalog.View(table->id));
  SKEP_ASSIGN_OR_RETURN(FileRecord record, s.parts.files.RecordOf(table->id, partition));
  ClaimedCompaction claim{.row = {.partition = partition,
                                  .type = command.type,
                                  .txn = s.txns.next(),
                                  .buckets = command.buckets},
                          .table = WithOverrides(*table, command.properties),
                          .txns = std::move(view.txns),
                          .naming = NamingOf(*table, s.options),
                          .files = std::move(record)};
  const bool rebalances = command.type == CompactionType::kRebalance;
  SetInputs(view.write_ids, rebalances ? table->next_write_id : WriteId(), claim);
  return claim;
}

bool Compactions::WakesCompactors(const Unit& unit) const {
  const Impl& s = *impl_;
  const auto puts_compaction = [](const Effect& effect) {
    return std::holds_alternative<Put<CompactionRow>>(effect);
  };
  const auto is_unblocked = [&](CompactionId id) {
    const CompactionRow* row = s.queue.Find(id);
    return row != nullptr && IsClaimable(s, *row, Timestamp::max());
  };
  return std::ranges::any_of(unit.effects(), puts_compaction) ||
         std::ranges::any_of(s.blocked_claims, is_unblocked);
}

absl::Status Compactions::BeatClaim(const HeartbeatCompaction& command, Now now, Unit& unit) {
  Impl& s = *impl_;
  SKEP_ASSIGN_OR_RETURN(CompactionRow row, s.Claimed(command.id, command.claim, now, unit));
  const auto known = s.active_workers.find(row.worker);
  const std::string pool = known == s.active_workers.end() ? row.pool : known->second.pool;
  NoteActiveWorker(s, row.worker, pool, now);
  if (MustGiveWay(s, row.txn)) {
    const std::string why = "it gave way to a request for an EXCLUSIVE lock";
    s.EndTxn(row.txn, {AbortCause::kCompaction, Impl::EndedBy::kServer, why}, now, unit);
    return WithCompactionState(CompactionMayNot(command.id, "continue", why),
                               CompactionState::kInitiated);
  }
  SKEP_RETURN_IF_ERROR(GiveWayIfOutdated(s, row, now, unit));
  if (row.bytes != command.bytes) {
    row.bytes = command.bytes;
    s.queue.Save(row, unit);
  }
  return command.lock ? LockForInstall(s, row, command.queue, now, unit) : absl::OkStatus();
}

std::chrono::milliseconds Compactions::Spend(CompactionId id, int64_t bytes, Now now) {
  const Impl& s = *impl_;
  const CompactionRow* row = s.queue.Find(id);
  if (row == nullptr || row->state != CompactionState::kWorking || !CanWait(*row)) return {};
  // An idle worker would have taken it by now, so it is waiting for this one.
  const auto is_held_up = [&](CompactionId other) {
    const CompactionRow& urgent = *s.queue.Find(other);
    return urgent.pool == row->pool && now.wall - urgent.enqueue_time > std::chrono::seconds(2) &&
           IsClaimable(s, urgent, now.wall);
  };
  if (std::ranges::any_of(s.queue.urgent(), is_held_up)) return {};
  return s.options.pools->Spend(row->pool, bytes, now.mono);
}

absl::Status Compactions::Publish(const PublishCompaction& command, Now now, Unit& unit) {
  Impl& s = *impl_;
  const CompactionRow* before = s.queue.Find(command.id);
  // Whatever became of the cleaning since: the output is visible, and must not be thrown away.
  const bool again =
      before != nullptr && before->claim == command.claim && !before->published_seq.is_none();
  if (again) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(CompactionRow row, s.Claimed(command.id, command.claim, now, unit));
  if (command.highest_write_id > row.highest_write_id) {
    return InvalidField("highest_write_id",
                        fmt::format("{} is above {}, the highest that the claim's view allows",
                                    command.highest_write_id.value(),
                                    row.highest_write_id.value()));
  }
  if (s.txns.Find(row.txn)->row.abort_only) {
    return CompactionMayNot(
        command.id, "publish", "an operator released its lock by force; return the claim");
  }
  // A worker that lists no files has not verified its inputs either.
  if (const auto damage = s.damaged.find({row.table, row.partition});
      !command.files && damage != s.damaged.end()) {
    return CompactionMayNot(command.id, "publish", std::string(damage->second.message()));
  }
  if (row.type == CompactionType::kRebalance && !command.nothing_to_do) {
    if (command.highest_write_id != s.txns.Find(row.txn)->write_ids.Of(row.table)) {
      return CompactionMayNot(
          command.id, "publish", "its output lacks the claim's write id; upgrade the worker");
    }
    SKEP_RETURN_IF_ERROR(CommitRebalance(s, row, now, unit));
  }
  if (command.promoted && row.type == CompactionType::kMinor) {
    row.type = CompactionType::kMajor;
    row.reason += "; ran as a major compaction because of Hive 3 names";
  }
  if (command.files) {
    s.files.Put(row.table, row.partition, *command.files, unit, command.checksums, now.wall);
  } else {
    const WriteId id = command.highest_write_id;
    s.files.AddUnrecorded({row.table, row.partition, id, id}, unit);
  }
  row.bytes = command.bytes;
  row.nothing_to_do = command.nothing_to_do;
  row.state = CompactionState::kReadyForCleaning;
  row.highest_write_id = command.highest_write_id;
  row.published_seq = unit.seq();
  row.commit_time = now.wall;
  row.error.clear();
  const TxnId txn = row.txn;
  s.row_changes.Compacted(row.table, unit.seq());
  s.queue.Save(std::move(row), unit);
  s.EndTxn(txn, {}, now, unit);
  return absl::OkStatus();
}

absl::Status Compactions::Finish(const FinishCompaction& command, Now now, Unit& unit) {
  Impl& s = *impl_;
  const bool possible = command.state == CompactionState::kFailed ||
                        command.state == CompactionState::kRefused ||
                        command.state == CompactionState::kInitiated;
  if (!possible) {
    return InvalidField("state",
                        fmt::format("a claim ends as FAILED, REFUSED or INITIATED, not {}",
                                    CompactionStateName(command.state)));
  }
  const CompactionRow* before = s.queue.Find(command.id);
  if (before != nullptr && before->claim == command.claim && before->state == command.state) {
    return absl::OkStatus();
  }
  SKEP_ASSIGN_OR_RETURN(CompactionRow row, s.Claimed(command.id, command.claim, now, unit));
  const TxnId txn = row.txn;
  if (command.needs_write_id && CanCommitEmptyWrite(s, *s.registry.Find(row.table))) {
    s.GiveWriteId(*s.txns.Find(txn), row.table, unit);
    Unclaim(row, "");
    s.queue.Save(std::move(row), unit);
    s.EndTxn(txn, {}, now, unit);  // it has written nothing
    return absl::OkStatus();
  }
  row.error = command.message;
  row.nothing_to_do = command.nothing_to_do && command.state == CompactionState::kRefused;
  if (command.damaged) {
    s.SetDamage(
        row.table, row.partition, MakeError(ErrorReason::kMalformedDirectory, command.message));
  }
  if (!command.damaged_file.empty()) {
    s.SetDamagedFile({row.table, row.partition, command.damaged_file, {}}, now, unit);
  }
  // Brings the initiator back without a new write.
  if (command.state == CompactionState::kFailed) {
    s.changes.Record(row.table, row.partition, unit.seq());
    if (command.reason != ErrorReason::kUnspecified) row.error_reason = ReasonName(command.reason);
  }
  if (command.state == CompactionState::kInitiated) {
    Unclaim(row, command.message);
    s.queue.Save(std::move(row), unit);
  } else {
    s.FinishRow(std::move(row), command.state, now, unit);
  }
  // Aborted also where there was nothing to do: whatever lies under its `_vN` must never count.
  s.EndTxn(txn, {AbortCause::kCompaction, Impl::EndedBy::kOwner, command.message}, now, unit);
  return absl::OkStatus();
}

void State::Impl::ReturnClaim(CompactionId id, const std::string& why, Unit& unit) {
  const CompactionRow* found = queue.Find(id);
  if (found == nullptr || found->state != CompactionState::kWorking) return;
  CompactionRow row = *found;
  Unclaim(row, fmt::format("claim {} of {} ended: {}", row.claim, row.worker, why));
  queue.Save(std::move(row), unit);
}

}  // namespace skep::state
