#pragma once

#include "client/catalog/repair/plan.h"

#include "proto/skep/v1/table_service.pb.h"

namespace skep::client {

// Adds a step for each directory that the server has found: to adopt it, to set it aside, or to
// ask which.
void PlanForeignWrites(fs::FileSystem& fs,
                       const v1::ListForeignWritesResponse& found,
                       const RepairOptions& options,
                       RepairPlan& plan);

}  // namespace skep::client
