#include "server/daemon/setting_values.h"

#include <array>
#include <limits>
#include <utility>

#include "storage/base/text.h"

namespace skep::daemon {
namespace {

struct Unit {
  std::string_view name;
  int64_t factor;
};
// Largest first: what is written uses the largest that fits.
constexpr std::array<Unit, 5> kDurations{
    {{"d", 86'400'000}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1000}, {"ms", 1}}};
constexpr std::array<Unit, 4> kSizes{
    {{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"B", 1}}};

template <size_t N>
std::optional<int64_t> Parse(std::string_view text, const std::array<Unit, N>& units) {
  const size_t digits = text.find_first_not_of("0123456789");
  if (digits == 0 || digits == std::string_view::npos) return std::nullopt;
  const std::optional<int64_t> number = ParseInt64(text.substr(0, digits));
  if (!number) return std::nullopt;
  for (const Unit& unit : units) {
    if (unit.name != text.substr(digits)) continue;
    if (*number > std::numeric_limits<int64_t>::max() / unit.factor) return std::nullopt;
    return *number * unit.factor;
  }
  return std::nullopt;
}

template <size_t N>
std::string Format(int64_t value, const std::array<Unit, N>& units) {
  for (const Unit& unit : units) {
    if (value != 0 && value % unit.factor == 0)
      return std::to_string(value / unit.factor) + std::string(unit.name);
  }
  return "0" + std::string(units.back().name);
}

}  // namespace

std::optional<std::chrono::milliseconds> ParseDuration(std::string_view text) {
  const std::optional<int64_t> ms = Parse(text, kDurations);
  if (!ms) return std::nullopt;
  return std::chrono::milliseconds(*ms);
}

std::string FormatDuration(std::chrono::milliseconds duration) {
  return Format(duration.count(), kDurations);
}

std::optional<int64_t> ParseSize(std::string_view text) { return Parse(text, kSizes); }

std::string FormatSize(int64_t bytes) { return Format(bytes, kSizes); }

std::string WithoutPassword(std::string url) {
  constexpr std::string_view kKey = "password=";
  for (size_t at = url.find(kKey); at != std::string::npos; at = url.find(kKey, at)) {
    at += kKey.size();
    url.replace(at, url.find('&', at) - at, "***");
  }
  const size_t user = url.find("//");
  const size_t colon = url.find(':', user == std::string::npos ? 0 : user);
  const size_t host = url.rfind('@');
  if (host != std::string::npos && colon < host) url.replace(colon + 1, host - colon - 1, "***");
  return url;
}

}  // namespace skep::daemon
