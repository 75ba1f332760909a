#include <map>
#include <utility>

#include "client/catalog/awaited.h"
#include "client/metastore/cutover.h"
#include "client/metastore/fence.h"
#include "client/metastore/files_for_hive.h"
#include "client/metastore/follow_plan.h"
#include "client/metastore/hive_definition.h"
#include "client/metastore/table_import.h"
#include "proto/hive/constraint_conversion.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/model/errors.h"
#include "storage/model/properties/ownership.h"

namespace skep::client {
namespace {

absl::Status CheckHiveCanKeep(const TableInfo& table) {
  const std::string why = WhyHiveCannotKeep(table);
  return why.empty() ? absl::OkStatus() : CannotMove(table.name, why);
}

std::string VersionInHive(const HiveTable& table) {
  return table.identity + "/" + std::to_string(table.write_ids.ids.high);
}

class HiveFailback {
 public:
  explicit HiveFailback(Cutover& cutover) : c_(cutover), files_(cutover) {}

  absl::StatusOr<std::vector<TableName>> Run(
      const std::function<absl::Status(const std::string&)>& wait) {
    SKEP_RETURN_IF_ERROR(CheckFenceHolds(c_.metastore));
    SKEP_ASSIGN_OR_RETURN(owner_, FenceNameOf(c_.session));
    SKEP_RETURN_IF_ERROR(Choose());
    absl::StatusOr<std::vector<TableName>> handed = HandBack(wait);
    if (!c_.options.dry_run) c_.GuardDatabases();
    return handed;
  }

 private:
  absl::StatusOr<std::vector<TableName>> HandBack(
      const std::function<absl::Status(const std::string&)>& wait) {
    if (!c_.options.dry_run && !tables_.empty()) {
      SKEP_RETURN_IF_ERROR(Annotate(TryInHive(), "the tables are still Skep's"));
      SKEP_RETURN_IF_ERROR(FinishPromotion());
    }
    while (!tables_.empty()) {
      SKEP_RETURN_IF_ERROR(files_.RaiseTxnCounter());
      SKEP_ASSIGN_OR_RETURN(const std::string awaited, c_.options.dry_run ? "" : Attempt());
      if (awaited.empty()) break;
      SKEP_RETURN_IF_ERROR(wait(awaited));
    }
    absl::StatusOr<std::vector<TableName>> lifted = c_.LiftFences();
    SKEP_RETURN_IF_ERROR(Annotate(
        lifted.status(), "some tables are read-only in both places until this is run again"));
    if (c_.options.dry_run) {
      for (const TableInfo& table : tables_) lifted->push_back(table.name);
    } else if (!lifted->empty()) {
      Follow();
    }
    return lifted;
  }

  // Only the metastore knows which definitions it accepts, and from whom.
  absl::Status TryInHive() {
    SKEP_ASSIGN_OR_RETURN(const auto txn, c_.Begin());
    for (const std::string& name : c_.options.tables.Databases()) {
      if (c_.metastore.GetDatabase(name).ok()) continue;
      SKEP_RETURN_IF_ERROR(
          c_.metastore.CreateDatabase(hive::FromCatalog(hive::CatalogDatabase{{.name = name}})));
    }
    SKEP_RETURN_IF_ERROR(TryDefinitions(c_, tables_, owner_));
    return txn->Commit();
  }

  // After an interrupted promotion, only the fences have the constraints.
  absl::Status FinishPromotion() {
    std::vector<std::string> unfinished;
    bool is_held = false;
    for (const TableInfo& table : tables_) {
      is_held |= table.properties.contains(kUnfinishedPromotionProperty);
      SKEP_ASSIGN_OR_RETURN(const bool lacks, IsImportUnfinished(c_.session, table.name));
      if (lacks && in_hive_.contains(table.name)) unfinished.push_back(table.name.ToString());
    }
    return is_held || !unfinished.empty() ? c_.FinishPromotion(unfinished) : absl::OkStatus();
  }

