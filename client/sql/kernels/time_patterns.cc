// The patterns of Java's DateTimeFormatter, in the locale en_US.

#include <algorithm>
#include <array>
#include <bitset>
#include <charconv>
#include <optional>
#include <vector>

#include <absl/status/statusor.h>
#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/sql/kernels/kernels.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"
#include "storage/model/values/calendar.h"

namespace skep::sql::kernels {
namespace {

constexpr std::string_view kMonths[] = {"January",
                                        "February",
                                        "March",
                                        "April",
                                        "May",
                                        "June",
                                        "July",
                                        "August",
                                        "September",
                                        "October",
                                        "November",
                                        "December"};
constexpr std::string_view kWeekdays[] = {
    "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"};
constexpr std::string_view kHalves[] = {"AM", "PM"};
constexpr size_t kMaxDigits = 18;
constexpr int64_t kSecondsPerDay = 86'400;

// A run of one letter, or a literal byte.
struct Field {
  char letter = 0;
  size_t width = 0;
  char literal = 0;
  size_t reserved = 0;  // the digits that it leaves for the numbers of a fixed width that follow

  // The names of its values, from 1 on. Empty for a number.
  std::span<const std::string_view> names() const {
    if (letter == 'M' && width >= 3) return kMonths;
    if (letter == 'E') return kWeekdays;
    if (letter == 'a') return kHalves;
    return {};
  }
  std::string_view NameOf(size_t index) const {
    return names()[index].substr(0, width == 4 ? SIZE_MAX : 3);
  }
  bool is_year() const { return letter == 'y' || letter == 'u' || letter == 'Y'; }
  bool is_offset() const { return letter == 'X' || letter == 'x' || letter == 'Z'; }
  bool is_number() const { return letter != 0 && letter != 'z' && !is_offset() && names().empty(); }
  bool has_fixed_width() const {
    return is_number() && (letter == 'S' || width == (letter == 'D' ? 3 : 2));
  }
};
using Pattern = std::vector<Field>;

absl::StatusOr<Pattern> ParsePattern(std::string_view java, bool for_parsing) {
  // How often each letter may be repeated. The last five can only be printed.
  constexpr std::string_view kLetters = "yuMdDEaHhKkmsSXxZYwQqz";
  constexpr std::string_view kWidths = "9942341222222933392223";
  const std::string_view letters = kLetters.substr(0, kLetters.size() - (for_parsing ? 5 : 0));
  Pattern pattern;
  bool quoted = false;
  for (size_t i = 0; i < java.size(); ++i) {
    const char next = java[i];
    if (next == '\'' && java.substr(i, 2) != "''") {
      quoted = !quoted;
    } else if (quoted ||
               !(absl::ascii_isalpha(next) || std::string_view("[]{}#").find(next) != java.npos)) {
      pattern.push_back({.literal = next});
      if (next == '\'') ++i;
    } else {
      const size_t width = std::min(java.find_first_not_of(next, i), java.size()) - i;
      const size_t known = letters.find(next);
      if (known == letters.npos || std::cmp_greater(width, kWidths[known] - '0')) {
        return absl::InvalidArgumentError(
            fmt::format("{} is not supported in a pattern; write one like yyyy-MM-dd HH:mm:ss, "
                        "with the letters {}, and other text in single quotes",
                        format::QuotedValue(java.substr(i, width)),
                        letters));
      }
      pattern.push_back({next, width});
      i += width - 1;
    }
  }
  if (quoted)
    return absl::InvalidArgumentError("the pattern " + format::QuotedValue(java) +
                                      " has an open quote");
  for (size_t i = pattern.size(); i-- > 1;) {
    if (pattern[i].has_fixed_width())
      pattern[i - 1].reserved = pattern[i].width + pattern[i].reserved;
  }
  return pattern;
}

// The rows of a vector usually share their pattern.
template <bool kForParsing>
const absl::StatusOr<Pattern>& PatternOf(const std::string& java) {
  thread_local std::pair<std::string, absl::StatusOr<Pattern>> last("", Pattern());
  if (last.first != java) last = {java, ParsePattern(java, kForParsing)};
  return last.second;
}

struct LocalTime {
  int64_t days = 0;
  int64_t seconds = 0;  // of the day
  int64_t nanos = 0;
  CivilDate date = DateOf(days);
};

int64_t DayOfYear(int64_t days) { return days - DaysOf({DateOf(days).year, 1, 1}) + 1; }

int64_t FieldValue(char letter, const LocalTime& time) {
  const auto weekday = [&] { return ((time.days + 3) % 7 + 7) % 7; };  // from Monday
  // A week begins on Sunday, and belongs to the year of its last day.
  const auto saturday = [&] { return time.days + (12 - weekday()) % 7; };
  const int64_t hour = time.seconds / 3600;
  switch (letter) {
    case 'y':
      return time.date.year > 0 ? time.date.year : 1 - time.date.year;
    case 'u':
      return time.date.year;
    case 'Y':
      return DateOf(saturday()).year;
    case 'w':
      return (DayOfYear(saturday()) + 6) / 7;
    case 'Q':
    case 'q':
      return (time.date.month + 2) / 3;
    case 'M':
      return time.date.month;
    case 'd':
      return time.date.day;
    case 'D':
      return DayOfYear(time.days);
    case 'E':
      return weekday() + 1;
    case 'a':
      return hour / 12 + 1;
    case 'H':
      return hour;
    case 'k':
      return (hour + 23) % 24 + 1;
    case 'K':
      return hour % 12;
    case 'h':
      return (hour + 11) % 12 + 1;
    case 'm':
      return time.seconds / 60 % 60;
    default:
      return time.seconds % 60;
  }
}

std::string OffsetText(const Field& field, int64_t seconds) {
  const int64_t minutes = std::abs(seconds) / 60;
  if (field.letter == 'X' && minutes == 0) return "Z";
  std::string hours = fmt::format("{}{:02}", seconds < 0 && minutes > 0 ? '-' : '+', minutes / 60);
  const size_t width = field.letter == 'Z' ? 2 : field.width;
  if (width == 1 && minutes % 60 == 0) return hours;
  return fmt::format("{}{}{:02}", hours, width == 3 ? ":" : "", minutes % 60);
}

void AppendField(const Field& field, const LocalTime& time, std::string& out) {
  if (field.letter == 0) return out.push_back(field.literal);
  const bool is_fraction = field.letter == 'S';
  int64_t value = is_fraction ? time.nanos : FieldValue(field.letter, time);
  if (!field.names().empty()) {
    out += field.NameOf(value - 1);
    return;
  }
  for (size_t digits = 9; is_fraction && digits > field.width; --digits) value /= 10;
  if (field.is_year() && field.width == 2) value = std::abs(value) % 100;
  std::array<char, kMaxDigits + 1> digits;
  const size_t size =
      std::to_chars(digits.begin(), digits.end(), std::abs(value)).ptr - digits.begin();
  if (value < 0 || (field.width >= 4 && size > field.width)) out += value < 0 ? '-' : '+';
  for (size_t i = size; i < field.width; ++i) out += '0';
  for (size_t i = 0; i < size; ++i) out += digits[i];
}

int64_t SecondsInZone(int64_t local, const TimeZone& zone) {
  if (zone.is_utc()) return local;
  return static_cast<int64_t>(
      FloorDivide(zone.ToInstant(Int128{local} * kNanosPerSecond), kNanosPerSecond));
}

// Reads a text field by field. Letters may be in any case.
class TimeReader {
 public:
  TimeReader(std::string_view text, const TimeZone& zone) : rest_(text), zone_(zone) {}

