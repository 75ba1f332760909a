#include "client/cli/output/human.h"

#include <time.h>

#include <array>
#include <cstdio>
#include <limits>

#include <fmt/format.h>

#include "storage/base/text.h"

namespace skep::cli {
namespace {

using std::chrono::days;
using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

}  // namespace

std::string FormatTime(Timestamp time, Zone zone) {
  const time_t whole = std::chrono::floor<seconds>(time).time_since_epoch().count();
  tm parts{};
  if (zone == Zone::kUtc) {
    gmtime_r(&whole, &parts);
  } else {
    localtime_r(&whole, &parts);
  }
  std::string text = fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02}",
                                 parts.tm_year + 1900,
                                 parts.tm_mon + 1,
                                 parts.tm_mday,
                                 parts.tm_hour,
                                 parts.tm_min,
                                 parts.tm_sec);
  if (zone == Zone::kUtc) return text + "Z";
  const long offset = parts.tm_gmtoff / 60;  // minutes
  return text +
         fmt::format(
             "{}{:02}:{:02}", offset < 0 ? '-' : '+', std::abs(offset) / 60, std::abs(offset) % 60);
}

std::string FormatAge(Timestamp time, Timestamp now) {
  const milliseconds age = now - time;
  if (age < seconds(1)) return "now";
  if (age < minutes(1)) return fmt::format("{}s ago", age / seconds(1));
  if (age < hours(1)) return fmt::format("{}m ago", age / minutes(1));
  if (age < hours(48)) return fmt::format("{}h ago", age / hours(1));
  return fmt::format("{}d ago", age / hours(24));
}

std::string FormatDue(Timestamp time, Timestamp now) {
  return time - now < seconds(1) ? "now" : "in " + FormatSpan(time - now);
}

std::optional<milliseconds> ParseSpan(std::string_view text) {
  if (std::optional<int64_t> plain = ParseInt64(text)) {
    if (*plain < 0 || *plain > 1'000'000'000) return std::nullopt;
    return seconds(*plain);
  }
  milliseconds total{0};
  while (!text.empty()) {
    const size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
    std::optional<int64_t> number = ParseInt64(text.substr(0, digits));
    text.remove_prefix(digits);
    const size_t letters = std::min(text.find_first_of("0123456789"), text.size());
    const std::string_view unit = text.substr(0, letters);
    text.remove_prefix(letters);
    if (!number.has_value() || *number > 1'000'000'000) return std::nullopt;
    if (unit == "ms") {
      total += milliseconds(*number);
    } else if (unit == "s") {
      total += seconds(*number);
    } else if (unit == "m") {
      total += minutes(*number);
    } else if (unit == "h") {
      total += hours(*number);
    } else if (unit == "d") {
      total += hours(24 * *number);
    } else {
      return std::nullopt;
    }
  }
  return total.count() > 0 ? std::optional(total) : std::nullopt;
}

}  // namespace skep::cli
