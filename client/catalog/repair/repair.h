#pragma once

// Brings a table's directories and the server's record of them back into agreement. A repair
// deletes nothing and keeps no state: after a kill, a new plan has the steps that are left, and no
// reader has seen a part of them meanwhile.

#include <set>
#include <string>

#include <absl/status/statusor.h>

#include "client/catalog/repair/plan.h"
#include "skep/session.h"

namespace skep::client {

// Changes nothing. Errors: kOperationNotAllowed for a table whose files Skep does not keep; those
// of reading and of the server.
absl::StatusOr<RepairPlan> PlanRepair(Session& session,
                                      fs::FileSystem& fs,
                                      const TableName& name,
                                      const RepairOptions& options);

// The plan must have no question. Returns the directories into which it has set files aside.
absl::StatusOr<std::set<std::string>> CarryOut(Session& session,
                                               fs::FileSystem& fs,
                                               const RepairPlan& plan,
                                               Timestamp now);

}  // namespace skep::client
