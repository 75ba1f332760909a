#pragma once

#include <string>

#include <absl/functional/function_ref.h>

#include "server/duties/command_port.h"
#include "server/state/compaction/worker_queue.h"

namespace skep::duties {

// Queues the compactions of the workers with these names again, without waiting for their leases.
absl::Status ReleaseClaims(state::State& state,
                           absl::FunctionRef<bool(const std::string&)> is_gone,
                           state::Now now,
                           state::Unit& unit);

// The compaction queue of this process. `port` must outlive the queue and its pending calls.
class LocalQueue final : public state::WorkerQueue {
 public:
  explicit LocalQueue(CommandPort& port) : port_(port) {}

  void Claim(const state::ClaimCompaction& command, Claimed done) override;
  void ClaimGroup(const state::ClaimCompaction& command, ClaimedGroup done) override;
  void Heartbeat(const state::HeartbeatCompaction& command, Done done) override;
  void Spend(CompactionId id, int64_t bytes, Pause done) override;
  void Publish(const state::PublishCompaction& command, Done done) override;
  void Fail(const state::FinishCompaction& command, Done done) override;

 private:
  void ClaimUpTo(size_t limit, const state::ClaimCompaction& command, ClaimedGroup done);

  CommandPort& port_;
};

}  // namespace skep::duties
