#pragma once

#include <optional>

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
  using Done = absl::AnyInvocable<void(absl::Status)>;

  virtual ~WorkerQueue() = default;

  // First releases any claim that a previous process still holds under the same worker name.
  virtual void Claim(const ClaimCompaction& command, Claimed done) = 0;
  virtual void Heartbeat(const HeartbeatCompaction& command, Done done) = 0;
  virtual void Publish(const PublishCompaction& command, Done done) = 0;
  virtual void Fail(const FinishCompaction& command, Done done) = 0;
};

}  // namespace skep::state
