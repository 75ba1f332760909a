#pragma once

#include <string>
#include <vector>

#include <absl/status/status.h>

#include "client/session/transaction_core.h"
#include "storage/fs/file_system.h"

namespace skep::client {

// Refuses a partition whose directory a symbolic link puts inside another transactional table.
// That table's cleaner would judge the new files by its own write ids, and might remove them.
// Errors: kLocationNotAllowed.
absl::Status CheckPartitionLinks(TransactionCore& core,
                                 fs::FileSystem& fs,
                                 const TableInfo& table,
                                 const std::vector<std::string>& partitions);

}  // namespace skep::client
