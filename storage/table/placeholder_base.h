#pragma once

// Trino fails with "Not enough history" on a partition whose only bases it cannot see, such as that
// of an open overwrite. So an empty base of write id 0, which every reader sees and which hides no
// delta, is put there first. It would hide original files, so a partition with any gets none.

#include <string>

#include <absl/status/status.h>

#include "storage/acid/selection.h"
#include "storage/fs/file_system.h"
#include "storage/model/snapshot.h"

namespace skep::table {

// Whether Trino, which ignores `_vN`, finds a base to read under `write_ids`.
bool HasValidBase(const acid::Listing& listing, const WriteIdSnapshot& write_ids);

// `listing` is that of the table or partition in `dir`.
absl::Status AddPlaceholderBase(fs::FileSystem& fs,
                                const std::string& dir,
                                const acid::Listing& listing);
// The same before a base is written to `dir`, unless it has one already or cannot be listed.
absl::Status PrepareFirstBase(fs::FileSystem& fs, const std::string& dir);
// Once every reader sees a base. One that is too old then fails instead of missing rows.
absl::Status RemovePlaceholderBase(fs::FileSystem& fs, const std::string& dir);

}  // namespace skep::table
