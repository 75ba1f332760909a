// `doctor`: checks what the server reports against the limits at which an operator should act.

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "client/cli/commands.h"
#include "client/cli/files/file_auditor.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/version.h"
#include "client/table/check_spelling.h"
#include "proto/wire/root_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/fs/root_markers.h"
#include "storage/model/errors.h"
#include "storage/model/held_properties.h"
#include "storage/model/history/retention.h"
#include "storage/model/hive/partition_management.h"
#include "storage/model/known_properties.h"
#include "storage/model/replica_source.h"
#include "storage/table/inspect/faulty_indexes.h"

namespace skep::cli {
namespace {

using std::chrono::hours;
using std::chrono::minutes;

struct Finding {
  std::string check;
  std::string problem;
  std::string remedy;
};

class Examination {
 public:
  Examination(Run& run, v1::GetStatusResponse status)
      : run_(run),
        status_(std::move(status)),
        now_(TimeOf(status_.now_time()).value_or(Timestamp())) {}

  absl::StatusOr<std::vector<Finding>> Findings() {
    CheckServer();
    CheckConfiguration();
    CheckStore();
    if (status_.has_failover()) CheckFailover(status_.failover());
    CheckThisHost();
    CheckRoots();
    SKEP_RETURN_IF_ERROR(CheckFiles());
    SKEP_RETURN_IF_ERROR(CheckLocks());
    SKEP_RETURN_IF_ERROR(CheckCompactions());
    SKEP_RETURN_IF_ERROR(CheckFieldSpelling());
    return std::move(findings_);
  }

 private:
  void Add(const std::string& check, const std::string& problem, const std::string& remedy) {
    findings_.push_back({check, problem, remedy});
  }

  std::chrono::milliseconds Age(const google::protobuf::Timestamp& time) const {
    return now_ - TimeOf(time).value_or(now_);
  }

  void AddSuspended(const std::string& table) {
    Add("tables", table + " is suspended", "`skepctl read " + table + " --limit 1` says why");
  }

  void CheckServer() {
    const auto& duties = status_.duties();
    if (const std::string report = status_.restore_report_path(); !report.empty()) {
      Add("restore",
          "automatic compaction and cleaning are off after a restore",
          "check the tables, remove " + report + " and reload skepd");
    } else if (!duties.cleaner()) {
      Add("cleaner",
          "the cleaner is off, so replaced files are never removed",
          "set cleaner.enabled");
    }
    if (const int64_t count = status_.pending_purge_count(); count > 0) {
      run_.Say(fmt::format(
          "note: dropped tables and partitions whose files are still there: {}; the cleaner "
          "deletes them once no older transaction is open, and a lease after the abort of one",
          count));
    }
    for (const std::string& name : status_.suspended_tables()) AddSuspended(name);
    if (status_.has_future_commit_time()) {
      Add("clock",
          "the server's clock is " + FormatSpan(-Age(status_.future_commit_time())) +
              " behind the newest commit, so changed tables cannot be read as of a time",
          "correct the clock if it is wrong; otherwise skepd moves the times of those commits back "
          "within ten minutes");
    }
    if (status_.warehouse_roots().empty())
      Add("warehouse", "no table can be created", "set warehouse.roots");
    if (const auto& oldest = status_.oldest_open_transaction();
        Age(oldest.open_time()) > hours(1)) {
      Add("transactions",
          fmt::format("transaction {} has been open for {}",
                      oldest.txn_id(),
                      FormatSpan(Age(oldest.open_time()))),
          "skepctl explain transaction " + std::to_string(oldest.txn_id()));
    }
  }

