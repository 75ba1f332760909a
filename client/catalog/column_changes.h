#pragma once

#include <functional>
#include <vector>

#include <absl/status/statusor.h>

#include "client/session/table_info.h"
#include "skep/session.h"
#include "skep/table.h"
#include "storage/table/catalog/column_rules.h"

namespace skep::client {

using table::ChangedColumns;

// Errors: kInvalidRequest for an unknown or repeated name or type; those of
// table::CheckColumnTypes.
absl::StatusOr<ChangedColumns> ApplyColumnChanges(const TableInfo& table,
                                                  const std::vector<ColumnChange>& changes);

// Calls `set_properties`. If older files keep it from changing how columns are matched, checks
// whether they have been rewritten since, and calls it again.
absl::Status RetryAfterColumnCheck(Session& session,
                                   const TableName& table,
                                   const LockOptions& lock,
                                   const std::function<absl::Status()>& set_properties);

}  // namespace skep::client
