#pragma once

#include <deque>

#include "client/sql/statements/context.h"

namespace skep::sql {

// Finds the files of each scan, and fills in its splits and estimates.
absl::Status PlanScans(Context& context, std::deque<TableScan>& scans);

}  // namespace skep::sql
