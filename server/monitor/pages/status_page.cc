#include "server/monitor/pages/status_page.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "server/monitor/pages/findings.h"
#include "server/monitor/pages/html.h"
#include "storage/base/quantities.h"
#include "storage/base/text.h"

namespace skep::monitor {
namespace {

std::string Owner(const auto& lock) {
  return (lock.txn.is_none() ? "lock " + lock.lock.ToString()
                             : "transaction " + lock.txn.ToString()) +
         " (" + lock.user + ")";
}

std::string KeyFigures(const Overview& overview, const Inventory& inventory) {
  static constexpr char kFigure[] = "<div><dt>{}</dt><dd>{} <small>{}</small></dd></div>\n";
  const state::State::Totals& totals = overview.totals;
  const Timestamp backup = overview.daemon.archive.last_backup;
  const std::string age = backup == Timestamp() ? "never" : Age(overview.now, backup) + " ago";
  return "<dl>" + fmt::format(kFigure, "Tables", totals.tables, FormatBytes(inventory.bytes)) +
         fmt::format(kFigure, "Damaged partitions", totals.damaged_partitions, "") +
         fmt::format(kFigure, "Open transactions", totals.open_txns, "") +
         fmt::format(kFigure, "Waiting locks", totals.locks_waiting, "") +
         fmt::format(
             kFigure, "Compacting", totals.working, fmt::format("and {} queued", totals.queued)) +
         fmt::format(kFigure, "Last backup", age, "") + "</dl>\n";
}

std::string Charts(const LastHour& hour) {
  return "<section class=\"charts\">" + Chart("Commits per minute", hour.commits) +
         Chart("Lock waits per minute", hour.lock_waits) +
         Chart("Most deltas in a partition", hour.deltas) + "</section>\n";
}

std::string Server(const Overview& overview) {
  const DaemonFacts& daemon = overview.daemon;
  std::string html =
      fmt::format("<h2>Server</h2><p>Version {}, up for {}. <a href=\"metrics\">Metrics</a></p>\n",
                  Escape(daemon.version),
                  Age(overview.now, daemon.start_time));
  if (daemon.failover) {
    html += fmt::format("<p>{} is the active daemon. Standbys: {}.</p>\n",
                        Escape(daemon.failover->name),
                        daemon.failover->running_peers());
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
                    Age(overview.now, lock.request_time),
                    JoinText(steps, " → ")});
  }
  return Section("Waiting locks", {"Lock", "Owner", "Wants", "Waiting", "Behind"}, rows);
}

std::string Transactions(const Overview& overview) {
  Rows rows;
  for (const state::TxnInfo& txn : overview.transactions) {
    if (!txn.open) continue;
    rows.push_back({txn.id.ToString(),
                    Age(overview.now, txn.open->open_time),
                    txn.open->user,
                    txn.open->host,
                    txn.open->agent,
                    JoinText(txn.tables, ", ", &TableName::ToString)});
  }
  return Section(
      "Oldest open transactions", {"Id", "Age", "User", "Host", "Agent", "Writes to"}, rows);
}

std::string Storage(const Overview& overview, const Inventory& inventory) {
  Rows rows;
  rows.reserve(overview.daemon.roots.size());
  for (const auto& [root, problem, space, listing] : overview.daemon.roots) {
    rows.push_back({root,
                    !problem.ok()  ? "not recognized"
                    : listing.ok() ? "in use"
                                   : "unreadable",
                    space
                        ? FormatBytes(space->free_bytes) + " of " + FormatBytes(space->total_bytes)
                        : "unknown"});
  }
  const auto& scrub = overview.daemon.scrub;
  return Section("Warehouse", {"Root", "State", "Free"}, rows) +
         fmt::format("<p>Transactional tables: {}. Trash: {}, {}. Scrub: {}.</p>\n",
                     FormatBytes(inventory.bytes),
                     FormatBytes(inventory.trash_bytes),
                     inventory.trash_limit ? "limited to " + FormatBytes(*inventory.trash_limit)
                                           : "without a limit",
                     !scrub                  ? "off"
                     : scrub->due_bytes == 0 ? "up to date"
                                             : FormatBytes(scrub->due_bytes) + " to read");
}

std::string Replicas(std::vector<state::ReplicaLag> replicas) {
  if (replicas.empty()) return "";
  std::ranges::stable_sort(replicas, std::greater(), &state::ReplicaLag::lag);
  Rows rows;
  for (const auto& [name, lag, is_followed] : replicas) {
    if (rows.size() < Overview::kMaxRows) rows.push_back({name.ToString(), FormatSpan(lag)});
  }
  return Section("Replicas", {"Table", "Lag"}, rows);
}

std::string Tables(const Inventory& inventory) {
  Rows partitions, tables;
  partitions.reserve(inventory.partitions.size());
  for (const auto& [table, partition, deltas] : inventory.partitions)
    partitions.push_back({table.ToString(), partition, std::to_string(deltas)});
  for (const auto& [table, trash_bytes] : inventory.tables) {
    if (tables.size() == Overview::kMaxRows) break;
    tables.push_back({table.name.ToString(),
                      table.partition_levels > 0 ? std::to_string(table.partitions) : "",
                      std::to_string(table.recorded.files),
                      FormatBytes(table.recorded.bytes),
                      FormatBytes(trash_bytes)});
  }
  return Section("Partitions with most deltas", {"Table", "Partition", "Deltas"}, partitions) +
         Section("Largest tables", {"Table", "Partitions", "Files", "Size", "Trash"}, tables);
}

constexpr char kTableForm[] = R"(<form action="table"><label>Table
<input name="name" placeholder="sales.orders" required></label> <button>Show</button></form>
)";

}  // namespace

std::string StandbyPage(const meta::FailoverStatus& failover) {
  const std::string alert =
      "<p role=\"alert\">It cannot take over: " + Escape(failover.problem) + "</p>\n";
  return Document(fmt::format("<p>{} is a standby. The lease was last taken by {}.</p>\n{}",
                              Escape(failover.name),
                              Escape(failover.holder),
                              failover.problem.empty() ? "" : alert));
}

std::string StatusPage(const Overview& overview, const Inventory& inventory, const LastHour& hour) {
  const std::vector<Finding> findings = CheckHealth(overview);
  return Document(Verdict(findings) + KeyFigures(overview, inventory) + Charts(hour) +
                  FindingsSection(findings) +
                  CompactionsSection("Unfinished compactions", overview.compactions, overview.now) +
                  Waits(overview) + Transactions(overview) + Server(overview) + kTableForm +
                  Storage(overview, inventory) + Replicas(overview.replicas) + Tables(inventory));
}

}  // namespace skep::monitor
