// `doctor`: prints the findings of the server's health checks. It adds what only this host can
// see, and what a fresh look at the files of tables shows.

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "client/cli/commands.h"
#include "client/cli/files/file_auditor.h"
#include "client/cli/files/suspect_files.h"
#include "client/cli/output/advice.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/output/progress_line.h"
#include "client/table/local/check_spelling.h"
#include "proto/wire/release.h"
#include "proto/wire/root_wire.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/fs/root_markers.h"
#include "storage/model/errors.h"
#include "storage/model/history/retention.h"
#include "storage/model/properties/replica_source.h"
#include "storage/model/remedy.h"
#include "storage/table/inspect/faulty_indexes.h"
#include "storage/table/inspect/unread_files.h"
#include "storage/table/partition_walk.h"

namespace skep::cli {
namespace {

using std::chrono::minutes;
using Directories = v1::ListDirectoriesResponse;

struct Finding {
  std::string check;
  std::string problem;
  std::string remedy;
  std::string severity = "warning";
  std::string command = {};
};

bool HasStruct(const v1::Table& table) {
  return std::ranges::any_of(table.columns(), [](const v1::Column& column) {
    return column.type().find("struct<") != std::string::npos;
  });
}

class Examination {
 public:
  Examination(Run& run, v1::GetStatusResponse status)
      : run_(run),
        status_(std::move(status)),
        now_(TimeOf(status_.now_time()).value_or(Timestamp())) {}

  // The server is asked last, because it learns from the look at the files.
  absl::StatusOr<std::vector<Finding>> Findings(bool all_tables) {
    CheckThisHost();
    CheckRoots();
    SKEP_RETURN_IF_ERROR(CheckTables(all_tables));
    SKEP_RETURN_IF_ERROR(AddServerFindings());
    if (const int64_t count = status_.pending_purge_count(); count > 0) {
      run_.Say(fmt::format(
          "note: dropped tables and partitions whose files are still there: {}; the cleaner "
          "deletes them once no older transaction is open. If one is aborted, its client first "
          "gets time to stop reading",
          count));
    }
    return std::move(findings_);
  }

 private:
  void Add(const std::string& check, const std::string& problem, const std::string& remedy) {
    findings_.push_back({check, problem, remedy});
  }

  // What has been dropped or cleaned meanwhile needs no check, nor does what Skep never reads.
  void AddIfUnchecked(const std::string& check, const std::string& what, const absl::Status& why) {
    if (why.ok() || absl::IsNotFound(why) || ReasonOf(why) == ErrorReason::kNotEnoughHistory ||
        ReasonOf(why) == ErrorReason::kNotSupported)
      return;
    Add(check, what + " were not checked: " + MessageOf(why), "correct that, and run this again");
  }

  absl::Status AddServerFindings() {
    SKEP_ASSIGN_OR_RETURN(const auto health, run_.Call(v1::CheckHealthRequest()));
    std::vector<Finding> own = std::exchange(findings_, {});
    for (const auto& one : health.findings()) {
      // The server may have suspended a table for the foreign write that was found here.
      std::erase_if(own, [&](const Finding& mine) {
        return mine.severity == "warning" && !mine.command.empty() && mine.command == one.command();
      });
      // Nothing schedules the backups of a local warehouse, of which a copy does as well.
      const bool is_optional = !run_.global().local_endpoint.empty() && one.check() == "old_backup";
      if (one.severity() == "note" || is_optional) {
        run_.Say("note: " + Printable(one.problem()));
      } else if (one.area() != "files" || !damaged_.contains(one.table())) {
        findings_.push_back(
            {one.area(), one.problem(), one.remedy(), one.severity(), one.command()});
      }
    }
    findings_.insert(findings_.end(), own.begin(), own.end());
    return absl::OkStatus();
  }

