#include "client/cli/assess/report.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "client/catalog/warehouse_layout.h"
#include "client/metastore/hive_snapshot.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/properties/upgrade_mark.h"
#include "storage/model/remedy.h"

namespace skep::cli {
namespace {

using client::Step;
using client::TableSurvey;
using client::Upkeep;

// The names are for programs, and must not change.
const std::map<Step, std::pair<const char*, const char*>>& StepNames() {
  static const auto* const names = new std::map<Step, std::pair<const char*, const char*>>{
      {Step::kNone, {"none", "leave it in Hive"}},
      {Step::kStopWriters, {"stop-writers", "stop the writers"}},
      {Step::kFinishCompactions, {"finish-compactions", "let Hive's compactor finish"}},
      {Step::kDropView, {"drop-view", "drop the materialized view"}},
      {Step::kEndReplication, {"end-replication", "end Hive's replication"}},
      {Step::kFixPartitions, {"fix-partitions", "correct the partitions"}},
      {Step::kFixDirectory, {"fix-directory", "correct the directory"}},
      {Step::kFixProperties, {"fix-properties", "correct a property"}},
      {Step::kUpgrade, {"upgrade", "upgrade from Hive 2's layout"}},
      {Step::kGiveDdl, {"give-ddl", "give or correct the DDL"}},
      {Step::kGiveLists, {"give-lists", "say what was committed"}},
      {Step::kMakeReadable, {"make-readable", "let Skep read it"}}};
  return *names;
}

constexpr std::pair<const char*, int64_t Upkeep::*> kUpkeepFields[] = {
    {"partitions", &Upkeep::partitions},
    {"files", &Upkeep::files},
    {"bytes", &Upkeep::bytes},
    {"deltas", &Upkeep::deltas},
    {"deltaBytes", &Upkeep::delta_bytes},
    {"duePartitions", &Upkeep::due_partitions},
    {"dueBytes", &Upkeep::due_bytes},
    {"leftovers", &Upkeep::leftovers},
    {"leftoverBytes", &Upkeep::leftover_bytes},
    {"smallFiles", &Upkeep::small_files},
    {"misreadPartitions", &Upkeep::misread_partitions},
    {"abortedWrites", &Upkeep::aborted_writes}};

constexpr char kPauseBasis[] =
    "A promotion reads a database's partitions and files about four times, which this assessment "
    "has timed once. It then changes the metastore, for which 2 s a database, 0.2 s a table and "
    "5 ms a partition are assumed. Stopping and restarting the engines comes on top.";
constexpr char kCompactionBasis[] =
    "One worker rewrites the partitions that are due. On a local disk, Skep's benchmarks give 300 "
    "MB/s and 2 ms a partition on two cores. For remote storage, 50 MB/s and 0.5 s are assumed.";

double PauseSeconds(const TableSurvey& table) {
  if (table.is_promoted) return 0;
  return 4 * std::chrono::duration<double>(table.elapsed).count() + 0.2 +
         0.005 * static_cast<double>(table.listed_partitions);
}

double CompactionSeconds(const TableSurvey& table) {
  const bool is_remote = fs::IsUri(table.location);
  return static_cast<double>(table.upkeep.due_bytes) / (is_remote ? 50e6 : 300e6) +
         static_cast<double>(table.upkeep.due_partitions) * (is_remote ? 0.5 : 0.002);
}

const char* VerdictOf(const TableSurvey& table) {
  if (table.obstacles.empty()) return table.is_promoted ? "promoted" : "ready";
  return std::ranges::count(table.obstacles, Step::kNone, &client::Obstacle::step) > 0
             ? "notPossible"
             : "afterStep";
}

std::string NameText(const TableName& name) {
  return Printable(name.table.empty() ? name.database : name.ToString());
}

std::string StartOf(const hive::TxnInfo& txn) {
  return FormatRfc3339(Timestamp(std::chrono::milliseconds(txn.startedTime)));
}

// Of a site, a database or a table.
struct Totals {
  std::map<std::string, int64_t> verdicts;
  Upkeep upkeep;
  double pause = 0;
  double compaction = 0;
  int64_t storage_calls = 0;
  std::vector<std::string> in_way;    // the tables that need more than a quiet Hive
  std::vector<std::string> upgrades;  // commands for the others

