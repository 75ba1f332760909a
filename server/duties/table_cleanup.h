#pragma once

// What the sweeper removes from a table that has passed its check: aborted directories, abandoned
// work and expired trash.

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "server/duties/checks/table_survey.h"
#include "server/state/history/history.h"
#include "storage/fs/checksum.h"

namespace skep::duties {

// What the state says of a table just before its cleanup.
struct CleanupFacts {
  std::set<std::string> damaged = {};  // partitions, which keep everything
  state::TrashLimits trash = {};
  std::map<std::string, std::vector<FileRow>> outputs = {};  // of the partitions that have trash
};

struct CleanupRequest {
  const TableFacts& table;
  const TableSurvey& survey;
  bool lists_all = true;  // the survey has all partitions
  CleanupFacts facts;
  Timestamp now{};
  std::chrono::milliseconds trash_retention{0};  // zero: no trash
  fs::Poll poll = nullptr;
};

struct CleanupReport {
  absl::Status first_error;
  // The partitions that still have something to remove: the time of the oldest trash, or the epoch.
  std::map<std::string, Timestamp> leftovers;
  bool aborted_output_left = false;
  std::vector<state::FileCheck> checks;  // for the record
};

CleanupReport CleanUpTable(fs::FileSystem& fs, CleanupRequest request);

// For skep.erase.within: the partitions that need a compaction.
std::vector<std::string> PartitionsToErase(const TableRow& table, const TableSurvey& survey);
// Logs the copies of rows that no compaction will erase.
void WarnOfUnerasedCopies(fs::FileSystem& fs,
                          const TableFacts& facts,
                          const TableSurvey& survey,
                          const std::vector<std::string>& former_locations);

}  // namespace skep::duties
