#pragma once

// Moving tables between a live Hive metastore and Skep. At most one of them can write a table: Hive
// unless it is fenced, and Skep unless it is a replica. If a move is interrupted in between, either
// direction can be run.

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/catalog/replica/replication.h"
#include "client/metastore/obstacles.h"
#include "storage/base/warnings.h"

namespace skep::client {

// Errors: kNotSupported for a metastore on which the fence might not hold.
absl::Status CheckFenceHolds(hive::MetastoreClient& metastore);

// What both directions share. Thread-compatible.
struct Cutover {
  Session& session;
  fs::FileSystem& fs;
  const hive::ConnectionOptions& connection;
  const ReplicationOptions& options;
  Warnings warn;
  hive::MetastoreClient metastore{connection};
  std::set<std::string> unguarded = {};  // databases, since ChangeFence
  bool has_problems = false;

  // For what must be seen to although the tables have moved.
  void ReportProblem(const std::string& text) {
    has_problems = true;
    warn(text);
  }

  absl::StatusOr<std::unique_ptr<Transaction>> Begin() const;
  // Lists every table.
  absl::StatusOr<std::vector<ReplicatedTable>> RunRound() const;
  // Sets a fence, or lifts it if `owner` is empty. GuardDatabases must follow.
  absl::Status ChangeFence(const TableRow& own,
                           const std::string& owner,
                           std::optional<int64_t> write_id = std::nullopt);
  // Lets Hive write the chosen tables that are replicas here. Returns those that were fenced.
  absl::StatusOr<std::vector<TableName>> LiftFences();
  // Imports what followed tables lack for the tables that match `patterns`: constraints, statistics
  // and functions. Then seals the fences of all promoted tables, and lets Skep compact them.
  absl::Status FinishPromotion(const std::vector<std::string>& patterns);
  // Keeps Hive from dropping each chosen database for as long as Skep has one of its tables.
  void GuardDatabases();
};

// Fences the tables of one database in Hive, and makes them Skep's own in one commit. Returns them
// as Hive had them. After an error before that commit, Hive has them back.
absl::StatusOr<std::vector<TableInfo>> PromoteFromHive(Cutover& cutover);

// Defines Skep's tables in Hive over the same files, and makes them replicas. `wait` is told what
// the files are waiting for, and pauses; its error ends the work.
absl::StatusOr<std::vector<TableName>> FailBackToHive(
    Cutover& cutover, const std::function<absl::Status(const std::string&)>& wait);

}  // namespace skep::client
