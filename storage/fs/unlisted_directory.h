#pragma once

// Directories that only those can use who have been told their names. They hold rows that another
// user writes, and whose readers no single mode or ACL describes.

#include <optional>
#include <string>

#include <absl/status/statusor.h>

#include "storage/fs/file_system.h"

namespace skep::fs {

// Only its owner may list a directory of this name, and the directories in it get their access from
// its parent. The POSIX filesystem makes them so at once: whoever opens a directory before a chmod
// can go on listing it, and a chmod may lose the setgid bit.
inline constexpr char kUnlistedDirectory[] = ".skep-unlisted";
inline constexpr int kUnlistedMode = 0711;

// Creates `parent`/kUnlistedDirectory/NAME with a random name and the access of `parent`, and
// returns its path. The storage must have Capabilities::permissions.
absl::StatusOr<std::string> CreateSecretDirectory(FileSystem& fs, const std::string& parent);
// For the user who has created it.
absl::StatusOr<std::optional<std::string>> FindSecretDirectory(FileSystem& fs,
                                                               const std::string& parent);

}  // namespace skep::fs
