#pragma once

// What Hive's EXPORT writes: the definitions in `_metadata`, and plain files in `data` or in a
// directory for each partition. That holds for a transactional table too.

#include <string>

#include <absl/status/statusor.h>

#include "client/catalog/exported_rows.h"
#include "client/ddl/create_table.h"
#include "storage/fs/file_system.h"

namespace skep::client {

struct HiveExport {
  ddl::CreateTable definition;  // without a name and location
  ExportedRows rows;
};

bool IsHiveExport(fs::FileSystem& fs, const std::string& directory);

// Errors: kInvalidRequest if it is damaged or incomplete; kNotSupported for a dump of Hive's
// replication, a view, or a table with a storage handler.
absl::StatusOr<HiveExport> ReadHiveExport(fs::FileSystem& fs, const std::string& directory);

}  // namespace skep::client
