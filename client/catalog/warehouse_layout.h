#pragma once

// Hive keeps a table at WAREHOUSE/DB.db/TABLE, or at WAREHOUSE/TABLE in the database `default`.

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "skep/table.h"
#include "storage/fs/file_system.h"
#include "storage/model/names.h"

namespace skep::client {

struct TableDirectory {
  TableName name;  // from the path, in lower case; it may not be a valid name
  std::string path;
  absl::Status status;  // an error stands for a database directory that cannot be listed
};

TableName NameFromPath(const std::string& table_dir);

// `dir` is a warehouse, a database, a table or a partition. Errors: those of listing it.
absl::StatusOr<std::vector<TableDirectory>> FindTableDirectories(fs::FileSystem& fs,
                                                                 std::string dir);

// True if there are no `patterns`, or one matches DB.TABLE or DB as a shell would match it.
bool IsSelected(const TableName& name, const std::vector<std::string>& patterns);

// An import must not take a followed table for one that it has imported. Errors:
// kOperationNotAllowed.
absl::Status CheckNotFollowed(const TableDescription& table);

}  // namespace skep::client
