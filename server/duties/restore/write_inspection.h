#pragma once

// What the files of a base or delta say about the statement that wrote them.

#include <string>

#include "storage/acid/names.h"
#include "storage/fs/file_system.h"
#include "storage/model/rows.h"

namespace skep::duties {

enum class WriteProgress {
  kComplete,    // which does not mean that the transaction committed
  kUnclear,     // empty, unreadable, an open stream batch, or a format without a footer
  kUnfinished,  // a temporary or truncated file; a writer finishes its files before it commits
};

// `name` is a writer's directory in `parent`, not a compaction's. Reads only the ends of files.
WriteProgress InspectWrite(fs::FileSystem& fs,
                           const TableRow& table,
                           const std::string& parent,
                           const acid::AcidDirName& name);

}  // namespace skep::duties
