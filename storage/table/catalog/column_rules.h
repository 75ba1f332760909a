#pragma once

// Which changes of columns a table's definition allows, for SQL and for Hive's protocol. These are
// pure functions; StoredColumnCheck looks at the files.

#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "storage/model/rows.h"

namespace skep::table {

struct ChangedColumns {
  std::vector<Column> columns;
  std::vector<std::optional<size_t>> origins;  // each one's former position; unset if it is new
};

// Hive's protocol sends only the new list, so a column that has an unknown name and the place of a
// missing one counts as renamed.
ChangedColumns InferColumnChange(const std::vector<Column>& before,
                                 const std::vector<Column>& after);

// The kOperationNotAllowed error of an ALTER TABLE, which is also the error of the checks below.
absl::Status CannotAlter(const TableName& table, const std::string& why);

// Each type must hold all values of the former one. The columns that the rows are bucketed or
// sorted by keep their names and types.
absl::Status CheckColumnTypes(const TableRow& table, const ChangedColumns& changed);

// An enabled constraint keeps its columns. Those of a CHECK also keep their names, because nothing
// rewrites its text.
absl::Status CheckConstrainedColumns(const TableRow& table, const ChangedColumns& changed);

}  // namespace skep::table
