#pragma once

#include <map>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

namespace skep::sql {

// By "hivevar:NAME" or "hiveconf:NAME".
using Variables = std::map<std::string, std::string>;

// Replaces ${hivevar:NAME}, ${hiveconf:NAME} and ${NAME}, also inside quotes. Errors:
// kInvalidRequest for an undefined name with a prefix; a bare one stays, as in Hive.
absl::StatusOr<std::string> SubstituteVariables(std::string_view text, const Variables& variables);

}  // namespace skep::sql
