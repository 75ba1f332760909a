#pragma once

// Decides which stripes are copied, and divides the work into pieces that fit in memory.

#include <cstdint>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/compact/bucket_merge.h"
#include "storage/compact/inputs.h"
#include "storage/compact/plan.h"

namespace skep::compact {

// More threads than this cannot be given useful stripes within the memory limit.
inline constexpr size_t kMaxCompactionThreads = 12;

struct Schedule {
  std::vector<Piece> pieces;  // by bucket, then by row id; at least one for each bucket
  size_t threads = 1;
  orc::WriterOptions orc;  // with a stripe size that this many threads can afford
};

// Records its decisions in `inputs`, which the pieces point into, and in `plan`. Only reads.
absl::StatusOr<Schedule> PlanStripes(fs::FileSystem& fs,
                                     const MergeOptions& options,
                                     const TaskRunner& runner,
                                     Inputs* inputs,
                                     Plan* plan);

}  // namespace skep::compact
