#pragma once

#include <string>

#include "storage/fs/file_system.h"
#include "storage/model/snapshot.h"

namespace skep::duties {

// Deletes the temporary directories in `dir` of compactions whose transactions have ended.
// Best effort: what is left is found again the next time. Returns whether none is left, of any
// compaction.
bool RemoveAbandonedWork(fs::FileSystem& fs,
                         const std::string& dir,
                         const TxnSnapshot& txns,
                         TxnId spared = TxnId());

}  // namespace skep::duties
