#include "server/monitor/health.h"

#include <algorithm>
#include <set>
#include <utility>

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include "storage/base/quantities.h"
#include "storage/base/text.h"
#include "storage/fs/root_markers.h"
#include "storage/model/hive/partition_management.h"
#include "storage/model/properties/held_properties.h"
#include "storage/model/remedy.h"

namespace skep::monitor {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using ConcernKind = state::TableConcern::Kind;
using Findings = std::vector<Finding>;

// The checks whose findings lead to those of others.
constexpr std::string_view kForeignStore = "foreign_store";
constexpr std::string_view kUnrecognizedRoot = "unrecognized_root";

std::string RepairOf(const absl::Status& why,
                     const TableName& table,
                     const std::string& partition) {
  const std::string remedy = RemedyOf(why);
  return remedy.empty() ? RepairCommand(table, partition) : remedy;
}

std::string DescribeCommand(const TableName& table) {
  return "skepctl describe table " + ShellWord(table, "");
}

Finding AboutCompaction(const CompactionRow& row, const std::string& what, std::string command) {
  return {fmt::format(
              "compaction {} of {} {}", row.id.value(), ObjectName(row.name, row.partition), what),
          "",
          std::move(command),
          row.name.ToString()};
}

void FindStoreFull(const Overview& o, Findings& found) {
  if (!o.daemon.store_full) return;
  found.push_back({"disk full: rejecting new transactions; commits and aborts continue",
                   "free space on the filesystem of " + o.daemon.store_path,
                   "df -h " + ShellWord(o.daemon.store_path)});
}

void FindStoreBacklog(const Overview& o, Findings& found) {
  if (o.daemon.store_backlog.ok()) return;
  found.push_back({"the store's tables cannot be written: " + MessageOf(o.daemon.store_backlog),
                   "see skepd's log"});
}

void FindForeignStore(const Overview& o, Findings& found) {
  for (const duties::RootStatus& root : o.daemon.roots) {
    if (fs::IsForeignRoot(root.problem))
      found.push_back({MessageOf(root.problem), "no table can be created there until then"});
  }
}

void FindUnrecognizedRoot(const Overview& o, Findings& found) {
  for (const duties::RootStatus& root : o.daemon.roots) {
    if (root.problem.ok() || fs::IsForeignRoot(root.problem)) continue;
    found.push_back(
        {"on the server, " + MessageOf(root.problem), "its tables are refused until then"});
  }
}

void FindUnreadableRoot(const Overview& o, Findings& found) {
  for (const duties::RootStatus& root : o.daemon.roots) {
    if (!root.listing.ok()) {
      found.push_back({"on the server, " + MessageOf(root.listing),
                       "skepd reads its credentials when it starts"});
    }
  }
}

void FindNoRoot(const Overview& o, Findings& found) {
  if (o.daemon.warehouse_roots.empty())
    found.push_back({"no table can be created", "set warehouse.roots"});
}

void FindLowSpace(const Overview& o, Findings& found) {
  const auto check = [&](const auto& what, const auto& space, auto advice, const auto& command) {
    if (!space) return;
    if (space->is_out_of_inodes) {
      found.push_back({what + " is full: its filesystem has no inode left", advice, command});
    } else if (space->free_bytes < space->total_bytes / 20) {
      found.push_back({fmt::format("{} is {}full: {} of {} are free",
                                   what,
                                   space->free_bytes > 0 ? "nearly " : "",
                                   FormatBytes(space->free_bytes),
                                   FormatBytes(space->total_bytes)),
                       advice,
                       command});
    }
  };
  for (const duties::RootStatus& root : o.daemon.roots) {
    check("the warehouse root " + root.root,
          root.space,
          "`skepctl trash empty` frees the trash; what an overwrite has replaced goes there after "
          "a minor compaction",
          "skepctl show sizes");
  }
  const std::string& store = o.daemon.store_path;
  if (o.daemon.store_full) return;
  check("the disk of " + store, o.daemon.store_space, "free space", "df -h " + ShellWord(store));
}

void FindDamagedFiles(const Overview& o, Findings& found) {
  for (const state::TableConcern& one : o.concerns) {
    if (one.kind != ConcernKind::kDamaged) continue;
    found.push_back({MessageOf(one.damage),
                     one.replicas.empty() ? ""
                                          : "the replica at " + JoinText(one.replicas, " or ") +
                                                " may have the last good copy; if the trash has "
                                                "none, add `--from` with the replica's directory",
                     RepairOf(one.damage, one.table, one.partition),
                     one.table.ToString()});
  }
}

void FindSuspendedTable(const Overview& o, Findings& found) {
  for (const auto& [table, why] : o.suspended) {
    const std::string name = table.ToString();
    Finding one{name + " is suspended: ", "", RemedyOf(why), name};
    if (fs::IsUnrecognizedRoot(why)) {
      one.problem += "its warehouse root is not recognized";
      one.cause = fs::IsForeignRoot(why) ? kForeignStore : kUnrecognizedRoot;
    } else {
      one.problem += MessageOf(why);
      one.command = RepairOf(why, table, "");
    }
    found.push_back(std::move(one));
  }
}

void FindOutsideRoots(const Overview& o, Findings& found) {
  for (const TableName& table : o.outside_roots) {
    found.push_back(
        {table.ToString() + " is outside warehouse.roots, and is still read and written there",
         "add its root again, or use `skepctl move warehouse` or `skepctl move table`",
         DescribeCommand(table),
         table.ToString()});
  }
}

void FindUnreviewedRestore(const Overview& o, Findings& found) {
  if (o.daemon.restore_report.empty()) return;
  found.push_back({"automatic compaction and cleaning are off after a restore",
                   "check the tables, remove " + o.daemon.restore_report + " and reload skepd",
                   "cat " + ShellWord(o.daemon.restore_report)});
}

void FindCleanerOff(const Overview& o, Findings& found) {
  if (o.daemon.cleaner || !o.daemon.restore_report.empty()) return;
  found.push_back(
      {"the cleaner is off, so replaced files are never removed", "set cleaner.enabled"});
}

void FindClockWasAhead(const Overview& o, Findings& found) {
  if (!o.future_commit_time) return;
  found.push_back({"the server's clock is " + FormatSpan(*o.future_commit_time - o.now) +
                       " behind the newest commit, so changed tables cannot be read as of a time",
                   "correct the clock if it is wrong; otherwise skepd moves the times of those "
                   "commits back within ten minutes"});
}

void FindOldBackup(const Overview& o, Findings& found) {
  const Timestamp last = o.daemon.archive.last_backup;
  if (o.totals.tables == 0 || o.now - last <= hours(48)) return;
  found.push_back({last == Timestamp()
                       ? "the store has no backup"
                       : "the newest backup is " + FormatSpan(o.now - last) + " old",
                   "on a server, enable skep-backup.timer"});
}

void FindArchiveLag(const Overview& o, Findings& found) {
  const meta::ArchiveStatus& archive = o.daemon.archive;
  if (!archive.enabled || (archive.error.ok() && archive.lag <= minutes(1))) return;
  found.push_back(
      {fmt::format("the log's archive is {} behind, so a restore could lose changes{}{}",
                   FormatSpan(archive.lag),
                   archive.error.ok() ? "" : ": ",
                   MessageOf(archive.error)),
       "make backup.directory reachable and free space there; the archive then catches up"});
}

void FindReplicaLag(const Overview& o, Findings& found) {
  for (const auto& [name, lag, is_followed] : o.replicas) {
    if (lag <= o.daemon.max_replica_lag) continue;
    found.push_back(
        {fmt::format(
             "the replica {} may be {} behind its source", name.ToString(), FormatSpan(lag)),
         "run `replicate` at its source; if rounds are meant to be rarer, raise "
         "monitor.max_replica_lag",
         DescribeCommand(name),
         name.ToString()});
    if (!is_followed && !o.daemon.has_max_replica_lag) found.back().severity = Severity::kNote;
  }
}

void FindScrubBehind(const Overview& o, Findings& found) {
  if (!o.daemon.scrub) return;
  const duties::ScrubProgress& scrub = *o.daemon.scrub;
  const auto patience = std::max<std::chrono::milliseconds>(scrub.interval, hours(24));
  const std::chrono::seconds needed(scrub.due_bytes / scrub.bytes_per_second);
  if (needed <= patience && scrub.overdue <= patience) {
    const std::chrono::seconds round(scrub.total_bytes / scrub.bytes_per_second);
    if (round <= patience) return;
    found.push_back(
        {fmt::format("the scrub cannot finish within {}: at {} per second, all files take {}",
                     FormatSpan(scrub.interval),
                     FormatBytes(scrub.bytes_per_second),
                     FormatSpan(round)),
         "raise scrub.max_rate or scrub.interval"});
    return;
  }
  found.push_back(
      {fmt::format("the scrub is behind: {} are due, which takes at least {}, and it is {} late",
                   FormatBytes(scrub.due_bytes),
                   FormatSpan(needed),
                   FormatSpan(scrub.overdue)),
       fmt::format(
           "raise scrub.rate or scrub.interval, and search skepd's log for scrub.unreadable; "
           "scrub.rate helps only above the present {} per second, and is also the limit "
           "unless scrub.max_rate is set",
           FormatBytes(scrub.bytes_per_second))});
}

void FindLongTransaction(const Overview& o, Findings& found) {
  // A compaction takes as long as its input demands.
  const auto txn = std::ranges::find_if(o.transactions, [](const state::TxnInfo& one) {
    return one.open && one.open->type != TxnType::kCompaction;
  });
  if (txn == o.transactions.end() || o.now - txn->open->open_time <= hours(1)) return;
  found.push_back({fmt::format("transaction {} has been open for {}",
                               txn->id.value(),
                               FormatSpan(o.now - txn->open->open_time)),
                   "",
                   "skepctl explain transaction " + txn->id.ToString()});
}

void FindLongLockWait(const Overview& o, Findings& found) {
  for (const Overview::Wait& wait : o.waits) {
    if (o.now - wait.lock.request_time > minutes(10)) found.push_back(AboutLockWait(wait, o.now));
  }
}

void FindFailedCompaction(const Overview& o, Findings& found) {
  for (const CompactionRow& row : o.failures) {
    const auto damaged = std::ranges::find_if(o.concerns, [&](const state::TableConcern& one) {
      return one.kind == ConcernKind::kDamaged && one.table == row.name &&
             one.partition == row.partition;
    });
    if (damaged == o.concerns.end()) {
      const std::string explain =
          "skepctl explain compaction " + ShellWord(row.name, row.partition);
      found.push_back(AboutCompaction(row, "failed: " + row.error, explain));
    } else {
      const std::string repair = RepairOf(damaged->damage, row.name, row.partition);
      found.push_back(AboutCompaction(row, "failed, and needs the repair first", repair));
      found.back().cause = kDamagedFiles;
    }
  }
}

void FindStalledQueue(const Overview& o, Findings& found) {
  const bool has_worker = o.daemon.workers > 0 || o.totals.active_workers > 0;
  for (const CompactionRow& row : o.compactions) {
    const bool limited = has_worker && o.daemon.pools->Limits(row);
    if (row.state != CompactionState::kInitiated ||
        (has_worker && o.now - row.enqueue_time <= hours(limited ? 48 : 1)))
      continue;
    found.push_back(AboutCompaction(row, "is waiting for a worker", "skepctl show compactions"));
    found.back().advice = "raise compactor.workers, or start `skepd worker` for its pool";
    if (limited) found.back().advice += ", or give the pool more hours or a larger budget";
  }
}

void FindBlockedCleaner(const Overview& o, Findings& found) {
  for (const CompactionRow& row : o.compactions) {
    if (row.state != CompactionState::kReadyForCleaning || row.commit_time == Timestamp() ||
        o.now - row.commit_time <= hours(24))
      continue;
    found.push_back(AboutCompaction(row,
                                    "has not been cleaned for over a day",
                                    "skepctl explain cleaner " + ShellWord(row.name, "")));
  }
}

void FindLeftoverFiles(const Overview& o, Findings& found) {
  for (const state::TableConcern& one : o.concerns) {
    if (one.kind != ConcernKind::kLeftoverFiles) continue;
    found.push_back({one.detail + " was dropped, but has files that are not known to be its own",
                     "",
                     RepairCommand(one.table, one.partition),
                     one.table.ToString()});
  }
}

void FindHeldRetention(const Overview& o, Findings& found) {
  for (const state::TableConcern& one : o.concerns) {
    if (one.kind != ConcernKind::kHeldRetention) continue;
    const std::string name = one.table.ToString();
    found.push_back({name + ": " + DescribeHeldProperty(kPartitionRetentionProperty, one.detail),
                     HeldPropertyRemedy(one.table, kPartitionRetentionProperty, one.detail),
                     DescribeCommand(one.table),
                     name});
  }
}

void FindBlockedErasure(const Overview& o, Findings& found) {
  for (const state::TableConcern& one : o.concerns) {
    const std::string name = one.table.ToString();
    const std::string cannot = name + " cannot keep its skep.erase.within: ";
    if (one.kind == ConcernKind::kErasureOfExternal)
      found.push_back({cannot + "it is external",
                       "make it transactional, or unset the property",
                       DescribeCommand(one.table),
                       name});
    if (one.kind != ConcernKind::kErasureWithoutCleanup) continue;
    const std::string set = "skepctl set properties " + ShellWord(one.table, "");
    found.push_back({cannot + "it has NO_CLEANUP=true", "", set + " --unset " + one.detail, name});
  }
}

void FindFailedReload(const Overview& o, Findings& found) {
  if (!o.daemon.reload_failed) return;
  found.push_back({"the last reload was rejected, so older settings and tokens still apply",
                   "correct the errors, which the command prints"});
}

void FindExpiringCertificate(const Overview& o, Findings& found) {
  const std::optional<Timestamp>& expiry = o.daemon.certificate_expiry;
  if (!expiry || *expiry >= o.now + std::chrono::days(14)) return;
  found.push_back(
      {*expiry > o.now
           ? "the server's certificate expires in " + FormatSpan(*expiry - o.now)
           : "the server's certificate has expired, is unreadable or does not match its key",
       "replace the files tls.cert_file and tls.key_file"});
}

void FindUnsafeDatabase(const Overview& o, Findings& found) {
  const auto& failover = o.daemon.failover;
  if (!failover || failover->risk.empty()) return;
  found.push_back({"PostgreSQL is not safe for the store: " + failover->risk,
                   "keep fsync on, and name the replicas in synchronous_standby_names"});
}

void FindBloatedDatabase(const Overview& o, Findings& found) {
  const auto& failover = o.daemon.failover;
  if (!failover || failover->head_table_bytes < 1 << 20) return;
  const std::string& holder = failover->oldest_snapshot;
  found.push_back({"the table skep_head has one row but takes " +
                       FormatBytes(failover->head_table_bytes) +
                       (holder.empty() ? "" : "; the oldest snapshot is held by " + holder),
                   std::string(holder.empty() ? "" : "end that snapshot, and ") +
                       "point psql at the store's database"});
}

void FindNoStandby(const Overview& o, Findings& found) {
  const auto& failover = o.daemon.failover;
  if (!failover || failover->running_peers() > 0) return;
  found.push_back({"no standby is running, so nobody takes over if " + failover->name + " fails",
                   "start skepd with the same store.url on another host"});
}

void FindStandbyRoots(const Overview& o, Findings& found) {
  if (!o.daemon.failover) return;
  const std::string own = JoinText(o.daemon.warehouse_roots, ", ");
  for (const meta::PeerStatus& peer : o.daemon.failover->peers) {
    const std::string roots =
        absl::StrJoin(absl::StrSplit(peer.warehouse_roots, '\n', absl::SkipEmpty()), ", ");
    if (!peer.is_running() || roots == own) continue;
    found.push_back({fmt::format("the warehouse of {} is '{}', not '{}'", peer.name, roots, own),
                     "give all daemons the same warehouse.roots"});
  }
}

void FindStandbyVersion(const Overview& o, Findings& found) {
  if (!o.daemon.failover) return;
  for (const meta::PeerStatus& peer : o.daemon.failover->peers) {
    if (!peer.is_running() || peer.version == o.daemon.version) continue;
    found.push_back(
        {fmt::format(
             "skepd is {} and the standby {} is {}", o.daemon.version, peer.name, peer.version),
         "finish the upgrade"});
  }
}

struct HealthCheck {
  std::string_view name;  // alert rules use it
  std::string_view area;  // scripts that read `skepctl doctor` use it
  void (*find)(const Overview&, Findings&);
  std::string_view command = {};  // for findings that have none of their own
  Severity severity = Severity::kWarning;
};

constexpr char kCheckConfig[] = "skepd --check-config";
constexpr char kShowStatus[] = "skepctl status";

constexpr HealthCheck kHealthChecks[] = {
    {"store_full", "disk", FindStoreFull, "", Severity::kCritical},
    {"store_backlog", "store", FindStoreBacklog, "journalctl -u skepd", Severity::kCritical},
    {kForeignStore, "store", FindForeignStore, kShowStatus, Severity::kCritical},
    {kUnrecognizedRoot, "warehouse", FindUnrecognizedRoot, kShowStatus, Severity::kCritical},
    {"low_space", "space", FindLowSpace, "", Severity::kCritical},
    {kDamagedFiles, "files", FindDamagedFiles, "", Severity::kCritical},
    {"suspended_table", "tables", FindSuspendedTable, kShowStatus, Severity::kCritical},
    {"no_root", "warehouse", FindNoRoot, kCheckConfig},
    {"unreadable_root", "warehouse", FindUnreadableRoot, "journalctl -u skepd"},
    {"outside_roots", "warehouse", FindOutsideRoots},
    {"unreviewed_restore", "restore", FindUnreviewedRestore},
    {"cleaner_off", "cleaner", FindCleanerOff, kCheckConfig},
    {"clock_was_ahead", "clock", FindClockWasAhead, "date -u"},
    {"old_backup", "backup", FindOldBackup, "skepctl backup"},
    {"archive_lag", "archive", FindArchiveLag, kShowStatus},
    {"replica_lag", "replicas", FindReplicaLag},
    {"scrub_behind", "scrub", FindScrubBehind, kCheckConfig},
    {"long_transaction", "transactions", FindLongTransaction},
    {"long_lock_wait", "locks", FindLongLockWait},
    {"failed_compaction", "compactions", FindFailedCompaction},
    {"stalled_queue", "compactions", FindStalledQueue},
    {"blocked_cleaner", "cleaner", FindBlockedCleaner},
    {"leftover_files", "cleaner", FindLeftoverFiles},
    {"held_retention", "retention", FindHeldRetention},
    {"blocked_erasure", "erasure", FindBlockedErasure},
    {"failed_reload", "configuration", FindFailedReload, "skepctl reload"},
    {"expiring_certificate", "certificate", FindExpiringCertificate, kCheckConfig},
    {"unsafe_database", "postgresql", FindUnsafeDatabase, "psql -c 'SHOW fsync'"},
    {"bloated_database", "postgresql", FindBloatedDatabase, "psql -c 'VACUUM FULL skep_head'"},
    {"no_standby", "standby", FindNoStandby, kShowStatus},
    {"standby_roots", "standby", FindStandbyRoots, kShowStatus},
    {"standby_version", "version", FindStandbyVersion, kShowStatus},
};

}  // namespace

