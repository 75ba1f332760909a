#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "client/sql/statements/context.h"

namespace skep::sql {

// What ANALYZE TABLE found.
struct Statistics : TableStatistics {
  bool valid = false;  // the statement's snapshot has the rows that were analyzed

  int64_t EstimateRows(const std::vector<client::Condition>& where) const;
};

// nullopt if the table has none.
absl::StatusOr<std::optional<Statistics>> LoadStatistics(const Context& context,
                                                         const client::TableInfo& table);

}  // namespace skep::sql
