#include "client/metastore/hive_survey.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <set>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "client/metastore/all_write_ids.h"
#include "client/metastore/obstacles.h"
#include "client/metastore/table_import.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/hive_view.h"

namespace skep::client {
namespace {

using Surveys = std::map<TableName, TableSurvey>;

// An obstacle of a database is one of each of its tables.
void Distribute(const Obstacles& obstacles, const Obstacle& like, Surveys& surveys) {
  for (const auto& [name, why] : obstacles.reasons()) {
    const bool is_database = name.table == "*";
    for (auto it = surveys.lower_bound(is_database ? TableName{name.database, ""} : name);
         it != surveys.end() &&
         (is_database ? it->first.database == name.database : it->first == name);
         ++it) {
      if (!it->second.is_promoted) it->second.obstacles.push_back({like.step, why, like.statement});
    }
  }
}

class MetastoreSurvey {
 public:
  MetastoreSurvey(const SurveyContext& context, hive::MetastoreClient& metastore)
      : context_(context), metastore_(metastore) {}

  absl::StatusOr<std::vector<TableSurvey>> Run(const TableChoice& choice) && {
    SKEP_RETURN_IF_ERROR(Survey(choice.names));
    CheckOverlaps();
    return Transformed(done_, [](const auto& one) { return one.second; });
  }

 private:
  // A snapshot fails as a whole, so a failure is narrowed down to the tables that cause it.
  absl::Status Survey(std::span<const TableName> names) {
    const HiveSnapshot::Poll poll = [&] {
      context_.on_progress("reading the metastore");
      return absl::OkStatus();
    };
    HiveSnapshot hive(metastore_, poll);
    const absl::Status taken = hive.Take({{names.begin(), names.end()}});
    absl::StatusOr<Surveys> surveys = taken.ok() ? FindActivity(hive) : taken;
    if (surveys.ok()) return SurveyTables(hive, *std::move(surveys));
    if (absl::IsUnavailable(surveys.status()) || names.empty()) return surveys.status();
    if (names.size() > 1) {
      SKEP_RETURN_IF_ERROR(Survey(names.first(names.size() / 2)));
      return Survey(names.subspan(names.size() / 2));
    }
    TableName name = names.front();
    if (name.table.empty()) {
      const auto tables = metastore_.ListTables(name.database);
      if (tables.ok() && !tables->empty()) return Survey(*tables);
      name.table = "*";
    }
    done_[name] = {.name = name, .obstacles = {{Step::kMakeReadable, MessageOf(surveys.status())}}};
    return absl::OkStatus();
  }

  absl::StatusOr<Surveys> FindActivity(const HiveSnapshot& hive) {
    Surveys surveys;
    std::set<TableName> names;
    for (const auto& [name, why] : hive.skipped())
      surveys[name] = {.name = name, .obstacles = {{Step::kNone, why}}};
    for (const auto& [name, table] : hive.tables()) {
      const TableRow& row = table.catalog.row;
      surveys[name] = {name, row.location, row.kind, /*is_promoted=*/!table.fence.empty()};
      if (table.fence.empty()) names.insert(name);
    }
    Obstacles writers;
    SKEP_RETURN_IF_ERROR(writers.AddWriters(metastore_, hive, names));
    Distribute(writers, {Step::kStopWriters}, surveys);
    Obstacles compactions;
    SKEP_RETURN_IF_ERROR(compactions.AddCompactions(metastore_, context_.fs, hive, names));
    Distribute(compactions, {Step::kFinishCompactions}, surveys);
    for (const std::string& name : TableChoice{{names.begin(), names.end()}}.Databases()) {
      SKEP_ASSIGN_OR_RETURN(const hive::Database database, metastore_.GetDatabase(name));
      Obstacles settings;
      SKEP_RETURN_IF_ERROR(settings.AddFixedTypes(metastore_, database));
      Distribute(settings, {Step::kEndReplication}, surveys);
    }
    return surveys;
  }

  absl::Status SurveyTables(const HiveSnapshot& hive, Surveys surveys) {
    is_hive2_ = metastore_.is_hive2();
    std::vector<std::pair<const HiveTable*, TableSurvey*>> work;
    for (const auto& [name, table] : hive.tables()) {
      if (table.fence.empty()) work.emplace_back(&table, &surveys.at(name));
    }
    SKEP_RETURN_IF_ERROR(SurveyInParallel(context_, work.size(), [&](size_t i) {
      return SurveyTable(*work[i].first, hive.txns(), *work[i].second);
    }));
    done_.merge(surveys);
    return absl::OkStatus();
  }

