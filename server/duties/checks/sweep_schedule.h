#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/state/files/files.h"
#include "storage/base/clock.h"
#include "storage/fs/file_system.h"

namespace skep::duties {

struct SweepPeriods {
  std::chrono::milliseconds trash_retention{0};
  std::chrono::milliseconds aborted_retention{0};
  std::chrono::milliseconds quiet_interval{0};
  bool cleans = true;
};

// When the sweeper visits one table, and what it lists then.
//
// All partitions are listed at the start, after new aborts and commits that listed no files, while
// the table is suspended or damaged, for an erasure, when an empty directory fills, before aborted
// write ids are forgotten, and once per quiet interval. The other visits come at least hourly, and
// list only the partitions that have been used or have something to remove.
struct SweepSchedule {
  enum class Scope { kNothing, kActive, kAll };

  // Lists the empty directories, if they are local.
  Scope DueScope(const state::SweepTarget& target,
                 const SweepPeriods& periods,
                 MonoTime now,
                 fs::FileSystem& fs) const;
  // The trash up to `trash_cutoff` may have expired.
  std::set<std::string> ActivePartitions(Timestamp trash_cutoff) const;

  MonoTime began{};
  MonoTime not_before{};  // keeps a large table from being listed back to back
  MonoTime listed_all{};
  std::optional<MonoTime> verified_all;  // when all files were last compared with the record
  MonoTime verified_used{};
  std::set<std::string> used;  // the partitions that were written or cleaned since then
  // The partitions with something to remove: the time of the oldest trash, or else the epoch.
  std::map<std::string, Timestamp> leftovers;
  int64_t aborted_count = -1;
  std::vector<std::string> empty_dirs;  // each may be a mount point that is not mounted yet
  IdSet aging;                          // write ids that were already aborted at `aging_since`
  MonoTime aging_since{};
  std::string problem;       // last one logged
  Timestamp erased_until{};  // the last erasure for which the trash was emptied
};

}  // namespace skep::duties