  absl::Status CheckFiles() {
    constexpr int kProblemsPerTable = 5;
    SKEP_ASSIGN_OR_RETURN(const auto tables, run_.List(v1::ListTablesRequest()));
    FileAuditor auditor(run_);
    for (const auto& table : tables.tables()) {
      const auto& name = table.name();
      CheckHeldRetention(table);
      const auto& suspended = status_.suspended_tables();
      if (std::find(suspended.begin(), suspended.end(), TableOf(name)) != suspended.end()) continue;
      if (IsInUnrecognizedRoot(table.location())) continue;
      const auto reply = auditor.Check({name.database(), name.table()});
      if (ReasonOf(reply.status()) == ErrorReason::kNoSuchTable) continue;
      // This may have been the first use of the table since the daemon started.
      if (ReasonOf(reply.status()) == ErrorReason::kTableAheadOfStore ||
          MetadataOf(reply.status())["check"] == "failed") {
        AddSuspended(TableOf(name));
        continue;
      }
      if (!reply.ok()) {
        Add("files",
            "the files of " + TableOf(name) + " cannot be verified: " + MessageOf(reply.status()),
            "skepctl check " + table.location());
        continue;
      }
      SKEP_RETURN_IF_ERROR(CheckErasure(table));
      const auto& problems = reply->problems();
      const std::string replicas =
          problems.empty() ? ""
                           : auditor.AdviseOnReplicas({name.database(), name.table()}).value_or("");
      for (int i = 0; i < std::min(problems.size(), kProblemsPerTable); ++i) {
        Add("files",
            problems[i].message(),
            "`skepctl accept-files " + TableOf(name) + " --dry-run` lists all differences" +
                (replicas.empty() ? "" : "; " + replicas));
      }
      if (const absl::Status checked = problems.empty() ? CheckRowIndexes(table) : absl::OkStatus();
          !checked.ok())
        run_.Warn("the row indexes of " + TableOf(name) +
                  " were not checked: " + MessageOf(checked));
    }
    return absl::OkStatus();
  }

  void CheckHeldRetention(const v1::Table& table) {
    const auto held = table.properties().find(HeldPropertyName(kPartitionRetentionProperty));
    if (held == table.properties().end() || table.properties().contains(kReplicaProperty)) return;
    Add("retention",
        TableOf(table.name()) + ": " +
            DescribeHeldProperty(kPartitionRetentionProperty, held->second),
        HeldPropertyRemedy({table.name().database(), table.name().table()},
                           kPartitionRetentionProperty,
                           held->second));
  }

  absl::Status CheckRowIndexes(const v1::Table& table) {
    if (table.format() != v1::FILE_FORMAT_ORC ||
        (table.kind() != v1::TABLE_KIND_FULL_ACID && table.kind() != v1::TABLE_KIND_INSERT_ONLY))
      return absl::OkStatus();
    v1::ListDirectoriesRequest list;
    *list.mutable_table() = table.name();
    SKEP_ASSIGN_OR_RETURN(const auto listed, run_.Call(std::move(list)));
    for (const auto& entry : listed.directories()) {
      if (entry.role() != v1::ListDirectoriesResponse::ROLE_LIVE) continue;
      const std::string dir = PartitionDirectory(table.location(), entry.partition());
      SKEP_ASSIGN_OR_RETURN(const auto paths,
                            table::FindFaultyIndexes(run_.io().fs, dir, {entry.name()}));
      const TableName name{table.name().database(), table.name().table()};
      for (const std::string& path : paths) {
        Add("files",
            table::DescribeFaultyIndex(path),
            table.properties().contains(kReplicaProperty)
                ? "this is a replica: run `skepctl doctor` at its source, and replicate again "
                  "after the repair"
                : table::FaultyIndexRemedy(ObjectName(name, entry.partition())));
      }
    }
    return absl::OkStatus();
  }

