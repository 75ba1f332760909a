#pragma once

// Valid layouts of a transactional table from which Trino returns wrong rows without an error.

#include <cstdint>
#include <optional>
#include <string>

#include <absl/status/statusor.h>

#include "storage/acid/selection.h"
#include "storage/fs/file_system.h"
#include "storage/model/snapshot.h"

namespace skep::table {

struct TrinoMisread {
  std::string cause;  // a clause that names the directory or file
  // A major compaction, and the cleaning after it, removes the cause. But it can do so only after
  // this open write id has ended. 0: at once.
  int64_t waits_for = 0;
};

// Returns the first of these in one table or partition directory, under a reader's `write_ids`:
//
// - A delete file with an attempt suffix, as Hive 4 writes. Trino looks only for bucket_NNNNN.
// - A stream's batch with both committed and other write ids. Trino reads a delta whole or not at
// all.
// - The output of an aborted compaction, or two deltas for the same write ids. Trino ignores `_vN`.
// - Original files beside a placeholder base, or beside a base that the reader does not see.
//
// `listing` is that of `dir`, taken after `write_ids`. Errors: those of listing and selection.
absl::StatusOr<std::optional<TrinoMisread>> FindTrinoMisread(fs::FileSystem& fs,
                                                             const std::string& dir,
                                                             const acid::Listing& listing,
                                                             const WriteIdSnapshot& write_ids,
                                                             const acid::Visibility& visibility);

// In a table without buckets, Trino writes all deletes to bucket_00000, where no reader looks for
// those of other files. Returns the first such file that `write_ids` see in `dir`, or nothing.
absl::StatusOr<std::string> FindFileOfOtherBucket(fs::FileSystem& fs,
                                                  const std::string& dir,
                                                  const WriteIdSnapshot& write_ids,
                                                  const acid::Visibility& visibility);

}  // namespace skep::table
