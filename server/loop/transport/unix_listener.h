#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <unordered_map>
#include <vector>

#include <absl/base/thread_annotations.h>
#include <absl/status/status.h>
#include <absl/synchronization/mutex.h>

#include "server/loop/peer.h"
#include "storage/fs/unique_fd.h"

namespace skep::loop {

// Accepts connections on Unix sockets and remembers who made them. gRPC's own listener does not
// read the peer's credentials.
//
// A call names its connection only by the descriptor, and may still be queued when that is closed
// and reused. So a descriptor number that has served one user is never handed out for another.
class UnixListener {
 public:
  ~UnixListener() { Stop(); }

  // Before Start. The path must not exist.
  absl::Status Listen(const std::string& path);
  // Calls `adopt` on a thread of its own. It takes ownership of the non-blocking descriptor.
  void Start(std::function<void(int fd)> adopt);
  void Stop();

  // Null if no connection has had this descriptor. Thread-safe.
  std::shared_ptr<const UnixUser> UserOf(int64_t fd) const;

 private:
  void AcceptConnections(const std::function<void(int)>& adopt);
  // Returns the connection's descriptor, or -1 with errno set.
  int Accept(int socket);

  std::vector<fs::UniqueFd> sockets_;
  std::thread thread_;
  mutable absl::Mutex mutex_;
  std::unordered_map<int64_t, std::shared_ptr<const UnixUser>> users_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace skep::loop
