#pragma once

#include <deque>
#include <string>
#include <vector>

#include "client/sql/statements/context.h"

namespace skep::sql {

// Finds the files of each scan, and fills in its splits and estimates.
absl::Status PlanScans(Context& context, std::deque<TableScan>& scans);

// Adds the directories of the tables and partitions that a planned query reads. A temporary table
// stands for those from which it was filled.
void AddDirectoriesRead(Context& context, const Plan& plan, std::vector<std::string>& directories);
// Before the query's rows are written to `target`.
void NoteSources(Context& context, const Plan& plan, const client::TableInfo& target);

}  // namespace skep::sql