  void Add(const TableSurvey& table) {
    ++verdicts[VerdictOf(table)];
    for (const auto& [name, field] : kUpkeepFields) upkeep.*field += table.upkeep.*field;
    pause += PauseSeconds(table);
    compaction += CompactionSeconds(table);
    storage_calls += table.storage_calls;
    const auto is_in_way = [](Step step) {
      return !client::IsRoutine(step) && step != Step::kUpgrade;
    };
    if (std::ranges::any_of(table.obstacles, is_in_way, &client::Obstacle::step)) {
      in_way.push_back(NameText(table.name));
    } else if (std::ranges::count(table.obstacles, Step::kUpgrade, &client::Obstacle::step) > 0) {
      upgrades.push_back(UpgradeCommand(table.name));
    }
  }

  Json ToJson() {
    Json json;
    for (const char* verdict : {"ready", "afterStep", "notPossible", "promoted"})
      json[verdict] = verdicts[verdict];
    for (const auto& [name, field] : kUpkeepFields) json[name] = upkeep.*field;
    json.update({{"compactionSeconds", compaction}, {"storageCalls", storage_calls}});
    return json;
  }
};

Json TableJson(const TableSurvey& table) {
  Json json = {{"table", NameText(table.name)},
               {"location", Printable(table.location)},
               {"kind", table.kind ? TableKindName(*table.kind) : ""},
               {"verdict", VerdictOf(table)},
               {"obstacles", Json::array()},
               {"notes", Transformed(table.notes, Printable)},
               {"storageCalls", table.storage_calls}};
  for (const client::Obstacle& one : table.obstacles) {
    json["obstacles"].push_back(
        {{"step", StepNames().at(one.step).first}, {"why", Printable(one.why)}});
  }
  for (const auto& [name, field] : kUpkeepFields) json[name] = table.upkeep.*field;
  return json;
}

Json StepsJson(const std::vector<TableSurvey>& tables) {
  std::map<Step, std::set<std::string>> needed;
  for (const TableSurvey& table : tables) {
    for (const client::Obstacle& one : table.obstacles)
      needed[one.step].insert(NameText(table.name));
  }
  Json steps = Json::array();
  for (const auto& [step, names] : needed) {
    const auto& [name, title] = StepNames().at(step);
    steps.push_back({{"step", name}, {"title", title}, {"tables", names}});
  }
  return steps;
}

void AddMetastoreFindings(const client::Assessment& assessment, Json& report) {
  report["crossingViews"] = Transformed(assessment.views, [](const client::CrossingView& view) {
    return Json{{"view", NameText(view.name)},
                {"materialized", view.is_materialized},
                {"reads", Transformed(view.sources, NameText)}};
  });
  report["failedCompactions"] = Transformed(assessment.failed_compactions, [](const auto& entry) {
    return Json{{"id", entry.id},
                {"object", Printable(ObjectName(client::TableOf(entry), entry.partitionname))},
                {"error", Printable(entry.errorMessage)}};
  });
  report["oldOpenTransactions"] = Transformed(assessment.old_open, [](const auto& txn) {
    return Json{{"id", txn.info.id},
                {"client", Printable(txn.info.user + "@" + txn.info.hostname)},
                {"startTime", StartOf(txn.info)},
                {"locks", Transformed(txn.locked, NameText)},
                {"delaysCleaningOf", Transformed(txn.uncleaned, NameText)}};
  });
  const std::vector<hive::TxnInfo>& aborted = assessment.old_aborted;
  report["oldAbortedTransactions"] = {
      {"count", aborted.size()},
      {"oldestStartTime",
       aborted.empty() ? "" : StartOf(std::ranges::min(aborted, {}, &hive::TxnInfo::startedTime))}};
  report["unchecked"] = Transformed(assessment.unchecked, Printable);
}

// The fewest warehouses that hold the tables.
std::string SettingsFor(const client::Assessment& assessment) {
  std::set<std::string> all;
  for (const TableSurvey& table : assessment.tables)
    all.insert(table.roots.begin(), table.roots.end());
  std::vector<std::string> roots;
  for (const std::string& root : all) {
    if (!IsInRoots(root, roots)) roots.push_back(root);
  }
  if (roots.empty()) return "";
  return fmt::format("[warehouse]\nroots = {}\n{}",
                     Json(Transformed(roots, Printable)).dump(),
                     assessment.is_hive3 ? "[compactor]\nnaming = \"hive3\"\n" : "");
}

std::string FlagText(const char* flag, const std::string& value) {
  return value.empty() ? "" : fmt::format(" {} {}", flag, ShellWord(value));
}

std::string MetastoreFlags(const hive::ConnectionOptions& metastore) {
  return FlagText("--metastore", metastore.uris) + (metastore.tls ? " --metastore-tls" : "") +
         FlagText("--metastore-ca", metastore.ca_file) +
         FlagText("--metastore-principal", metastore.principal) +
         FlagText("--keytab", metastore.keytab);
}

std::string ImportCommand(const Import& options) {
  std::string command = "skepctl import" + MetastoreFlags(options.metastore);
  if (!options.directory.empty()) command += " " + ShellWord(options.directory);
  for (const std::string& path : options.ddl) command += FlagText("--ddl", path);
  return command + FlagText("--write-ids", options.write_ids_file) +
         FlagText("--txns", options.txns) + FlagText("--only", JoinText(options.only, ","));
}

// Adds the databases in the order of their promotion, and the commands that move them.
void AddPlan(const client::Assessment& assessment, const Assess& options, Json& report) {
  std::map<std::string, Totals> databases;
  std::set<std::string> names;
  for (const TableSurvey& table : assessment.tables) {
    databases[table.name.database].Add(table);
    names.insert(table.name.database);
    for (const client::Obstacle& obstacle : table.obstacles) {
      if (!obstacle.statement.empty()) report["hiveStatements"].push_back(obstacle.statement);
    }
  }
  const std::string flags = MetastoreFlags(options.metastore);
  std::string followed;
  bool follows_all = options.only.empty();
  std::vector<std::string> commands;
  int64_t turn = 0;
  for (const auto& group : client::OrderForPromotion(names, assessment.views)) {
    ++turn;
    for (const std::string& name : group) {
      Totals& totals = databases.at(name);
      if (!client::IsSelected({name, ""}, options.only)) totals.in_way.emplace_back("--only");
      Json& json = report["databases"].emplace_back(
          Json{{"database", Printable(name)},
               {"turn", turn},
               {"waitsFor", totals.in_way},
               {"pauseSeconds", totals.pause > 0 ? totals.pause + 2 : 0}});
      json.update(totals.ToJson());
      const bool is_valid = MakeDatabaseName(name).ok();
      const bool has_any = totals.verdicts["ready"] + totals.verdicts["afterStep"] > 0;
      follows_all &= is_valid && has_any;
      if (!has_any) continue;
      const std::string all = " " + ShellWord(name + ".*");
      if (is_valid) followed += all;
      if (assessment.can_promote && !totals.in_way.empty()) continue;
      if (assessment.can_promote)
        commands.push_back(fmt::format("skepctl promote{}{}", all, flags));
      commands.insert(commands.end(), totals.upgrades.begin(), totals.upgrades.end());
    }
  }
  if (!followed.empty()) {
    commands.insert(commands.begin(),
                    assessment.can_promote
                        ? "skepctl replicate" + (follows_all ? " '*.*'" : followed) + flags
                        : ImportCommand(options));
  }
  report["commands"] = Transformed(commands, Printable);
}

}  // namespace

Json MakeReport(const client::Assessment& assessment, const Assess& options, Timestamp now) {
  Totals totals;
  for (const TableSurvey& table : assessment.tables) totals.Add(table);
  const Upkeep& upkeep = totals.upkeep;
  const bool needs_work = totals.verdicts["afterStep"] + totals.verdicts["notPossible"] +
                                  upkeep.due_partitions + upkeep.leftovers +
                                  upkeep.misread_partitions >
                              0 ||
                          !assessment.failed_compactions.empty() || !assessment.old_open.empty() ||
                          !assessment.old_aborted.empty() || !assessment.unchecked.empty();
  Json report = {{"source", Printable(options.metastore.uris + options.directory)},
                 {"hiveVersion", Printable(assessment.version)},
                 {"time", FormatRfc3339(now)},
                 {"needsWork", needs_work},
                 {"canPromote", assessment.can_promote},
                 {"totals", totals.ToJson()},
                 {"metastoreCalls", assessment.metastore_calls},
                 {"steps", StepsJson(assessment.tables)},
                 {"databases", Json::array()},
                 {"pauseBasis", kPauseBasis},
                 {"compactionBasis", kCompactionBasis},
                 {"settings", SettingsFor(assessment)},
                 {"hiveStatements", Json::array()}};
  AddPlan(assessment, options, report);
  AddMetastoreFindings(assessment, report);
  report["tables"] = Transformed(assessment.tables, TableJson);
  return report;
}

}  // namespace skep::cli
