#include "server/monitor/admin_server.h"

#include <utility>

#include "server/duties/blocking_call.h"
#include "server/monitor/metrics.h"
#include "server/monitor/status_page.h"
#include "storage/base/status_macros.h"

namespace skep::monitor {

absl::StatusOr<std::string> InactivePage(Page page,
                                         const std::string& version,
                                         const std::optional<meta::FailoverStatus>& failover) {
  if (!failover) return absl::UnavailableError("shutting down");
  if (page == Page::kLive) return "ok\n";
  if (page == Page::kMetrics) return StandbyMetricsText(version, *failover);
  if (page == Page::kStatus) return StandbyPage(*failover);
  return absl::UnavailableError("standby" +
                                (failover->problem.empty() ? "" : ": " + failover->problem));
}

AdminServer::AdminServer(
    Options options, HttpServer& http, duties::CommandPort& port, fs::FileSystem& fs, Clock& clock)
    : options_(std::move(options)),
      http_(http),
      port_(port),
      clock_(clock),
      census_(port, fs),
      executor_("skep-census", 1, clock) {
  executor_.Post([this] { RunCensus(); });
  http_.SetPages([this](Page page) { return Render(page); });
}

AdminServer::~AdminServer() {
  http_.SetPages(nullptr);
  census_.Cancel();
  executor_.Stop();
}

absl::StatusOr<std::string> AdminServer::Render(Page page) {
  if (page == Page::kLive || page == Page::kReady) {
    SKEP_RETURN_IF_ERROR(CheckHealth(page == Page::kReady));
    return "ok\n";
  }
  SKEP_ASSIGN_OR_RETURN(const Overview overview, TakeOverview());
  return page == Page::kMetrics ? MetricsText(overview) : StatusPage(overview);
}

absl::StatusOr<Overview> AdminServer::TakeOverview() {
  const auto read = [facts = options_.facts](const state::State& state, state::Now now) {
    Overview overview = ReadOverview(state, now);
    overview.daemon = facts();
    overview.tables_outside_roots =
        std::ssize(state.TablesOutside(overview.daemon.warehouse_roots));
    return overview;
  };
  SKEP_ASSIGN_OR_RETURN(Overview overview, duties::BlockingRead(port_, read));
  overview.partitions = census_.Leaders();
  return overview;
}

absl::Status AdminServer::CheckHealth(bool ready) {
  const auto read = [facts = options_.facts](const state::State&, state::Now) { return facts(); };
  SKEP_ASSIGN_OR_RETURN(const DaemonFacts facts, duties::BlockingRead(port_, read));
  if (ready && facts.draining) return absl::UnavailableError("shutting down");
  if (ready && facts.store_full)
    return absl::UnavailableError("disk full: rejecting new transactions");
  return absl::OkStatus();
}

void AdminServer::RunCensus() {
  census_.Pass();
  executor_.PostAt(clock_.MonoNow() + options_.census_interval, [this] { RunCensus(); });
}

}  // namespace skep::monitor
