#pragma once

// Durations and sizes as settings and properties spell them: a whole number and a unit.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skep {

// The units are ms, s, m, h and d.
std::optional<std::chrono::milliseconds> ParseDuration(std::string_view text);
std::string FormatDuration(std::chrono::milliseconds duration);

// The units are B, KiB, MiB and GiB.
std::optional<int64_t> ParseSize(std::string_view text);
std::string FormatSize(int64_t bytes);

}  // namespace skep
