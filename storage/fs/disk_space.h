#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace skep::fs {

// What a user without privileges can have of a mounted filesystem.
struct DiskSpace {
  int64_t free_bytes = 0;
  int64_t total_bytes = 0;
  bool is_out_of_inodes = false;
};

// Unset for a URI, and where the filesystem does not say.
std::optional<DiskSpace> SpaceAt(const std::string& path);

}  // namespace skep::fs
