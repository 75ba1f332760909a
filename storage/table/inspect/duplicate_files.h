#pragma once

// Detects copies of data files, whose rows a scan would otherwise return twice.

#include <vector>

#include "storage/table/sources.h"

namespace skep::table {

// Returns kCorruptFile if two of one bucket's insert files start with the same row id. Statistics
// usually tell; a file is opened only if they do not and its location suggests a copy.
absl::Status CheckNoDuplicateFiles(fs::FileSystem& fs, const std::vector<SourceFile>& inserts);

}  // namespace skep::table