  // What keeps deleted rows for longer than skep.erase.within, until the operator acts.
  absl::Status CheckErasure(const v1::Table& table) {
    const Properties properties(table.properties().begin(), table.properties().end());
    if (!Retention::Of(properties, {}).erasure_step) return absl::OkStatus();
    const auto add = [&](const std::string& problem, const std::string& remedy) {
      Add("erasure",
          TableOf(table.name()) + " cannot keep its skep.erase.within: " + problem,
          remedy);
    };
    if (table.kind() == v1::TABLE_KIND_EXTERNAL) {
      add("it is external", "make it transactional, or unset the property");
      return absl::OkStatus();
    }
    if (ForbidsCleanup(properties)) add("it has NO_CLEANUP=true", "unset that");
    v1::ListDirectoriesRequest list;
    *list.mutable_table() = table.name();
    SKEP_ASSIGN_OR_RETURN(const auto listed, run_.Call(std::move(list)));
    for (const auto& entry : listed.directories()) {
      if (entry.role() != v1::ListDirectoriesResponse::ROLE_FOREIGN || entry.bytes() == 0 ||
          !entry.reason().starts_with("not read"))
        continue;
      add(fs::JoinPath(PartitionDirectory(table.location(), entry.partition()), entry.name()) +
              " is " + entry.reason(),
          "move it out of the warehouse");
    }
    v1::EraseHistoryRequest question;
    *question.mutable_table() = table.name();
    question.set_validate_only(true);
    const auto copies = run_.Call(std::move(question));
    if (!copies.ok()) {
      run_.Warn("the former locations of " + TableOf(table.name()) +
                " were not checked: " + MessageOf(copies.status()));
      return absl::OkStatus();
    }
    for (const std::string& location : copies->former_locations()) {
      if (!absl::IsNotFound(run_.io().fs.Stat(location).status()))
        add("its move has left a copy in " + location, "remove that copy");
    }
    return absl::OkStatus();
  }

  void CheckConfiguration() {
    if (status_.reload_failed()) {
      Add("configuration",
          "the last reload was rejected, so older settings and tokens still apply",
          "run `skepd --check-config`, correct the errors and reload skepd");
    }
    if (!status_.has_certificate_expiry_time()) return;
    const Timestamp expiry = TimeOf(status_.certificate_expiry_time()).value_or(Timestamp());
    if (expiry < now_ + std::chrono::days(14)) {
      Add("certificate",
          expiry > now_
              ? "the server's certificate expires in " + FormatSpan(expiry - now_)
              : "the server's certificate has expired, is unreadable or does not match its key",
          "replace the files tls.cert_file and tls.key_file");
    }
  }

  void CheckStore() {
    if (status_.store_full()) {
      Add("disk",
          "disk full: rejecting new transactions; commits and aborts continue",
          "free space on the filesystem of " + status_.store_path());
    }
    if (const std::string cause = status_.log_backlog_cause(); !cause.empty()) {
      Add("store", "the store's tables cannot be written: " + cause, "see skepd's log");
    }
    const bool never = !TimeOf(status_.last_backup_time());
    if (status_.table_count() > 0 && (never || Age(status_.last_backup_time()) > hours(48))) {
      Add("backup",
          never ? "the store has no backup"
                : "the newest backup is " + FormatSpan(Age(status_.last_backup_time())) + " old",
          "run `skepctl backup`, and enable skep-backup.timer");
    }
    const v1::Archive& archive = status_.archive();
    if (const auto lag = SpanOf(archive.lag()); !archive.error().empty() || lag > minutes(1)) {
      Add("archive",
          fmt::format("the log's archive is {} behind, so a restore could lose changes{}{}",
                      FormatSpan(lag),
                      archive.error().empty() ? "" : ": ",
                      archive.error()),
          "make backup.directory reachable and free space there; the archive then catches up");
    }
  }

