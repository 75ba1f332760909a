#pragma once

// What the background duties tell the health checks.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include <absl/status/status.h>

#include "storage/base/clock.h"
#include "storage/fs/disk_space.h"

namespace skep::duties {

struct RootStatus {
  std::string root;
  absl::Status problem;  // why it is not recognized
  std::optional<fs::DiskSpace> space;
  absl::Status listing = absl::OkStatus();  // of a remote root that could not be marked
};

// As of the start of a pass.
struct ScrubProgress {
  std::chrono::milliseconds interval{0};
  int64_t bytes_per_second = 0;
  int64_t due_bytes = 0;
  std::chrono::milliseconds overdue{0};  // the most among the files that have been checked before
  int64_t total_bytes = 0;               // of all files, with the charge for opening them
};

}  // namespace skep::duties
