#pragma once

#include <optional>
#include <string>

#include <absl/time/time.h>

#include "storage/base/clock.h"

namespace skep::client {

// "2026-10-01T12:30:00.250Z", as errors name times, or the same with a blank, an offset or UTC.
inline std::optional<Timestamp> ParseZonedTime(const std::string& text) {
  for (const char* format :
       {"%Y-%m-%dT%H:%M:%E*S%Ez", "%Y-%m-%d %H:%M:%E*S %Ez", "%Y-%m-%d %H:%M:%E*S UTC"}) {
    if (absl::Time time; absl::ParseTime(format, text, &time, nullptr))
      return Timestamp(std::chrono::milliseconds(absl::ToUnixMillis(time)));
  }
  return std::nullopt;
}

}  // namespace skep::client