  void CheckFailover(const v1::Failover& failover) {
    if (!failover.database_risk().empty()) {
      Add("postgresql",
          "PostgreSQL is not safe for the store: " + failover.database_risk(),
          "keep fsync on, and name the replicas in synchronous_standby_names");
    }
    if (failover.head_table_bytes() >= 1 << 20) {
      const std::string& holder = failover.oldest_snapshot();
      const std::string vacuum = "run `VACUUM FULL skep_head` in PostgreSQL";
      Add("postgresql",
          "the table skep_head has one row but takes " + FormatBytes(failover.head_table_bytes()) +
              (holder.empty() ? "" : "; the oldest snapshot is held by " + Printable(holder)),
          holder.empty() ? vacuum : "end that snapshot, and then " + vacuum);
    }
    if (std::ranges::none_of(failover.peers(), &v1::Failover::Peer::running)) {
      Add("standby",
          "no standby is running, so nobody takes over if " + failover.name() + " fails",
          "start skepd with the same store.url on another host");
    }
    for (const v1::Failover::Peer& peer : failover.peers()) {
      if (peer.running() &&
          !std::ranges::equal(peer.warehouse_roots(), status_.warehouse_roots())) {
        Add("standby",
            fmt::format("the warehouse of {} is '{}', not '{}'",
                        peer.name(),
                        Joined(peer.warehouse_roots()),
                        Joined(status_.warehouse_roots())),
            "give all daemons the same warehouse.roots");
      }
      if (!peer.running() || peer.version() == status_.version()) continue;
      Add("version",
          fmt::format("skepd is {} and the standby {} is {}",
                      status_.version(),
                      peer.name(),
                      peer.version()),
          "finish the upgrade");
    }
  }

  void CheckThisHost() {
    if (status_.version() != kVersion) {
      Add("version",
          fmt::format("skepd is {} and skepctl is {}", status_.version(), kVersion),
          "upgrade the older one");
    }
    if (const auto skew = std::chrono::abs(run_.io().clock.Now() - now_); skew > minutes(1)) {
      Add("clock",
          "this host's clock differs from the server's by " + FormatSpan(skew),
          "synchronize both with NTP");
    }
    for (const std::string& path : status_.warehouse_roots()) {
      absl::Status listed = run_.io().fs.List(path).status();
      // A root on S3 or HDFS appears with its first table, but its bucket must exist.
      if (const auto uri = fs::SplitUri(path); uri && absl::IsNotFound(listed))
        listed = run_.io().fs.Stat(fmt::format("{}://{}", uri->scheme, uri->authority)).status();
      if (listed.ok()) continue;
      Add("warehouse",
          MessageOf(listed),
          fs::IsUri(path) ? "check the root, and give this host the server's AWS or Hadoop settings"
                          : "mount the warehouse here at the same path as on the server");
    }
  }

  void CheckRoots() {
    for (const v1::GetStatusResponse::Root& root : status_.roots()) {
      const RootMarker marker = wire::FromProto(root.marker());
      const absl::Status here = fs::CheckRootMarker(run_.io().fs, marker);
      if (!root.problem().empty()) {
        Add("warehouse", "on the server, " + root.problem(), "its tables are refused until then");
      } else if (fs::IsUnrecognizedRoot(here)) {
        Add("warehouse", MessageOf(here), "this host cannot write its tables until then");
      } else if (marker.id.empty()) {
        run_.Say("note: " + Printable(marker.root) +
                 " has no marker, so an older copy would be taken for it; skepd's log says why");
      }
    }
    for (const std::string& name : status_.outside_tables()) {
      Add("warehouse",
          name + " is outside warehouse.roots, and is still read and written there",
          "run `skepctl move warehouse OLD NEW` or `skepctl move table`, or add its root again");
    }
    if (const int64_t more = status_.outside_table_count() - status_.outside_tables_size())
      Add("warehouse", fmt::format("{} more tables are outside warehouse.roots", more), "as above");
  }

  bool IsInUnrecognizedRoot(const std::string& location) const {
    return std::ranges::any_of(status_.roots(), [&](const v1::GetStatusResponse::Root& root) {
      return !root.problem().empty() && fs::IsInside(root.marker().root(), location);
    });
  }

