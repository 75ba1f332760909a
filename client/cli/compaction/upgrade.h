#pragma once

// What `compact --upgrade` does before and after its compactions.

#include <set>

#include "client/cli/compaction/targets.h"
#include "client/cli/options.h"

namespace skep::cli {

// Leaves, of the tables that a pattern matches, those with files of Hive 2. Errors: a usage error
// if `options` choose some partitions or another type.
absl::Status ChooseTablesToUpgrade(const Compact& options, Targets& targets);

// Lifts the restrictions of the tables whose partitions have all been `compacted`.
absl::Status FinishUpgrades(Run& run, Targets& targets, const std::set<TableName>& compacted);

}  // namespace skep::cli
