#pragma once

// An assessment's report in words.

#include <string>
#include <utility>
#include <vector>

#include "client/cli/output/reply.h"

namespace skep::cli {

// The report's findings on Hive's upkeep, as headings with their text.
std::vector<std::pair<std::string, std::string>> DescribeUpkeep(const Json& report);
// "Hive 4.0.1 at thrift://hms:9083: 3 databases, 12 tables, …"
std::string DescribeSite(const Json& report);
// A number of seconds in the report, for people.
std::string FormatEstimate(const Json& seconds);
// The first `limit` of an array of strings, and the number of the others.
std::string JoinFirst(const Json& texts, size_t limit);

// One screen. With `all_obstacles`, a line for each of those comes first.
std::string SummaryOf(const Json& report, bool all_obstacles);

}  // namespace skep::cli
