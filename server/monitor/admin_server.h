#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "server/monitor/delta_census.h"
#include "storage/base/thread_executor.h"

namespace httplib {
class Server;
}

namespace skep::monitor {

// Serves /, /metrics, /livez and /readyz over HTTP.
class AdminServer {
 public:
  struct Options {
    std::string listen;  // HOST:PORT; port 0 picks a free one
    std::chrono::milliseconds census_interval{0};
    std::function<DaemonFacts()> facts;  // called on the loop's thread
  };

  // All must outlive the server.
  AdminServer(Options options, duties::CommandPort& port, fs::FileSystem& fs, Clock& clock);
  ~AdminServer();

  // Returns the address that it listens on.
  absl::StatusOr<std::string> Start();

 private:
  void AddRoutes();
  absl::StatusOr<Overview> TakeOverview();
  // Whether the loop answers and, if `ready`, takes new transactions.
  absl::Status CheckHealth(bool ready);
  void RunCensus();

  const Options options_;
  duties::CommandPort& port_;
  Clock& clock_;
  DeltaCensus census_;
  ThreadExecutor executor_;
  std::unique_ptr<httplib::Server> http_;
  std::thread listener_;
};

}  // namespace skep::monitor
