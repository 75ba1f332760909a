#pragma once

#include <string_view>

#include <absl/status/status.h>

namespace skep {

// A refusal of a field (kInvalidRequest) as one of a field inside `place`: "operation" becomes
// "components[3].operation", in text and metadata. Any other status stays as it is.
absl::Status Inside(const absl::Status& status, std::string_view place);

}  // namespace skep