  // In seconds. nullopt unless the whole text matches and has a date.
  std::optional<int64_t> Read(const Pattern& pattern) {
    for (const Field& field : pattern) {
      if (!Take(field)) return std::nullopt;
    }
    const std::optional<int64_t> day = Day();
    if (!rest_.empty() || !day || !TimeIsValid()) return std::nullopt;
    const int64_t midnight = *day * kSecondsPerDay;
    const std::optional<int64_t> hour = Hour();
    // Without its minutes or its half of the day, a time is dropped, and its offset too.
    if (!hour || (Has('s') && !Has('m')) || (Has('S') && !Has('s')))
      return SecondsInZone(midnight, zone_);
    if (*hour == 24 && (Get('m') > 0 || Get('s') > 0 || Get('S') > 0)) return std::nullopt;
    const int64_t local = midnight + (*hour * 60 + Get('m')) * 60 + Get('s');
    return Has('X') ? local - Get('X') : SecondsInZone(local, zone_);
  }

 private:
  bool Has(char letter) const { return given_[letter - 'A']; }
  int64_t Get(char letter) const { return Has(letter) ? values_[letter - 'A'] : 0; }
  bool Set(char letter, int64_t value) {
    if (Has(letter)) return Get(letter) == value;
    given_[letter - 'A'] = true;
    values_[letter - 'A'] = value;
    return true;
  }
  bool InRange(char letter, int64_t least, int64_t most) const {
    return !Has(letter) || (Get(letter) >= least && Get(letter) <= most);
  }

