#include "server/monitor/overview.h"

#include <algorithm>
#include <utility>

#include "server/state/catalog/catalog.h"
#include "server/state/compaction/compactions.h"
#include "server/state/files/files.h"
#include "server/state/history/history.h"
#include "server/state/locations/locations.h"

namespace skep::monitor {
namespace {

constexpr size_t kMaxChain = 8;

// The request that the owner of `blocker` is waiting for, if any.
LockId NextInChain(const state::State& state, const state::Blocker& blocker) {
  if (blocker.state == LockState::kWaiting) return blocker.lock;
  if (blocker.txn.is_none()) return {};
  const std::vector<LockRow> waiting =
      state.Locks({.txn = blocker.txn, .waiting_only = true, .limit = 1});
  return waiting.empty() ? LockId() : waiting.front().lock;
}

Overview::Wait WaitOf(const state::State& state, const LockRow& request, state::Now now) {
  Overview::Wait wait{request, {}, {}};
  for (LockId lock = request.lock; !lock.is_none() && wait.chain.size() < kMaxChain;) {
    const absl::StatusOr<state::LockAnswer> answer = state.ExplainLock(lock, now);
    if (!answer.ok() || answer->blocked_by.empty()) break;
    wait.holders = answer->blocked_by;
    std::erase_if(wait.holders, [](const auto& one) { return one.state != LockState::kAcquired; });
    // A holder says more than another waiter.
    wait.chain.push_back((wait.holders.empty() ? answer->blocked_by : wait.holders).front());
    lock = NextInChain(state, wait.chain.back());
  }
  return wait;
}

}  // namespace

Overview ReadOverview(const state::State& state, state::Now now, DaemonFacts daemon) {
  Overview overview;
  overview.now = now.wall;
  overview.totals = state.Summary(now);
  overview.transactions = state.Txns({.limit = Overview::kMaxRows}, now);
  for (const LockRow& lock : state.Locks({.waiting_only = true, .limit = Overview::kMaxRows})) {
    if (overview.waits.empty() || overview.waits.back().lock.lock != lock.lock)
      overview.waits.push_back(WaitOf(state, lock, now));
  }
  for (const CompactionState listed : {CompactionState::kWorking,
                                       CompactionState::kInitiated,
                                       CompactionState::kReadyForCleaning}) {
    for (CompactionRow& row :
         state.compactions().List({.states = {listed}, .limit = Overview::kMaxRows}))
      overview.compactions.push_back(std::move(row));
  }
  overview.failures = state.compactions().StandingFailures(Overview::kMaxRows);
  for (const TableName& name : state.files().SuspendedTables()) {
    if (const TableRow* const table = state.catalog().FindTable(name))
      overview.suspended.push_back({name, state.files().CheckNotSuspended(table->id)});
  }
  overview.outside_roots = state.locations().TablesOutside(daemon.warehouse_roots);
  overview.concerns = state.files().TableConcerns();
  overview.replicas = state.replicas().ReplicaLags(now.wall);
  overview.future_commit_time = state.history().FutureCommitTime(now);
  overview.daemon = std::move(daemon);
  return overview;
}

}  // namespace skep::monitor
