#pragma once

// Whether the initiator may compact a table or partition by itself (IN-4…IN-12), and what it would
// decide. Pure but for the listing.

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include "storage/acid/selection.h"
#include "storage/base/clock.h"
#include "storage/compact/cost_policy.h"
#include "storage/compact/policy.h"
#include "storage/fs/file_system.h"
#include "storage/model/rows.h"
#include "storage/model/snapshot.h"
#include "storage/model/trino_mode.h"

namespace skep::duties {

struct InitiatorRules {
  compact::Thresholds thresholds;  // where the table's properties say nothing
  // After so many failed compactions in a row an object is left alone, until `failed_retry` has
  // passed since the latest of them was enqueued (IN-6); zero: for good. Failures of the storage
  // do not count, nor those of files that are no longer known to be damaged.
  int64_t failed_threshold = 2;
  std::chrono::milliseconds failed_retry = std::chrono::hours(24 * 7);
  // Below that threshold, the wait before a failed compaction is retried. Doubles with each
  // failure.
  std::chrono::milliseconds failed_backoff{0};
  // More aborted writes on disk than this, or one older than this, start a compaction (IN-2).
  int64_t aborted_count = 1000;
  std::chrono::milliseconds aborted_age = std::chrono::hours(12);  // zero: off
  // A clustered table's partition is sorted when it has not been written for so long.
  std::chrono::milliseconds cluster_after = std::chrono::hours(2);
  TrinoMode trino = {};
  std::optional<compact::CostLimits> cost = {};  // unset: the thresholds hold at any size
};

// Why the initiator leaves an object alone.
struct Obstacle {
  std::string reason;              // one clause for people
  std::optional<Timestamp> until;  // when to look again; none: when something changes
  bool noted = false;              // goes into the history, where people look for it (IN-6)
};

// `of_object`: the object's compactions, history included, ascending by id.
std::optional<Obstacle> FindObstacle(const TableRow& table,
                                     const std::string& partition,
                                     std::span<const CompactionRow> of_object,
                                     const InitiatorRules& rules,
                                     Timestamp now,
                                     const std::set<std::string>& damaged_partitions = {},
                                     const Properties& database = {});

// The newest compaction that ran, if it is a major or minor one that failed before publishing.
const CompactionRow* FindRetry(std::span<const CompactionRow> of_object);

// What the directory looks like to a compactor, and what the policy says to that.
struct Outlook {
  compact::ObjectFacts facts;
  compact::Thresholds thresholds;
  compact::Decision decision;
  std::optional<Timestamp> recheck;  // when the decision may change without a write
  int64_t after_write_id = 0;        // as in compact::CostDecision
  bool urgent = false;               // Trino cannot read it until it is compacted
};

// What readers pay for the deltas of a partition whose table has had so many reads.
inline int64_t ReaderCost(const compact::ObjectFacts& facts, int64_t reads) {
  return facts.delta_count * (reads + 1);
}

// Completes an outlook that has its facts and thresholds. `cost_facts` is called only for a large
// partition.
void ApplyPolicy(const Properties& properties,
                 const InitiatorRules& rules,
                 Timestamp now,
                 absl::FunctionRef<compact::CostFacts()> cost_facts,
                 Outlook* outlook);

// `write_ids` in any form: they are read as a compactor's. A directory that is not there
// has nothing to compact (IN-12), and the decision's reason says that it is missing.
// Errors: kInvalidRequest for a property that is no number; those of listing and selection.
absl::StatusOr<Outlook> LookAt(fs::FileSystem& fs,
                               const std::string& dir,
                               const Properties& properties,
                               const WriteIdSnapshot& write_ids,
                               const acid::Visibility& visibility,
                               const InitiatorRules& rules,
                               Timestamp now,
                               OutputNaming naming = OutputNaming::kHive4);

}  // namespace skep::duties
