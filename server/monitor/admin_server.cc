#include "server/monitor/admin_server.h"

#include <algorithm>
#include <utility>

#include "server/duties/blocking_call.h"
#include "server/monitor/metrics.h"
#include "server/monitor/pages/html.h"
#include "server/monitor/pages/status_page.h"
#include "server/monitor/pages/table_page.h"
#include "server/state/compaction/compactions.h"
#include "server/state/trash/trash.h"
#include "storage/base/status_macros.h"

namespace skep::monitor {

absl::StatusOr<std::string> InactivePage(Page page,
                                         const std::string& version,
                                         const std::optional<meta::FailoverStatus>& failover,
                                         Timestamp now) {
  if (!failover) return absl::UnavailableError("shutting down");
  if (page == Page::kLive) return "ok\n";
  if (page == Page::kMetrics) return StandbyMetricsText(version, *failover);
  if (page == Page::kStatus || page == Page::kTable) return StandbyPage(*failover, now);
  return absl::UnavailableError("standby" +
                                (failover->problem.empty() ? "" : ": " + failover->problem));
}

AdminServer::AdminServer(Options options, HttpServer& http, duties::CommandPort& port, Clock& clock)
    : options_(std::move(options)),
      http_(http),
      port_(port),
      clock_(clock),
      executor_("skep-monitor", 2, clock) {
  executor_.Post([this] { Rank(); });
  executor_.PostAt(clock_.MonoNow() + std::chrono::minutes(1), [this] { EndMinute(); });
  http_.SetPages([this](const PageRequest& request) { return Render(request); });
}

AdminServer::~AdminServer() {
  http_.SetPages(nullptr);
  stopping_ = true;
  executor_.Stop();
}

absl::StatusOr<std::string> AdminServer::Render(const PageRequest& request) {
  const Page page = request.page;
  if (page == Page::kLive || page == Page::kReady) {
    SKEP_RETURN_IF_ERROR(CheckServing(page == Page::kReady));
    return "ok\n";
  }
  SKEP_ASSIGN_OR_RETURN(const Overview overview, TakeOverview());
  if (page == Page::kTable) return RenderTable(request, overview);
  SKEP_ASSIGN_OR_RETURN(const Inventory inventory, TakeInventory());
  if (page == Page::kMetrics) return MetricsText(overview, inventory);
  SKEP_ASSIGN_OR_RETURN(const LastHour hour, TakeLastHour());
  const auto read = [](const state::State& state, state::Now) {
    return state.compactions().Newest(std::nullopt, 10);
  };
  SKEP_ASSIGN_OR_RETURN(const auto finished, duties::BlockingRead(port_, read));
  return StatusPage(overview, inventory, hour, finished);
}

absl::StatusOr<std::string> AdminServer::RenderTable(const PageRequest& request,
                                                     const Overview& overview) {
  const auto read = [request](state::State& state, state::Now now, state::Unit&) {
    return ReadTableDetails(state, now, request.table, request.after);
  };
  absl::StatusOr<TableDetails> details = duties::BlockingCall<TableDetails>(port_, read);
  if (absl::IsNotFound(details.status())) {
    const auto search = [text = request.table](const state::State& state, state::Now) {
      return TableSearch(state, text);
    };
    SKEP_ASSIGN_OR_RETURN(const std::string body, duties::BlockingRead(port_, search));
    return Document("Tables", overview.daemon.host, overview.now, body);
  }
  SKEP_RETURN_IF_ERROR(details.status());
  const int64_t trash_bytes = options_.trash.totals().by_table[details->table.id];
  return TablePage(*std::move(details), trash_bytes, overview);
}

absl::StatusOr<Overview> AdminServer::TakeOverview() {
  return duties::BlockingRead(port_,
                              [facts = options_.facts](const state::State& state, state::Now now) {
                                return ReadOverview(state, now, facts());
                              });
}

absl::StatusOr<Inventory> AdminServer::TakeInventory() {
  const auto read = [](const state::State& state, state::Now) {
    return std::pair(state.trash().StoredTables(), state.trash().TrashLimit());
  };
  SKEP_ASSIGN_OR_RETURN(auto known, duties::BlockingRead(port_, read));
  duties::TrashKeeper::Totals trash = options_.trash.totals();
  Inventory inventory{
      .trash_bytes = trash.bytes, .trash_limit = known.second, .ranking = ranking()};
  for (state::StoredTable& table : known.first) {
    if (table.stage != state::StoredTable::Stage::kLive) continue;
    inventory.bytes += table.recorded.bytes;
    const int64_t trash_bytes = trash.by_table[table.id];
    inventory.tables.push_back({std::move(table), trash_bytes});
  }
  std::ranges::stable_sort(inventory.tables, std::greater(), [](const Inventory::Table& table) {
    return table.stored.recorded.bytes + table.trash_bytes;
  });
  return inventory;
}

absl::Status AdminServer::CheckServing(bool ready) {
  const auto read = [facts = options_.facts](const state::State&, state::Now) { return facts(); };
  SKEP_ASSIGN_OR_RETURN(const DaemonFacts facts, duties::BlockingRead(port_, read));
  if (ready && facts.draining) return absl::UnavailableError("shutting down");
  if (ready && facts.store_full)
    return absl::UnavailableError("disk full: rejecting new transactions");
  return absl::OkStatus();
}

void AdminServer::Rank() {
  if (auto ranking = RankPartitions(port_, options_.rules(), stopping_); ranking.ok()) {
    const absl::MutexLock lock(&mutex_);
    ranking_ = *std::move(ranking);
  }
  executor_.PostAt(clock_.MonoNow() + options_.ranking_interval, [this] { Rank(); });
}

Ranking AdminServer::ranking() const {
  const absl::MutexLock lock(&mutex_);
  return ranking_;
}

absl::StatusOr<LastHour> AdminServer::TakeLastHour() {
  const auto note = [hour = last_hour_, facts = options_.facts, most = ranking().most_deltas](
                        const state::State& state, state::Now now) {
    const int64_t deltas = most.empty() ? 0 : most.front().need.facts.delta_count;
    hour->Note(facts().activity.committed, state.Summary(now).lock_waits, deltas);
    return *hour;
  };
  return duties::BlockingRead(port_, note);
}

void AdminServer::EndMinute() {
  executor_.PostAt(clock_.MonoNow() + std::chrono::minutes(1), [this] { EndMinute(); });
  // A loop that does not answer in time still runs both commands later.
  TakeLastHour().IgnoreError();
  duties::BlockingRead(port_, [hour = last_hour_](const state::State&, state::Now) {
    hour->StartMinute();
    return true;
  }).IgnoreError();
}

}  // namespace skep::monitor
