// What a lock request is told: its state, who is in its way, and whether its snapshot is still
// good.

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/state/errors.h"
#include "server/state/impl.h"
#include "server/state/transactions/read_set.h"
#include "storage/model/quote.h"

namespace skep::state {

namespace {

LockResource LockKeyByName(const Registry& registry, const LockResource& resource) {
  const TableRow* table = registry.Find(TableName{resource.database, resource.table});
  return table == nullptr ? resource : registry.LockKey(table->id, resource);
}

// The tables and partitions that a component covers, in every spelling.
std::vector<std::pair<TableId, std::string>> CoveredBy(const Registry& registry,
                                                       const LockRows::Component& c) {
  std::vector<std::pair<TableId, std::string>> covered;
  if (!c.table.is_none()) {
    covered.emplace_back(c.table, c.resource->partition);
    for (std::string& other : registry.OtherSpellings(c.table, c.resource->partition))
      covered.emplace_back(c.table, std::move(other));
    return covered;
  }
  const auto& names = registry.names();
  const std::string& database = c.resource->database;
  for (auto it = names.lower_bound({database, ""});
       it != names.end() && it->first.database == database;
       ++it) {
    covered.emplace_back(it->second, "");
  }
  return covered;
}

bool HasUsedSnapshot(const OpenTxn& txn) { return txn.row.list_given || !txn.write_ids.empty(); }

// An unused snapshot is stale after any change of what is locked, and a used one only if a write
// there would conflict. EXCLUSIVE may replace everything, and EXCL_WRITE change rows.
bool MissesLockedChange(const State::Impl& s, const OpenTxn& txn, const LockRows::Component& c) {
  const bool overwrites =
      c.kind == LockKind::kExclusive || (c.declares && c.op == WriteOp::kOverwrite);
  const WriteOp op = overwrites ? WriteOp::kOverwrite : WriteOp::kUpdate;
  return std::ranges::any_of(CoveredBy(s.registry, c), [&](const auto& one) {
    const auto& [table, partition] = one;
    if (!HasUsedSnapshot(txn) && HasChanged(s.registry, s.marks, txn.row, table, partition))
      return true;
    const NewestWrites newest = s.marks.Newest(table, partition);
    return FindConflict({table, partition, op}, newest, txn.row.snapshot_seq).has_value();
  });
}

// The transactions that were waited for may also have written other partitions and tables.
bool MissesAwaitedWrite(const State::Impl& s, const OpenTxn& txn, const LockRows::Component& c) {
  // After a drop or an alteration the transaction gets SNAPSHOT_TOO_OLD. In a fresh snapshot, the
  // name could mean another table.
  if (!c.table.is_none() && !s.ResolveFor(txn.row, {c.resource->database, c.resource->table}).ok())
    return false;
  if (!HasUsedSnapshot(txn) && s.marks.AnyAfter(txn.row.snapshot_seq)) return true;
  return std::ranges::any_of(CoveredBy(s.registry, c), [&](const auto& one) {
    return HasChanged(s.registry, s.marks, txn.row, one.first, "");
  });
}

}  // namespace

Blocker State::Impl::BlockerOf(const LockBlocker& b) const {
  Blocker blocker;
  blocker.lock = b.lock;
  blocker.txn = b.owner.txn();
  blocker.resource = b.held.resource;
  blocker.kind = b.held.kind;
  blocker.state = b.state;
  if (const LockRows::Request* request = lock_rows.Find(b.lock)) {
    blocker.user = request->client->user;
    blocker.host = request->client->host;
    blocker.agent = request->client->agent;
    blocker.since =
        request->state() == LockState::kAcquired ? request->acquire_time : request->request_time;
  }
  return blocker;
}

std::optional<Timestamp> State::Impl::LastBeatOf(const Blocker& blocker, Now now) const {
  if (const OpenTxn* txn = txns.Find(blocker.txn)) return txn->last_heartbeat;
  // Of a lock outside transactions the lease alone is kept; a stall has moved its end.
  const auto left = lock_leases.Left(blocker.lock, now.mono);
  if (!left) return std::nullopt;
  const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(
      std::max<std::chrono::nanoseconds>(options.txn_timeout - *left, {}));
  return now.wall - age;
}

std::string State::Impl::WaitReason(const std::vector<Blocker>& blockers) {
  if (blockers.empty()) return "";
  const Blocker& first = blockers.front();
  std::string owner = first.txn.is_none() ? fmt::format("lock {}", first.lock.value())
                                          : fmt::format("transaction {}", first.txn.value());
  if (!first.user.empty()) owner += " of " + OwnerText(first.user, first.host);
  if (!first.agent.empty()) owner += fmt::format(" ({})", first.agent);
  std::string text = fmt::format("{} {} {} on {}",
                                 owner,
                                 first.state == LockState::kAcquired ? "holds" : "waits first for",
                                 LockKindName(first.kind),
                                 first.resource.ToString());
  text += fmt::format(" since {}", FormatRfc3339(first.since));
  // No more than so many are looked for.
  const bool all = std::ssize(blockers) < LockTable::kShownBlockers;
  if (blockers.size() > 1) {
    text += fmt::format(", and {}{} more", all ? "" : "at least ", blockers.size() - 1);
  }
  return text;
}

//
bool State::Impl::IsStale(LockId lock) const {
  const LockRows::Request& request = *lock_rows.Find(lock);
  const OpenTxn* txn = txns.Find(request.txn);
  if (txn == nullptr) return false;
  const bool waited = request.waited_until > txn->row.snapshot_seq;
  std::set<TableId> unchanged;  // a request may name thousands of partitions of one table
  for (const auto& c : request.components) {
    // Since the grant there can only have been appends, which count as coming later.
    const bool is_current = c.appends_pass && txn->row.snapshot_seq >= request.granted_seq;
    if (c.kind >= LockKind::kExclWrite && !is_current && MissesLockedChange(*this, *txn, c))
      return true;
    if (!waited || c.kind == LockKind::kSharedRead || unchanged.contains(c.table)) continue;
    if (MissesAwaitedWrite(*this, *txn, c)) return true;
    if (!c.table.is_none()) unchanged.insert(c.table);
  }
  return false;
}

LockAnswer State::Impl::AnswerOf(LockId lock) const {
  LockAnswer answer;
  answer.lock = lock;
  answer.state = lock_rows.Find(lock)->state();
  if (answer.state == LockState::kAcquired) {
    answer.snapshot_stale = IsStale(lock);
    return answer;
  }
  for (const LockBlocker& blocker : lock_table.Blockers(lock)) {
    answer.blocked_by.push_back(BlockerOf(blocker));
  }
  answer.position = lock_table.Position(lock);
  answer.reason = WaitReason(answer.blocked_by);
  return answer;
}

bool State::Impl::IsFree(const LockTarget& target) const {
  const LockResource key = LockKeyByName(registry, target.resource);
  for (LockId lock : lock_table.Overlapping(key)) {
    for (const auto& c : lock_rows.Find(lock)->components) {
      if (ResourcesOverlap(registry.LockKey(c.table, *c.resource), key) &&
          LocksConflict(c.kind, target.kind))
        return false;
    }
  }
  return true;
}

std::vector<LockRow> State::Locks(const ListLocks& command) const {
  const Impl& s = *impl_;
  std::vector<LockRow> found;
  const LockResource key = LockKeyByName(s.registry, command.resource.value_or(LockResource()));
  const auto take = [&](LockId lock, const LockRows::Request& request) {
    if (!command.txn.is_none() && request.txn != command.txn) return;
    if (command.waiting_only && request.state() != LockState::kWaiting) return;
    for (LockRow& row : s.lock_rows.RowsOf(lock, request)) {
      if (command.resource && !ResourcesOverlap(s.registry.LockKey(row.table, row.resource), key))
        continue;
      if (lock == command.after && row.component <= command.after_component) continue;
      found.push_back(std::move(row));
    }
  };
  // A request is never split over two pages.
  const auto full = [&] { return std::ssize(found) >= command.limit; };
  if (command.resource) {
    for (LockId lock : s.lock_table.Overlapping(key)) {
      if (full()) break;
      if (lock >= command.after) take(lock, *s.lock_rows.Find(lock));
    }
    return found;
  }
  const auto& all = s.lock_rows.all();
  for (auto it = all.lower_bound(command.after); it != all.end() && !full(); ++it) {
    take(it->first, it->second);
  }
  return found;
}

std::pair<LockId, int32_t> State::FirstBlockerOf(LockId lock) const {
  const std::vector<LockBlocker> blockers = impl_->lock_table.Blockers(lock, 1);
  if (blockers.empty()) return {};
  const LockBlocker& first = blockers.front();
  const auto& components = impl_->lock_rows.Find(first.lock)->components;
  const auto held = std::ranges::find_if(components, [&](const LockRows::Component& c) {
    return impl_->registry.LockKey(c.table, *c.resource) == first.held.resource &&
           c.kind == first.held.kind;
  });
  return {first.lock, static_cast<int32_t>(held - components.begin()) + 1};
}

std::optional<State::Owner> State::OwnerOf(LockId lock) const {
  const LockRows::Request* const request = impl_->lock_rows.Find(lock);
  if (request == nullptr) return std::nullopt;
  return request->txn.is_none() ? Owner{request->client->user} : OwnerOf(request->txn);
}

absl::StatusOr<LockAnswer> State::ExplainLock(LockId lock, Now now) const {
  const Impl& s = *impl_;
  if (s.lock_rows.Find(lock) == nullptr) return NoSuchLock(lock);
  LockAnswer answer = s.AnswerOf(lock);
  for (Blocker& blocker : answer.blocked_by) {
    blocker.last_heartbeat = s.LastBeatOf(blocker, now);
    blocker.position = s.lock_table.Position(blocker.lock);
  }
  return answer;
}

}  // namespace skep::state