  // Unless `all`, takes the smallest tables, as many as take about a second on a local disk.
  absl::Status CheckTables(bool all) {
    constexpr int64_t kMostPartitions = 1000, kLeastPerTable = 3;
    SKEP_ASSIGN_OR_RETURN(const auto listed, run_.List(v1::ListTablesRequest()));
    std::vector<const v1::Table*> tables(listed.tables().pointer_begin(),
                                         listed.tables().pointer_end());
    std::ranges::stable_sort(tables, {}, &v1::Table::partition_count);
    int64_t partitions = 0, skipped = 0, done = 0;
    for (const v1::Table* table : tables) {
      place_ =
          fmt::format("checking table {} of {}: {}", ++done, tables.size(), TableOf(table->name()));
      progress_.Show(place_);
      if (table->kind() == v1::TABLE_KIND_EXTERNAL && !HasStruct(*table)) continue;
      partitions += std::max(table->partition_count(), kLeastPerTable);
      if (!all && partitions > kMostPartitions) {
        ++skipped;
      } else if (!IsRefused(*table)) {
        SKEP_RETURN_IF_ERROR(CheckFiles(*table));
        SKEP_RETURN_IF_ERROR(CheckFieldSpelling(*table));
      }
    }
    progress_.Clear();
    if (skipped > 0)
      run_.Say("note: for " + Counted(skipped, "table") +
               ", this shows only what the daemon's own check of files has found; `skepctl "
               "doctor` without --quick looks at every file now");
    return absl::OkStatus();
  }

  // In calls of about a second each.
  absl::StatusOr<v1::CheckFilesResponse> CheckPartitions(const v1::Table& table) {
    constexpr size_t kMostPerCall = 1000;
    v1::CheckFilesResponse all;
    SKEP_ASSIGN_OR_RETURN(const auto names, PartitionNamesUnder(run_, table, ""));
    for (size_t next = 0, count = 8; next < names.size();) {
      if (next > 0)
        progress_.Show(fmt::format("{}, partition {} of {}", place_, next + 1, names.size()));
      v1::CheckFilesRequest request;
      *request.mutable_table() = table.name();
      request.set_as_reader(true);
      for (const size_t end = std::min(names.size(), next + count); next < end; ++next)
        request.add_partitions(names[next]);
      const MonoTime began = run_.io().clock.MonoNow();
      SKEP_ASSIGN_OR_RETURN(const auto reply, patient_->Call(std::move(request)));
      all.mutable_problems()->MergeFrom(reply.problems());
      all.set_problem_count(all.problem_count() + reply.problem_count());
      const bool was_quick = run_.io().clock.MonoNow() - began < std::chrono::seconds(1);
      count = std::clamp<size_t>(was_quick ? 2 * count : count / 2, 1, kMostPerCall);
    }
    return all;
  }

  absl::Status CheckFiles(const v1::Table& table) {
    constexpr int kProblemsPerTable = 5;
    if (table.kind() == v1::TABLE_KIND_EXTERNAL || table.location().empty())
      return absl::OkStatus();
    const TableName name{table.name().database(), table.name().table()};
    const auto reply = CheckPartitions(table);
    // The server reports a table that this, its first use, has suspended.
    if (ReasonOf(reply.status()) == ErrorReason::kNoSuchTable ||
        ReasonOf(reply.status()) == ErrorReason::kTableAheadOfStore ||
        MetadataOf(reply.status())["check"] == "failed")
      return absl::OkStatus();
    if (!reply.ok()) {
      Add("files",
          "the files of " + name.ToString() + " cannot be verified: " + MessageOf(reply.status()),
          "skepctl check " + ShellWord(table.location()));
      return absl::OkStatus();
    }
    const auto& problems = reply->problems();
    const std::string replicas =
        problems.empty() ? "" : auditor_.AdviseOnReplicas(name).value_or("");
    for (int i = 0; i < std::min(problems.size(), kProblemsPerTable); ++i) {
      damaged_.insert(name.ToString());
      const std::string command = RepairCommand(name, problems[i].partition());
      findings_.push_back({"files",
                           problems[i].message() + (replicas.empty() ? "" : "; " + replicas),
                           command,
                           "critical",
                           command});
    }
    if (const int64_t more = reply->problem_count() - kProblemsPerTable; more > 0) {
      findings_.push_back({"files",
                           fmt::format("{} has {} more", name.ToString(), Counted(more, "problem")),
                           RepairCommand(name),
                           "critical",
                           RepairCommand(name)});
    }
    if (!problems.empty()) return absl::OkStatus();
    v1::ListDirectoriesRequest list;
    *list.mutable_table() = table.name();
    const auto listed = patient_->Call(std::move(list));
    const absl::Status checked = listed.ok() ? CheckRowIndexes(table, *listed) : listed.status();
    AddIfUnchecked("files", "the row indexes of " + name.ToString(), checked);
    if (listed.ok()) NoteStrays(table, *listed);
    return CheckErasure(table, listed.value_or(Directories()));
  }