  // For an external table or a view.
  absl::StatusOr<bool> HasSameRowsInHive(const TableInfo& table, const HiveTable& former) {
    const TableRow& row = former.catalog.row;
    if (row.schema != table.schema || row.format != table.format || row.view != table.view)
      return false;
    if (!table.partitioned() || table.view) return true;
    SKEP_ASSIGN_OR_RETURN(const auto own, c_.session.ListPartitions(table.name));
    return std::set(own.begin(), own.end()) ==
           std::set(former.partition_names.begin(), former.partition_names.end());
  }

  // Whether Skep's table may take the place of Hive's. That of an import has no fence.
  absl::StatusOr<bool> MayReplace(const TableInfo& table, const HiveTable& former) {
    if (former.fence == owner_) return true;
    const TableRow& row = former.catalog.row;
    if (!former.fence.empty())
      return CannotMove(table.name,
                        "Hive's table of this name has moved to another Skep server; if that is "
                        "gone, run DROP VIEW in Hive");
    if (row.location != table.location || row.kind != table.kind)
      return CannotMove(table.name, "Hive has another table of this name; rename one of them");
    if (!IsTransactional(row.kind)) {
      const std::string left_out =
          table.name.ToString() + " is left out, because Hive still has its own definition";
      SKEP_ASSIGN_OR_RETURN(const bool is_same, HasSameRowsInHive(table, former));
      is_same ? c_.warn(left_out)
              : c_.ReportProblem(left_out +
                                 ", which differs; give it Skep's columns, partitions or query "
                                 "there, or drop it there without its files, and run this again");
      return false;
    }
    if (former.write_ids.ids.high >= table.next_write_id.value())
      return CannotMove(
          table.name,
          "Hive has given out write ids that Skep has not; if Hive's rows are the right ones, drop "
          "it here with `skepctl drop table`, which keeps the files");
    unfenced_.insert(table.name);
    versions_[table.name] = VersionInHive(former);
    return true;
  }

  // After a restore, a promoted table looks like one whose promotion was interrupted.
  absl::Status CheckUnfinishedMove(HiveSnapshot& hive, const TableName& replica) {
    if (!hive.tables().contains(replica)) return absl::OkStatus();
    const HiveTable& table = hive.tables().at(replica);
    if (table.fence != owner_) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(const HivePartitions partitions, hive.ReadPartitions(table));
    if (!IsTransactional(table.catalog.row.kind)) return absl::OkStatus();
    return hive.ListFiles(c_.fs, table, partitions).status();
  }

  absl::Status Choose() {
    SKEP_ASSIGN_OR_RETURN(const auto own, ListChosen(c_.session, c_.options.tables));
    if (const auto text = c_.options.tables.FindUnmatched(
            Transformed(own, [](const auto& one) { return one.first; })))
      return MakeError(ErrorReason::kNoSuchTable,
                       *text + " names no table on this server; see `skepctl show tables`",
                       {{"table", *text}});
    HiveSnapshot hive(c_.metastore, c_.options.poll);
    SKEP_RETURN_IF_ERROR(hive.Take(c_.options.tables));
    Obstacles obstacles;
    for (const auto& [name, table] : own) {
      SKEP_RETURN_IF_ERROR(obstacles.Keep(Ownership(table).may_write()
                                              ? ChooseTable(hive, table, obstacles)
                                              : CheckUnfinishedMove(hive, name)));
    }
    SKEP_RETURN_IF_ERROR(obstacles.AddActivity(c_.metastore, c_.fs, hive, unfenced_));
    if (!tables_.empty()) SKEP_RETURN_IF_ERROR(CheckHiveLetsGo(hive, obstacles));
    return obstacles.ToStatus();
  }

  absl::Status ChooseTable(const HiveSnapshot& hive, const TableInfo& table, Obstacles& obstacles) {
    if (hive.skipped().contains(table.name))
      return CannotMove(table.name, "Hive has another table of this name; rename one of them");
    if (const auto former = hive.tables().find(table.name); former != hive.tables().end()) {
      SKEP_ASSIGN_OR_RETURN(const bool goes, MayReplace(table, former->second));
      if (!goes) return absl::OkStatus();
      in_hive_.insert(table.name);
    }
    tables_.push_back(table);
    if (IsTransactional(table.kind)) SKEP_RETURN_IF_ERROR(files_.Check(table.name, obstacles));
    if (c_.options.dry_run) SKEP_RETURN_IF_ERROR(files_.WarnOfWaits(table));
    return CheckHiveCanKeep(table);
  }

