#pragma once

#include <string>
#include <vector>

#include "client/sql/statements/context.h"

namespace skep::sql {

// Reads fresh materialized views in place of the query, or of its subqueries in FROM and WITH,
// where they have the answer. Adds a line about each view of its tables to `notes`, unless that is
// null.
absl::StatusOr<Plan> PlanQuery(Context& context,
                               const Query& query,
                               std::vector<std::string>* notes);

}  // namespace skep::sql
