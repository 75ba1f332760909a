#pragma once

// Directories in the warehouse that a restored store does not know. They may be tables that were
// created or moved after the known state.

#include <string>
#include <vector>

#include "storage/fs/file_system.h"
#include "storage/model/stored_state.h"

namespace skep::duties {

struct StrayDirectory {
  std::string path;
  std::string advice;  // for the operator
};

// If `known` is `complete`, this looks only in the directories of databases. Directories that
// cannot be listed count as empty.
std::vector<StrayDirectory> FindStrayDirectories(fs::FileSystem& fs,
                                                 const StoredState& known,
                                                 const std::vector<std::string>& roots,
                                                 bool complete);

}  // namespace skep::duties
