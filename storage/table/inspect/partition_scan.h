#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/fs/file_system.h"
#include "storage/model/table.h"

namespace skep::table {

// The partition columns as the directories below `table_dir` spell them, lower case, as strings;
// empty for a table whose data lies at its top. Errors: kMalformedDirectory for partition
// directories beside other directories.
absl::StatusOr<std::vector<Column>> DetectPartitionColumns(fs::FileSystem& fs,
                                                           const std::string& table_dir);

// Checks the result of ListPartitionDirectories against a DDL: each name is spelled canonically and
// has the partition columns in order, no two are one partition by type (p=1, p=01), and none has a
// further level of partitions. Errors: kMalformedDirectory.
absl::Status CheckDeclaredPartitions(fs::FileSystem& fs,
                                     const std::string& table_dir,
                                     const std::vector<std::string>& partitions,
                                     const TableSchema& schema);

// The same for `columns` from DetectPartitionColumns. Returns a NeedsDdlError if two names are
// equal as numbers, and kMalformedDirectory for data files above the partitions.
absl::Status CheckInferredPartitions(fs::FileSystem& fs,
                                     const std::string& table_dir,
                                     const std::vector<std::string>& partitions,
                                     const std::vector<Column>& columns);

}  // namespace skep::table
