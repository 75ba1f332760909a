#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "server/duties/trash/trash_keeper.h"
#include "server/monitor/http_server.h"
#include "server/monitor/inventory.h"
#include "server/monitor/last_hour.h"
#include "server/monitor/overview.h"
#include "storage/base/thread_executor.h"

namespace skep::monitor {

// The pages of a standby, or of a daemon that has stopped serving its local store.
absl::StatusOr<std::string> InactivePage(Page page,
                                         const std::string& version,
                                         const std::optional<meta::FailoverStatus>& failover,
                                         Timestamp now);

// Supplies the pages of a daemon that is serving, for as long as it lives.
class AdminServer {
 public:
  struct Options {
    std::chrono::milliseconds ranking_interval{0};
    std::function<DaemonFacts()> facts;  // called on the loop's thread
    const duties::TrashKeeper& trash;
    std::function<duties::InitiatorRules()> rules;
  };

  // All must outlive the server.
  AdminServer(Options options, HttpServer& http, duties::CommandPort& port, Clock& clock);
  ~AdminServer();

 private:
  absl::StatusOr<std::string> Render(const PageRequest& request);
  // The page of the table that is named, or else a list of those whose names are like it.
  absl::StatusOr<std::string> RenderTable(const PageRequest& request, const Overview& overview);
  absl::StatusOr<Overview> TakeOverview();
  absl::StatusOr<Inventory> TakeInventory();
  // Whether the loop answers and, if `ready`, takes new transactions.
  absl::Status CheckServing(bool ready);
  void Rank();
  Ranking ranking() const;
  absl::StatusOr<LastHour> TakeLastHour();  // brings it up to date
  void EndMinute();

  const Options options_;
  HttpServer& http_;
  duties::CommandPort& port_;
  Clock& clock_;
  std::atomic<bool> stopping_ = false;
  mutable absl::Mutex mutex_;
  Ranking ranking_ ABSL_GUARDED_BY(mutex_);
  // Used on the loop's thread. Sharers: commands, which can outlive the server.
  const std::shared_ptr<LastHour> last_hour_ = std::make_shared<LastHour>();
  ThreadExecutor executor_;  // two threads, so that a long ranking holds up no minute
};

}  // namespace skep::monitor
