#pragma once

#include <functional>

#include "storage/compact/job.h"

namespace skep::metastore {

// Merge, leaving the directory safe for Hive 3's cleaner.
//
// That cleaner takes every write up to the plan's highest write id for committed. It removes only
// what other names cover, and then has the metastore forget the aborted ones. So an aborted delta
// above the output would become visible, and an aborted overwrite would replace the table. This
// removes aborted directories first, and fails if aborted rows would still be left uncovered.
//
// Readers see a removal or an output at once, so `confirm_claim` must return OK before each. It is
// called again while it returns UNAVAILABLE. `request` must have both callbacks.
absl::StatusOr<compact::CompactionResult> MergeForHive3(
    const std::function<absl::Status()>& confirm_claim,
    fs::FileSystem& fs,
    const compact::CompactionRequest& request);

}  // namespace skep::metastore
