#pragma once

// The metastore sends open and aborted ids as one list, with a bit set that marks the aborted ones.

#include "proto/hive/hive_types.h"
#include "storage/model/snapshot.h"

namespace skep::hive {

ValidIds FromThrift(const GetOpenTxnsResponse& txns);
ValidIds FromThrift(const TableValidWriteIds& write_ids);

// Errors: kValueOutOfRange for more than a million ids; these lists have no ranges.
absl::StatusOr<GetOpenTxnsResponse> ToThrift(const ValidIds& txns);
absl::StatusOr<TableValidWriteIds> ToThrift(const WriteIdSnapshot& write_ids);

}  // namespace skep::hive
