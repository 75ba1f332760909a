#include "server/engine/engine_call.h"

#include <cstdint>
#include <set>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::rpc {

absl::Status EngineCall::InLoop(const StateCommand& command) const {
  return dependencies.port.RunAndWait([&](state::State& state, state::Now now, state::Unit& unit) {
    return dependencies.facts.draining
               ? MakeError(ErrorReason::kShuttingDown, "the server is shutting down")
               : command(state, now, unit);
  });
}

absl::Status EngineCall::CheckOpen() const {
  return InLoop([this](state::State& state, state::Now now, state::Unit& unit) {
    return state.SnapshotSince(txn, CommitSeq(), now, unit).status();
  });
}

absl::Status EngineCall::CheckNotStale(LockKind least,
                                       state::State& state,
                                       state::Now now,
                                       state::Unit& unit) const {
  state::ListLocks own;
  own.resource = LockResource{table.database, table.table, ""};
  own.txn = txn;
  own.limit = INT64_MAX;
  std::set<LockId> seen;
  for (const LockRow& row : state.Locks(own)) {
    if (row.kind < least || !seen.insert(row.lock).second) continue;
    SKEP_ASSIGN_OR_RETURN(const state::LockAnswer answer, state.ExplainLock(row.lock, now));
    if (!answer.snapshot_stale) continue;
    state.AbortOne(txn, AbortCause::kConflict, now, unit).IgnoreError();
    return MakeError(
        ErrorReason::kWriteConflict,
        fmt::format("{0} changed between the snapshot of transaction {1} and its lock; {1} is "
                    "aborted, run it again and refresh the snapshot if the grant calls it stale",
                    table.ToString(),
                    txn.value()),
        {{"txnId", txn.ToString()}, {"table", table.ToString()}, {"partition", ""}});
  }
  return absl::OkStatus();
}

}  // namespace skep::rpc