  bool TakeText(std::string_view text) {
    if (!std::ranges::equal(
            rest_.substr(0, text.size()), text, {}, absl::ascii_tolower, absl::ascii_tolower))
      return false;
    rest_.remove_prefix(text.size());
    return true;
  }

  std::optional<int64_t> TakeDigits(size_t least, size_t most, size_t reserved = 0) {
    const size_t digits = std::ranges::find_if_not(rest_, absl::ascii_isdigit) - rest_.begin();
    if (digits < least) return std::nullopt;
    const size_t count = std::clamp(digits - std::min(digits, reserved), least, most);
    int64_t value = 0;
    for (const char digit : rest_.substr(0, count)) value = value * 10 + (digit - '0');
    rest_.remove_prefix(count);
    return value;
  }

  bool TakeOffset(const Field& field) {
    if (field.letter == 'X' && TakeText("Z")) return Set('X', 0);
    const int sign = TakeText("-") ? -1 : TakeText("+") ? 1 : 0;
    const std::optional<int64_t> hours = TakeDigits(2, 2);
    const bool has_own_width = field.letter != 'Z';
    if (has_own_width && field.width == 3 && !TakeText(":")) return false;
    std::optional<int64_t> minutes = TakeDigits(2, 2);
    if (has_own_width && field.width == 1) minutes = minutes.value_or(0);
    return sign != 0 && hours && minutes && *minutes < 60 &&
           *hours * 60 + *minutes <= int64_t{18} * 60 &&
           Set('X', sign * (*hours * 60 + *minutes) * 60);
  }

  bool Take(const Field& field) {
    if (field.letter == 0) return TakeText({&field.literal, 1});
    if (field.is_offset()) return TakeOffset(field);
    for (size_t i = 0; i < field.names().size(); ++i) {
      if (TakeText(field.NameOf(i))) return Set(field.letter, static_cast<int64_t>(i) + 1);
    }
    if (!field.is_number()) return false;
    const size_t before = rest_.size();
    const auto value =
        TakeDigits(field.width, field.has_fixed_width() ? field.width : kMaxDigits, field.reserved);
    if (!value || (field.width >= 4 && before - rest_.size() > field.width)) return false;
    if (!field.is_year()) return Set(field.letter, *value);
    const int64_t year = field.width == 2 ? 2000 + *value : *value;
    return year <= 999'999'999 && (year > 0 || field.letter == 'u') && Set('y', year);
  }

  // A day that the month lacks is its last.
  std::optional<int64_t> Day() const {
    if (!Has('y') || !InRange('M', 1, 12) || !InRange('d', 1, 31) || !InRange('D', 1, 366))
      return std::nullopt;
    CivilDate date{Get('y'), 1, static_cast<int32_t>(Get('D'))};
    if (Has('M') && Has('d')) {
      date = {date.year, static_cast<int32_t>(Get('M')), static_cast<int32_t>(Get('d'))};
      while (!IsValidDate(date)) --date.day;
    } else if (DateOf(DaysOf(date)).year != date.year) {
      return std::nullopt;
    }
    const int64_t day = DaysOf(date);
    const auto agrees = [&](char letter) {
      return !Has(letter) || Get(letter) == FieldValue(letter, {day});
    };
    return agrees('E') && agrees('D') && agrees('M') ? std::optional(day) : std::nullopt;
  }

