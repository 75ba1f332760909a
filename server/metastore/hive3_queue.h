#pragma once

#include <map>
#include <optional>
#include <string>

#include "server/metastore/claim_steps.h"
#include "server/metastore/queue_table.h"
#include "server/state/compaction/worker_queue.h"
#include "storage/base/thread_executor.h"

namespace skep::metastore {

// A Hive 3.1 metastore's compaction queue, for one worker, which must merge with MergeForHive3.
// Requests are taken and finished by SQL; all else goes through Thrift. Calls run in order on a
// thread of their own.
//
// Each attempt has a transaction that writes nothing. It holds the lock, names the temporary
// directory, and shows other workers that this one is alive.
class Hive3Queue final : public state::WorkerQueue {
 public:
  // `clock`, `fs` and `pools` must outlive the queue. `host` is shown with its transactions.
  Hive3Queue(const hive::ConnectionOptions& connection,
             const DatabaseOptions& database,
             const std::string& host,
             Clock& clock,
             fs::FileSystem& fs,
             state::Pools& pools);

  // Requests that Skep cannot run are failed here, and never reach the worker.
  void Claim(const state::ClaimCompaction& command, Claimed done) override;
  void Heartbeat(const state::HeartbeatCompaction& command, Done done) override;
  void Spend(CompactionId id, int64_t bytes, Pause done) override;
  void Publish(const state::PublishCompaction& command, Done done) override;
  void Fail(const state::FinishCompaction& command, Done done) override;

  // Renews the claim now, and blocks until that is done. UNAVAILABLE comes only after a pause, so
  // the caller may try again at once.
  absl::Status Confirm();

 private:
  ClaimResult ClaimNext();
  absl::Status CheckSameMetastore(const QueueRow& row);
  absl::Status Recover();
  absl::Status ReleaseLost(const QueueRow& row);
  ClaimResult Attempt(const QueueRow& waiting);
  ClaimResult Prepare();
  absl::Status CheckHeld(CompactionId id) const;
  absl::Status Renew();
  absl::Status HandOver(WriteId highest);
  absl::Status EndAttempt(const absl::Status& change);

  Clock& clock_;
  fs::FileSystem& fs_;
  state::Pools& pools_;
  hive::MetastoreClient client_;
  QueueTable table_;
  hive::OpenTxnRequest owner_;  // its agent is the worker's name
  MetastoreConfig config_;
  bool same_metastore_ = false;
  MonoTime next_recovery_{};
  MonoTime next_heartbeat_{};
  MonoTime next_listing_{};               // by Spend
  std::map<TableName, MonoTime> locked_;  // tables whose requests are passed over until then
  std::optional<QueueRow> held_;
  bool handover_sent_ = false;
  ThreadExecutor executor_;  // last: its tasks use the other members
};

}  // namespace skep::metastore
