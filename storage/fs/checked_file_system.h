#pragma once

#include <functional>
#include <string>
#include <utility>

#include "storage/fs/forwarding_file_system.h"

namespace skep::fs {

// Keeps a process out of storage that is not the warehouse (root_markers.h). There nothing is read
// or changed, and no path is reported as missing or as removed. Thread-safe.
class CheckedFileSystem final : public ForwardingFileSystem {
 public:
  using Check = std::function<absl::Status(const std::string& path, PathUse use)>;

  // `check` is called on any thread, and its error is returned instead. `base` must outlive this.
  CheckedFileSystem(FileSystem& base, Check check)
      : ForwardingFileSystem(base), check_(std::move(check)) {}

 private:
  absl::Status CheckUse(const std::string& path, PathUse use) override { return check_(path, use); }

  const Check check_;
};

}  // namespace skep::fs