  bool TimeIsValid() const {
    const bool halves_agree = !Has('H') || !Has('a') || Get('H') / 12 + 1 == Get('a');
    return halves_agree && InRange('H', 0, 24) && InRange('k', 0, 24) && InRange('h', 0, 12) &&
           InRange('K', 0, 11) && InRange('m', 0, 59) && InRange('s', 0, 59);
  }

  std::optional<int64_t> Hour() const {
    if (Has('H')) return Get('H');
    if (Has('k')) return Get('k') % 24;
    if (!Has('a') || (!Has('h') && !Has('K'))) return std::nullopt;
    return (Has('h') ? Get('h') % 12 : Get('K')) + 12 * (Get('a') - 1);
  }

  std::string_view rest_;
  const TimeZone& zone_;
  std::bitset<'z' - 'A' + 1> given_;
  std::array<int64_t, 'z' - 'A' + 1> values_;  // by letter, if given; any offset is X, in seconds
};

}  // namespace

Kernel FormatTime(const TimeZone& zone, int64_t unit) {
  return [zone, unit, utc = zone.is_utc()](Arguments arguments, Scalar* result) {
    const absl::StatusOr<Pattern>& pattern = PatternOf<false>(arguments[1].text);
    if (!pattern.ok()) return Error(MessageOf(pattern.status()), result);
    const Int128 instant = arguments[0].integer * unit;
    const Int128 local = utc ? instant : zone.ToLocal(instant);
    const Int128 days = FloorDivide(local, kNanosPerDay);
    const auto nanos = static_cast<int64_t>(local - days * kNanosPerDay);
    const LocalTime time{
        static_cast<int64_t>(days), nanos / kNanosPerSecond, nanos % kNanosPerSecond};
    std::string& text = result->text;
    text.clear();
    for (const Field& field : *pattern) {
      if (field.is_offset()) {
        text += OffsetText(field, static_cast<int64_t>(local - instant) / kNanosPerSecond);
      } else if (field.letter != 'z') {
        AppendField(field, time, text);
      } else if (const std::string name = zone.AbbreviationAt(instant); !name.empty()) {
        text += name;
      } else {
        return Error(zone.name() + " has no abbreviation for the letter z; use XXX", result);
      }
    }
    return Computed::kValue;
  };
}

Kernel ParseTime(const TimeZone& zone) {
  return [zone](Arguments arguments, Scalar* result) {
    const absl::StatusOr<Pattern>& pattern = PatternOf<true>(arguments[1].text);
    if (!pattern.ok()) return Error(MessageOf(pattern.status()), result);
    const std::optional<int64_t> seconds = TimeReader(arguments[0].text, zone).Read(*pattern);
    return seconds ? Integer(*seconds, result) : Computed::kNull;
  };
}

// "2024-1-31 7:05:00", perhaps with a T and a fraction. Unlike with a pattern, the day must exist.
Kernel ParseUsualTime(const TimeZone& zone) {
  return [zone](Arguments arguments, Scalar* result) {
    std::string_view rest = TrimBlanks(arguments[0].text);
    constexpr std::string_view kBefore = " -- ::";
    std::array<int32_t, kBefore.size()> fields{};
    for (size_t i = 0, at = 0; i < fields.size(); ++i, at = 1) {
      if (i > 0 && !rest.starts_with(kBefore[i]) && !(i == 3 && rest.starts_with('T')))
        return Computed::kNull;
      const size_t first = at;
      for (; at < rest.size() && at < first + (i == 0 ? 4 : 2) && absl::ascii_isdigit(rest[at]);
           ++at)
        fields[i] = fields[i] * 10 + (rest[at] - '0');
      if (at == first) return Computed::kNull;
      rest.remove_prefix(at);
    }
    const auto [year, month, day, hour, minute, second] = fields;
    const bool ends = rest.empty() ||
                      (rest[0] == '.' && std::ranges::all_of(rest.substr(1), absl::ascii_isdigit));
    if (!ends || !IsValidDate({year, month, day}) || hour > 23 || minute > 59 || second > 59)
      return Computed::kNull;
    const int64_t local = ((DaysOf({year, month, day}) * 24 + hour) * 60 + minute) * 60 + second;
    return Integer(SecondsInZone(local, zone), result);
  };
}

}  // namespace skep::sql::kernels
