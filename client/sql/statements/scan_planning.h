#pragma once

#include <deque>
#include <string>
#include <vector>

#include "client/sql/statements/context.h"

namespace skep::sql {

// Finds the files of each scan, and fills in its splits and estimates.
absl::Status PlanScans(Context& context, std::deque<TableScan>& scans);

// Adds the directories of the tables and partitions that a planned query reads.
void AddDirectoriesRead(const Plan& plan, std::vector<std::string>& directories);

}  // namespace skep::sql
