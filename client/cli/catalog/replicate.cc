// `replicate`, `promote` and `failback`.

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "client/catalog/replica/failback.h"
#include "client/catalog/replica/replication.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/output/confirm.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/human.h"
#include "client/cli/output/print.h"
#include "client/cli/repeat.h"
#include "client/metastore/cutover.h"
#include "client/metastore/follower.h"
#include "client/metastore/hive_survey.h"
#include "client/metastore/promotion_order.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/fs/root_markers.h"
#include "storage/model/errors.h"
#include "storage/model/properties/held_properties.h"
#include "storage/model/properties/ownership.h"

namespace skep::cli {
namespace {

using ReplicaOutcome = client::ReplicatedTable::Outcome;

absl::StatusOr<TableName> ParseTableOrDatabase(const std::string& text) {
  if (!text.ends_with(".*")) return ParseTableName(text);
  SKEP_ASSIGN_OR_RETURN(std::string database, MakeDatabaseName(text.substr(0, text.size() - 2)));
  return TableName{std::move(database), ""};
}

constexpr char kEveryTable[] = "*.*";

bool IsEveryTable(const std::vector<std::string>& tables) {
  return std::ranges::count(tables, kEveryTable) > 0;
}

absl::Status CheckAnyIsChosen(const client::TableChoice& choice) {
  if (!choice.names.empty()) return absl::OkStatus();
  return MakeError(ErrorReason::kNoSuchTable,
                   "*.* names no table that this command could take",
                   {{"table", kEveryTable}});
}

// These two give *.* its meaning as of now. A database stays chosen when its tables are gone.
absl::Status AddDatabases(hive::MetastoreClient& metastore, client::TableChoice& choice) {
  SKEP_ASSIGN_OR_RETURN(const auto databases, client::ListUserDatabases(metastore));
  for (const std::string& database : databases) {
    if (choice.Contains({database, ""})) continue;
    SKEP_ASSIGN_OR_RETURN(const auto tables, metastore.ListTables(database));
    if (!tables.empty()) choice.names.push_back({database, ""});
  }
  return CheckAnyIsChosen(choice);
}

absl::Status AddDatabases(client::Session& session,
                          bool (*counts)(const TableRow&),
                          client::TableChoice& choice) {
  SKEP_ASSIGN_OR_RETURN(const auto tables, client::ListReadableTablesAndViews(session));
  for (const client::TableInfo& table : tables) {
    const TableName database{table.name.database, ""};
    if (counts(table) && !choice.Contains(database)) choice.names.push_back(database);
  }
  return CheckAnyIsChosen(choice);
}

// Leaves out *.*.
absl::StatusOr<client::ReplicationOptions> ReplicationOptionsOf(
    Run& run, const std::vector<std::string>& tables) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  client::ReplicationOptions options{.dry_run = run.global().dry_run, .lock = run.lock_options()};
  for (const std::string& text : tables) {
    if (text == kEveryTable) continue;
    const absl::StatusOr<TableName> name = ParseTableOrDatabase(text);
    if (!name.ok())
      return UsageError("'" + Printable(text) +
                        "' is neither DB.TABLE nor DB.*; give one of those");
    options.tables.names.push_back(*name);
  }
  options.poll = [&run] {
    return run.io().interrupted ? absl::CancelledError("interrupted") : absl::OkStatus();
  };
  options.on_wait = [&run](const std::string& what) { run.Say("waiting for " + what); };
  return options;
}

std::string_view OutcomeWord(ReplicaOutcome outcome) {
  switch (outcome) {
    case ReplicaOutcome::kCreated:
      return "created";
    case ReplicaOutcome::kUpdated:
      return "updated";
    case ReplicaOutcome::kDropped:
      return "dropped";
    case ReplicaOutcome::kSkipped:
      return "skipped";
    case ReplicaOutcome::kUnchanged:
      break;
  }
  return "unchanged";
}

// With `only_changes`, a round that has changed nothing prints nothing.
absl::Status PrintReplication(Run& run,
                              const std::vector<client::ReplicatedTable>& tables,
                              bool only_changes) {
  Json entries = Json::array();
  std::string text;
  std::map<std::string_view, int64_t> counts;
  for (const client::ReplicatedTable& table : tables) {
    const std::string_view word = OutcomeWord(table.outcome);
    ++counts[word];
    entries.push_back({{"table", table.name.ToString()},
                       {"outcome", word},
                       {"copiedFiles", table.copied_files},
                       {"copiedBytes", table.copied_bytes}});
    const bool skipped = table.outcome == ReplicaOutcome::kSkipped;
    if (skipped) entries.back()["reason"] = table.reason;
    if (!table.obstacles.empty()) entries.back()["obstacles"] = table.obstacles;
    if ((table.outcome == ReplicaOutcome::kUnchanged && table.obstacles.empty()) ||
        (skipped && only_changes))
      continue;
    const bool only_planned =
        run.global().dry_run && !skipped && table.outcome != ReplicaOutcome::kUnchanged;
    text += fmt::format("{}: {}{}", table.name.ToString(), only_planned ? "would be " : "", word);
    if (skipped) text += ", because " + Printable(table.reason);
    if (table.copied_files > 0)
      text += fmt::format(
          ", {} with {}", Counted(table.copied_files, "file"), FormatBytes(table.copied_bytes));
    for (const std::string& why : table.obstacles) text += "\n  obstacle: " + why;
    text += "\n";
  }
  if (only_changes && text.empty()) return absl::OkStatus();
  const bool dry_run = run.global().dry_run;
  SKEP_RETURN_IF_ERROR(PrintReply(run, Json{{"tables", entries}, {"dryRun", dry_run}}, text));
  run.io().out.flush();
  const auto count_text = [](const auto& entry) {
    return fmt::format("{} {}", Counted(entry.second, "table"), entry.first);
  };
  if (!only_changes)
    run.Say(JoinText(counts, ", ", count_text) + (dry_run ? "; a dry run changes nothing" : ""));
  return absl::OkStatus();
}

// A lock that readers hold, a missing mount or the last table's drop need not last.
bool MayPassInReplication(const absl::Status& error) {
  return absl::IsDeadlineExceeded(error) || fs::IsUnrecognizedRoot(error) ||
         ReasonOf(error) == ErrorReason::kNoSuchTable ||
         ReasonOf(error) == ErrorReason::kOutcomeUnknown;
}

absl::StatusOr<std::unique_ptr<client::Session>> ConnectToTarget(Run& run,
                                                                 client::Session& source,
                                                                 const Replicate& options) {
  client::SessionOptions to = source.impl().options();
  to.endpoint = options.target;
  for (const auto file : {&Credentials::tls_ca,
                          &Credentials::tls_cert,
                          &Credentials::tls_key,
                          &Credentials::token_file}) {
    if (!(options.credentials.*file).empty()) to.credentials.*file = options.credentials.*file;
  }
  return run.io().connect(to);
}

// A round opens no file, and names only the first obstacle of a table. Returns whether there are
// others that will not pass by themselves.
absl::StatusOr<bool> AddObstacles(Run& run,
                                  hive::MetastoreClient& metastore,
                                  const client::TableChoice& choice,
                                  std::vector<client::ReplicatedTable>& tables) {
  SKEP_ASSIGN_OR_RETURN(const auto surveys,
                        client::SurveyMetastore({run.io().fs, run.io().clock}, metastore, choice));
  bool found = false;
  for (const client::TableSurvey& survey : surveys) {
    const auto table =
        std::ranges::lower_bound(tables, survey.name, {}, &client::ReplicatedTable::name);
    if (table == tables.end() || table->name != survey.name) continue;
    for (const client::Obstacle& one : survey.obstacles) {
      if (!one.stops_following() || table->reason.find(one.why) != std::string::npos) continue;
      table->obstacles.push_back(Printable(one.why));
      found = true;
    }
  }
  return found;
}

bool MayPassInFollowing(const absl::Status& error) {
  return MayPassInReplication(error) || ReasonOf(error) == ErrorReason::kStorageUnreadable ||
         ReasonOf(error) == ErrorReason::kMetastoreFailed;
}

// `skipped` has the reasons that were given before. The first round lists its tables anyway.
void WarnOfRound(Run& run,
                 const std::vector<client::ReplicatedTable>& tables,
                 bool first,
                 std::map<TableName, std::string>& skipped) {
  for (const client::ReplicatedTable& table : tables) {
    if (!table.warning.empty()) run.Warn(table.name.ToString() + ": " + table.warning);
    if (table.outcome != ReplicaOutcome::kSkipped) {
      skipped.erase(table.name);
    } else if (std::exchange(skipped[table.name], table.reason) != table.reason && !first) {
      run.Warn(table.name.ToString() + " is skipped, because " + Printable(table.reason));
    }
  }
}

// Between its rounds, the follower has to keep its transactions in Hive open.
absl::StatusOr<int> FollowMetastore(Run& run,
                                    const Replicate& options,
                                    const client::ReplicationOptions& replication,
                                    std::chrono::milliseconds interval) {
  SKEP_RETURN_IF_ERROR(hive::CheckOptions(options.metastore).status());
  SKEP_ASSIGN_OR_RETURN(client::Session* const session, run.streaming_session());
  client::MetastoreFollower follower(*session, run.io().fs, options.metastore, replication);
  hive::MetastoreClient metastore(options.metastore);
  client::TableChoice choice = replication.tables;
  std::optional<MonoTime> due;
  std::map<TableName, std::string> skipped;  // and why
  bool is_left_behind = false;               // any table, in the last round
  const auto step = [&]() -> absl::Status {
    follower.Poll();
    const MonoTime now = run.io().clock.MonoNow();
    if (due && now < *due) return absl::OkStatus();
    const bool first = !std::exchange(due, now + interval - interval / 100);
    if (IsEveryTable(options.tables)) SKEP_RETURN_IF_ERROR(AddDatabases(metastore, choice));
    follower.Choose(choice);
    SKEP_ASSIGN_OR_RETURN(auto tables, follower.RunRound());
    SKEP_ASSIGN_OR_RETURN(
        const bool has_obstacles,
        replication.dry_run ? AddObstacles(run, metastore, choice, tables) : false);
    is_left_behind = has_obstacles || std::ranges::any_of(tables, client::IsLeftBehind);
    WarnOfRound(run, tables, first, skipped);
    return PrintReplication(run, tables, !first);
  };
  const bool once = options.every.empty() || replication.dry_run;
  const auto pause = std::min<std::chrono::milliseconds>(interval, std::chrono::seconds(1));
  SKEP_RETURN_IF_ERROR(once ? step() : RepeatEvery(run, pause, step, MayPassInFollowing));
  return once && is_left_behind ? kProblemsFound : kDone;
}

void WarnOfHolds(Run& run, const client::TableInfo& promoted) {
  for (const std::string& note : PredictHolds(promoted.name, promoted.properties))
    run.Warn(promoted.name.ToString() + ": " + note);
}

struct Promotions {
  std::vector<client::TableInfo> tables;
  int exit_code = kDone;
  bool is_refused = false;
};

// If there are several databases, it prints each one's error. A dry run then goes on.
absl::StatusOr<Promotions> PromoteEach(Run& run,
                                       client::Session& session,
                                       const hive::ConnectionOptions& metastore,
                                       const client::ReplicationOptions& options,
                                       const Warnings& warn) {
  Promotions done;
  for (const TableName& database : options.tables.names) {
    client::ReplicationOptions one = options;
    one.tables = {{database}};
    client::Cutover cutover{session, run.io().fs, metastore, one, warn};
    run.io().catch_interrupts(true);
    const auto promoted = client::PromoteFromHive(cutover);
    run.io().catch_interrupts(false);
    if (promoted.ok()) {
      done.tables.insert(done.tables.end(), promoted->begin(), promoted->end());
      if (cutover.has_problems && !done.is_refused) done.exit_code = kProblemsFound;
      continue;
    }
    if (options.tables.names.size() == 1) return promoted.status();
    run.PrintError("promote " + Printable(database.database), promoted.status());
    done.exit_code = ExitCodeOf(promoted.status());
    done.is_refused = true;
    if (!options.dry_run || absl::IsCancelled(promoted.status())) break;
  }
  return done;
}

absl::StatusOr<Promotions> PromoteDatabases(Run& run,
                                            client::Session& session,
                                            const Promote& command,
                                            client::ReplicationOptions options) {
  if (IsEveryTable(command.tables)) {
    hive::MetastoreClient metastore(command.metastore);
    SKEP_RETURN_IF_ERROR(AddDatabases(metastore, options.tables));
    SKEP_ASSIGN_OR_RETURN(const auto views, client::FindCrossingViews(metastore, {}));
    const std::set<std::string> all = std::exchange(options.tables, {}).Databases();
    for (const auto& group : client::OrderForPromotion(all, views)) {
      for (const std::string& database : group) options.tables.names.push_back({database, ""});
    }
  }
  if (options.tables.names.size() > 1 && !options.dry_run) {
    client::ReplicationOptions trial = options;
    trial.dry_run = true;
    SKEP_ASSIGN_OR_RETURN(const Promotions tried,
                          PromoteEach(run, session, command.metastore, trial, {}));
    if (tried.is_refused) return Promotions{.exit_code = tried.exit_code};
  }
  auto done = PromoteEach(run, session, command.metastore, options, run.NewWarnings());
  if (done.ok() && !done->is_refused && done->tables.empty())
    run.Say("all tables are promoted already");
  return done;
}

absl::StatusOr<Promotions> PromoteCopies(Run& run,
                                         client::Session& session,
                                         const Promote& command,
                                         client::ReplicationOptions options) {
  if (IsEveryTable(command.tables)) {
    const auto is_replica = [](const TableRow& table) { return Ownership(table).is_replica(); };
    SKEP_RETURN_IF_ERROR(AddDatabases(session, is_replica, options.tables));
  }
  SKEP_ASSIGN_OR_RETURN(auto tables, client::PromoteReplicas(session, run.io().fs, options));
  return Promotions{std::move(tables)};
}

absl::StatusOr<int> FailBackToMetastore(Run& run,
                                        const Failback& options,
                                        const client::ReplicationOptions& replication) {
  SKEP_RETURN_IF_ERROR(hive::CheckOptions(options.metastore).status());
  SKEP_ASSIGN_OR_RETURN(client::Session* const session, run.streaming_session());
  if (!replication.dry_run) {
    SKEP_ASSIGN_OR_RETURN(
        const Answer answer,
        Confirm(run,
                fmt::format("Hand {} to {}? They become read-only here, and lose their history.",
                            Printable(JoinText(options.tables, ", ")),
                            options.metastore.uris)));
    if (answer == Answer::kNo) return Declined(run, "changed");
  }
  client::Cutover cutover{*session, run.io().fs, options.metastore, replication, run.NewWarnings()};
  SKEP_ASSIGN_OR_RETURN(
      const std::vector<TableName> names,
      client::FailBackToHive(cutover, Waiter(run, "the tables are still Skep's")));
  const std::vector<std::string> tables = Transformed(names, &TableName::ToString);
  std::string text;
  for (const std::string& name : tables)
    text += (replication.dry_run ? "would hand back " : "handed back ") + name + "\n";
  SKEP_RETURN_IF_ERROR(
      PrintReply(run, Json{{"tables", tables}, {"dryRun", replication.dry_run}}, text));
  if (tables.empty()) run.Say("there is nothing to hand back");
  return cutover.has_problems ? kProblemsFound : kDone;
}

// Adds the tables that a failback keeps aside to `reply`, and returns a line for each.
std::string DescribeFormer(const client::FailbackPlan& plan, Json& reply) {
  std::string text;
  reply["keptAside"] = Json::array();
  for (const auto& [table, aside, own, successor] : plan.former) {
    Json& entry = reply["keptAside"].emplace_back(
        Json{{"table", aside.ToString()}, {"ownWriteIds", nullptr}});
    std::string what = table.view ? "a view" : "it may have writes that only the first site has";
    if (own && !table.view) {
      const std::string ids = FormatRanges(*own);
      entry["ownWriteIds"] = ids;
      what = ids.empty() ? "all its writes were replicated"
                         : "it may have the only copy of the write ids " + ids;
    }
    text += fmt::format("aside       {}: {}\n", aside.ToString(), what);
  }
  reply["warnings"] = plan.warnings;
  for (const std::string& warning : plan.warnings)
    text += "warning     " + Printable(warning) + "\n";
  return text;
}

absl::StatusOr<int> FailBackToServer(Run& run,
                                     const Failback& options,
                                     const client::ReplicationOptions& replication) {
  SKEP_ASSIGN_OR_RETURN(client::Session* const second, run.streaming_session());
  SKEP_ASSIGN_OR_RETURN(const auto first, ConnectToTarget(run, *second, options));
  SKEP_ASSIGN_OR_RETURN(const auto plan, client::PlanFailback(*second, *first, replication.tables));
  Json reply = {{"dryRun", replication.dry_run}};
  std::string text = DescribeFormer(plan, reply);
  if (!replication.dry_run) {
    if (!run.global().yes) run.io().err << text;
    SKEP_ASSIGN_OR_RETURN(const Answer answer,
                          Confirm(run,
                                  fmt::format("Hand {} back to {}? They become read-only on {}.",
                                              Printable(JoinText(options.tables, ", ")),
                                              options.target,
                                              run.endpoint())));
    if (answer == Answer::kNo) return Declined(run, "changed");
    auto result = client::FailBack(*second, *first, run.io().fs, plan, replication);
    SKEP_RETURN_IF_ERROR(
        Annotate(result.status(), "the failback is unfinished, and resumes if run again"));
    text = DescribeFormer(result->plan, reply);
    for (const client::TableInfo& table : result->tables) {
      WarnOfHolds(run, table);
      reply["tables"].push_back(table.name.ToString());
      text += "handed back " + table.name.ToString() + "\n";
    }
    reply.update({{"copiedFiles", result->copied_files}, {"copiedBytes", result->copied_bytes}});
    text += fmt::format("copied      {} with {}\n",
                        Counted(result->copied_files, "file"),
                        FormatBytes(result->copied_bytes));
  }
  SKEP_RETURN_IF_ERROR(PrintReply(run, reply, text));
  run.Say(replication.dry_run ? "a dry run changes nothing"
                              : "point the writers at " + options.target +
                                    ", and start `skepctl replicate` from there again");
  return kDone;
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const Replicate& options) {
  SKEP_ASSIGN_OR_RETURN(auto replication, ReplicationOptionsOf(run, options.tables));
  std::chrono::milliseconds interval{0};
  if (!options.every.empty()) {
    SKEP_ASSIGN_OR_RETURN(interval, SpanOption(options.every, "--every"));
  }
  if (!options.metastore.uris.empty()) {
    run.io().catch_interrupts(true);
    absl::StatusOr<int> followed = FollowMetastore(run, options, replication, interval);
    run.io().catch_interrupts(false);
    return followed;
  }
  if (options.target.empty()) return UsageError("give the other server with --to, or --metastore");
  SKEP_ASSIGN_OR_RETURN(client::Session* const source, run.streaming_session());
  SKEP_ASSIGN_OR_RETURN(const auto target, ConnectToTarget(run, *source, options));
  bool first = true;
  const auto is_copied = [](const TableRow& table) { return table.kind != TableKind::kExternal; };
  const auto once = [&]() -> absl::Status {
    if (IsEveryTable(options.tables))
      SKEP_RETURN_IF_ERROR(AddDatabases(*source, is_copied, replication.tables));
    SKEP_ASSIGN_OR_RETURN(const auto tables,
                          client::ReplicateTables(*source, *target, run.io().fs, replication));
    return PrintReplication(run, tables, !std::exchange(first, false));
  };
  run.io().catch_interrupts(true);
  absl::Status status = options.every.empty() || replication.dry_run
                            ? once()
                            : RepeatEvery(run, interval, once, MayPassInReplication);
  run.io().catch_interrupts(false);
  if (!status.ok()) return status;
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const Promote& options) {
  SKEP_ASSIGN_OR_RETURN(auto promotion, ReplicationOptionsOf(run, options.tables));
  promotion.is_failback = options.abandon_failback;
  const bool from_hive = !options.metastore.uris.empty();
  if (from_hive) SKEP_RETURN_IF_ERROR(hive::CheckOptions(options.metastore).status());
  if (from_hive && std::ranges::any_of(promotion.tables.names,
                                       [](const TableName& name) { return !name.table.empty(); }))
    return UsageError("--metastore promotes whole databases; give each as 'DB.*', or all as '*.*'");
  SKEP_ASSIGN_OR_RETURN(client::Session* const session, run.streaming_session());
  if (!promotion.dry_run) {
    SKEP_ASSIGN_OR_RETURN(
        const Answer answer,
        Confirm(run,
                fmt::format("Promote {}? {}.",
                            Printable(JoinText(options.tables, ", ")),
                            from_hive ? "Hive can then neither read nor write them"
                                      : "They stop following their source")));
    if (answer == Answer::kNo) return Declined(run, "promoted");
  }
  SKEP_ASSIGN_OR_RETURN(
      const Promotions promoted,
      (from_hive ? PromoteDatabases : PromoteCopies)(run, *session, options, promotion));
  Json tables = Json::array();
  std::string text;
  for (const client::TableInfo& table : promoted.tables) {
    const TableName& name = table.name;
    WarnOfHolds(run, table);
    tables.push_back(name.ToString());
    text +=
        fmt::format("{} {}\n", promotion.dry_run ? "would promote" : "promoted", name.ToString());
  }
  SKEP_RETURN_IF_ERROR(
      PrintReply(run, Json{{"tables", tables}, {"dryRun", promotion.dry_run}}, text));
  return promoted.exit_code;
}

absl::StatusOr<int> RunCommand(Run& run, const Failback& options) {
  if (IsEveryTable(options.tables)) return UsageError("give each database as 'DB.*'");
  SKEP_ASSIGN_OR_RETURN(const auto replication, ReplicationOptionsOf(run, options.tables));
  if (!options.metastore.uris.empty()) return FailBackToMetastore(run, options, replication);
  if (options.target.empty()) return UsageError("give the first site with --to, or --metastore");
  return FailBackToServer(run, options, replication);
}

}  // namespace skep::cli
