#include "server/monitor/pages/status_page.h"

#include <algorithm>
#include <functional>
#include <span>

#include <fmt/format.h>

#include "server/monitor/pages/findings.h"
#include "server/monitor/pages/html.h"
#include "storage/base/counted.h"
#include "storage/base/quantities.h"
#include "storage/base/text.h"

namespace skep::monitor {
namespace {

std::string WhoBlocksWhom(const Overview& overview) {
  const std::vector<Finding> waits = Transformed(overview.waits, [&](const Overview::Wait& wait) {
    return AboutLockWait(wait, overview.now);
  });
  return "<section><h2>Who blocks whom</h2>\n" +
         (waits.empty() ? "<p>No lock is waiting.</p>" : ProblemsByCommand(waits, 1)) +
         "</section>\n";
}

std::string NeedsTable(std::span<const PartitionNeed> needs) {
  const Rows rows = Transformed(needs, [](const PartitionNeed& one) {
    const duties::Need& need = one.need;
    std::string due = need.due ? AsciiLower(CompactionTypeName(*need.due)) : "no";
    if (!need.under_way.is_none()) due += ", requested";
    if (!need.blocked_by.empty()) due += ", but " + need.blocked_by;
    return std::vector{ObjectName(one.table, one.partition),
                       std::to_string(need.facts.delta_count),
                       std::to_string(need.delta_threshold),
                       due};
  });
  return rows.empty() ? "" : HtmlTable({"Table", "Deltas", "Threshold", "Due"}, rows);
}

std::string WhatNeedsCompaction(const Ranking& ranking, Timestamp now) {
  std::string html = "<section><h2>What needs compaction</h2>\n";
  if (const size_t count = ranking.unrecorded.size(); count > 0) {
    html += fmt::format(
        "<p>This is incomplete, because the files of {}{} are still being recorded.</p>\n",
        ranking.unrecorded.front().ToString(),
        count == 1 ? "" : " and " + Counted(std::ssize(ranking.unrecorded) - 1, "other table"));
  }
  if (ranking.time == Timestamp()) return html + "<p>Counting.</p></section>\n";
  const std::string age = "<small>Counted " + Age(now, ranking.time) + " ago.</small>";
  if (ranking.due.empty())
    return html + (ranking.unrecorded.empty() ? "<p>Nothing is due. " : "<p>") + age +
           "</p></section>\n";
  std::string summary = "<p>Those that are due are held back. " + age + "</p>\n";
  if (ranking.due_count > 0) {
    summary =
        fmt::format("<p>{}, with {} to rewrite. {}</p>\n<pre>skepctl compact '*.*' --due</pre>\n",
                    Counted(ranking.due_count, "partition"),
                    FormatBytes(ranking.rewrite_bytes),
                    age);
  }
  const size_t shown = std::min<size_t>(ranking.due.size(), 4);
  return html + summary + NeedsTable(std::span(ranking.due).first(shown)) + "</section>\n";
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

std::string Charts(const LastHour& hour, Timestamp now) {
  return "<section class=\"charts\">" + Chart("Commits per minute", hour.commits, now) +
         Chart("Lock waits per minute", hour.lock_waits, now) +
         Chart("Most deltas in a partition", hour.deltas, now) + "</section>\n";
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
  for (const auto& [lock, chain, holders] : overview.waits) {
    std::vector<std::string> steps;
    steps.reserve(chain.size());
    for (const state::Blocker& blocker : chain) {
      steps.push_back(fmt::format("{} {} {} on {}",
                                  LockOwner(blocker),
                                  blocker.state == LockState::kWaiting ? "is queued for" : "holds",
                                  LockKindName(blocker.kind),
                                  blocker.resource.ToString()));
    }
    rows.push_back({lock.lock.ToString(),
                    LockOwner(lock),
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
  Rows tables;
  for (const auto& [table, trash_bytes] : inventory.tables) {
    if (tables.size() == Overview::kMaxRows) break;
    tables.push_back({table.name.ToString(),
                      table.partition_levels > 0 ? std::to_string(table.partitions) : "",
                      std::to_string(table.recorded.files),
                      FormatBytes(table.recorded.bytes),
                      FormatBytes(trash_bytes)});
  }
  const std::string deltas = NeedsTable(inventory.ranking.most_deltas);
  return (deltas.empty() ? "" : "<h2>Partitions with most deltas</h2>" + deltas) +
         Section("Largest tables", {"Table", "Partitions", "Files", "Size", "Trash"}, tables);
}

}  // namespace

std::string StandbyPage(const meta::FailoverStatus& failover, Timestamp now) {
  const std::string alert =
      "<p role=\"alert\">It cannot take over: " + Escape(failover.problem) + "</p>\n";
  const std::string body =
      fmt::format("<p>{} is a standby. The lease was last taken by {}.</p>\n{}",
                  Escape(failover.name),
                  Escape(failover.holder),
                  failover.problem.empty() ? "" : alert);
  return Document("Standby", failover.name, now, body, /*refreshes=*/true);
}

std::string StatusPage(const Overview& overview,
                       const Inventory& inventory,
                       const LastHour& hour,
                       const std::vector<CompactionRow>& finished) {
  const std::vector<Finding> findings = CheckHealth(overview);
  const Timestamp now = overview.now;
  const std::string body =
      Verdict(findings, !overview.waits.empty()) + "<div class=\"answers\">" +
      WhoBlocksWhom(overview) + WhatNeedsCompaction(inventory.ranking, now) + "</div>\n" +
      FindingsSection(findings) + KeyFigures(overview, inventory) + Charts(hour, now) +
      CompactionsSection("Unfinished compactions", overview.compactions, now) +
      CompactionsSection("Newest finished compactions", finished, now) + Waits(overview) +
      Transactions(overview) + Server(overview) + Storage(overview, inventory) +
      Replicas(overview.replicas) + Tables(inventory);
  return Document("Status", overview.daemon.host, now, body, /*refreshes=*/true);
}

}  // namespace skep::monitor
