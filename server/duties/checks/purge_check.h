#pragma once

// An old copy of the store has purges pending that were carried out long ago. Another table may be
// at such a location by now.

#include <string>

#include <absl/status/statusor.h>

#include "server/state/trash/dropped_contents.h"
#include "storage/fs/file_system.h"

namespace skep::duties {

// Returns a path in `location` that is not the dropped table's, or an empty one. Files may be
// missing, as after an interrupted purge. Errors: those of the filesystem.
absl::StatusOr<std::string> FindForeignPath(fs::FileSystem& fs,
                                            const std::string& location,
                                            const state::DroppedContents& dropped);

}  // namespace skep::duties
