#include "server/duties/local_queue.h"

#include <limits>
#include <utility>

#include "server/duties/ask.h"
#include "server/duties/groups.h"
#include "server/state/files/files.h"
#include "storage/base/status_macros.h"

namespace skep::duties {
namespace {

using GroupResult = state::WorkerQueue::GroupResult;

// A worker that asks for work holds no claim, so one under its name was abandoned (ST-4).
GroupResult ReleaseAndClaim(state::State& state,
                            const state::ClaimCompaction& command,
                            size_t limit,
                            state::Now now,
                            state::Unit& unit) {
  const auto is_asking = [&](const std::string& worker) { return worker == command.worker; };
  SKEP_RETURN_IF_ERROR(ReleaseClaims(state, is_asking, now, unit));
  std::vector<state::ClaimedCompaction> group;
  while (group.size() < limit) {
    SKEP_ASSIGN_OR_RETURN(auto next, state.compactions().Claim(command, now, unit));
    if (!next) break;
    SKEP_ASSIGN_OR_RETURN(next->files, state.files().RecordOf(next->table.id, next->row.partition));
    if (!FitsInGroup(group.emplace_back(*std::move(next)))) break;
  }
  return group;
}

// Leaves out those that were cancelled since the claim.
GroupResult ReadViews(state::State& state,
                      const std::vector<state::ClaimedCompaction>& claims,
                      state::Now now,
                      state::Unit& unit) {
  std::vector<state::ClaimedCompaction> views;
  absl::Status status;
  for (const state::ClaimedCompaction& one : claims) {
    auto view = state.compactions().ClaimView(one.row.id, one.row.claim, now, unit);
    status.Update(view.status());
    if (view.ok()) views.push_back(*std::move(view));
  }
  if (views.empty()) return status;
  return views;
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
  ClaimUpTo(1, command, [done = std::move(done)](GroupResult group) mutable {
    if (!group.ok()) return done(group.status());
    done(group->empty() ? std::nullopt : std::optional(std::move(group->front())));
  });
}

void LocalQueue::ClaimGroup(const state::ClaimCompaction& command, ClaimedGroup done) {
  ClaimUpTo(kMaxGroupSize, command, std::move(done));
}

void LocalQueue::ClaimUpTo(size_t limit, const state::ClaimCompaction& command, ClaimedGroup done) {
  // A snapshot belongs to the write batch that claimed, so it is read once that is durable.
  auto read_snapshots = [&port = port_, done = std::move(done)](GroupResult claims) mutable {
    if (!claims.ok() || claims->empty()) return done(std::move(claims));
    RunDurably<GroupResult>(
        port,
        [claims = *std::move(claims)](auto& state, auto now, auto& unit) {
          return ReadViews(state, claims, now, unit);
        },
        std::move(done));
  };
  RunDurably<GroupResult>(
      port_,
      [command, limit](auto& state, auto now, auto& unit) {
        return ReleaseAndClaim(state, command, limit, now, unit);
      },
      std::move(read_snapshots));
}

void LocalQueue::Heartbeat(const state::HeartbeatCompaction& command, Done done) {
  RunDurably<absl::Status>(
      port_, BindCommand(&state::Compactions::BeatClaim, command), std::move(done));
}

void LocalQueue::Spend(CompactionId id, int64_t bytes, Pause done) {
  RunDurably<absl::StatusOr<std::chrono::milliseconds>>(
      port_,
      [=](auto& state, auto now, auto&) { return state.compactions().Spend(id, bytes, now); },
      std::move(done));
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
