#pragma once

#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/model/hive_type.h"

namespace skep {

// The property of a rebalance that holds its ORDER BY clause.
inline constexpr std::string_view kRebalanceOrderProperty = "skep.rebalance.order.by";

struct SortColumn {
  Column column;
  bool descending = false;
  bool nulls_first = true;
};

struct RowOrder {
  std::vector<SortColumn> columns;
  bool interleaved = false;  // a Z-order
};

// Parses "[ORDER BY] name [ASC | DESC] [NULLS FIRST | NULLS LAST], ...", where the list may stand
// in "zorder(...)". Names may be in backquotes. As in Hive 4, nulls count as the highest values
// unless the text says otherwise.
// Errors: kInvalidRequest, also for a name that is not that of a primitive one of `columns`.
absl::StatusOr<RowOrder> ParseRowOrder(std::string_view text, const std::vector<Column>& columns);

}  // namespace skep
