#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/sql/engine/engine.h"
#include "skep/transaction.h"

namespace skep::sql {

// The lines of EXPLAIN: the locks, the directories of each scan, and DuckDB's operators. `extended`
// adds the translated SQL.
absl::StatusOr<std::vector<std::string>> ExplainPlans(Engine& engine,
                                                      const std::vector<client::LockTarget>& locks,
                                                      std::vector<Plan> plans,
                                                      bool extended);

}  // namespace skep::sql
