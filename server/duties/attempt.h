#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "server/duties/claim_watch.h"
#include "server/duties/worker.h"
#include "storage/fs/posix/sync_group.h"

namespace skep::duties {

// A worker's attempt at one compaction, from its claim to the report of its outcome. Used in this
// order: Merge, Install, Report. Thread-compatible, except that KeepClaim is thread-safe.
class Worker::Attempt {
 public:
  // Alone, Merge also installs the output, and Install has nothing to do.
  Attempt(Worker& worker, state::ClaimedCompaction claimed, bool alone);

  // Both leave their syncs to `syncs`, which may be null.
  void Merge(fs::SyncGroup* syncs);
  void Install(fs::SyncGroup* syncs);
  // Takes the outcome of the group's sync, after each of those two.
  void NoteSync(const absl::Status& status);
  void KeepClaim() { watch_->Beat({}).IgnoreError(); }  // the job finds out if it is lost
  // Publishes, or ends the claim otherwise. Runs on the worker's executor, as does `finished`,
  // which may destroy this.
  void Report(Pacer::Finished finished);

 private:
  absl::Status Progress(const CompactionBytes& bytes);
  // Once at least `least` bytes are unpaid, charges the budget and pauses. Thread-safe.
  void Spend(int64_t bytes, int64_t least);
  absl::Status VerifyFiles(fs::FileSystem& fs);
  void BlameContents(const absl::Status& error);
  void PreparePublication();
  void Publish(int attempt);
  void Published(const absl::Status& status, int attempt);
  void WaitForWriters(const absl::Status& why, int attempt);
  void GiveUp(CompactionState state, const std::string& message, bool nothing_to_do = false);
  void Finish(absl::Status status, PassResult::Next next);

  Worker& worker_;
  const Options& options_ = worker_.options_;
  state::WorkerQueue& queue_ = worker_.queue_;
  Clock& clock_ = worker_.clock_;
  fs::FileSystem& fs_ = worker_.fs_;

  const state::ClaimedCompaction claimed_;
  const CompactionRow& row_ = claimed_.row;
  const std::shared_ptr<ClaimWatch> watch_;
  const MonoTime began_ = clock_.MonoNow();
  MonoTime merged_;
  compact::CompactionRequest request_;
  absl::StatusOr<compact::CompactionResult> result_;
  CompactionBytes bytes_;     // as last reported
  absl::Status refusal_;      // why the job must not go on
  bool damaged_ = false;      // the directory differs from the claim's record
  std::string damaged_file_;  // an input whose contents are wrong
  std::atomic<int64_t> unpaid_ = 0;
  state::PublishCompaction publication_;
  std::vector<std::string> unpublished_;  // paths that are invisible until the publication
  Pacer::Finished finished_;
};

}  // namespace skep::duties
