#pragma once

// Durations and sizes as settings and properties spell them: a number and a unit.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skep {

// The units are ms, s, m, h and d.
std::optional<std::chrono::milliseconds> ParseDuration(std::string_view text);
std::string FormatDuration(std::chrono::milliseconds duration);

// As ParseByteSize, but a number needs its unit.
std::optional<int64_t> ParseSize(std::string_view text);
std::string FormatSize(int64_t bytes);

// These two round, for people to read: "250ms", "1.5s", "3m12s", "5h03m", "3d04h".
std::string FormatSpan(std::chrono::milliseconds span);
// "1.5 KB" (thousands; whole bytes below 1 000).
std::string FormatBytes(int64_t bytes);

}  // namespace skep
