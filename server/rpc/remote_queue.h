#pragma once

#include <memory>
#include <string>
#include <vector>

#include "server/state/compaction/worker_queue.h"
#include "storage/model/credentials.h"

namespace grpc {
class Channel;
}  // namespace grpc

namespace skep::rpc {

// The compaction queue of another skepd, through its WorkerService. Connects and reconnects on
// demand. Each call blocks for at most ten seconds and runs its callback before it returns.
class RemoteQueue final : public state::WorkerQueue {
 public:
  // `credentials` come from wire::ResolveCredentials.
  RemoteQueue(const std::string& endpoint, const Credentials& credentials);

  void Claim(const state::ClaimCompaction& command, Claimed done) override;
  void Heartbeat(const state::HeartbeatCompaction& command, Done done) override;
  void Publish(const state::PublishCompaction& command, Done done) override;
  void Fail(const state::FinishCompaction& command, Done done) override;

  absl::StatusOr<std::vector<std::string>> WarehouseRoots();

 private:
  const std::shared_ptr<grpc::Channel> channel_;
};

}  // namespace skep::rpc
