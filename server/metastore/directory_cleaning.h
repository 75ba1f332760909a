#pragma once

#include <cstdint>

#include <absl/status/statusor.h>

#include "server/metastore/target.h"
#include "server/metastore/written_tables.h"
#include "storage/compact/clean.h"

namespace skep::metastore {

// Both return the highest write id, at most `limit` and within the scope's list, up to which no
// data of an aborted or unfinished transaction is left, so that the metastore may forget those
// aborts.

// Runs `request`, which must have an aborted scope. It is an error if anything could not be
// removed.
absl::StatusOr<int64_t> CleanDirectory(fs::FileSystem& fs,
                                       const compact::CleanRequest& request,
                                       int64_t limit);

// Removes aborted directories from a whole table. That includes partition directories which the
// metastore does not know, as an aborted dynamic-partition insert leaves them.
absl::StatusOr<int64_t> CleanAbortedWrites(hive::MetastoreClient& client,
                                           fs::FileSystem& fs,
                                           const Target& table,
                                           const compact::AbortedScope& scope,
                                           int64_t limit,
                                           const StopCheck& check_stop);

}  // namespace skep::metastore
