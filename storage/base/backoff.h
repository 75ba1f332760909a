#pragma once

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>

namespace skep {

// The pause after `earlier` other pauses: `first` at the start, then `growth` times the one before,
// up to `longest`.
inline std::chrono::milliseconds Backoff(int64_t earlier,
                                         std::chrono::milliseconds first,
                                         std::chrono::milliseconds longest,
                                         double growth = 2) {
  if (first.count() == 0) return first;
  const double pause = static_cast<double>(first.count()) *
                       std::pow(growth, static_cast<double>(std::max<int64_t>(earlier, 0)));
  return pause < static_cast<double>(longest.count())
             ? std::chrono::milliseconds(static_cast<int64_t>(pause))
             : longest;
}

}  // namespace skep
