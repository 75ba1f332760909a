#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/sql/statements/context.h"

namespace skep::sql {

struct ColumnStatistics {
  int64_t nulls = 0;
  int64_t distinct = 0;  // approximate
  std::string min = {};  // of numbers, dates and timestamps
  std::string max = {};
};

// What ANALYZE TABLE found.
struct Statistics {
  int64_t rows = 0;
  std::map<std::string, ColumnStatistics> columns;
  std::string version;
  bool valid = false;  // the statement's snapshot has the rows that were analyzed

  int64_t EstimateRows(const std::vector<client::Condition>& where) const;
};

// nullopt if the table has none.
absl::StatusOr<std::optional<Statistics>> LoadStatistics(const Context& context,
                                                         const client::TableInfo& table);

}  // namespace skep::sql
