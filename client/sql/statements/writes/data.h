#pragma once

#include <string>
#include <vector>

#include "client/sql/statements/context.h"
#include "client/sql/statements/writes/shared_rows.h"

namespace skep::sql {

// One plan for each insert of a multi-table insert. Adds a line to `notes`, if that is given, for
// each materialized view that was considered.
absl::StatusOr<std::vector<Plan>> PlanAll(Context& context,
                                          const DataStatement& statement,
                                          SharedRows& shared,
                                          std::vector<std::string>* notes = nullptr);

// In the statement's transaction, which has the locks.
absl::Status PlanAndRun(Context& context, const DataStatement& statement);

}  // namespace skep::sql
