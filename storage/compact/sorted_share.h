#pragma once

// How much of a partition is still in the order of its last sort. The sort notes the order in its
// base, and each major compaction passes the note on, with the share that is left. Only the
// decision to sort again depends on it.

#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "storage/acid/selection.h"
#include "storage/fs/file_system.h"

namespace skep::compact {

// The share of the bytes of `selection` that are in `order`, from 0 to 1. Errors: those of
// MeasureSelection.
absl::StatusOr<double> SortedShare(fs::FileSystem& fs,
                                   const std::string& dir,
                                   const acid::Selection& selection,
                                   std::string_view order);

absl::Status NoteSortedShare(fs::FileSystem& fs,
                             const std::string& base_dir,
                             std::string_view order,
                             double share);

}  // namespace skep::compact
