#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include <absl/base/thread_annotations.h>
#include <absl/functional/any_invocable.h>
#include <absl/synchronization/mutex.h>

#include "storage/base/executor.h"
#include "storage/fs/file_system.h"

namespace skep::duties {

// Lists many directories of a table at once. Each request has one listing under way at all times,
// and all requests together have at most kSharedListings more, so a large one cannot take every
// thread from a small one. Thread-safe.
class ParallelLister {
 public:
  static constexpr int kListingsPerRequest = 40;
  static constexpr int kSharedListings = 52;
  static constexpr int kThreads = 64;  // what the executor should have

  // Gets a partition's name and entries. Calls do not overlap.
  using Visit = absl::AnyInvocable<void(const std::string&, const std::vector<fs::DirEntry>&)>;
  using Done = absl::AnyInvocable<void(absl::Status)>;

  // Both must outlive the lister, which must outlive the executor's tasks.
  ParallelLister(Executor& executor, fs::FileSystem& fs) : executor_(executor), fs_(fs) {}

  // `partitions` are directories below `location`; the empty name is `location` itself, and the
  // only one that must exist. `done` runs on the executor, with the first error. A refused read
  // does not stop the other listings, and any other error takes its place. Once `stop` is set,
  // the error is CANCELLED.
  void List(std::string location,
            std::vector<std::string> partitions,
            std::shared_ptr<const std::atomic<bool>> stop,
            Visit visit,
            Done done);

 private:
  struct Request;
  void ListNext(const std::shared_ptr<Request>& request) ABSL_LOCKS_EXCLUDED(mutex_);

  Executor& executor_;
  fs::FileSystem& fs_;
  absl::Mutex mutex_;  // also guards the requests
  int shared_listings_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace skep::duties
