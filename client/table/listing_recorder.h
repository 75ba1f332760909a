#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include <absl/synchronization/mutex.h>

#include "storage/fs/forwarding_file_system.h"

namespace skep::client {

// Lets the search for unread files use the listings that a scan has just made. Thread-safe.
class ListingRecorder final : public fs::ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;

  // From now on, the first List of each directory repeats its last listing.
  void Replay() {
    const absl::MutexLock lock(&mutex_);
    replays_ = true;
  }

  absl::StatusOr<std::vector<fs::DirEntry>> List(const std::string& dir) override {
    {
      const absl::MutexLock lock(&mutex_);
      if (auto known = listings_.extract(dir); known && replays_) return std::move(known.mapped());
    }
    auto listing = ForwardingFileSystem::List(dir);
    const absl::MutexLock lock(&mutex_);
    if (listing.ok() && !replays_) listings_[dir] = *listing;
    return listing;
  }

 private:
  absl::Mutex mutex_;
  bool replays_ ABSL_GUARDED_BY(mutex_) = false;
  std::map<std::string, std::vector<fs::DirEntry>> listings_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace skep::client
