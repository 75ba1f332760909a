#pragma once

#include <vector>

#include <absl/status/statusor.h>

#include "client/session/table_info.h"
#include "skep/table.h"
#include "storage/table/stored_columns.h"

namespace skep::client {

using table::ChangedColumns;

// Errors: kInvalidRequest for an unknown or repeated name or type; kOperationNotAllowed for a type
// that cannot hold all values of the former one, and for changes to bucket and sort columns.
absl::StatusOr<ChangedColumns> ApplyColumnChanges(const TableInfo& table,
                                                  const std::vector<ColumnChange>& changes);

}  // namespace skep::client