  // Thread-safe.
  absl::Status SurveyTable(const HiveTable& table, const TxnSnapshot& txns, TableSurvey& survey) {
    const TableRow& row = table.catalog.row;
    if (IsHiveView(row.properties)) {
      survey.obstacles.push_back(
          {Step::kDropView,
           kWhyViewStays,
           fmt::format("DROP MATERIALIZED VIEW `{}`.`{}`;", row.name.database, row.name.table)});
      survey.notes.push_back("Its query is " + table.catalog.fields.table.viewOriginalText);
    }
    if (std::string why = WhyRowsAreUnreadable(context_.fs, row); !why.empty())
      survey.notes.push_back(std::move(why));
    if (row.properties.contains(hive::kImportedManagedProperty)) survey.FindRoots(context_.fs);
    SKEP_ASSIGN_OR_RETURN(const std::set<std::string> listed, CheckPartitions(table, survey));
    if (!IsTransactional(row.kind)) return absl::OkStatus();
    // Hive 2 has one list for all tables.
    if (!is_hive2_) survey.upkeep.aborted_writes = table.write_ids.ids.aborted.Count();
    std::vector<std::string> unlisted =
        SurveyFiles(context_,
                    {.name = row.name,
                     .location = row.location,
                     .definition = {{row.schema, row.format, row.properties}},
                     .valid_write_ids = FormatWriteIdList(table.write_ids),
                     .valid_txns = FormatTxnList(txns)},
                    survey);
    std::erase_if(unlisted,
                  [&](const auto& name) { return name.empty() || listed.contains(name); });
    if (const absl::Status agree = CheckNoUnlistedRows(table, txns, unlisted); !agree.ok())
      survey.obstacles.push_back({Step::kFixPartitions, MessageOf(agree), "", true});
    return ExplainUnfitLists(table, txns, survey);
  }

  // Returns their names.
  absl::StatusOr<std::set<std::string>> CheckPartitions(const HiveTable& table,
                                                        TableSurvey& survey) {
    std::set<std::string> names(table.partition_names.begin(), table.partition_names.end());
    survey.listed_partitions = std::ssize(names);
    if (names.empty()) return names;
    const TableRow& row = table.catalog.row;
    hive::PartitionCodec codec(table.catalog, [](const std::string&) { return std::string(); });
    const auto check = [&](const hive::Partition& source) {
      Attachments unused;
      const auto partition = PartitionToImport(codec, row, source, unused);
      if (partition.ok()) {
        names.insert(partition->name);
      } else {
        survey.obstacles.push_back({Step::kFixPartitions, MessageOf(partition.status())});
      }
      return absl::OkStatus();
    };
    const std::lock_guard lock(mutex_);
    const MonoTime began = context_.clock.MonoNow();
    absl::Status read = metastore_.ForEachPartition(row.name, table.partition_names, check);
    survey.elapsed += context_.clock.MonoNow() - began;
    if (absl::IsUnavailable(read)) return read;
    if (!read.ok()) survey.AddObstacle(read);
    return names;
  }

  // Hive's lists may not fit the files only because it has gone on writing.
  absl::Status ExplainUnfitLists(const HiveTable& table,
                                 const TxnSnapshot& txns,
                                 TableSurvey& survey) {
    const auto unfit = std::ranges::find(survey.obstacles, Step::kGiveLists, &Obstacle::step);
    if (unfit == survey.obstacles.end()) return absl::OkStatus();
    const std::lock_guard lock(mutex_);
    SKEP_ASSIGN_OR_RETURN(const TxnSnapshot now, metastore_.GetTxns());
    const auto write_ids = GetAllWriteIds(metastore_, survey.name, now).value_or(table.write_ids);
    SKEP_ASSIGN_OR_RETURN(const auto entries, metastore_.CompactionsOf(survey.name));
    if (!table.write_ids.ids.open.empty() || write_ids.ids.high != table.write_ids.ids.high) {
      *unfit = {Step::kStopWriters, "Hive has written it during the assessment"};
    } else if (std::ranges::any_of(entries, [&](const hive::CompactionEntry& entry) {
                 return entry.txnId > txns.ids->high || txns.ids->IsOpen(entry.txnId);
               })) {
      *unfit = {Step::kFinishCompactions, "Hive has compacted it during the assessment"};
    } else {
      unfit->step = Step::kFixDirectory;
      return absl::OkStatus();
    }
    if (std::ranges::count(survey.obstacles, unfit->step, &Obstacle::step) > 1)
      survey.obstacles.erase(unfit);
    return absl::OkStatus();
  }

  // As in an import, the transactional tables have the first claim.
  void CheckOverlaps() {
    std::map<std::string, TableName> exclusive;
    for (const bool transactional : {true, false}) {
      for (auto& [name, survey] : done_) {
        if (!survey.kind || IsTransactional(*survey.kind) != transactional) continue;
        const absl::Status free = CheckNoOverlap(exclusive, survey.location);
        if (!free.ok() && !survey.is_promoted)
          survey.obstacles.push_back({Step::kFixDirectory, MessageOf(free), "", true});
        if (transactional) exclusive.emplace(survey.location, name);
      }
    }
  }

  const SurveyContext& context_;
  std::mutex mutex_;  // for the metastore, while tables are surveyed
  hive::MetastoreClient& metastore_;
  bool is_hive2_ = false;
  Surveys done_;
};

}  // namespace

absl::StatusOr<std::vector<TableSurvey>> SurveyMetastore(const SurveyContext& context,
                                                         hive::MetastoreClient& metastore,
                                                         const TableChoice& choice) {
  return MetastoreSurvey(context, metastore).Run(choice);
}

}  // namespace skep::client
