#pragma once

// The initiator's decision about a large partition, where Hive's thresholds would rewrite each row
// many times. While it is being written, only its newer deltas are merged. The rest waits until it
// is quiet, or until the deltas have outgrown the base.

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "storage/compact/policy.h"

namespace skep::compact {

struct CostLimits {
  int64_t large_bytes = 64 << 20;  // a smaller partition follows Hive's thresholds
  std::chrono::milliseconds rewrite_interval = std::chrono::hours(1);
};

// Deltas with overlapping write ids, which can only be merged together.
struct DeltaGroup {
  int64_t max_write_id = 0;
  int64_t directories = 0;
  int64_t bytes = 0;
  int64_t delete_bytes = 0;  // of `bytes`
};

// Oldest first.
std::vector<DeltaGroup> GroupDeltas(const acid::Selection& selection, const Sizes& sizes);

struct CostFacts {
  std::vector<DeltaGroup> groups;
  std::chrono::milliseconds base_age = std::chrono::milliseconds::max();
  std::chrono::milliseconds quiet_for{0};      // the age of the newest delta
  OutputNaming naming = OutputNaming::kHive4;  // as the worker uses it
};

struct CostDecision : Decision {
  int64_t after_write_id = 0;  // a minor compaction leaves the deltas up to this alone
  // When the decision may change without a write.
  std::optional<std::chrono::milliseconds> recheck_in = {};
  Thresholds thresholds = {};  // those that were applied
};

bool MinorRunsAsMajor(OutputNaming naming, bool has_deletes);

// Whether DecideByCost applies in place of Decide.
bool WeighsCost(const ObjectFacts& facts, const CostLimits& limits);

CostDecision DecideByCost(const ObjectFacts& facts,
                          const CostFacts& cost,
                          const CostLimits& limits);

}  // namespace skep::compact
