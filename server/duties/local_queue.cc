#include "server/duties/local_queue.h"

#include <limits>
#include <utility>

#include "server/duties/ask.h"
#include "storage/base/status_macros.h"

namespace skep::duties {
namespace {

// A worker that asks for work holds no claim, so one under its name was abandoned (ST-4).
state::WorkerQueue::ClaimResult ReleaseAndClaim(state::State& state,
                                                const state::ClaimCompaction& command,
                                                state::Now now,
                                                state::Unit& unit) {
  const auto is_asking = [&](const std::string& worker) { return worker == command.worker; };
  SKEP_RETURN_IF_ERROR(ReleaseClaims(state, is_asking, now, unit));
  return state.compactions().Claim(command, now, unit);
}

template <class Method, class Command>
auto BindCommand(Method method, const Command& command) {
  return [method, command](state::State& state, state::Now now, state::Unit& unit) {
    return std::invoke(method, state.compactions(), command, now, unit);
  };
}

}  // namespace

absl::Status ReleaseClaims(state::State& state,
                           absl::FunctionRef<bool(const std::string&)> is_gone,
                           state::Now now,
                           state::Unit& unit) {
  const state::ListCompactions working{.states = {CompactionState::kWorking},
                                       .limit = std::numeric_limits<int64_t>::max()};
  for (const CompactionRow& row : state.compactions().List(working)) {
    if (!is_gone(row.worker)) continue;
    SKEP_RETURN_IF_ERROR(
        state.compactions().Finish({.id = row.id,
                                    .claim = row.claim,
                                    .state = CompactionState::kInitiated,
                                    .message = "worker exited without reporting a result"},
                                   now,
                                   unit));
  }
  return absl::OkStatus();
}

void LocalQueue::Claim(const state::ClaimCompaction& command, Claimed done) {
  // The snapshot belongs to the write batch that claimed, so it is read once that is durable.
  auto read_snapshot = [&port = port_, done = std::move(done)](const ClaimResult& claimed) mutable {
    if (!claimed.ok() || !claimed->has_value()) return done(claimed);
    RunDurably<ClaimResult>(
        port,
        [row = (*claimed)->row](
            state::State& state, state::Now now, state::Unit& unit) -> ClaimResult {
          SKEP_ASSIGN_OR_RETURN(auto view,
                                state.compactions().ClaimView(row.id, row.claim, now, unit));
          return std::optional(std::move(view));
        },
        std::move(done));
  };
  RunDurably<ClaimResult>(
      port_,
      [command](auto& state, auto now, auto& unit) {
        return ReleaseAndClaim(state, command, now, unit);
      },
      std::move(read_snapshot));
}

void LocalQueue::Heartbeat(const state::HeartbeatCompaction& command, Done done) {
  RunDurably<absl::Status>(
      port_, BindCommand(&state::Compactions::BeatClaim, command), std::move(done));
}

void LocalQueue::Publish(const state::PublishCompaction& command, Done done) {
  RunDurably<absl::Status>(
      port_, BindCommand(&state::Compactions::Publish, command), std::move(done));
}

void LocalQueue::Fail(const state::FinishCompaction& command, Done done) {
  RunDurably<absl::Status>(
      port_, BindCommand(&state::Compactions::Finish, command), std::move(done));
}

}  // namespace skep::duties
