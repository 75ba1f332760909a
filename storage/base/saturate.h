#pragma once

#include <cstdint>

namespace skep {

inline int64_t SaturateToInt64(__int128 value) {
  const auto low = static_cast<int64_t>(value);
  if (low == value) [[likely]]
    return low;
  return value < 0 ? INT64_MIN : INT64_MAX;
}

}  // namespace skep
