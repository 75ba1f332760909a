#pragma once

// Times, sizes and spans as people write and read them.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/base/clock.h"
#include "storage/base/quantities.h"

namespace skep::cli {

enum class Zone { kUtc, kLocal };
// "2026-10-01 12:00:00Z", or with the machine's offset "2026-10-01 14:00:00+02:00".
std::string FormatTime(Timestamp time, Zone zone);

// "12s ago", "3m ago", "5h ago", "3d ago"; "now" for less than a second and for the future.
std::string FormatAge(Timestamp time, Timestamp now);
// "in 29s", "in 5m00s"; "now" for less than a second and for the past.
std::string FormatDue(Timestamp time, Timestamp now);

// "90s", "15m", "2h", "3d", "500ms", several joined ("1h30m"). A number alone is seconds.
std::optional<std::chrono::milliseconds> ParseSpan(std::string_view text);

}  // namespace skep::cli