Finding AboutLockWait(const Overview::Wait& wait, Timestamp now) {
  const LockRow& lock = wait.lock;
  Finding one{fmt::format("{} has waited {} for {} on {}",
                          LockOwner(lock),
                          FormatSpan(now - lock.request_time),
                          LockKindName(lock.kind),
                          lock.resource.ToString()),
              "",
              "skepctl explain lock " + lock.lock.ToString()};
  if (!lock.resource.table.empty()) one.table = lock.resource.database + "." + lock.resource.table;
  if (wait.holders.empty()) return one;
  std::set<int64_t> txns;
  std::set<std::string> commands;
  for (const state::Blocker& holder : wait.holders) {
    if (holder.txn.is_none()) commands.insert("skepctl release lock " + holder.lock.ToString());
    if (!holder.txn.is_none()) txns.insert(holder.txn.value());
  }
  const size_t others = txns.size() + commands.size() - 1;
  if (!txns.empty()) commands.insert("skepctl abort transactions " + absl::StrJoin(txns, " "));
  one.problem += ", behind " + LockOwner(wait.holders.front());
  if (others > 0) one.problem += fmt::format(" and {} more", others);
  one.advice = "wait, or end the holder by force, which loses what it has not committed";
  one.command = absl::StrJoin(commands, " && ");
  return one;
}

std::vector<std::string_view> HealthCheckNames() {
  std::vector<std::string_view> names;
  for (const HealthCheck& check : kHealthChecks) names.push_back(check.name);
  return names;
}

std::vector<Finding> CheckHealth(const Overview& overview) {
  Findings all;
  for (const HealthCheck& check : kHealthChecks) {
    Findings found;
    check.find(overview, found);
    if (const int64_t count = std::ssize(found); count > Overview::kMaxRows) {
      std::ranges::stable_sort(found, {}, &Finding::severity);
      found.resize(Overview::kMaxRows);
      found.back() = {
          .problem = fmt::format("{} more of this kind", count - Overview::kMaxRows + 1),
          .advice = "",
          .command = "skepctl doctor",
          .severity = found.back().severity};
    }
    for (Finding& finding : found) {
      finding.check = check.name;
      finding.area = check.area;
      if (finding.severity != Severity::kNote) finding.severity = check.severity;
      if (finding.command.empty()) finding.command = check.command;
      if (finding.cause.empty()) finding.cause = check.name;
      all.push_back(std::move(finding));
    }
  }
  std::ranges::stable_sort(all, {}, &Finding::severity);
  return all;
}

}  // namespace skep::monitor
