#pragma once

#include <functional>
#include <string>

#include <absl/functional/function_ref.h>

#include "storage/fs/file_system.h"

namespace skep::fs {

struct TreeEntry : DirEntry {
  std::string path;
  std::string relative;  // to the top of the walk
  int depth = 0;
  bool skip = false;  // set by the visitor to keep the walk out of a directory
};

// Of a file.
absl::StatusOr<int64_t> SizeOf(FileSystem& fs, const TreeEntry& entry);

// Turns the failure to list `dir` into the walk's error, or into OK to take `dir` as empty.
using ListingFailure = std::function<absl::Status(const absl::Status&, const std::string& dir)>;

// Visits all that is below `top` in the order of the names, each directory before its entries, and
// follows links. The first error ends the walk. Errors: kMalformedDirectory for a loop of links.
absl::Status WalkTree(FileSystem& fs,
                      const std::string& top,
                      absl::FunctionRef<absl::Status(TreeEntry&)> visit,
                      const ListingFailure& on_failure = nullptr);

}  // namespace skep::fs
