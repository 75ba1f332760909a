#pragma once

// The files by which `skepctl move` marks a copy that is not yet its table's location.

#include <string>
#include <string_view>

#include <absl/status/status.h>

#include "storage/fs/file_system.h"

namespace skep::fs {

// The copy is being made, so the move may change anything in it.
inline constexpr std::string_view kMoveClaimFile = ".skep-move";
// The copy is whole, and the table may have switched to it. Holds a fingerprint of its files.
inline constexpr std::string_view kMoveSealFile = ".skep-copy";

// Whether `dir` has either marker.
bool IsCopyOfMove(FileSystem& fs, const std::string& dir);

// Errors: kLocationNotAllowed if `dir` is claimed, and so may lack files.
absl::Status CheckNoPartialMove(FileSystem& fs, const std::string& dir);

}  // namespace skep::fs
