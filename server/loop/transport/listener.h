#pragma once

#include <functional>
#include <string>
#include <thread>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/fs/unique_fd.h"

namespace skep::loop {

// Accepts connections on Unix sockets and TCP ports. The listeners of the libraries do not tell who
// has connected.
class Listener {
 public:
  ~Listener() { Stop(); }

  // Before Start. Takes "unix:PATH", which must not exist, or "HOST:PORT". Returns it with the port
  // that was chosen for 0. Errors: kOperationNotAllowed, naming `setting`.
  absl::StatusOr<std::string> Listen(const std::string& endpoint, const std::string& setting);
  // Calls `adopt` on a thread of its own, with each connection's non-blocking descriptor.
  void Start(std::function<void(fs::UniqueFd)> adopt);
  // Also removes the Unix sockets.
  void Stop();

 private:
  void AcceptConnections(const std::function<void(fs::UniqueFd)>& adopt);

  std::vector<fs::UniqueFd> sockets_;
  std::vector<std::string> paths_;
  std::thread thread_;
};

}  // namespace skep::loop