  // Readers only warn of them.
  void NoteStrays(const v1::Table& table, const Directories& listed) {
    const auto is_unknown = [](const Directories::Directory& entry) {
      const bool is_partition = entry.role() == Directories::ROLE_FOREIGN &&
                                table::IsPartitionEntry({entry.name(), fs::EntryKind::kDirectory});
      return entry.bytes() > 0 && (entry.stray() || is_partition);
    };
    if (std::ranges::none_of(listed.directories(), is_unknown) ||
        table.properties().contains(kReplicaProperty) || AddForeignWrite(table))
      return;
    // Any other base or delta there is that of an open or aborted write, or of a dropped partition.
    const auto is_stray = [&](const Directories::Directory& entry) {
      const std::string dir = PartitionDirectory(table.location(), entry.partition());
      const bool is_partition = table::IsPartitionEntry({entry.name(), fs::EntryKind::kDirectory});
      return is_unknown(entry) &&
             (!is_partition || table::MayHoldData(run_.io().fs,
                                                  dir,
                                                  {entry.name(), fs::EntryKind::kDirectory},
                                                  [](const auto&...) { return true; })
                                   .value_or(true));
    };
    const auto first = std::ranges::find_if(listed.directories(), is_stray);
    if (first == listed.directories().end()) return;
    progress_.Clear();
    run_.Say(
        fmt::format("note: {} is not read; see `{} --strays --dry-run`",
                    Printable(fs::JoinPath(PartitionDirectory(table.location(), first->partition()),
                                           first->name())),
                    ForSameServer(run_.global(),
                                  RepairCommand({table.name().database(), table.name().table()}))));
  }

  bool AddForeignWrite(const v1::Table& table) {
    const TableName name{table.name().database(), table.name().table()};
    const auto found = auditor_.FindForeignWrite(name);
    AddIfUnchecked("files", "the unknown partitions of " + name.ToString(), found.status());
    if (!found.ok() || !*found) return false;
    findings_.push_back(
        {"files", (*found)->message(), RepairCommand(name), "warning", RepairCommand(name)});
    return true;
  }

  absl::Status CheckRowIndexes(const v1::Table& table, const Directories& listed) {
    if (table.format() != v1::FILE_FORMAT_ORC ||
        (table.kind() != v1::TABLE_KIND_FULL_ACID && table.kind() != v1::TABLE_KIND_INSERT_ONLY))
      return absl::OkStatus();
    for (const auto& entry : listed.directories()) {
      if (entry.role() != Directories::ROLE_LIVE) continue;
      const std::string dir = PartitionDirectory(table.location(), entry.partition());
      SKEP_ASSIGN_OR_RETURN(const auto paths,
                            table::FindFaultyIndexes(run_.io().fs, dir, {entry.name()}));
      const TableName name{table.name().database(), table.name().table()};
      for (const std::string& path : paths) {
        Add("files",
            table::DescribeFaultyIndex(path),
            table.properties().contains(kReplicaProperty)
                ? "this is a replica: run `doctor` at its source, and replicate again "
                  "after the repair"
                : table::FaultyIndexRemedy(ObjectName(name, entry.partition())));
      }
    }
    return absl::OkStatus();
  }

  // What keeps deleted rows for longer than skep.erase.within, until the operator acts.
  absl::Status CheckErasure(const v1::Table& table, const Directories& listed) {
    const Properties properties(table.properties().begin(), table.properties().end());
    if (!Retention::Of(properties, {}).erasure_step) return absl::OkStatus();
    const auto add = [&](const std::string& problem, const std::string& remedy) {
      Add("erasure",
          TableOf(table.name()) + " cannot keep its skep.erase.within: " + problem,
          remedy);
    };
    for (const auto& entry : listed.directories()) {
      if (!entry.stray() || entry.bytes() == 0) continue;
      add(fs::JoinPath(PartitionDirectory(table.location(), entry.partition()), entry.name()) +
              " is " + entry.reason(),
          "delete it, or load it into the table");
    }
    v1::EraseHistoryRequest question;
    *question.mutable_table() = table.name();
    question.set_validate_only(true);
    const auto copies = run_.Call(std::move(question));
    AddIfUnchecked("erasure", "the former locations of " + TableOf(table.name()), copies.status());
    if (!copies.ok()) return absl::OkStatus();
    for (const std::string& location : copies->former_locations()) {
      if (!absl::IsNotFound(run_.io().fs.Stat(location).status()))
        add("its move has left a copy in " + location, "remove that copy");
    }
    return absl::OkStatus();
  }

