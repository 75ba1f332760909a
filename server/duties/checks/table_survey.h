#pragma once

// Compares the directories of a table with what the store knows of it. A store restored from an
// older copy would otherwise hide committed rows, reuse write ids and clean live data.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "server/duties/table_facts.h"
#include "server/state/catalog/catalog.h"
#include "server/state/files/files.h"
#include "storage/fs/file_system.h"

namespace skep::duties {

struct SurveyedDirectory {
  acid::Listing listing;  // names of bases and deltas only
  bool is_empty = false;
  bool has_trash = false;
  bool has_temporary = false;
  bool has_others = false;  // visible entries beside the bases and deltas, such as original files
};

SurveyedDirectory SurveyDirectory(const std::vector<fs::DirEntry>& entries);

// By partition name, registered or not. An unpartitioned table has one entry with an empty name.
using TableSurvey = std::map<std::string, SurveyedDirectory>;

struct Refusals {
  std::vector<std::string> directories;
  absl::Status first;
};

// Lists each partition once. Errors: NOT_FOUND if the table's directory is missing; CANCELLED once
// `stop` returns true; those of listing. If `refusals` is not null, it gets the refused reads, and
// their directories are left out.
absl::StatusOr<TableSurvey> SurveyTable(fs::FileSystem& fs,
                                        const state::SweepTarget& target,
                                        const std::function<bool()>& stop,
                                        Refusals* refusals = nullptr,
                                        size_t threads = 1);

// The same for some partitions. One without a directory counts as empty.
absl::StatusOr<TableSurvey> SurveyPartitions(fs::FileSystem& fs,
                                             const std::string& location,
                                             const std::set<std::string>& partitions,
                                             const std::function<bool()>& stop);

// The directories of all partitions in one listing.
acid::Listing AllDirectories(const TableSurvey& survey);

// Those of the partitions that have a directory with an early or unissued write id.
std::vector<FileRecord> SuspectRecords(const state::State& state,
                                       const state::TableView& view,
                                       const absl::StatusOr<TableSurvey>& survey);

// Runs a table::ForeignWriteCheck on each of those partitions.
absl::Status CheckNoForeignWrite(fs::FileSystem& fs,
                                 const TableSurvey& survey,
                                 const state::TableView& view,
                                 const std::vector<FileRecord>& suspects);

// Confirms the result of a table::ForeignWriteCheck inside a command. Returns OK if it no longer
// holds, and otherwise `found`.
absl::Status SuspendIfAhead(state::State& state, TableId table, const absl::Status& found);

// Why the table must be suspended, or OK. An error with a CheckProgress only keeps a table that is
// in service from being cleaned. `view` must be newer than `survey`, and as old as `suspects`.
absl::Status JudgeSurvey(fs::FileSystem& fs,
                         const state::SweepTarget& target,
                         const absl::StatusOr<TableSurvey>& survey,
                         const state::TableView& view,
                         const std::vector<FileRecord>& suspects);

}  // namespace skep::duties
