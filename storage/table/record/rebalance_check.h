#pragma once

#include <string>

#include "storage/fs/file_system.h"

namespace skep::table {

// Whether the rows of a compaction's output may have other ids than in its inputs. The answer is
// exact, except for an output of release 0.2.0, which marked none. True if it cannot be read.
bool MayBeRebalanced(fs::FileSystem& fs, const std::string& output_dir);

}  // namespace skep::table
