#include "server/monitor/metrics.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <limits>
#include <utility>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include "server/monitor/health.h"
#include "storage/base/text.h"

namespace skep::monitor {
namespace {

double Seconds(std::chrono::duration<double> span) { return span.count(); }

class Families {
 public:
  // Starts a family. By Prometheus's convention, it is a counter if its name ends in "_total".
  Families& Family(const std::string& name, const std::string& help) {
    const auto type =
        name.ends_with("_total") ? prometheus::MetricType::Counter : prometheus::MetricType::Gauge;
    families_.push_back({name, help, type, {}});
    return *this;
  }

  Families& Add(auto value, std::vector<prometheus::ClientMetric::Label> labels = {}) {
    prometheus::ClientMetric& metric = families_.back().metric.emplace_back();
    metric.label = std::move(labels);
    metric.counter.value = metric.gauge.value = static_cast<double>(value);
    return *this;
  }

  // Makes the current family a histogram.
  void AddLatencies(const CallCounts& calls, std::vector<prometheus::ClientMetric::Label> labels) {
    families_.back().type = prometheus::MetricType::Histogram;
    Add(0, std::move(labels));
    auto& histogram = families_.back().metric.back().histogram;
    histogram.sample_sum = Seconds(calls.total_time);
    for (size_t i = 0; i < calls.buckets.size(); ++i) {
      histogram.sample_count += calls.buckets[i];
      const double bound = i < CallCounts::kBoundsMicros.size()
                               ? Seconds(std::chrono::microseconds(CallCounts::kBoundsMicros[i]))
                               : std::numeric_limits<double>::infinity();
      histogram.bucket.push_back({histogram.sample_count, bound});
    }
  }

  std::string Text() const { return prometheus::TextSerializer().Serialize(families_); }

