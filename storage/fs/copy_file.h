#pragma once

#include <functional>
#include <string>

#include <absl/status/status.h>

#include "storage/fs/file_system.h"

namespace skep::fs {

// Copies `from` to the new file `to` and syncs it, but not its directory. `poll`, if set, is called
// between blocks; an error from it ends the copy and removes `to`.
absl::Status CopyFile(FileSystem& fs,
                      const std::string& from,
                      const std::string& to,
                      const std::function<absl::Status()>& poll = nullptr);

}  // namespace skep::fs
