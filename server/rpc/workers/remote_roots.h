#pragma once

#include <string>
#include <vector>

#include <absl/base/thread_annotations.h>
#include <absl/synchronization/mutex.h>

#include "server/rpc/workers/remote_queue.h"
#include "storage/base/clock.h"
#include "storage/fs/checked_file_system.h"

namespace skep::rpc {

// Keeps `skepd worker` from writing where its host has mounted something else than the server's
// warehouse. Thread-safe. The references must outlive it.
class RemoteRoots {
 public:
  RemoteRoots(RemoteQueue& server, fs::FileSystem& fs, const Clock& clock)
      : server_(server), fs_(fs), clock_(clock) {}

  // For fs::CheckedFileSystem.
  absl::Status Check(const std::string& path, fs::PathUse use);

 private:
  // Asks the server once a minute, or now. Keeps its last answer while it is down.
  RootMarker MarkerOf(const std::string& path, bool ask);

  RemoteQueue& server_;
  fs::FileSystem& fs_;
  const Clock& clock_;
  absl::Mutex mutex_;
  std::vector<RootMarker> markers_ ABSL_GUARDED_BY(mutex_);
  MonoTime next_question_ ABSL_GUARDED_BY(mutex_){};
};

}  // namespace skep::rpc
