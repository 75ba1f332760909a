#pragma once

// What a table that another system has governed may bring along.

#include <cstdint>

#include <absl/status/status.h>

#include "storage/model/properties/known_properties.h"

namespace skep {

// The highest write id or transaction id: counters go on above it, and half of the range is left to
// them.
inline constexpr int64_t kMaxForeignId = int64_t{1} << 62;

// A setting for new files must not keep an existing table from being read. Writers check it.
inline absl::Status CheckForeignProperties(Properties properties) {
  std::erase_if(properties, [](const auto& one) {
    return one.first.starts_with("orc.") && one.first != "orc.proleptic.gregorian.default";
  });
  return CheckPropertyValues(properties);
}

}  // namespace skep
