#pragma once

#include <vector>

#include <absl/status/statusor.h>

#include "client/session/table_info.h"
#include "skep/table.h"
#include "storage/table/catalog/column_rules.h"

namespace skep::client {

using table::ChangedColumns;

// Errors: kInvalidRequest for an unknown or repeated name or type; those of
// table::CheckColumnTypes.
absl::StatusOr<ChangedColumns> ApplyColumnChanges(const TableInfo& table,
                                                  const std::vector<ColumnChange>& changes);

}  // namespace skep::client
