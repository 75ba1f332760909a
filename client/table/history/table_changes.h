#pragma once

// The rows that a range of versions has inserted and deleted.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/session/transaction_core.h"
#include "client/table/split.h"

namespace skep::client {

// The versions after the first, up to the last.
struct VersionRange {
  int64_t after = 0;
  int64_t last = 0;
};

// The table as of the last version, with `_change_type`, `_version` and `_committed_at` as further
// partition columns. Errors: those of GetVersion; kOperationNotAllowed if columns were dropped,
// renamed or narrowed within the range.
absl::StatusOr<TableInfo> DescribeChanges(TransactionCore& core,
                                          const TableName& name,
                                          VersionRange range);

struct ChangeOptions {
  std::vector<Condition> where;
  int64_t split_bytes = 0;
  std::function<std::string(Timestamp)> time_text;  // for `_committed_at`
};

// `changes` is from DescribeChanges. The splits cannot be encoded, and `fs` must outlive them.
absl::StatusOr<std::vector<Split>> PlanChanges(const std::shared_ptr<TransactionCore>& core,
                                               fs::FileSystem& fs,
                                               const TableInfo& changes,
                                               VersionRange range,
                                               const ChangeOptions& how);

}  // namespace skep::client
