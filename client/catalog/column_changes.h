#pragma once

#include <optional>
#include <vector>

#include <absl/status/statusor.h>

#include "client/session/table_info.h"
#include "skep/table.h"

namespace skep::client {

struct ChangedColumns {
  std::vector<Column> columns;
  std::vector<std::optional<size_t>> origins;  // each one's former position; unset if it is new
};

// Errors: kInvalidRequest for an unknown or repeated name or type; kOperationNotAllowed for a type
// that cannot hold all values of the former one, and for changes to bucket and sort columns.
absl::StatusOr<ChangedColumns> ApplyColumnChanges(const TableInfo& table,
                                                  const std::vector<ColumnChange>& changes);

// The kOperationNotAllowed error of an ALTER TABLE.
absl::Status CannotAlter(const TableInfo& table, const std::string& why);

}  // namespace skep::client
