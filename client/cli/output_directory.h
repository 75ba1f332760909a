#pragma once

#include <string>

#include "client/cli/context.h"

namespace skep::cli {

// client::CheckOutsideTables for a command that also works without the server. Returns whether the
// server has answered.
absl::StatusOr<bool> TryToCheckOutsideTables(Run& run, const std::string& directory);

}  // namespace skep::cli