  // Of the definitions that are replaced.
  absl::Status CheckHiveLetsGo(const HiveSnapshot& hive, Obstacles& obstacles) {
    for (const std::string& name : c_.options.tables.Databases()) {
      if (const auto database = c_.metastore.GetDatabase(name); database.ok())
        SKEP_RETURN_IF_ERROR(obstacles.AddFixedTypes(c_.metastore, *database));
    }
    SKEP_ASSIGN_OR_RETURN(const auto fences, FindFences(c_, owner_));
    SKEP_ASSIGN_OR_RETURN(const auto views, FindViewsBySource(c_.metastore));
    std::set<TableName> fenced;
    for (const TableInfo& table : tables_) {
      std::set<TableName> replaced = {table.name};
      if (const auto fence = fences.find(table.id); fence != fences.end())
        replaced.insert({fence->second.dbName, fence->second.tableName});
      for (const TableName& name : replaced) {
        if (hive.tables().contains(name) && !unfenced_.contains(name)) fenced.insert(name);
      }
      for (const auto& [source, view] : views) {
        if (replaced.contains(source))
          obstacles.Add(
              table.name,
              "Hive's materialized view " + view.ToString() +
                  " reads its former definition; drop that view, and create it again afterwards");
      }
    }
    // The new definition would take a late writer's files for committed.
    return obstacles.AddWriters(c_.metastore, hive, fenced);
  }

  // They may have been written or altered since.
  absl::Status Reread() {
    SKEP_ASSIGN_OR_RETURN(const auto own, ListChosen(c_.session, c_.options.tables));
    for (TableInfo& table : tables_) {
      const auto now = own.find(table.name);
      if (now == own.end() || now->second.id != table.id || !Ownership(now->second).may_write())
        return CannotMove(table.name, "it has just been replaced; try again");
      table = now->second;
      SKEP_RETURN_IF_ERROR(CheckHiveCanKeep(table));
    }
    return absl::OkStatus();
  }

  // Hive could write these until now. After an error it can again.
  absl::Status FenceImported() {
    const auto fence_and_check = [&]() -> absl::Status {
      for (const TableInfo& table : tables_) {
        if (unfenced_.contains(table.name)) SKEP_RETURN_IF_ERROR(c_.ChangeFence(table, owner_));
      }
      HiveSnapshot hive(c_.metastore, c_.options.poll);
      SKEP_RETURN_IF_ERROR(hive.Take({{unfenced_.begin(), unfenced_.end()}}));
      for (const TableName& name : unfenced_) {
        const auto now = hive.tables().find(name);
        if (now == hive.tables().end() || versions_.at(name) != VersionInHive(now->second))
          return CannotMove(name, "Hive has just changed it; stop Hive's writers, and try again");
      }
      Obstacles obstacles;
      SKEP_RETURN_IF_ERROR(obstacles.AddActivity(c_.metastore, c_.fs, hive, unfenced_));
      return obstacles.ToStatus();
    };
    absl::Status status = unfenced_.empty() ? absl::OkStatus() : fence_and_check();
    if (status.ok()) return status;
    for (const TableName& name : unfenced_) c_.ChangeFence({.name = name}, "").IgnoreError();
    return status;
  }

  absl::StatusOr<std::string> AskEach(
      absl::StatusOr<std::string> (FilesForHive::*ask)(const TableName&)) {
    std::string first;
    for (const TableInfo& table : tables_) {
      if (!IsTransactional(table.kind)) continue;
      SKEP_ASSIGN_OR_RETURN(const std::string awaited, (files_.*ask)(table.name));
      if (first.empty()) first = awaited;
    }
    return first;
  }

