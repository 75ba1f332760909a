#pragma once

#include <cstdint>

namespace skep::orc {

inline constexpr int64_t kUtcBase = 1420070400;  // 2015-01-01 00:00:00 UTC

// By the low bits of the code of a fraction: what its digits stand for.
inline constexpr uint64_t kNanosUnits[8] = {
    1, 100, 1000, 10000, 100000, 1000000, 10000000, 100000000};

inline uint64_t NanosOfCode(uint64_t code) { return (code >> 3) * kNanosUnits[code & 7]; }

// Whether the code stands for less than a second.
inline bool IsNanosCode(uint64_t code) {
  static constexpr uint64_t kLimits[8] = {
      1000000000, 10000000, 1000000, 100000, 10000, 1000, 100, 10};
  return code >> 3 < kLimits[code & 7];
}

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
