#pragma once

// Where in a data file the rows with certain ids are.

#include <cstdint>
#include <span>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/table/sources.h"

namespace skep::table {

struct WriteIdRange {
  int64_t first = INT64_MIN;
  int64_t last = INT64_MAX;
};

// The original write ids of a file's rows. Unbounded if its statistics cannot be trusted (M-4).
WriteIdRange WriteIdsOf(const SourceFile& file);

// A position that is at most a few batches before the file's first event at or above `key`.
absl::StatusOr<int64_t> SeekBefore(fs::FileSystem& fs, SourceFile file, const orc::AcidKey& key);

// Ranges of positions that hold the rows with these ascending ids, and the rows in short gaps.
absl::StatusOr<std::vector<orc::RowRange>> FindPositions(fs::FileSystem& fs,
                                                         const SourceFile& file,
                                                         std::span<const orc::AcidKey> keys);

}  // namespace skep::table
