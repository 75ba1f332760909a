#pragma once

#include <cstdint>

#include <absl/status/statusor.h>

#include "skep/transaction.h"
#include "storage/fs/checksum.h"
#include "storage/fs/file_system.h"
#include "storage/model/history/version.h"

namespace skep::client {

struct RolledBack {
  int64_t version = 0;
  int64_t partitions = 0;  // that were overwritten or dropped; 1 for a table without partitions
  int64_t rows = 0;
};

// Overwrites the partitions whose rows differ from those at `point` with the rows that they had
// then, and drops those that did not exist. `transaction` must hold EXCL_WRITE on the table. An
// error of `poll` ends the work. Errors: those of PastTable and TableWriter; kOperationNotAllowed
// if columns have been dropped, renamed or narrowed since.
absl::StatusOr<RolledBack> RollBackTable(Transaction& transaction,
                                         fs::FileSystem& fs,
                                         const TableName& name,
                                         const HistoryPoint& point,
                                         const fs::Poll& poll);

}  // namespace skep::client
