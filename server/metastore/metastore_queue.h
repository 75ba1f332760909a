#pragma once

#include <optional>
#include <string>

#include "client/hive/metastore_client.h"
#include "server/metastore/claim_steps.h"
#include "server/state/compaction/worker_queue.h"
#include "storage/base/thread_executor.h"
#include "storage/fs/file_system.h"

namespace skep::metastore {

// The compaction queue of Hive 4 or CDP, for one worker. Calls run in order on their own thread.
class MetastoreQueue final : public state::WorkerQueue {
 public:
  // `clock`, `fs` and `pools` must outlive the queue. `host` is shown with its transactions.
  MetastoreQueue(const hive::ConnectionOptions& connection,
                 std::string host,
                 Clock& clock,
                 fs::FileSystem& fs,
                 state::Pools& pools);

  // Requests that Skep cannot run are refused or failed here, and never reach the worker.
  void Claim(const state::ClaimCompaction& command, Claimed done) override;
  // May be called often: it asks the metastore only as often as its transaction timeout requires.
  void Heartbeat(const state::HeartbeatCompaction& command, Done done) override;
  void Spend(CompactionId id, int64_t bytes, Pause done) override;
  void Publish(const state::PublishCompaction& command, Done done) override;
  void Fail(const state::FinishCompaction& command, Done done) override;

 private:
  // The claimed entry.
  struct Held {
    hive::CompactionInfoStruct info;
    TxnId txn;  // none until it is opened
    MonoTime next_heartbeat{};
    bool mark_sent = false;  // mark_compacted may have taken effect
    bool marked = false;
    bool aborted = false;  // the commit found the transaction aborted
  };

  ClaimResult ClaimNext(const state::ClaimCompaction& command);
  ClaimResult ClaimFirstRunnable(const hive::FindNextCompactRequest& request);
  absl::Status GiveUp(const absl::Status& why);  // the request that is held
  int64_t FindManualRequest();
  absl::StatusOr<bool> HeldCanWait();
  absl::Status Recover();
  ClaimResult Prepare();
  absl::Status OpenAndLock();
  absl::Status CheckHeld(CompactionId id) const;
  absl::Status Renew();
  absl::Status MarkCompacted(WriteId highest);
  absl::Status Commit(WriteId highest);
  absl::Status Finish(CompactionState state, const std::string& message, bool nothing_to_do);

  const std::string host_;
  Clock& clock_;
  fs::FileSystem& fs_;
  state::Pools& pools_;
  hive::MetastoreClient client_;
  std::string worker_;
  std::string pool_;  // canonical
  MonoTime next_listing_{};
  MetastoreConfig config_;
  std::string checked_version_;  // of a CDP that was found fit for a worker
  MonoTime next_recovery_{};
  std::optional<Held> held_;
  ThreadExecutor executor_;  // last: its tasks use the other members
};

}  // namespace skep::metastore
