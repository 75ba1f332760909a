#include "server/monitor/health.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include "storage/base/quantities.h"
#include "storage/base/text.h"
#include "storage/fs/root_markers.h"
#include "storage/model/held_properties.h"
#include "storage/model/hive/partition_management.h"
#include "storage/model/replica_source.h"

namespace skep::monitor {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using ConcernKind = state::TableConcern::Kind;
using Findings = std::vector<Finding>;

Finding AboutCompaction(const CompactionRow& row, const std::string& what, std::string remedy) {
  return {fmt::format(
              "compaction {} of {} {}", row.id.value(), ObjectName(row.name, row.partition), what),
          std::move(remedy),
          row.name.ToString()};
}

void FindStoreFull(const Overview& o, Findings& found) {
  if (!o.daemon.store_full) return;
  found.push_back({"disk full: rejecting new transactions; commits and aborts continue",
                   "free space on the filesystem of " + o.daemon.store_path});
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

void FindNoRoot(const Overview& o, Findings& found) {
  if (o.daemon.warehouse_roots.empty())
    found.push_back({"no table can be created", "set warehouse.roots"});
}

void FindLowSpace(const Overview& o, Findings& found) {
  const auto check = [&](const std::string& what, const auto& space, const char* remedy) {
    if (!space) return;
    if (space->is_out_of_inodes) {
      found.push_back({what + " is full: its filesystem has no inode left", remedy});
    } else if (space->free_bytes < space->total_bytes / 20) {
      found.push_back({fmt::format("{} is {}full: {} of {} are free",
                                   what,
                                   space->free_bytes > 0 ? "nearly " : "",
                                   FormatBytes(space->free_bytes),
                                   FormatBytes(space->total_bytes)),
                       remedy});
    }
  };
  for (const duties::RootStatus& root : o.daemon.roots) {
    check("the warehouse root " + root.root,
          root.space,
          "`skepctl show sizes` shows what takes the space, and `skepctl trash empty` frees the "
          "trash; what an overwrite has replaced goes there after `skepctl compact TABLE --type "
          "minor`");
  }
  if (!o.daemon.store_full)
    check("the disk of " + o.daemon.store_path, o.daemon.store_space, "free space there");
}

void FindDamagedFiles(const Overview& o, Findings& found) {
  for (const state::TableConcern& one : o.concerns) {
    if (one.kind != ConcernKind::kDamaged) continue;
    const std::string name = one.table.ToString();
    found.push_back({one.detail,
                     fmt::format("`skepctl accept-files {} --dry-run` lists all differences{}{}",
                                 name,
                                 one.replicas.empty() ? "" : "; ",
                                 AdviceOnReplicas(one.replicas)),
                     name});
  }
}

void FindSuspendedTable(const Overview& o, Findings& found) {
  for (const TableName& table : o.suspended) {
    const std::string name = table.ToString();
    found.push_back(
        {name + " is suspended", "`skepctl read " + name + " --limit 1` says why", name});
  }
}

void FindOutsideRoots(const Overview& o, Findings& found) {
  for (const TableName& table : o.outside_roots) {
    found.push_back(
        {table.ToString() + " is outside warehouse.roots, and is still read and written there",
         "run `skepctl move warehouse OLD NEW` or `skepctl move table`, or add its root again",
         table.ToString()});
  }
}

void FindUnreviewedRestore(const Overview& o, Findings& found) {
  if (o.daemon.restore_report.empty()) return;
  found.push_back({"automatic compaction and cleaning are off after a restore",
                   "check the tables, remove " + o.daemon.restore_report + " and reload skepd"});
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
                   "run `skepctl backup`, and enable skep-backup.timer"});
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
  for (const auto& [name, lag] : o.replicas) {
    if (lag <= o.daemon.max_replica_lag) continue;
    found.push_back(
        {fmt::format(
             "the replica {} may be {} behind its source", name.ToString(), FormatSpan(lag)),
         "run `skepctl replicate` at its source; if rounds are meant to be rarer, raise "
         "monitor.max_replica_lag",
         name.ToString()});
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
       "raise scrub.rate or scrub.interval, and search skepd's log for scrub.unreadable"});
}

void FindLongTransaction(const Overview& o, Findings& found) {
  const auto& txn = o.totals.oldest_open;
  if (!txn || !txn->open || o.now - txn->open->open_time <= hours(1)) return;
  found.push_back({fmt::format("transaction {} has been open for {}",
                               txn->id.value(),
                               FormatSpan(o.now - txn->open->open_time)),
                   "skepctl explain transaction " + txn->id.ToString()});
}

void FindLongLockWait(const Overview& o, Findings& found) {
  for (const auto& [lock, chain] : o.waits) {
    if (o.now - lock.request_time <= minutes(10)) continue;
    found.push_back(
        {fmt::format(
             "lock {} has waited for {}", lock.lock.value(), FormatSpan(o.now - lock.request_time)),
         "skepctl explain lock " + lock.lock.ToString()});
  }
}

void FindFailedCompaction(const Overview& o, Findings& found) {
  for (const CompactionRow& row : o.failures) {
    found.push_back(
        AboutCompaction(row,
                        "failed: " + row.error,
                        "skepctl explain compaction " + ObjectName(row.name, row.partition)));
  }
}

