#pragma once

#include <vector>

#include <absl/status/statusor.h>

#include "client/session/table_info.h"
#include "skep/table.h"
#include "skep/transaction.h"
#include "storage/table/catalog/column_rules.h"

namespace skep::client {

using table::ChangedColumns;

// Errors: kInvalidRequest for an unknown or repeated name or type; those of
// table::CheckColumnTypes.
absl::StatusOr<ChangedColumns> ApplyColumnChanges(const TableInfo& table,
                                                  const std::vector<ColumnChange>& changes);

// Session::AlterColumns as part of `txn`, which must hold the table's EXCLUSIVE lock. Its later
// statements have the new columns.
absl::StatusOr<std::vector<ColumnSpec>> AlterColumnsAtCommit(
    Transaction& txn,
    const TableName& name,
    const std::vector<ColumnChange>& changes,
    bool dry_run = false);

}  // namespace skep::client