  absl::Status CheckFieldSpelling() {
    if (status_.table_count() == 0) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(client::Session * session, run_.session());
    SKEP_ASSIGN_OR_RETURN(const auto tables, session->ListTables());
    const auto has_struct = [](const client::ColumnSpec& column) {
      return column.type.find("struct<") != std::string::npos;
    };
    for (const client::TableDescription& table : tables) {
      if (std::ranges::none_of(table.columns, has_struct)) continue;
      const std::string name = table.name.ToString();
      const auto found = client::CheckSpelling(*session, run_.io().fs, table.name);
      if (!found.ok()) {
        run_.Warn("the struct fields of " + name +
                  " were not checked: " + MessageOf(found.status()));
      } else if (const std::optional<client::SpellingProblem>& problem = *found) {
        Add("tables", name + ": " + problem->problem, problem->remedy);
      }
    }
    return absl::OkStatus();
  }

  absl::Status CheckLocks() {
    v1::ListLocksRequest request;
    request.set_waiting_only(true);
    SKEP_ASSIGN_OR_RETURN(const auto locks, run_.List(request, 100));
    for (const auto& lock : locks.locks()) {
      if (Age(lock.request_time()) <= minutes(10) || lock.component() > 1) continue;
      Add("locks",
          fmt::format(
              "lock {} has waited for {}", lock.lock_id(), FormatSpan(Age(lock.request_time()))),
          "skepctl explain lock " + std::to_string(lock.lock_id()));
    }
    return absl::OkStatus();
  }

  absl::Status CheckCompactions() {
    SKEP_ASSIGN_OR_RETURN(const auto reply, run_.List(v1::ListCompactionsRequest()));
    std::map<std::string, const v1::Compaction*> latest;
    for (const v1::Compaction& one : reply.compactions())  // by ascending id
      latest[ObjectName({one.table().database(), one.table().table()}, one.partition())] = &one;
    for (const auto& [resource, compaction] : latest) CheckCompaction(resource, *compaction);
    return absl::OkStatus();
  }

  void CheckCompaction(const std::string& resource, const v1::Compaction& compaction) {
    const v1::CompactionState state = compaction.state();
    const std::string name =
        "compaction " + std::to_string(compaction.compaction_id()) + " of " + resource;
    const auto& duties = status_.duties();
    const bool no_worker = duties.workers() == 0 && duties.active_workers() == 0;
    if (state == v1::COMPACTION_STATE_FAILED || state == v1::COMPACTION_STATE_NOT_INITIATED) {
      Add("compactions",
          name + " failed: " + compaction.error_message(),
          "skepctl explain compaction " + resource);
    } else if (state == v1::COMPACTION_STATE_INITIATED &&
               (no_worker || Age(compaction.enqueue_time()) > hours(1))) {
      Add("compactions",
          name + " is waiting for a worker",
          "raise compactor.workers, or start `skepd worker` for its pool");
    } else if (state == v1::COMPACTION_STATE_READY_FOR_CLEANING &&
               Age(compaction.commit_time()) > hours(24)) {
      Add("cleaner",
          name + " has not been cleaned for over a day",
          "skepctl explain cleaner " + TableOf(compaction.table()));
    }
  }

  Run& run_;
  const v1::GetStatusResponse status_;
  const Timestamp now_;  // the server's
  std::vector<Finding> findings_;
};

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const Doctor&) {
  SKEP_ASSIGN_OR_RETURN(auto status, run.Call(v1::GetStatusRequest()));
  SKEP_ASSIGN_OR_RETURN(const auto findings, Examination(run, std::move(status)).Findings());
  std::string text = findings.empty() ? "no problems found\n" : "";
  Json json = Json::array();
  for (const auto& [check, problem, remedy] : findings) {
    text += fmt::format("{}: {}\n  {}\n", check, Printable(problem), Printable(remedy));
    json.push_back({{"check", check}, {"problem", problem}, {"remedy", remedy}});
  }
  SKEP_RETURN_IF_ERROR(PrintReply(run, {{"findings", json}}, text));
  return findings.empty() ? kDone : kProblemsFound;
}

}  // namespace skep::cli
