#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>

#include <absl/base/thread_annotations.h>
#include <absl/status/statusor.h>
#include <absl/synchronization/mutex.h>

namespace httplib {
class Server;
}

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

  // `inactive` answers while no others are set.
  explicit HttpServer(Pages inactive);
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // `listen` is HOST:PORT; port 0 picks a free one. Does nothing the second time.
  absl::Status Start(const std::string& listen);
  // Waits for the requests that are running.
  void SetPages(Pages active) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  void AddRoutes();

  const Pages inactive_;
  absl::Mutex mutex_;
  Pages active_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<httplib::Server> http_;
  std::thread listener_;
};

}  // namespace skep::monitor
