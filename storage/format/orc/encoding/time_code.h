#pragma once

#include <cstdint>

namespace skep::orc {

// The code of a fraction of a second (TY-14): trailing zeros are counted, not stored.
inline uint64_t NanosCode(uint32_t nanos) {
  if (nanos == 0) return 0;
  if (nanos % 100 != 0) return static_cast<uint64_t>(nanos) << 3;
  // A fraction of whole milliseconds has six and perhaps two more: four divisions for any.
  uint32_t value = nanos;
  uint64_t zeros = 0;
  const auto strip = [&](uint32_t power, uint64_t count) {
    if (value % power != 0) return;
    value /= power;
    zeros += count;
  };
  strip(1'000'000, 6);
  strip(1000, 3);
  strip(100, 2);
  strip(10, 1);
  return static_cast<uint64_t>(value) << 3 | (zeros - 1);  // stored: one less than there are
}

}  // namespace skep::orc
