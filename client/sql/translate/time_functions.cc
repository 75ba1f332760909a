// Functions of dates and timestamps.

#include <array>

#include <fmt/format.h>

#include "client/sql/kernels/kernels.h"
#include "client/sql/translate/casts.h"
#include "client/sql/translate/functions.h"
#include "client/sql/translate/intervals.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"

namespace skep::sql {
namespace {

using enum TypeKind;

// Whole units since the epoch, of a timestamp or of one with local time zone.
Value CountUnits(const Site& site,
                 const Value& time,
                 const std::string& unit,
                 TypeKind as = kTimestamp) {
  return Expand("hive_" + unit + "({0})", {Cast(site, time, as)}, {kBigint});
}

// As DuckDB's TIMESTAMP, for functions that need no nanoseconds.
Value InMicroseconds(const Site& site, const Value& time) {
  return {"make_timestamp(" + CountUnits(site, time, "micros").sql + ")"};
}

// A constant pattern is checked at once, so that the error has its position.
Value WithPattern(const Call& call,
                  const Value& subject,
                  const Value& pattern,
                  TypeKind result,
                  const Kernel& kernel) {
  if (Scalar problem; pattern.literal &&
                      kernel(std::array{Scalar(), *pattern.literal}, &problem) == Computed::kError)
    return call.site.Fail(problem.text, ErrorReason::kNotSupported);
  return call.site.Call(call.site.InZone(result == kString ? "format time" : "parse time"),
                        {subject, pattern},
                        {result},
                        kernel);
}

Value FormatTime(const Call& call) {
  Value time = call.name == "from_unixtime" ? call.As(0, kBigint)
               : IsTemporal(call[0].type)   ? call[0]
                                            : call.As(0, kTimestamp);
  if (IsTemporal(time.type) && !call.site.zone.is_utc())
    time = Cast(call.site, time, kTimestampLocalTz);
  const Value pattern =
      call.size() > 1 ? call.As(1, kString) : StringLiteral("uuuu-MM-dd HH:mm:ss");
  const int64_t unit = IsTimestamp(time.type)    ? 1
                       : time.type.kind == kDate ? kNanosPerDay
                                                 : kNanosPerSecond;
  return WithPattern(call, time, pattern, kString, kernels::FormatTime(call.site.zone, unit));
}

Value DateField(const Call& call) {
  if (IsInterval(call[0].type)) return IntervalField(call.site, call[0], call.name);
  return Expand(call.name + "({0})", {call.As(0, kDate)}, {kInt});
}

// Also of a string that has no date.
Value TimeField(const Call& call) {
  if (IsInterval(call[0].type)) return IntervalField(call.site, call[0], call.name);
  const Value time =
      !format::IsCharacterType(call[0].type)
          ? call[0]
          : Expand(R"(CASE WHEN strpos({0}, ':') > 10 AND strpos({0}, '-') = 5 THEN {0} )"
                   R"(ELSE regexp_replace({0}, '^\d+:', '1970-01-01 \0') END)",
                   {call[0]},
                   {kString});
  return Expand("hive_" + call.name + "({0})", {Cast(call.site, time, kTimestamp)}, {kInt});
}

Value UnixTimestamp(const Call& call) {
  if (IsTemporal(call[0].type)) return CountUnits(call.site, call[0], "seconds", kTimestampLocalTz);
  if (call.size() > 1)
    return WithPattern(call,
                       call.As(0, kString),
                       call.As(1, kString),
                       kBigint,
                       kernels::ParseTime(call.site.zone));
  return call.site.Call(call.site.InZone("parse usual time"),
                        {call.As(0, kString)},
                        {kBigint},
                        kernels::ParseUsualTime(call.site.zone));
}

// The day is named by its first two or three letters, or in full.
Value NextDay(const Call& call) {
  return Expand(
      "{0} + CAST((list_position(list_transform(['MONDAY', 'TUESDAY', 'WEDNESDAY', 'THURSDAY', "
      "'FRIDAY', 'SATURDAY', 'SUNDAY'], "
      "lambda w: upper({1}) IN (w, w[:2], w[:3])), true) - isodow({0}) + 6) % 7 + 1 AS INT)",
      {call.As(0, kDate), call.As(1, kString)},
      {kString});
}

Value FloorTime(const Call& call) {
  return Expand(fmt::format("CAST(epoch_us(date_trunc('{}', {{0}})) AS HUGEINT) * 1000",
                            call.name.substr(call.name.find('_') + 1)),
                {InMicroseconds(call.site, call[0])},
                {kTimestamp});
}

// Whole if both are the same day of their months or the last; otherwise a month has 31 days.
Value MonthsBetween(const Call& call) {
  const Value months = Expand(
      "12 * (year({0}) - year({1})) + month({0}) - month({1}) + CASE WHEN day({0}) = day({1}) OR "
      "(day({0}) = day(last_day({0})) AND day({1}) = day(last_day({1}))) THEN 0 ELSE "
      "floor(epoch({0} - date_trunc('month', {0}))) / 2678400 - floor(epoch({1} - "
      "date_trunc('month', {1}))) / 2678400 END",
      {InMicroseconds(call.site, call[0]), InMicroseconds(call.site, call[1])},
      {kDouble});
  return call.Other("round", {months, IntegerLiteral(8)});
}

Value TruncateTime(const Call& call) {
  if (IsNumeric(call[0].type) || call.size() == 1) return TruncateNumber(call);
  static const std::map<std::string, std::string> units = {{"YEAR", "year"},
                                                           {"YYYY", "year"},
                                                           {"YY", "year"},
                                                           {"QUARTER", "quarter"},
                                                           {"Q", "quarter"},
                                                           {"MM", "month"},
                                                           {"MON", "month"},
                                                           {"MONTH", "month"}};
  const auto unit = units.find(call.Constant(1, kString).text);
  if (unit == units.end())
    return call.site.Fail("trunc takes a date and 'YEAR', 'QUARTER' or 'MONTH'");
  return Expand(
      "CAST(date_trunc('" + unit->second + "', {0}) AS DATE)", {call.As(0, kDate)}, {kString});
}

Value ShiftZone(const Call& call) {
  const bool from_utc = call.name == "from_utc_timestamp";
  const auto kernel = [from_utc](std::span<const Scalar> arguments, Scalar* result) {
    thread_local std::optional<TimeZone> zone;  // of the last row
    if (!zone || zone->name() != arguments[1].text) zone = TimeZone::Named(arguments[1].text);
    if (!zone) {
      return kernels::Error("unknown time zone " + format::QuotedValue(arguments[1].text) +
                                "; use a name such as Europe/Berlin",
                            result);
    }
    const Int128 time = arguments[0].integer;
    return kernels::Integer(from_utc ? zone->ToLocal(time) : zone->ToInstant(time), result);
  };
  return call.site.Call(
      call.name, {call.As(0, kTimestamp), call.As(1, kString)}, {kTimestamp}, kernel);
}

}  // namespace

void AddTimeFunctions(FunctionTable& table) {
  table.Add("year quarter month day dayofmonth weekofyear", {1, 1, DateField});
  table.Add("hour minute second", {1, 1, TimeField});
  table.Add("dayofweek", {kDate}, {kInt}, "dayofweek({0}) + 1");
  table.Add("to_date", {kDate}, {kDate}, "{0}");
  table.Add("date_add", {kDate, kInt}, {kDate}, "{0} + {1}");
  table.Add("date_sub", {kDate, kInt}, {kDate}, "{0} - {1}");
  table.Add("datediff", {kDate, kDate}, {kInt}, "{0} - {1}");
  table.Add("last_day", {kDate}, {kString}, "last_day({0})");
  table.Add("add_months",
            {kDate, kInt},
            {kString},
            "CAST(CASE WHEN {0} = last_day({0}) THEN last_day({0} + to_months({1})) "
            "ELSE {0} + to_months({1}) END AS DATE)");
  table.Add("months_between", {2, 2, MonthsBetween});
  table.Add("next_day", {2, 2, NextDay});
  table.Add(
      "floor_year floor_quarter floor_month floor_week floor_day floor_hour floor_minute "
      "floor_second",
      {1, 1, FloorTime});
  table.Add("trunc", {1, 2, TruncateTime});
  table.Add("date_format", {2, 2, FormatTime});
  table.Add("from_unixtime", {1, 2, FormatTime});
  table.Add("unix_timestamp to_unix_timestamp", {1, 2, UnixTimestamp});
  table.Add("to_epoch_milli", {1, 1, [](const Call& call) {
                                 return CountUnits(call.site, call[0], "millis", kTimestampLocalTz);
                               }});
  table.Add("from_utc_timestamp to_utc_timestamp", {2, 2, ShiftZone});
}

}  // namespace skep::sql
