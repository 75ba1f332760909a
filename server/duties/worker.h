#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "server/duties/pacer.h"
#include "server/state/compaction/worker_queue.h"
#include "storage/compact/job.h"
#include "storage/fs/file_system.h"

namespace skep::duties {

// The job for a claim, without callbacks.
compact::CompactionRequest JobOf(fs::FileSystem& fs, const state::ClaimedCompaction& claimed);

// Works off the compaction queue, one entry after another: claims it, merges while heartbeating,
// and publishes. Otherwise it reports REFUSED (nothing to do, or unsupported), FAILED, or
// INITIATED when it is told to stop, so that another worker can take the entry.
//
// Small compactions are claimed as a group (groups.h), and each succeeds or fails by itself:
//
//   merge all ─▶ sync ─▶ install all ─▶ sync ─▶ report all
//
// The job blocks its executor for as long as it runs: give each worker one with a thread of its
// own. Start, Wake, Stop and status are thread-safe; Stop reports once the job has ended and the
// claim is given back.
class Worker {
 public:
  struct Options {
    std::string name = "worker";             // in compactions: "host-1"
    std::chrono::milliseconds rest{10'800};  // without work; the queue wakes it sooner
    std::chrono::milliseconds beat{10'000};  // between renewals of the claim
    std::chrono::milliseconds retry{1'000};  // of a publication that the loop could not take
    int publish_attempts = 10;
    std::string pool;                             // empty: the default pool
    int threads = 1;                              // per compaction or group; 0: one per core
    std::optional<int64_t> min_checkpoint_bytes;  // unset: no compaction is resumed
    // For tests that kill or fail at a step of the job (compact::kStep…), and after "published".
    std::function<void(std::string_view)> at_step;
    // Does the work of one compaction; another one for the simulation, whose files are its own.
    std::function<absl::StatusOr<compact::CompactionResult>(fs::FileSystem&,
                                                            const compact::CompactionRequest&)>
        merge = compact::RunCompaction;
  };

  // All must outlive the worker.
  Worker(Options options,
         state::WorkerQueue& queue,
         Executor& executor,
         Clock& clock,
         fs::FileSystem& fs);
  ~Worker();

  void Start() { pacer_.Start(); }
  void Wake() { pacer_.Wake(); }
  void Stop(Executor::Task stopped) { pacer_.Stop(std::move(stopped)); }
  Pacer::Status status() const { return pacer_.status(); }

 private:
  class Attempt;

  void Pass(Pacer::Finished finished);
  void Work(std::vector<state::ClaimedCompaction> claims);
  void MergeAndInstall();
  void Reported(PassResult result);

  const Options options_;
  state::WorkerQueue& queue_;
  Executor& executor_;
  Clock& clock_;
  fs::FileSystem& fs_;

  // Of the running pass.
  Pacer::Finished finished_;
  PassResult result_;
  std::vector<std::unique_ptr<Attempt>> attempts_;
  size_t unreported_ = 0;
  std::vector<state::ClaimedCompaction> large_;  // the claim that runs alone after the others

  Pacer pacer_;  // last: it calls the others
};

}  // namespace skep::duties
