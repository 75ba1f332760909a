#include "server/state/state.h"

#include <utility>

#include "server/state/impl.h"

namespace skep::state {

State::State(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
State::~State() = default;

Catalog& State::catalog() { return impl_->parts.catalog; }
const Catalog& State::catalog() const { return impl_->parts.catalog; }
Views& State::views() { return impl_->parts.views; }
const Views& State::views() const { return impl_->parts.views; }
Locations& State::locations() { return impl_->parts.locations; }
const Locations& State::locations() const { return impl_->parts.locations; }
Files& State::files() { return impl_->parts.files; }
const Files& State::files() const { return impl_->parts.files; }
History& State::history() { return impl_->parts.history; }
const History& State::history() const { return impl_->parts.history; }
Trash& State::trash() { return impl_->parts.trash; }
const Trash& State::trash() const { return impl_->parts.trash; }
Replicas& State::replicas() { return impl_->parts.replicas; }
const Replicas& State::replicas() const { return impl_->parts.replicas; }
HiveClients& State::hive_clients() { return impl_->parts.hive_clients; }
const HiveClients& State::hive_clients() const { return impl_->parts.hive_clients; }
Compactions& State::compactions() { return impl_->parts.compactions; }
const Compactions& State::compactions() const { return impl_->parts.compactions; }

Unit State::Begin(Effects memory, std::vector<Event> event_memory) const {
  return Unit(impl_->published.Next(), std::move(memory), std::move(event_memory));
}

void State::EndCommand(Now now, Unit& unit) { impl_->recorder.EndCommand(now.wall, unit); }

const NotificationLog& HiveClients::notifications() const { return impl_->notifications; }

void State::Seal(Unit& unit) {
  Impl& s = *impl_;
  if (unit.empty()) return;
  const CommitSeq oldest = s.live.OldestOr(unit.seq());
  const bool forget_txns = s.txns.Seal(s.live, unit);
  const bool forget_write_ids = s.write_ids.Seal(s.live, unit);
  if (forget_txns || forget_write_ids) unit.Add(ForgetResolved{oldest});
  s.marks.Seal(oldest, unit);
  s.row_changes.Seal(unit);
  s.recent_commits.Trim(oldest);
  for (const DroppedTableRow& row : s.registry.KeptUpTo(oldest))
    s.PutInTrash(row.id, row.location, row.trash_time, unit);
  for (const TableRow& table : s.registry.Seal(oldest, unit)) {
    const TableId id = table.id;
    s.retired.Retire(table, s.write_ids.AbortedOf(id), unit);
    s.declarations.Forget(id, s.write_ids.AbortedOf(id), unit);
    s.files.ForgetTable(id);
    s.parts.files.ForgetEarlyWriteIds(id, unit);
    s.history.ForgetTable(id);
    s.undrop_errors.erase(id);
    s.listed_at.erase(id);
    s.suspended.erase(id);
    s.attachments.ForgetTable(id);
    s.write_ids.ForgetTable(id);
    s.marks.DropTable(id);
    s.row_changes.DropTable(id);
  }
  s.notifications.Seal(unit.effects());
  unit.Add(Put<CounterRow>{s.Counters(unit.seq())});
}

void State::Published(const Unit& unit) {
  if (unit.empty()) return;
  impl_->published = unit.seq();
  impl_->expired_txns.clear();
  impl_->expired_locks.clear();
}

CounterRow State::Impl::Counters(CommitSeq seq) const {
  CounterRow row;
  txns.StoreCounters(row);
  requests.StoreCounters(row);
  row.seq = seq;
  row.next_lock = next_lock;
  row.next_compaction = next_compaction;
  row.next_table = next_table;
  return row;
}

StoredState State::ToStored() const {
  const Impl& s = *impl_;
  StoredState stored;
  s.txns.Store(stored);
  s.replicated_txns.Store(stored);
  s.write_ids.Store(stored);
  s.marks.Store(stored);
  s.row_changes.Store(stored);
  s.view_locks.Store(stored);
  s.registry.Store(stored);
  s.files.Store(stored);
  stored.history = s.history.rows();
  s.attachments.Store(stored);
  s.notifications.Store(stored);
  s.retired.Store(stored);
  stored.databases = s.databases;
  s.lock_rows.Store(stored);
  s.requests.Store(stored);
  stored.compactions = s.queue.rows();
  stored.counters = s.Counters(s.published);
  return stored;
}

}  // namespace skep::state
