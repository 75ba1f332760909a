#include "server/monitor/status_page.h"

#include <absl/strings/str_replace.h>
#include <absl/time/time.h>
#include <fmt/format.h>

#include "storage/base/text.h"

namespace skep::monitor {
namespace {

constexpr std::string_view kHead = R"(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<meta http-equiv="refresh" content="30"><title>Skep</title><style>
:root { color-scheme: light dark; font: 15px/1.4 system-ui, sans-serif }
body { max-width: 80em; margin: 1em auto; padding: 0 1em }
h2 { font-size: 1.15em; margin: 1.6em 0 .4em }
section { overflow-x: auto }
table { border-collapse: collapse; width: 100% }
th, td { text-align: left; vertical-align: top; padding: .3em 1.2em .3em 0; border-bottom: 1px solid #8884 }
[role=alert] { border-left: .3em solid #d33; padding: .5em 1em; background: #d332 }
</style></head><body><h1>Skep</h1>
)";

using Rows = std::vector<std::vector<std::string>>;

std::string Escape(std::string_view text) {
  return absl::StrReplaceAll(Printable(text),
                             {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}});
}

// Escapes all cells.
std::string Section(std::string_view title,
                    const std::vector<std::string>& columns,
                    const Rows& rows) {
  std::string html = fmt::format("<section><h2>{}</h2>", title);
  if (rows.empty()) return html + "<p>None.</p></section>\n";
  html += "<table><tr><th>" + JoinText(columns, "</th><th>") + "</th></tr>\n";
  for (const std::vector<std::string>& row : rows) {
    html += "<tr>";
    for (const std::string& cell : row) html += "<td>" + Escape(cell) + "</td>";
    html += "</tr>\n";
  }
  return html + "</table></section>\n";
}

std::string Age(const Overview& overview, Timestamp since) {
  const int64_t seconds = std::chrono::floor<std::chrono::seconds>(overview.now - since).count();
  return seconds <= 0 ? "0s" : absl::FormatDuration(absl::Seconds(seconds));
}

std::string Owner(const auto& lock) {
  return (lock.txn.is_none() ? "lock " + lock.lock.ToString()
                             : "transaction " + lock.txn.ToString()) +
         " (" + lock.user + ")";
}

std::string Summary(const Overview& overview) {
  const DaemonFacts& daemon = overview.daemon;
  std::string html = fmt::format(
      "<p>Version {}, up for {}. Tables: {}. Open transactions: {}. Queued compactions: {}. Last "
      "backup: {}. <a href=\"metrics\">Metrics</a></p>\n",
      Escape(daemon.version),
      Age(overview, daemon.start_time),
      overview.totals.tables,
      overview.totals.open_txns,
      overview.totals.queued,
      daemon.archive.last_backup == Timestamp()
          ? "never"
          : Age(overview, daemon.archive.last_backup) + " ago");
  if (daemon.failover) {
    html += fmt::format("<p>{} is the active daemon. Standbys: {}.</p>\n",
                        Escape(daemon.failover->name),
                        daemon.failover->running_peers());
  }
  if (daemon.store_full) {
    html +=
        "<p role=\"alert\">Disk full: rejecting new transactions; commits and aborts "
        "continue.</p>\n";
  }
  if (daemon.restore_unreviewed) {
    html +=
        "<p role=\"alert\">Automatic compaction and cleaning are off after a restore. Run "
        "<code>skepctl doctor</code>.</p>\n";
  }
  return html;
}

std::string Waits(const Overview& overview) {
  Rows rows;
  for (const auto& [lock, chain] : overview.waits) {
    std::vector<std::string> steps;
    steps.reserve(chain.size());
    for (const state::Blocker& blocker : chain) {
      steps.push_back(fmt::format("{} {} {} on {}",
                                  Owner(blocker),
                                  blocker.state == LockState::kWaiting ? "is queued for" : "holds",
                                  LockKindName(blocker.kind),
                                  blocker.resource.ToString()));
    }
    rows.push_back({lock.lock.ToString(),
                    Owner(lock),
                    fmt::format("{} on {}", LockKindName(lock.kind), lock.resource.ToString()),
                    Age(overview, lock.request_time),
                    JoinText(steps, " → ")});
  }
  return Section("Waiting locks", {"Lock", "Owner", "Wants", "Waiting", "Behind"}, rows);
}

std::string Transactions(const Overview& overview) {
  Rows rows;
  for (const state::TxnInfo& txn : overview.transactions) {
    if (!txn.open) continue;
    rows.push_back({txn.id.ToString(),
                    Age(overview, txn.open->open_time),
                    txn.open->user,
                    txn.open->host,
                    txn.open->agent,
                    JoinText(txn.tables, ", ", &TableName::ToString)});
  }
  return Section(
      "Oldest open transactions", {"Id", "Age", "User", "Host", "Agent", "Writes to"}, rows);
}

std::string Compactions(const Overview& overview) {
  Rows rows;
  rows.reserve(overview.compactions.size());
  for (const CompactionRow& row : overview.compactions) {
    rows.push_back({row.id.ToString(),
                    ObjectName(row.name, row.partition),
                    AsciiLower(CompactionTypeName(row.type)),
                    absl::StrReplaceAll(AsciiLower(CompactionStateName(row.state)), {{"_", " "}}),
                    Age(overview, row.enqueue_time),
                    row.worker,
                    row.error});
  }
  return Section("Unfinished and failed compactions",
                 {"Id", "Table", "Type", "State", "Age", "Worker", "Error"},
                 rows);
}

}  // namespace

std::string StandbyPage(const meta::FailoverStatus& failover) {
  const std::string alert =
      "<p role=\"alert\">It cannot take over: " + Escape(failover.problem) + "</p>\n";
  return fmt::format(
      "{}<p>{} is a standby. The lease was last taken by {}.</p>\n{}</body></html>\n",
      kHead,
      Escape(failover.name),
      Escape(failover.holder),
      failover.problem.empty() ? "" : alert);
}

std::string StatusPage(const Overview& overview) {
  Rows partitions;
  partitions.reserve(overview.partitions.size());
  for (const auto& [table, partition, deltas] : overview.partitions)
    partitions.push_back({table.ToString(), partition, std::to_string(deltas)});
  return std::string(kHead) + Summary(overview) + Waits(overview) + Transactions(overview) +
         Compactions(overview) +
         Section("Partitions with most deltas", {"Table", "Partition", "Deltas"}, partitions) +
         "</body></html>\n";
}

}  // namespace skep::monitor
