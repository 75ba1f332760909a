#pragma once

// All that keeps Skep from taking a table, and the state of its files. A survey needs no server and
// changes nothing.

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "skep/warehouse.h"
#include "storage/base/clock.h"
#include "storage/model/rows.h"
#include "storage/table/inspect/existing_table.h"

namespace skep::client {

// What removes an obstacle.
enum class Step {
  kNone,  // nothing does
  kStopWriters,
  kFinishCompactions,
  kDropView,
  kEndReplication,
  kFixPartitions,
  kFixDirectory,
  kFixProperties,
  kUpgrade,
  kGiveDdl,
  kGiveLists,
  kMakeReadable,
};

// Whether it is part of any move from a running Hive.
inline bool IsRoutine(Step step) {
  return step == Step::kStopWriters || step == Step::kFinishCompactions;
}

struct Obstacle {
  Step step = Step::kNone;
  std::string why;
  std::string statement = {};  // for Hive, if one statement takes the step
  bool is_only_for_import = false;

  // An upgrade comes after the move.
  bool stops_promotion() const { return !is_only_for_import && step != Step::kUpgrade; }
  bool stops_import() const {
    return step != Step::kDropView && step != Step::kEndReplication && step != Step::kUpgrade;
  }
  bool stops_following() const { return stops_promotion() && stops_import() && !IsRoutine(step); }
};

inline constexpr int64_t kSmallFileBytes = 8 << 20;

// The files of transactional tables. A table without partitions counts as one partition.
struct Upkeep {
  int64_t partitions = 0;
  int64_t files = 0;  // that a reader opens
  int64_t bytes = 0;
  int64_t deltas = 0;
  int64_t delta_bytes = 0;
  int64_t due_partitions = 0;  // by Hive's thresholds
  int64_t due_bytes = 0;       // that their compactions read
  int64_t leftovers = 0;       // replaced or aborted directories, and replaced original files
  int64_t leftover_bytes = 0;
  int64_t small_files = 0;         // in partitions with more than one file for each bucket
  int64_t misread_partitions = 0;  // by Trino
  int64_t aborted_writes = 0;
};

struct TableSurvey {
  TableName name;  // may not be a valid one
  std::string location = {};
  std::optional<TableKind> kind = {};
  bool is_promoted = false;             // then nothing else is known
  std::vector<std::string> roots = {};  // that the daemon's warehouse must have for it
  std::vector<Obstacle> obstacles = {};
  std::vector<std::string> notes = {};
  Upkeep upkeep = {};
  int64_t listed_partitions = 0;  // in the metastore
  int64_t storage_calls = 0;
  std::chrono::nanoseconds elapsed{0};

  // Chooses the step by the error's reason.
  void AddObstacle(const absl::Status& problem);
  void FindRoots(fs::FileSystem& fs);
};

struct SurveyContext {
  fs::FileSystem& fs;
  Clock& clock;
  // Is called on one thread at a time.
  std::function<void(const std::string&)> on_progress = [](const std::string&) {};
};

// Adds what a registration's scan finds. Returns the partitions that have a directory.
std::vector<std::string> SurveyFiles(const SurveyContext& context,
                                     const table::RegisterScanRequest& request,
                                     TableSurvey& survey);

// Empty if Skep can decode the table's format. Otherwise it only keeps the table for other engines.
std::string WhyRowsAreUnreadable(fs::FileSystem& fs, const TableRow& table);

// Calls `survey` with each index, on several threads, and reports the progress.
absl::Status SurveyInParallel(const SurveyContext& context,
                              size_t tables,
                              const std::function<absl::Status(size_t)>& survey);

// Adds to the reason of a failed import the obstacles that it does not name, a line each.
void AddOtherObstacles(const TableSurvey& survey, ImportedTable& entry);

// Of the tables that Session::Import would take from a warehouse. Errors: those of the options.
absl::StatusOr<std::vector<TableSurvey>> SurveyWarehouse(const SurveyContext& context,
                                                         const ImportOptions& options);

}  // namespace skep::client
