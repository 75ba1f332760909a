#pragma once

// What stands in the way of moving tables between Hive and Skep.

#include <map>
#include <set>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/catalog/table_survey.h"
#include "client/metastore/hive_snapshot.h"
#include "client/session/table_info.h"

namespace skep::client {

// Behind a fence, Hive could drop neither a materialized view nor its sources.
inline constexpr char kWhyViewStays[] =
    "it is a materialized view; drop it in Hive, and create it again in Skep afterwards";

// kOperationNotAllowed.
absl::Status CannotMove(const TableName& table, const std::string& why);

// Whether the entry stands for a dropped or renamed partition, whose whole directory Hive 4's
// cleaner removes whatever the table's definition says.
bool IsPendingDrop(const hive::CompactionEntry& entry);

// Collects refusals, so that one run names them all. Thread-compatible.
class Obstacles {
 public:
  void Add(const TableName& table, const std::string& why) {
    found_.push_back(CannotMove(table, why));
    reasons_.emplace(table, why);
  }
  // Keeps the error of a check. Returns it if the other checks would fail with it too.
  absl::Status Keep(const absl::Status& checked);

  absl::Status AddWriters(hive::MetastoreClient& metastore,
                          const HiveSnapshot& hive,
                          const std::set<TableName>& tables);
  // Whatever Hive is still doing to `tables`: writing, compacting, or removing a dropped partition.
  absl::Status AddActivity(hive::MetastoreClient& metastore,
                           fs::FileSystem& fs,
                           const HiveSnapshot& hive,
                           const std::set<TableName>& tables);
  // The last two of those.
  absl::Status AddCompactions(hive::MetastoreClient& metastore,
                              fs::FileSystem& fs,
                              const HiveSnapshot& hive,
                              const std::set<TableName>& tables);
  // Settings of the database that keep a fence from being set or lifted.
  absl::Status AddFixedTypes(hive::MetastoreClient& metastore, const hive::Database& database);

  // Those of a promotion that are not named yet.
  void AddOthers(const std::vector<TableSurvey>& tables);

  // What was given to Add. The table "*" stands for the database.
  const std::multimap<TableName, std::string>& reasons() const { return reasons_; }
  // OK without any. Several are one kOperationNotAllowed, with a line each.
  absl::Status ToStatus() const;

 private:
  std::vector<absl::Status> found_;
  std::multimap<TableName, std::string> reasons_;
};

// Hive's materialized views, by the tables that they read. Hive refuses to drop such a table.
absl::StatusOr<std::multimap<TableName, TableName>> FindViewsBySource(
    hive::MetastoreClient& metastore);

// Why Hive would not read the table as Skep does. Empty if it would.
std::string WhyHiveCannotKeep(const TableInfo& table);

}  // namespace skep::client
