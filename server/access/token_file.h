#pragma once

#include <string>

#include <absl/status/status.h>

#include "server/access/policy.h"

namespace skep::access {

// Adds the tokens of a file with lines "USER ROLE SHA256 [EXPIRY]"; "#" starts a comment.
// Errors: kInvalidRequest with the path and line, and those of reading the file.
absl::Status LoadTokenFile(const std::string& path, Policy* policy);

}  // namespace skep::access
