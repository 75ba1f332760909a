#pragma once

#include <memory>
#include <string>
#include <vector>

#include "proto/wire/connection.h"
#include "server/state/compaction/worker_queue.h"
#include "storage/model/root_marker.h"

namespace skep::rpc {

// The compaction queue of another skepd, through its WorkerService. Connects and reconnects on
// demand. Each call blocks for at most ten seconds and runs its callback before it returns.
class RemoteQueue final : public state::WorkerQueue {
 public:
  static absl::StatusOr<std::unique_ptr<RemoteQueue>> Connect(const std::string& endpoints);

  void Claim(const state::ClaimCompaction& command, Claimed done) override;
  void Heartbeat(const state::HeartbeatCompaction& command, Done done) override;
  void Spend(CompactionId id, int64_t bytes, Pause done) override;
  void Publish(const state::PublishCompaction& command, Done done) override;
  void Fail(const state::FinishCompaction& command, Done done) override;

  absl::StatusOr<std::vector<std::string>> WarehouseRoots();
  absl::StatusOr<std::vector<RootMarker>> RootMarkers();

 private:
  explicit RemoteQueue(std::shared_ptr<wire::Connection> connection)
      : connection_(std::move(connection)) {}

  const std::shared_ptr<wire::Connection> connection_;
};

}  // namespace skep::rpc