void FindStalledQueue(const Overview& o, Findings& found) {
  const bool has_worker = o.daemon.workers > 0 || o.totals.active_workers > 0;
  for (const CompactionRow& row : o.compactions) {
    if (row.state != CompactionState::kInitiated ||
        (has_worker && o.now - row.enqueue_time <= hours(1)))
      continue;
    found.push_back(
        AboutCompaction(row,
                        "is waiting for a worker",
                        "raise compactor.workers, or start `skepd worker` for its pool"));
  }
}

void FindBlockedCleaner(const Overview& o, Findings& found) {
  for (const CompactionRow& row : o.compactions) {
    if (row.state != CompactionState::kReadyForCleaning || row.commit_time == Timestamp() ||
        o.now - row.commit_time <= hours(24))
      continue;
    found.push_back(AboutCompaction(row,
                                    "has not been cleaned for over a day",
                                    "skepctl explain cleaner " + row.name.ToString()));
  }
}

void FindLeftoverFiles(const Overview& o, Findings& found) {
  for (const state::TableConcern& one : o.concerns) {
    if (one.kind != ConcernKind::kLeftoverFiles) continue;
    const std::string name = one.table.ToString();
    found.push_back(
        {one.detail + " was dropped, but has files that are not known to be its own",
         "remove all that is there beside the empty base, or move it out of the warehouse",
         name});
  }
}

void FindHeldRetention(const Overview& o, Findings& found) {
  for (const state::TableConcern& one : o.concerns) {
    if (one.kind != ConcernKind::kHeldRetention) continue;
    const std::string name = one.table.ToString();
    found.push_back({name + ": " + DescribeHeldProperty(kPartitionRetentionProperty, one.detail),
                     HeldPropertyRemedy(one.table, kPartitionRetentionProperty, one.detail),
                     name});
  }
}

void FindBlockedErasure(const Overview& o, Findings& found) {
  for (const state::TableConcern& one : o.concerns) {
    const std::string name = one.table.ToString();
    const std::string cannot = name + " cannot keep its skep.erase.within: ";
    if (one.kind == ConcernKind::kErasureOfExternal)
      found.push_back(
          {cannot + "it is external", "make it transactional, or unset the property", name});
    if (one.kind == ConcernKind::kErasureWithoutCleanup)
      found.push_back({cannot + "it has NO_CLEANUP=true", "unset that", name});
  }
}

void FindFailedReload(const Overview& o, Findings& found) {
  if (!o.daemon.reload_failed) return;
  found.push_back({"the last reload was rejected, so older settings and tokens still apply",
                   "run `skepd --check-config`, correct the errors and reload skepd"});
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
  const std::string vacuum = "run `VACUUM FULL skep_head` in PostgreSQL";
  found.push_back({"the table skep_head has one row but takes " +
                       FormatBytes(failover->head_table_bytes) +
                       (holder.empty() ? "" : "; the oldest snapshot is held by " + holder),
                   holder.empty() ? vacuum : "end that snapshot, and then " + vacuum});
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
};

constexpr HealthCheck kHealthChecks[] = {
    {"store_full", "disk", FindStoreFull},
    {"store_backlog", "store", FindStoreBacklog},
    {"foreign_store", "store", FindForeignStore},
    {"unrecognized_root", "warehouse", FindUnrecognizedRoot},
    {"no_root", "warehouse", FindNoRoot},
    {"low_space", "space", FindLowSpace},
    {"damaged_files", "files", FindDamagedFiles},
    {"suspended_table", "tables", FindSuspendedTable},
    {"outside_roots", "warehouse", FindOutsideRoots},
    {"unreviewed_restore", "restore", FindUnreviewedRestore},
    {"cleaner_off", "cleaner", FindCleanerOff},
    {"clock_was_ahead", "clock", FindClockWasAhead},
    {"old_backup", "backup", FindOldBackup},
    {"archive_lag", "archive", FindArchiveLag},
    {"replica_lag", "replicas", FindReplicaLag},
    {"scrub_behind", "scrub", FindScrubBehind},
    {"long_transaction", "transactions", FindLongTransaction},
    {"long_lock_wait", "locks", FindLongLockWait},
    {"failed_compaction", "compactions", FindFailedCompaction},
    {"stalled_queue", "compactions", FindStalledQueue},
    {"blocked_cleaner", "cleaner", FindBlockedCleaner},
    {"leftover_files", "cleaner", FindLeftoverFiles},
    {"held_retention", "retention", FindHeldRetention},
    {"blocked_erasure", "erasure", FindBlockedErasure},
    {"failed_reload", "configuration", FindFailedReload},
    {"expiring_certificate", "certificate", FindExpiringCertificate},
    {"unsafe_database", "postgresql", FindUnsafeDatabase},
    {"bloated_database", "postgresql", FindBloatedDatabase},
    {"no_standby", "standby", FindNoStandby},
    {"standby_roots", "standby", FindStandbyRoots},
    {"standby_version", "version", FindStandbyVersion},
};

}  // namespace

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
      found.resize(Overview::kMaxRows);
      found.back() = {fmt::format("{} more of this kind", count - Overview::kMaxRows + 1),
                      "as above"};
    }
    for (Finding& finding : found) {
      finding.check = check.name;
      finding.area = check.area;
      all.push_back(std::move(finding));
    }
  }
  return all;
}

}  // namespace skep::monitor
