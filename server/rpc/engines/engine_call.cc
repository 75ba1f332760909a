#include "server/rpc/engines/engine_call.h"

#include <absl/synchronization/notification.h>

#include "storage/model/errors.h"

namespace skep::rpc {

absl::Status EngineCall::InLoop(const StateCommand& command) const {
  absl::Status outcome;
  absl::Notification done;
  dependencies.port.Run(
      [&](state::State& state, state::Now now, state::Unit& unit) {
        outcome = dependencies.facts.draining
                      ? MakeError(ErrorReason::kShuttingDown, "the server is shutting down")
                      : command(state, now, unit);
      },
      [&](const absl::Status& stored) {
        if (!stored.ok()) outcome = stored;
        done.Notify();
      });
  done.WaitForNotification();
  return outcome;
}

absl::Status EngineCall::CheckOpen() const {
  return InLoop([this](state::State& state, state::Now now, state::Unit& unit) {
    return state.SnapshotSince(txn, CommitSeq(), now, unit).status();
  });
}

}  // namespace skep::rpc
