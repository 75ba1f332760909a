#include "storage/base/quantities.h"

#include <array>
#include <limits>

#include <fmt/format.h>

#include "storage/base/text.h"

namespace skep {
namespace {

struct QuantityUnit {
  std::string_view name;
  int64_t factor;
};
// Largest first: what is written uses the largest that fits.
constexpr std::array<QuantityUnit, 5> kDurations{
    {{"d", 86'400'000}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1000}, {"ms", 1}}};
constexpr std::array<QuantityUnit, 4> kSizes{
    {{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"B", 1}}};

template <size_t N>
std::optional<int64_t> ParseQuantity(std::string_view text,
                                     const std::array<QuantityUnit, N>& units) {
  const size_t digits = text.find_first_not_of("0123456789");
  if (digits == 0 || digits == std::string_view::npos) return std::nullopt;
  const std::optional<int64_t> number = ParseInt64(text.substr(0, digits));
  if (!number) return std::nullopt;
  for (const QuantityUnit& unit : units) {
    if (unit.name != text.substr(digits)) continue;
    if (*number > std::numeric_limits<int64_t>::max() / unit.factor) return std::nullopt;
    return *number * unit.factor;
  }
  return std::nullopt;
}

template <size_t N>
std::string FormatQuantity(int64_t value, const std::array<QuantityUnit, N>& units) {
  for (const QuantityUnit& unit : units) {
    if (value != 0 && value % unit.factor == 0)
      return std::to_string(value / unit.factor) + std::string(unit.name);
  }
  return std::string("0").append(units.back().name);
}

}  // namespace

std::optional<std::chrono::milliseconds> ParseDuration(std::string_view text) {
  const std::optional<int64_t> ms = ParseQuantity(text, kDurations);
  if (!ms) return std::nullopt;
  return std::chrono::milliseconds(*ms);
}

std::string FormatDuration(std::chrono::milliseconds duration) {
  return FormatQuantity(duration.count(), kDurations);
}

std::optional<int64_t> ParseSize(std::string_view text) {
  return ParseDouble(TrimBlanks(text)) ? std::nullopt : ParseByteSize(text);
}

std::string FormatSize(int64_t bytes) { return FormatQuantity(bytes, kSizes); }

std::string FormatSpan(std::chrono::milliseconds span) {
  using std::chrono::hours, std::chrono::milliseconds, std::chrono::minutes, std::chrono::seconds;
  if (span.count() < 0) return "-" + FormatSpan(-span);
  if (span < seconds(1)) return fmt::format("{}ms", span.count());
  if (span < seconds(10) && span % seconds(1) >= milliseconds(100)) {
    return fmt::format("{}.{}s", span / seconds(1), span % seconds(1) / milliseconds(100));
  }
  if (span < minutes(1)) return fmt::format("{}s", span / seconds(1));
  if (span < hours(1))
    return fmt::format("{}m{:02}s", span / minutes(1), span % minutes(1) / seconds(1));
  if (span < hours(48))
    return fmt::format("{}h{:02}m", span / hours(1), span % hours(1) / minutes(1));
  return fmt::format("{}d{:02}h", span / hours(24), span % hours(24) / hours(1));
}

std::string FormatBytes(int64_t bytes) {
  static constexpr std::array kUnits = {"KB", "MB", "GB", "TB", "PB", "EB"};
  if (bytes > -1000 && bytes < 1000) return fmt::format("{} B", bytes);
  double value = static_cast<double>(bytes) / 1000;
  size_t unit = 0;
  while ((value >= 999.95 || value <= -999.95) && unit + 1 < kUnits.size()) {
    value /= 1000;
    ++unit;
  }
  return fmt::format("{:.1f} {}", value, kUnits[unit]);
}

}  // namespace skep
