#pragma once

#include <absl/status/status.h>

#include "client/catalog/repair/good_copies.h"
#include "client/catalog/repair/plan.h"

namespace skep::client {

// Adds the steps after which a reader, a compaction and the cleaner accept the partition. Reads all
// its live files, and changes nothing. Errors: those of reading; a reader's, if no step helps.
absl::Status PlanPartition(fs::FileSystem& fs,
                           const RepairedPartition& partition,
                           const RepairOptions& options,
                           RepairPlan& plan);

}  // namespace skep::client
