#pragma once

// Moves of transactional tables that came after the known state of a restore.

#include <cstdint>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/fs/file_system.h"
#include "storage/model/stored_state.h"

namespace skep::duties {

// The highest write id in `path`, taken as a directory of `table`; 0 if it has none.
// Errors: NOT_FOUND if it is missing; those of listing.
absl::StatusOr<int64_t> HighestWriteIdAt(fs::FileSystem& fs,
                                         const TableRow& table,
                                         const std::string& path);

// Gives the table the location that the operator says it was moved to. Call it before Reconcile,
// which decides the writes that it finds there.
//
// Errors: kInvalidRequest if there is no such table, or the directory cannot be its newest one.
absl::Status RepeatMove(fs::FileSystem& fs,
                        const std::vector<std::string>& roots,
                        const TableName& name,
                        const std::string& path,
                        StoredState& known);

}  // namespace skep::duties
