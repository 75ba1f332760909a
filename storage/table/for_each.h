#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include <absl/status/status.h>

namespace skep::table {

// Calls `work` with each index below `count`, until a call fails. One thread is the caller's.
absl::Status RunOnThreads(size_t thread_count,
                          size_t count,
                          const std::function<absl::Status(size_t)>& work);

// The same for work that mostly waits for the filesystem. With many calls, their syncs overlap.
absl::Status ForEachIndex(size_t count,
                          const std::function<absl::Status(size_t)>& work,
                          size_t min_count_for_threads = 150);

// The same for reads below `location`, which overlap only if it is remote. Calls may nest: together
// they use a bounded number of threads.
absl::Status ForEachRequest(std::string_view location,
                            size_t count,
                            const std::function<absl::Status(size_t)>& work);

}  // namespace skep::table
