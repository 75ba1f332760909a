#pragma once

#include <optional>
#include <utility>
#include <vector>

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include "server/state/commands.h"
#include "server/state/compaction/compactions.h"

namespace skep::state {

// The compaction queue as a worker sees it, in this process or over the network.
//
// Implementations are thread-safe. Each callback runs exactly once, on any thread, and must not
// block. kOperationNotAllowed and kNoSuchCompaction mean that the claim is lost. After any other
// error the outcome is unknown and the call may be retried.
class WorkerQueue {
 public:
  using ClaimResult = absl::StatusOr<std::optional<ClaimedCompaction>>;  // nullopt: no work
  using Claimed = absl::AnyInvocable<void(ClaimResult)>;
  using GroupResult = absl::StatusOr<std::vector<ClaimedCompaction>>;  // empty: no work
  using ClaimedGroup = absl::AnyInvocable<void(GroupResult)>;
  using Done = absl::AnyInvocable<void(absl::Status)>;
  using Pause = absl::AnyInvocable<void(absl::StatusOr<std::chrono::milliseconds>)>;

  virtual ~WorkerQueue() = default;

  // First releases any claim that a previous process still holds under the same worker name.
  virtual void Claim(const ClaimCompaction& command, Claimed done) = 0;
  // The same, but a queue may give several at once if all except the last are small and local.
  virtual void ClaimGroup(const ClaimCompaction& command, ClaimedGroup done) {
    Claim(command, [done = std::move(done)](ClaimResult claimed) mutable {
      if (!claimed.ok()) return done(claimed.status());
      std::vector<ClaimedCompaction> group;
      if (claimed->has_value()) group.push_back(**std::move(claimed));
      done(std::move(group));
    });
  }
  virtual void Heartbeat(const HeartbeatCompaction& command, Done done) = 0;
  // For a claim with a budget: charges it, and answers how long to pause.
  virtual void Spend(CompactionId id, int64_t bytes, Pause done) = 0;
  virtual void Publish(const PublishCompaction& command, Done done) = 0;
  virtual void Fail(const FinishCompaction& command, Done done) = 0;
};

}  // namespace skep::state
