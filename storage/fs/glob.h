#pragma once

#include <string>
#include <vector>

#include "storage/fs/file_system.h"

namespace skep::fs {

// The paths that match Hadoop's wildcards `*`, `?`, `[a-z]` and `{a,b}`, none of which matches a
// name that begins with a dot or an underscore. A path that exists stands for itself.
absl::StatusOr<std::vector<std::string>> ExpandPattern(FileSystem& fs, const std::string& pattern);

}  // namespace skep::fs
