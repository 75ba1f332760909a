#pragma once

// Evaluates conditions on partition columns by the engine that filters rows, so that both agree.

#include <set>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/sql/engine/engine.h"

namespace skep::sql {

// Those of `partitions` that each query selects. They need not exist. A query that fails
// selects all, since no row may ever reach the failing part. Errors: CANCELLED.
absl::StatusOr<std::set<std::string>> ChoosePartitions(Engine& engine,
                                                       const client::TableInfo& table,
                                                       const std::vector<std::string>& queries,
                                                       std::vector<std::string> partitions);

}  // namespace skep::sql