 private:
  std::vector<prometheus::MetricFamily> families_;
};

template <class Key>
int64_t CountOf(const std::map<Key, int64_t>& counts, Key key) {
  return counts.contains(key) ? counts.at(key) : 0;
}

void AddVersion(const std::string& version, Families& out) {
  out.Family("skep_build_info", "The running version.").Add(1, {{"version", version}});
}

void AddFailover(const meta::FailoverStatus& failover, Families& out) {
  out.Family("skep_failover_active", "1 on the active daemon, 0 on a standby.")
      .Add(failover.active);
  out.Family("skep_failover_epoch", "Grows by one with each takeover.").Add(failover.epoch);
  out.Family("skep_failover_peers", "Other daemons that are running.")
      .Add(failover.running_peers());
  out.Family("skep_failover_blocked", "1 on a standby that could not take over.")
      .Add(!failover.problem.empty());
  out.Family("skep_failover_database_unsafe", "1 if PostgreSQL can lose commits.")
      .Add(!failover.risk.empty());
}

void AddServer(const DaemonFacts& daemon, Families& out) {
  AddVersion(daemon.version, out);
  if (daemon.failover) AddFailover(*daemon.failover, out);
  out.Family("skep_store_full", "1 while a full disk keeps new transactions out.")
      .Add(daemon.store_full);
  out.Family("skep_restore_unreviewed", "1 while a restore keeps the initiator and cleaner off.")
      .Add(!daemon.restore_report.empty());
  out.Family("skep_config_reload_failed", "1 if the last reload was rejected.")
      .Add(daemon.reload_failed);
  out.Family("skep_backup_last_success_timestamp_seconds", "Time of the newest backup, or 0.")
      .Add(Seconds(daemon.archive.last_backup.time_since_epoch()));
  out.Family("skep_archive_lag_seconds", "Age of the oldest write batch that is not archived.")
      .Add(Seconds(daemon.archive.lag));
  out.Family("skep_rpc_in_flight", "Unary calls being served.").Add(daemon.calls_in_flight);
  out.Family("skep_store_batches_total", "Write batches sent to the store.")
      .Add(daemon.write_batches, {{"result", "written"}})
      .Add(daemon.failed_write_batches, {{"result", "failed"}});

  out.Family("process_start_time_seconds", "Start time of the process.")
      .Add(Seconds(daemon.start_time.time_since_epoch()));
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  out.Family("process_cpu_seconds_total", "User and system CPU time.")
      .Add(Seconds(std::chrono::seconds(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
                   std::chrono::microseconds(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec)));
  int64_t virtual_pages = 0;
  int64_t resident_pages = 0;
  std::ifstream("/proc/self/statm") >> virtual_pages >> resident_pages;
  out.Family("process_resident_memory_bytes", "Resident memory.")
      .Add(resident_pages * ::sysconf(_SC_PAGESIZE));
}

void AddCalls(const DaemonFacts& daemon, Families& out) {
  out.Family("skep_rpc_calls_total", "Calls and session operations that reached a handler.");
  for (const auto& [method, calls] : daemon.calls) {
    out.Add(calls.succeeded, {{"method", method}, {"code", "OK"}});
    for (const auto& [code, count] : calls.failed)
      out.Add(count, {{"method", method}, {"code", absl::StatusCodeToString(code)}});
  }
  out.Family("skep_rpc_duration_seconds", "Time from the start of the handler to the reply.");
  for (const auto& [method, calls] : daemon.calls) out.AddLatencies(calls, {{"method", method}});
  if (daemon.certificate_expiry) {
    out.Family("skep_tls_certificate_expiry_timestamp_seconds", "When tls.cert_file expires.")
        .Add(Seconds(daemon.certificate_expiry->time_since_epoch()));
  }
}

void AddTransactions(const Overview& overview, Families& out) {
  const Activity& activity = overview.daemon.activity;
  out.Family("skep_txn_open", "Open transactions.").Add(overview.totals.open_txns);
  out.Family("skep_txn_aborted", "Aborted transactions that snapshots still list.")
      .Add(overview.totals.aborted_txns);
  const auto& oldest = overview.totals.oldest_open;
  out.Family("skep_txn_oldest_open_age_seconds", "Age of the oldest open transaction, or 0.")
      .Add(oldest && oldest->open ? Seconds(overview.now - oldest->open->open_time) : 0);
  out.Family("skep_txn_opened_total", "Transactions opened.").Add(activity.opened);
  out.Family("skep_txn_committed_total", "Transactions committed.").Add(activity.committed);
  out.Family("skep_txn_aborts_total", "Transactions aborted.");
  for (int i = 1; i <= static_cast<int>(AbortCause::kCompaction); ++i) {
    const auto cause = static_cast<AbortCause>(i);
    out.Add(CountOf(activity.aborted, cause), {{"reason", std::string(AbortCauseName(cause))}});
  }
  out.Family("skep_write_ids_allocated_total", "Write ids allocated.").Add(activity.write_ids);
  out.Family("skep_locks", "Components of lock requests.")
      .Add(overview.totals.locks_held, {{"state", "acquired"}})
      .Add(overview.totals.locks_waiting, {{"state", "waiting"}});
  out.Family("skep_lock_oldest_wait_seconds", "How long the oldest request has waited, or 0.")
      .Add(overview.waits.empty()
               ? 0
               : Seconds(overview.now - overview.waits.front().lock.request_time));
}

prometheus::ClientMetric::Label StateLabel(const std::string& name, CompactionState state) {
  return {name, AsciiLower(CompactionStateName(state))};
}

void AddCompactions(const Overview& overview, Families& out) {
  using enum CompactionState;
  const Activity& activity = overview.daemon.activity;
  out.Family("skep_compaction_queue_length", "Unfinished compactions.")
      .Add(overview.totals.queued, {StateLabel("state", kInitiated)})
      .Add(overview.totals.working, {StateLabel("state", kWorking)})
      .Add(overview.totals.to_clean, {StateLabel("state", kReadyForCleaning)});
  out.Family("skep_compaction_oldest_age_seconds", "Time in its state of the oldest one, or 0.");
  for (const auto& [state, since] : {std::pair(kInitiated, &CompactionRow::enqueue_time),
                                     std::pair(kWorking, &CompactionRow::start_time),
                                     std::pair(kReadyForCleaning, &CompactionRow::commit_time)}) {
    Timestamp oldest = overview.now;
    for (const CompactionRow& row : overview.compactions) {
      if (state == kInitiated && overview.daemon.pools->Limits(row)) continue;
      if (row.state == state && row.*since != Timestamp()) oldest = std::min(oldest, row.*since);
    }
    out.Add(Seconds(overview.now - oldest), {StateLabel("state", state)});
  }
  out.Family("skep_compaction_finished_total", "Compactions finished.");
  for (const CompactionState result : {kSucceeded, kFailed, kNotInitiated, kRefused, kCancelled})
    out.Add(CountOf(activity.compactions, result), {StateLabel("result", result)});
  out.Family("skep_compaction_bytes_total", "Input bytes of committed compactions.")
      .Add(activity.compacted.copied, {{"method", "copied"}})
      .Add(activity.compacted.rewritten, {{"method", "rewritten"}});
  out.Family("skep_compaction_workers", "Workers that asked for work recently.")
      .Add(overview.totals.active_workers);
}

void AddHealth(const Overview& overview, Families& out) {
  const std::vector<Finding> findings = CheckHealth(overview);
  out.Family("skep_health_findings", "Problems that each health check has found.");
  for (const std::string_view check : HealthCheckNames())
    out.Add(std::ranges::count(findings, check, &Finding::check), {{"check", std::string(check)}});
  out.Family("skep_tables_outside_roots", "Transactional tables outside warehouse.roots.")
      .Add(overview.outside_roots.size());
  out.Family("skep_warehouse_recognized",
             "0 while a root is unmounted, replaced or an older copy.");
  for (const auto& [root, problem, space, listing] : overview.daemon.roots)
    out.Add(problem.ok(), {{"root", Printable(root)}});
  out.Family("skep_warehouse_free_bytes", "Free space on the filesystem of a local root.");
  for (const auto& [root, problem, space, listing] : overview.daemon.roots) {
    if (space) out.Add(space->free_bytes, {{"root", Printable(root)}});
  }
  out.Family("skep_damaged_partitions", "Partitions whose files differ from the recorded ones.")
      .Add(overview.totals.damaged_partitions);
  out.Family("skep_scrub_due_bytes", "Size of the files that the scrub has yet to read.");
  if (overview.daemon.scrub) out.Add(overview.daemon.scrub->due_bytes);
  out.Family("skep_replica_lag_seconds", "Age of the source's snapshot in a replica's last round.");
  for (const auto& [name, lag, is_followed] : overview.replicas)
    out.Add(Seconds(lag), {{"table", name.ToString()}});
}

void AddInventory(const Inventory& inventory, Families& out) {
  constexpr size_t kLargestTables = 20;
  out.Family("skep_warehouse_bytes", "Size of the transactional tables.").Add(inventory.bytes);
  out.Family("skep_trash_bytes", "Size of the trash.").Add(inventory.trash_bytes);
  out.Family("skep_table_bytes", "Size of the largest tables, and of their trash.");
  for (size_t i = 0; i < std::min(inventory.tables.size(), kLargestTables); ++i) {
    const auto& [table, trash_bytes] = inventory.tables[i];
    out.Add(table.recorded.bytes, {{"table", table.name.ToString()}, {"part", "files"}});
    out.Add(trash_bytes, {{"table", table.name.ToString()}, {"part", "trash"}});
  }
  out.Family("skep_partition_deltas", "Delta directories of the partitions with most of them.");
  for (const auto& [table, partition, need] : inventory.ranking.most_deltas) {
    out.Add(need.facts.delta_count,
            {{"table", table.ToString()}, {"partition", Printable(partition)}});
  }
}

}  // namespace

std::string StandbyMetricsText(const std::string& version, const meta::FailoverStatus& failover) {
  Families out;
  AddVersion(version, out);
  AddFailover(failover, out);
  return out.Text();
}

std::string MetricsText(const Overview& overview, const Inventory& inventory) {
  Families out;
  AddServer(overview.daemon, out);
  AddCalls(overview.daemon, out);
  AddTransactions(overview, out);
  AddCompactions(overview, out);
  AddHealth(overview, out);
  out.Family("skep_tables", "Registered tables.").Add(overview.totals.tables);
  AddInventory(inventory, out);
  return out.Text();
}

}  // namespace skep::monitor
