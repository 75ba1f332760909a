#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <absl/base/thread_annotations.h>
#include <absl/status/statusor.h>
#include <absl/synchronization/mutex.h>

#include "server/loop/peer.h"
#include "server/loop/transport/listener.h"
#include "storage/base/clock.h"
#include "storage/base/thread_executor.h"

namespace skep::monitor {

enum class Page { kStatus, kTable, kMetrics, kLive, kReady };

struct PageRequest {
  Page page;
  std::string table;  // for kTable, as is the last partition that is left out
  std::string after;
};

// Serves /, /table, /metrics, /livez and /readyz. It stays up while the daemon changes its role.
class HttpServer {
 public:
  // Returns the body, or the reason for status 404 or 503. Called on several threads.
  using Pages = std::function<absl::StatusOr<std::string>(const PageRequest&)>;

  // Whether the peer may see more than /livez and /readyz. Called on several threads.
  using Check = std::function<absl::Status(const loop::Peer&)>;

  // `inactive` answers while no others are set.
  explicit HttpServer(Pages inactive) : inactive_(std::move(inactive)) {}

  // Before Start, and at any time after it.
  void SetCheck(Check check) ABSL_LOCKS_EXCLUDED(mutex_);
  // `listen` is HOST:PORT; port 0 picks a free one. Does nothing the second time.
  absl::Status Start(const std::string& listen);
  // Waits for the requests that are running.
  void SetPages(Pages active) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  void Serve(const fs::UniqueFd& connection);
  // Returns the body, and sets its media type.
  absl::StatusOr<std::string> Render(const loop::Peer& peer,
                                     const std::string& host,
                                     std::string_view url,
                                     const char** type);

  const Pages inactive_;
  bool is_local_ = false;  // it listens on loopback
  absl::Mutex mutex_;
  Pages active_ ABSL_GUARDED_BY(mutex_);
  Check check_ ABSL_GUARDED_BY(mutex_);
  SystemClock clock_;
  std::optional<ThreadExecutor> threads_;
  loop::Listener listener_;
};

}  // namespace skep::monitor
