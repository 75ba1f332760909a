#pragma once

// Keeps rows that are copied or moved from becoming readable to more users. Who may read a table or
// partition is decided by its directory, those above it, and its data files. Storage without modes
// is left alone.

#include <climits>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "storage/fs/file_system.h"

namespace skep::fs {

inline constexpr int kAnyDepth = INT_MAX;

// Does nothing if everybody may read all the directories `sources`. Otherwise it creates `dir` and
// closes it to the users who may not: it gets the sources' group, mode and ACL, or what they have
// in common. What was taken from `dir` earlier stays taken. Call it before the rows are written.
// The files down to `depth` below a source count too, except those of its partitions.
// Errors: kStorageUnwritable if `dir` is too open and cannot be changed.
absl::Status LimitAccess(FileSystem& fs,
                         const std::string& dir,
                         const std::vector<std::string>& sources,
                         int depth = kAnyDepth);

// Errors: kLocationNotAllowed if LimitAccess would leave only the owner, although others may read
// `from`, because no single group stands for them.
absl::Status CheckReadersCanStay(FileSystem& fs, const std::string& from, const std::string& to);

// As LimitAccess, for output that is no table, which is always created. Locally, new directories
// follow the umask instead of their parent.
absl::Status CreateOutputDirectory(FileSystem& fs,
                                   const std::string& dir,
                                   const std::vector<std::string>& sources);

// RenameNoReplace, which first closes `from` as far as the directories that it leaves have done.
absl::Status RenameKeepingAccess(FileSystem& fs, const std::string& from, const std::string& to);

// Clears `bits` in the mode of `path`.
absl::Status RemoveModeBits(FileSystem& fs, const std::string& path, int bits);

// CreateDirectories, and closes `dir` to all but its owner and its group.
absl::Status CreatePrivateDirectory(FileSystem& fs, const std::string& dir);

}  // namespace skep::fs
