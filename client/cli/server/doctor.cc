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
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"

namespace skep::cli {
namespace {

using std::chrono::hours;
using std::chrono::minutes;

class Examination {
 public:
  Examination(Run& run, Json status)
      : run_(run),
        status_(std::move(status)),
        now_(Time(status_, "nowTime").value_or(Timestamp())) {}

  absl::StatusOr<Json> Findings() {
    CheckServer();
    CheckConfiguration();
    CheckStore();
    CheckThisHost();
    SKEP_RETURN_IF_ERROR(CheckFiles());
    SKEP_ASSIGN_OR_RETURN(const std::string locks,
                          run_.List("LockService.ListLocks", R"({"waitingOnly":true})", 100));
    SKEP_ASSIGN_OR_RETURN(const std::string compactions,
                          run_.List("CompactionService.ListCompactions", "{}", 0));
    CheckWork(ParseReply(locks).value_or(Json()), ParseReply(compactions).value_or(Json()));
    SKEP_RETURN_IF_ERROR(CheckFieldSpelling());
    return std::move(findings_);
  }

 private:
  void Add(const std::string& check, const std::string& problem, const std::string& remedy) {
    findings_.push_back({{"check", check}, {"problem", problem}, {"remedy", remedy}});
  }

  std::chrono::milliseconds Age(const Json& object, std::string_view field) const {
    return now_ - Time(object, field).value_or(now_);
  }

  void CheckServer() {
    const Json& duties = Object(status_, "duties");
    if (const std::string report = Text(status_, "restoreReportPath"); !report.empty()) {
      Add("restore",
          "automatic compaction and cleaning are off after a restore",
          "check the tables, remove " + report + " and reload skepd");
    } else if (!Flag(duties, "cleaner")) {
      Add("cleaner",
          "the cleaner is off, so replaced files are never removed",
          "set cleaner.enabled");
    }
    for (const Json& table : List(status_, "suspendedTables")) {
      const std::string name = table.is_string() ? table.get<std::string>() : "";
      Add("tables", name + " is suspended", "`skepctl read " + name + " --limit 1` says why");
    }
    if (List(status_, "warehouseRoots").empty())
      Add("warehouse", "no table can be created", "set warehouse.roots");
    if (const Json& oldest = Object(status_, "oldestOpenTransaction");
        Age(oldest, "openTime") > hours(1)) {
      Add("transactions",
          fmt::format("transaction {} has been open for {}",
                      Text(oldest, "txnId"),
                      FormatSpan(Age(oldest, "openTime"))),
          "skepctl explain transaction " + Text(oldest, "txnId"));
    }
  }

  absl::Status CheckFiles() {
    constexpr size_t kProblemsPerTable = 5;
    SKEP_ASSIGN_OR_RETURN(const std::string answer, run_.List("TableService.ListTables", "{}", 0));
    SKEP_ASSIGN_OR_RETURN(const Json tables, ParseReply(answer));
    FileAuditor auditor(run_);
    for (const Json& table : List(tables, "tables")) {
      const Json& name = Object(table, "name");
      const Json& suspended = List(status_, "suspendedTables");
      if (std::find(suspended.begin(), suspended.end(), TableOf(name)) != suspended.end()) continue;
      const auto reply = auditor.Check({Text(name, "database"), Text(name, "table")});
      if (ReasonOf(reply.status()) == ErrorReason::kNoSuchTable) continue;
      if (!reply.ok()) {
        Add("files",
            "the files of " + TableOf(name) + " cannot be verified: " + MessageOf(reply.status()),
            "skepctl check " + Text(table, "location"));
        continue;
      }
      const Json& problems = List(*reply, "problems");
      for (size_t i = 0; i < std::min(problems.size(), kProblemsPerTable); ++i) {
        Add("files",
            Text(problems[i], "message"),
            "`skepctl accept-files " + TableOf(name) + " --dry-run` lists all differences");
      }
    }
    return absl::OkStatus();
  }

  void CheckConfiguration() {
    if (Flag(status_, "reloadFailed")) {
      Add("configuration",
          "the last reload was rejected, so older settings and tokens still apply",
          "run `skepd --check-config`, correct the errors and reload skepd");
    }
    if (!status_.contains("certificateExpiryTime")) return;
    const Timestamp expiry = Time(status_, "certificateExpiryTime").value_or(Timestamp());
    if (expiry < now_ + std::chrono::days(14)) {
      Add("certificate",
          expiry > now_
              ? "the server's certificate expires in " + FormatSpan(expiry - now_)
              : "the server's certificate has expired, is unreadable or does not match its key",
          "replace the files tls.cert_file and tls.key_file");
    }
  }