  void CheckThisHost() {
    if (status_.version() != kVersion) {
      Add("version",
          fmt::format("skepd is {} and skepctl is {}", status_.version(), kVersion),
          "upgrade skepctl");
    }
    if (const auto skew = std::chrono::abs(run_.io().clock.Now() - now_); skew > minutes(1)) {
      Add("clock",
          "this host's clock differs from the server's by " + FormatSpan(skew),
          "synchronize both with NTP");
    }
    for (const std::string& path : status_.warehouse_roots()) {
      absl::Status listed = run_.io().fs.List(path).status();
      // A remote root appears with its first table, but its bucket must exist.
      if (const auto uri = fs::SplitUri(path); uri && absl::IsNotFound(listed))
        listed = run_.io().fs.Stat(fmt::format("{}://{}", uri->scheme, uri->authority)).status();
      if (listed.ok()) continue;
      unlisted_roots_.insert(path);
      Add("warehouse",
          MessageOf(listed),
          fs::IsUri(path) ? "check the root, and that this host has the server's storage settings"
                          : "mount the warehouse here at the same path as on the server");
    }
  }

  void CheckRoots() {
    for (const v1::GetStatusResponse::Root& root : status_.roots()) {
      const RootMarker marker = wire::FromProto(root.marker());
      const absl::Status here = fs::CheckRootMarker(run_.io().fs, marker);
      if (!root.problem().empty()) continue;
      if (fs::IsUnrecognizedRoot(here)) {
        Add("warehouse", MessageOf(here), "this host cannot write its tables until then");
      } else if (marker.id.empty() && !unlisted_roots_.contains(marker.root)) {
        run_.Say("note: " + Printable(marker.root) +
                 " has no marker, so an older copy would be taken for it; skepd's log says why");
      }
    }
  }

  bool IsRefused(const v1::Table& table) const {
    const auto& suspended = status_.suspended_tables();
    return std::count(suspended.begin(), suspended.end(), TableOf(table.name())) > 0 ||
           std::ranges::any_of(status_.roots(), [&](const v1::GetStatusResponse::Root& root) {
             return !root.problem().empty() &&
                    HasPathPrefix(table.location(), root.marker().root());
           });
  }

  absl::Status CheckFieldSpelling(const v1::Table& table) {
    if (!HasStruct(table) || damaged_.contains(TableOf(table.name()))) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(client::Session * session, run_.session());
    const TableName name{table.name().database(), table.name().table()};
    const auto found = client::CheckSpelling(*session, run_.io().fs, name);
    if (!found.ok()) {
      AddIfUnchecked("tables", "the struct fields of " + name.ToString(), found.status());
    } else if (const std::optional<client::SpellingProblem>& problem = *found) {
      Add("tables", name.ToString() + ": " + problem->problem, problem->remedy);
    }
    return absl::OkStatus();
  }

  Run& run_;
  FileAuditor auditor_{run_};
  PatientRun patient_{run_};
  std::set<std::string> unlisted_roots_;
  ProgressLine progress_{run_};
  std::string place_;  // the table that is being checked, for `progress_`
  const v1::GetStatusResponse status_;
  const Timestamp now_;  // the server's
  std::vector<Finding> findings_;
  std::set<std::string> damaged_;  // tables whose files have findings of this look
};

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const Doctor& options) {
  SKEP_ASSIGN_OR_RETURN(auto status, run.Call(v1::GetStatusRequest()));
  SKEP_ASSIGN_OR_RETURN(auto findings,
                        Examination(run, std::move(status)).Findings(!options.quick));
  std::string text = findings.empty() ? "no problems found\n" : "";
  Json json = Json::array();
  for (auto& [check, problem, remedy, severity, command] : findings) {
    for (std::string* advice : {&problem, &remedy, &command})
      *advice = ForSameServer(run.global(), *advice);
    text += fmt::format("{}: {}\n  {}\n", check, Printable(problem), Printable(remedy));
    json.push_back({{"check", check},
                    {"problem", problem},
                    {"remedy", remedy},
                    {"severity", severity},
                    {"command", command}});
  }
  SKEP_RETURN_IF_ERROR(PrintReply(run, {{"findings", json}}, text));
  return findings.empty() ? kDone : kProblemsFound;
}

}  // namespace skep::cli