  // Returns what it must wait for, with no lock held.
  absl::StatusOr<std::string> Attempt() {
    SKEP_ASSIGN_OR_RETURN(std::string awaited, AskEach(&FilesForHive::FindCompaction));
    if (!awaited.empty()) return awaited;
    // It waits for these in the queue, so that new readers cannot keep it out.
    for (const TableInfo& table : tables_) {
      SKEP_ASSIGN_OR_RETURN(const std::string locks, DescribeLocks(c_.session, table.name));
      if (!locks.empty()) c_.options.on_wait(locks);
    }
    return LockAndHandOver();
  }

  absl::StatusOr<std::string> LockAndHandOver() {
    SKEP_ASSIGN_OR_RETURN(const auto txn, c_.Begin());
    ReplicaCommitter committer(c_.session, *txn);
    SKEP_RETURN_IF_ERROR(committer.Probe());
    SKEP_RETURN_IF_ERROR(LockTables(
        *txn, Transformed(tables_, &TableInfo::name), LockMode::kExclusive, c_.options.lock));
    SKEP_RETURN_IF_ERROR(Reread());
    SKEP_ASSIGN_OR_RETURN(std::string awaited, AskEach(&FilesForHive::Prepare));
    if (!awaited.empty()) {
      SKEP_RETURN_IF_ERROR(txn->Commit());
      return awaited;
    }
    SKEP_RETURN_IF_ERROR(Annotate(Define(*txn), "the tables are still Skep's"));
    SKEP_RETURN_IF_ERROR(Demote(committer));
    return "";
  }

  absl::Status Define(Transaction& txn) {
    SKEP_RETURN_IF_ERROR(FenceImported());
    SKEP_RETURN_IF_ERROR(DefineInHive(c_, txn, tables_, owner_, HiveGets::kWholeTable));
    for (const TableInfo& table : tables_) {
      // Nothing enforces them, and Hive may lack their parents.
      const absl::Status added =
          c_.metastore.AddForeignKeys(hive::ConstraintsOf(table).foreignKeys);
      if (absl::IsUnavailable(added)) return added;
      if (!added.ok())
        c_.warn(table.name.ToString() + " loses its foreign keys: " + MessageOf(added));
    }
    return absl::OkStatus();
  }

  absl::Status Demote(ReplicaCommitter& committer) {
    HiveSnapshot hive(c_.metastore, c_.options.poll);
    SKEP_RETURN_IF_ERROR(hive.Take(c_.options.tables));
    std::vector<v1::ReplicaChange> changes;
    for (const TableRow& table : tables_) {
      const auto defined = hive.tables().find(table.name);
      if (defined == hive.tables().end() || defined->second.catalog.row.location != table.location)
        return CannotMove(
            table.name,
            "the metastore has not stored it as it was given; see DESCRIBE FORMATTED in Hive");
      v1::ReplicaChange& change = changes.emplace_back();
      change.set_kind(v1::ReplicaChange::KIND_DEMOTE);
      change.set_table_id(table.id.value());
      change.set_source(ReplicaSource{kFollowedStore}.ToString());
      DescribeAsReplica(table, defined->second, c_.connection.uris, change);
    }
    return committer.Commit(std::move(changes));
  }

  void Follow() {
    const auto round = c_.RunRound();
    if (!round.ok())
      return c_.warn("the followed tables have had no round yet: " + MessageOf(round.status()));
    for (const ReplicatedTable& table : *round) {
      if (table.outcome == ReplicatedTable::Outcome::kSkipped)
        c_.warn(table.name.ToString() + " is not followed, because " + table.reason);
    }
  }

  Cutover& c_;
  FilesForHive files_;
  std::string owner_;
  std::vector<TableInfo> tables_;
  std::set<TableName> in_hive_;   // those of `tables_` whose names Hive has
  std::set<TableName> unfenced_;  // whose definitions in Hive are replaced nevertheless
  std::map<TableName, std::string> versions_;  // of those, when they were chosen
};

}  // namespace

absl::StatusOr<std::vector<TableName>> FailBackToHive(
    Cutover& cutover, const std::function<absl::Status(const std::string&)>& wait) {
  return HiveFailback(cutover).Run(wait);
}

}  // namespace skep::client
