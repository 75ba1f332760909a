#pragma once

// The markers that tell a warehouse root from an empty mount point, another disk or an older copy.
// A marker is only a name, so a kill cannot leave half of one. Stores that share a root each have
// their own.

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "storage/fs/file_system.h"
#include "storage/model/root_marker.h"

namespace skep::fs {

inline constexpr std::string_view kRootMarkerDir = ".skep-warehouse";

// Whether the root has this marker or a newer one of its id. A newer one is left by a kill or a
// restore. Also OK without an id, and for a process that may not read the marker. Errors:
// UnrecognizedRoot; those of the filesystem.
absl::Status CheckRootMarker(FileSystem& fs, const RootMarker& marker);

// The same, but returns the newest generation and always lists the markers.
absl::StatusOr<int64_t> ReadRootGeneration(FileSystem& fs, const RootMarker& marker);

// The ids of all markers in the root.
absl::StatusOr<std::set<std::string>> ListRootMarkerIds(FileSystem& fs, const std::string& root);

// Durable on return. Then removes the older markers of its id. Never creates a local root, and
// leaves a later generation than the first only where the one before it is.
absl::Status WriteRootMarker(FileSystem& fs, const RootMarker& marker);

// kStorageUnreadable with errno ENOMEDIUM. `finding` completes "the warehouse root ROOT ...".
absl::Status UnrecognizedRoot(const std::string& root, std::string_view finding);
bool IsUnrecognizedRoot(const absl::Status& status);
// The same kind of error for an empty store in another store's warehouse.
absl::Status ForeignRoot(const std::string& root);
bool IsForeignRoot(const absl::Status& status);

}  // namespace skep::fs
