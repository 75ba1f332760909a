#pragma once

#include <cstddef>
#include <functional>

#include <absl/status/status.h>

namespace skep::table {

// Calls `work` with each index below `count`, until a call fails. It is for work that mostly waits
// for the filesystem: with many calls, several run at once so that their syncs overlap.
absl::Status ForEachIndex(size_t count,
                          const std::function<absl::Status(size_t)>& work,
                          size_t min_count_for_threads = 150);

}  // namespace skep::table
