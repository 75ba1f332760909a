#include "client/ingest/reading/conventions.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/ingest/spellings.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"
#include "storage/model/errors.h"

namespace skep::ingest {
namespace {

absl::Status NotATime(std::string_view text, const HiveType& type, DateOrder order) {
  // Oracle's default formats begin with DD-MON-RR, which lacks the century.
  const std::string_view date = text.substr(0, text.find(' '));
  if (date.size() == 9 && date[2] == '-' && date[6] == '-' && absl::ascii_isalpha(date[3])) {
    return NotOfType(
        text,
        type,
        " with a four-digit year; in Oracle, ALTER SESSION SET NLS_DATE_FORMAT='YYYY-MM-DD "
        "HH24:MI:SS' NLS_TIMESTAMP_FORMAT='YYYY-MM-DD HH24:MI:SS.FF'");
  }
  if (order != DateOrder::kDetect) {
    return NotOfType(text,
                     type,
                     fmt::format(" with the {} first and a four-digit year",
                                 order == DateOrder::kDayFirst ? "day" : "month"));
  }
  return NotOfType(
      text,
      type,
      ParseInt64(text)
          ? R"(; keep a count since 1970 in a bigint, or in pandas give date_format="iso")"
          : "; write it like 2024-01-31 or 2024-01-31 23:59:00");
}

std::string TimeText(WallTime time) {
  std::string text;
  AppendTimestamp(time, &text);
  return text.ends_with(" 00:00:00") ? text.substr(0, text.find(' ')) : text;
}

}  // namespace

absl::Status BadValue(std::string_view text, const std::string& problem) {
  return MakeError(ErrorReason::kValueOutOfRange, format::QuotedValue(text) + " " + problem);
}

absl::Status NotOfType(std::string_view text, const HiveType& type, const std::string& hint) {
  return BadValue(text, "is not a valid " + type.ToString() + hint);
}

void Conventions::Start(std::vector<Convention> shown) {
  if (shown.empty()) return;
  columns_ = shown_ = std::move(shown);
  for (Convention& column : columns_) {
    if (given_.mark != DecimalMark::kDetect) column.mark = given_.mark;
    if (given_.order != DateOrder::kDetect) column.order = given_.order;
  }
}

// For 1.234 or 1,234. Other columns can confirm the value's own mark as the decimal one. They make
// it a separator of thousands only together with the delimiter.
DecimalMark Conventions::MarkWithoutEvidence(std::string_view text, const HiveType& type) const {
  using enum DecimalMark;
  const DecimalMark own = text.find(',') == std::string_view::npos ? kPoint : kComma;
  const DecimalMark other = own == kPoint ? kComma : kPoint;
  const auto is_shown = [&](DecimalMark mark) {
    return std::ranges::count(shown_, mark, &Convention::mark) > 0;
  };
  if (is_shown(other)) return usual_ == other && !is_shown(own) ? other : kDetect;
  return is_shown(own) || (own == kPoint && usual_ == kPoint && type.kind > TypeKind::kBigint)
             ? own
             : kDetect;
}

absl::StatusOr<std::string> Conventions::ParseNumber(std::string_view text, const HiveType& type) {
  using enum DecimalMark;
  DecimalMark chosen = mark();
  if (chosen == kDetect) {
    const std::optional<std::string> point = NormalizeNumber(text, kPoint),
                                     comma = NormalizeNumber(text, kComma);
    if (point == comma) return point ? absl::StatusOr<std::string>(*point) : NotOfType(text, type);
    chosen = !comma ? kPoint : !point ? kComma : MarkWithoutEvidence(text, type);
    if (chosen == kDetect)
      return BadValue(
          text, fmt::format("can be {} or {}; give --decimal point or comma", *point, *comma));
    if (learns_) columns_[selected_].mark = chosen;
  }
  if (std::optional<std::string> number = NormalizeNumber(text, chosen)) return *std::move(number);
  if (!NormalizeNumber(text, chosen == kPoint ? kComma : kPoint)) return NotOfType(text, type);
  return NotOfType(text,
                   type,
                   fmt::format(" in a column whose numbers have a decimal {}",
                               chosen == kPoint ? "point" : "comma"));
}

absl::StatusOr<WallTime> Conventions::ParseTime(std::string_view text, const HiveType& type) {
  using enum DateOrder;
  if (const auto time = ParseTimestamp(text)) return *time;
  DateOrder order = columns_[selected_].order;
  if (const auto time = ParseSpelledTime(text, order, &format_hint_)) return *time;
  if (const std::optional<ZonedTime> zoned = ParseZonedTime(text)) {
    if (zoned->is_unique) return zoned->utc;
    return BadValue(text,
                    "is skipped or repeated by a change of that zone's clocks; export with SET "
                    "TIME ZONE 'UTC'");
  }
  if (order != kDetect) return NotATime(text, type, order);
  const auto day_first = ParseSpelledTime(text, kDayFirst, &format_hint_);
  const auto month_first = ParseSpelledTime(text, kMonthFirst, &format_hint_);
  if (day_first == month_first)
    return day_first ? absl::StatusOr<WallTime>(*day_first) : NotATime(text, type, order);
  order = day_first ? kDayFirst : kMonthFirst;
  // Dates with dots are day first wherever they are in use.
  if (day_first && month_first && text.find('.') > 2) {
    const auto is_shown = [&](DateOrder one) {
      return std::ranges::count(shown_, one, &Convention::order) > 0;
    };
    if (is_shown(kDayFirst) == is_shown(kMonthFirst)) {
      return BadValue(text,
                      fmt::format("can be {} or {}; give --date-order dmy or mdy",
                                  TimeText(*day_first),
                                  TimeText(*month_first)));
    }
    order = is_shown(kDayFirst) ? kDayFirst : kMonthFirst;
  }
  if (learns_) columns_[selected_].order = order;
  return order == kDayFirst ? *day_first : *month_first;
}

}  // namespace skep::ingest
