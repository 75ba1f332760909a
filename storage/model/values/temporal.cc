#include "storage/model/values/temporal.h"

#include <array>
#include <charconv>

#include "storage/base/text.h"
#include "storage/model/values/calendar.h"

namespace skep {

namespace {

void AppendPadded(int64_t value, size_t width, std::string* out) {
  std::array<char, 24> digits;
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr;
  const auto length = static_cast<size_t>(end - digits.data());
  if (length < width) out->append(width - length, '0');
  out->append(digits.data(), length);
}

// Appends three numbers below 100, as in 23:59:00.
void AppendPairs(int64_t first, int64_t second, int64_t third, char separator, std::string* out) {
  const auto tens = [](int64_t value) { return static_cast<char>('0' + value / 10); };
  const auto ones = [](int64_t value) { return static_cast<char>('0' + value % 10); };
  const char text[] = {tens(first),
                       ones(first),
                       separator,
                       tens(second),
                       ones(second),
                       separator,
                       tens(third),
                       ones(third)};
  out->append(text, sizeof(text));
}

// The number in `text` at [first, first + width), which it must have. Negative unless all are
// digits.
int32_t DigitsAt(std::string_view text, size_t first, size_t width) {
  int32_t value = 0;
  bool digits = true;
  for (size_t i = first; i < first + width; ++i) {
    digits &= text[i] >= '0' && text[i] <= '9';
    value = value * 10 + (text[i] - '0');
  }
  return digits ? value : -1;
}

constexpr size_t kDateLength = 10;

// "2024-01-31", which `text` must begin with, as days since 1970.
bool ParseLeadingDate(std::string_view text, int64_t* days) {
  if (text.size() < kDateLength || text[4] != '-' || text[7] != '-') return false;
  const CivilDate date{DigitsAt(text, 0, 4), DigitsAt(text, 5, 2), DigitsAt(text, 8, 2)};
  if (date.year <= 0 || !IsValidDate(date)) return false;
  *days = DaysOf(date);
  return true;
}

// "12:30:00[.digits]" as nanoseconds of the day; negative if it is none.
int64_t ParseTimeOfDay(std::string_view text) {
  constexpr size_t kWhole = 8, kFraction = 9;
  if (text.size() < kWhole || text[2] != ':' || text[5] != ':') return -1;
  const int64_t hour = DigitsAt(text, 0, 2);
  const int64_t minute = DigitsAt(text, 3, 2);
  const int64_t second = DigitsAt(text, 6, 2);
  if ((hour | minute | second) < 0 || hour > 23 || minute > 59 || second > 59) return -1;
  int64_t nanos = 0;
  if (text.size() > kWhole) {
    const size_t digits = text.size() - kWhole - 1;
    if (text[kWhole] != '.' || digits == 0 || digits > kFraction) return -1;
    nanos = DigitsAt(text, kWhole + 1, digits);
    if (nanos < 0) return -1;
    for (size_t i = digits; i < kFraction; ++i) nanos *= 10;
  }
  return ((hour * 60 + minute) * 60 + second) * 1'000'000'000 + nanos;
}

}  // namespace

void AppendDate(int64_t days, std::string* out) {
  const CivilDate date = DateOf(days);
  if (date.year < 0) out->push_back('-');
  const int64_t year = date.year < 0 ? -date.year : date.year;
  AppendPadded(year / 100, 2, out);
  AppendPairs(year % 100, date.month, date.day, '-', out);
}

void AppendTimestamp(WallTime time, std::string* out) {
  const int64_t day = FloorDivide(time.us, kMicrosPerDay);
  const int64_t of_day = time.us - day * kMicrosPerDay;
  const int64_t seconds = of_day / kMicrosPerSecond;
  AppendDate(day, out);
  out->push_back(' ');
  AppendPairs(seconds / 3600, seconds / 60 % 60, seconds % 60, ':', out);
  const int64_t nanos = of_day % kMicrosPerSecond * 1000 + time.sub;
  if (nanos == 0) return;
  out->push_back('.');
  AppendPadded(nanos, 9, out);
  out->erase(out->find_last_not_of('0') + 1);
}

std::optional<int32_t> ParseDate(std::string_view text) {
  text = TrimBlanks(text);
  int64_t days = 0;
  if (text.size() != kDateLength || !ParseLeadingDate(text, &days)) return std::nullopt;
  return static_cast<int32_t>(days);
}

std::optional<WallTime> ParseTimestamp(std::string_view text) {
  text = TrimBlanks(text);
  int64_t days = 0;
  if (!ParseLeadingDate(text, &days)) return std::nullopt;
  if (text.size() == kDateLength) return WallTime{days * kMicrosPerDay, 0};
  if (text[kDateLength] != ' ' && text[kDateLength] != 'T') return std::nullopt;
  const int64_t nanos = ParseTimeOfDay(text.substr(kDateLength + 1));
  if (nanos < 0) return std::nullopt;
  return WallTime{days * kMicrosPerDay + nanos / 1000, static_cast<int16_t>(nanos % 1000)};
}

}  // namespace skep
