#include "client/ingest/spellings.h"

#include <algorithm>
#include <vector>

#include <absl/strings/ascii.h>
#include <absl/time/time.h>

#include "storage/base/text.h"
#include "storage/format/value_text.h"

namespace skep::ingest {
namespace {

bool TakePrefix(std::string_view* text, std::string_view prefix) {
  if (!text->starts_with(prefix)) return false;
  text->remove_prefix(prefix.size());
  return true;
}

size_t MoveDigits(std::string_view* text, std::string* out) {
  const size_t count = std::min(text->find_first_not_of("0123456789"), text->size());
  *out += text->substr(0, count);
  text->remove_prefix(count);
  return count;
}

bool TakeThousandsSeparator(std::string_view* text, DecimalMark mark) {
  const std::string_view separators[] = {
      mark == DecimalMark::kPoint ? "," : ".", " ", "'", "\u00A0", "\u202F", "\u2019"};
  return std::ranges::any_of(separators, [&](auto one) { return TakePrefix(text, one); });
}

struct TimeFormat {
  std::string pattern;
  DateOrder order = DateOrder::kDetect;  // the only order that it applies to
};

const std::vector<TimeFormat>& TimeFormats() {
  static const auto* const formats = [] {
    const TimeFormat dates[] = {{"%Y-%m-%d"},
                                {"%Y/%m/%d"},
                                {"%Y.%m.%d"},
                                {"%d.%m.%Y", DateOrder::kDayFirst},
                                {"%d/%m/%Y", DateOrder::kDayFirst},
                                {"%d-%m-%Y", DateOrder::kDayFirst},
                                {"%m.%d.%Y", DateOrder::kMonthFirst},
                                {"%m/%d/%Y", DateOrder::kMonthFirst},
                                {"%m-%d-%Y", DateOrder::kMonthFirst},
                                {"%d %b %Y"},
                                {"%d-%b-%Y"},
                                {"%b %d, %Y"},
                                {"%b %d %Y"},
                                {"%E4Y%m%d"}};
    auto* all = new std::vector<TimeFormat>;
    for (const char* time : {"",
                             " %H:%M:%E*S",
                             " %H:%M",
                             "T%H:%M:%E*S",
                             "T%H:%M",
                             "T%H:%M:%E*S%Ez",
                             "T%H:%M%Ez",
                             " %H:%M:%E*S %Ez",
                             " %H:%M:%E*S UTC",
                             " %H:%M:%E*S GMT",
                             " %H:%M:%E*S GMT%Ez",
                             " %H:%M:%E*S UTC%Ez",
                             " %I:%M:%E*S %p",
                             " %I:%M %p"}) {
      for (const TimeFormat& date : dates) all->push_back({date.pattern + time, date.order});
    }
    return all;
  }();
  return *formats;
}

}  // namespace

std::optional<std::string> NormalizeNumber(std::string_view text, DecimalMark mark) {
  std::string number;
  if (TakePrefix(&text, "-") || TakePrefix(&text, "\u2212")) {
    number = "-";
  } else {
    TakePrefix(&text, "+");
  }
  const bool leading_zero = text.starts_with('0');
  const size_t first_group = MoveDigits(&text, &number);
  while (TakeThousandsSeparator(&text, mark)) {
    if (leading_zero || first_group == 0 || first_group > 3 || MoveDigits(&text, &number) != 3) {
      return std::nullopt;
    }
  }
  size_t fraction = 0;
  if (TakePrefix(&text, mark == DecimalMark::kPoint ? "." : ",")) {
    number += '.';
    fraction = MoveDigits(&text, &number);
  }
  if (first_group + fraction == 0) return std::nullopt;
  if (TakePrefix(&text, "e") || TakePrefix(&text, "E")) {
    number += TakePrefix(&text, "-") ? "E-" : "E";
    TakePrefix(&text, "+");
    if (MoveDigits(&text, &number) == 0) return std::nullopt;
  }
  return text.empty() ? std::optional(number) : std::nullopt;
}

std::optional<WallTime> ParseSpelledTime(std::string_view text,
                                         DateOrder order,
                                         size_t* format_hint) {
  // Abseil would move a leap second, and cut what is finer than a nanosecond.
  const std::string_view fraction =
      text.substr(std::min(text.find('.', text.find(':')), text.size()));
  const std::string_view digits = fraction.substr(0, fraction.find_first_not_of(".0123456789"));
  if (text.find(":60") != std::string_view::npos ||
      digits.find_first_not_of('0', 10) != std::string_view::npos)
    return std::nullopt;
  const std::vector<TimeFormat>& formats = TimeFormats();
  for (size_t step = 0; step < formats.size(); ++step) {
    const size_t index = (*format_hint + step) % formats.size();
    const TimeFormat& format = formats[index];
    if (format.order != DateOrder::kDetect && format.order != order) continue;
    // Without separators, only eight digits are unambiguous.
    if (format.pattern.starts_with("%E4Y") &&
        text.substr(0, text.find_first_of(" T")).size() != 8) {
      continue;
    }
    absl::Time time;
    if (!absl::ParseTime(format.pattern, {text.data(), text.size()}, &time, nullptr)) continue;
    const int64_t year = absl::ToCivilYear(time, absl::UTCTimeZone()).year();
    // %Y also takes a year of fewer digits.
    const bool iso = format.pattern.starts_with("%Y-") && text.find('-') == 4;
    if (year < (iso ? 1 : 1000) || year > 9999) continue;
    *format_hint = index;
    const int64_t micros = absl::ToUnixMicros(time);
    const int64_t nanos = absl::ToInt64Nanoseconds(time - absl::FromUnixMicros(micros));
    return WallTime{micros, static_cast<int16_t>(nanos)};
  }
  return std::nullopt;
}

bool IsRoundedWholeNumber(std::string_view text) {
  if (!EndsWithExponent(text) || text[text.size() - 4] != 'E') return false;
  const std::string_view digits = text.substr(0, text.size() - 4);
  const int64_t exponent = ParseInt64(text.substr(text.size() - 2)).value_or(0);
  return exponent >= 11 && digits.find_first_not_of("-0123456789.,") == std::string_view::npos &&
         std::ranges::count_if(digits, absl::ascii_isdigit) <= exponent;
}

std::string DescribeRoundedNumber(std::string_view text) {
  return format::QuotedValue(text) +
         " may have lost its last digits, as long numbers do in a spreadsheet; if it is an id, "
         "load the original file, or export its column as text";
}

std::optional<ZonedTime> ParseZonedTime(std::string_view text) {
  const size_t blank = text.rfind(' ');
  if (blank == std::string_view::npos) return std::nullopt;
  const std::string name(text.substr(blank + 1));
  const std::optional<WallTime> local = ParseTimestamp(text.substr(0, blank));
  // An abbreviation such as CET may mean an offset or a zone. The name becomes part of a path.
  absl::TimeZone zone;
  if (!local || name.find_first_of(".:") != std::string::npos || !absl::ascii_isupper(name[0]) ||
      std::ranges::none_of(name, absl::ascii_islower) || !absl::LoadTimeZone(name, &zone))
    return std::nullopt;
  const absl::Time as_utc = absl::FromUnixMicros(local->us);
  const absl::CivilSecond second = absl::ToCivilSecond(as_utc, absl::UTCTimeZone());
  const absl::TimeZone::TimeInfo found = zone.At(second);
  const absl::Duration shift = found.pre - absl::FromCivil(second, absl::UTCTimeZone());
  ZonedTime zoned{*local, found.kind == absl::TimeZone::TimeInfo::UNIQUE};
  zoned.utc.us += absl::ToInt64Microseconds(shift);
  return zoned;
}

}  // namespace skep::ingest