  void CheckStore() {
    if (Flag(status_, "storeFull")) {
      Add("disk",
          "disk full: rejecting new transactions; commits and aborts continue",
          "free space on the filesystem of " + Text(status_, "storePath"));
    }
    if (const std::string cause = Text(status_, "logBacklogCause"); !cause.empty()) {
      Add("store", "the store's tables cannot be written: " + cause, "see skepd's log");
    }
    const bool never = !Time(status_, "lastBackupTime");
    if (Number(status_, "tableCount") > 0 &&
        (never || Age(status_, "lastBackupTime") > hours(48))) {
      Add("backup",
          never ? "the store has no backup"
                : "the newest backup is " + FormatSpan(Age(status_, "lastBackupTime")) + " old",
          "run `skepctl backup`, and enable skep-backup.timer");
    }
  }

  void CheckThisHost() {
    if (Text(status_, "version") != kVersion) {
      Add("version",
          fmt::format("skepd is {} and skepctl is {}", Text(status_, "version"), kVersion),
          "upgrade the older one");
    }
    if (const auto skew = std::chrono::abs(run_.io().clock.Now() - now_); skew > minutes(1)) {
      Add("clock",
          "this host's clock differs from the server's by " + FormatSpan(skew),
          "synchronize both with NTP");
    }
    for (const Json& root : List(status_, "warehouseRoots")) {
      const auto path = root.get<std::string>();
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

  absl::Status CheckFieldSpelling() {
    if (Number(status_, "tableCount") == 0) return absl::OkStatus();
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

  void CheckWork(const Json& locks, const Json& compactions) {
    for (const Json& lock : List(locks, "locks")) {
      if (Age(lock, "requestTime") <= minutes(10) || Number(lock, "component") > 1) continue;
      Add("locks",
          fmt::format("lock {} has waited for {}",
                      Text(lock, "lockId"),
                      FormatSpan(Age(lock, "requestTime"))),
          "skepctl explain lock " + Text(lock, "lockId"));
    }
    std::map<std::string, const Json*> latest;
    for (const Json& compaction : List(compactions, "compactions")) {
      const std::string partition = Text(compaction, "partition");
      const Json*& known =
          latest[TableOf(Object(compaction, "table")) + (partition.empty() ? "" : "/" + partition)];
      if (known == nullptr || Number(*known, "compactionId") < Number(compaction, "compactionId"))
        known = &compaction;
    }
    for (const auto& [resource, compaction] : latest) CheckCompaction(resource, *compaction);
  }

  void CheckCompaction(const std::string& resource, const Json& compaction) {
    const std::string state = Enum(compaction, "state", "COMPACTION_STATE_");
    const std::string name = "compaction " + Text(compaction, "compactionId") + " of " + resource;
    const Json& duties = Object(status_, "duties");
    const bool no_worker = Number(duties, "workers") == 0 && Number(duties, "activeWorkers") == 0;
    if (state == "FAILED" || state == "NOT_INITIATED") {
      Add("compactions",
          name + " failed: " + Text(compaction, "errorMessage"),
          "skepctl explain compaction " + resource);
    } else if (state == "INITIATED" && (no_worker || Age(compaction, "enqueueTime") > hours(1))) {
      Add("compactions",
          name + " is waiting for a worker",
          "raise compactor.workers, or start `skepd worker` for its pool");
    } else if (state == "READY_FOR_CLEANING" && Age(compaction, "commitTime") > hours(24)) {
      Add("cleaner",
          name + " has not been cleaned for over a day",
          "skepctl explain cleaner " + TableOf(Object(compaction, "table")));
    }
  }

  Run& run_;
  const Json status_;
  const Timestamp now_;  // the server's
  Json findings_ = Json::array();
};

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const Doctor&) {
  SKEP_ASSIGN_OR_RETURN(const std::string answer, run.Call("AdminService.GetStatus", "{}"));
  SKEP_ASSIGN_OR_RETURN(Json status, ParseReply(answer));
  SKEP_ASSIGN_OR_RETURN(const Json findings, Examination(run, std::move(status)).Findings());
  std::string text = findings.empty() ? "no problems found\n" : "";
  for (const Json& finding : findings) {
    text += fmt::format("{}: {}\n  {}\n",
                        Text(finding, "check"),
                        Printable(Text(finding, "problem")),
                        Printable(Text(finding, "remedy")));
  }
  SKEP_RETURN_IF_ERROR(PrintReply(run, {{"findings", findings}}, text));
  return findings.empty() ? kDone : kProblemsFound;
}

}  // namespace skep::cli
