#pragma once

// Lists the directories of a table, and judges its condition by them.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "server/duties/checks/foreign_directories.h"
#include "server/duties/table_facts.h"
#include "server/state/catalog/catalog.h"
#include "server/state/files/files.h"
#include "storage/fs/file_system.h"

namespace skep::duties {

struct SurveyedDirectory {
  void Add(const fs::DirEntry& entry);

  acid::Listing listing;  // names of bases and deltas only
  bool is_empty = true;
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

// FindByWriteId for all partitions.
std::vector<ForeignDirectory> FindSuspects(const state::State& state,
                                           const TableRow& table,
                                           const absl::StatusOr<TableSurvey>& survey);

// In these two, `view` and `suspects` are from one command that ran after the survey.
absl::StatusOr<std::vector<ForeignDirectory>> FindForeignDirectories(
    fs::FileSystem& fs,
    const state::SweepTarget& target,
    const TableSurvey& survey,
    const state::TableView& view,
    std::vector<ForeignDirectory> suspects);
state::TableCondition JudgeSurvey(fs::FileSystem& fs,
                                  const state::SweepTarget& target,
                                  const absl::StatusOr<TableSurvey>& survey,
                                  const state::TableView& view,
                                  std::vector<ForeignDirectory> suspects);

}  // namespace skep::duties
