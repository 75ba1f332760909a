#pragma once

#include "storage/compact/job.h"

namespace skep::metastore {

// compact::RunCompaction, except that it returns kNotSupported where Hive may read files that the
// output would hide and Skep does not read.
absl::StatusOr<compact::CompactionResult> Merge(fs::FileSystem& fs,
                                                const compact::CompactionRequest& request);

}  // namespace skep::metastore
