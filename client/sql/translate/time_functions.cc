// Functions of dates and timestamps. The session's time zone is UTC.

#include <algorithm>

#include <absl/strings/ascii.h>
#include <absl/time/time.h>
#include <fmt/format.h>

#include "client/sql/translate/casts.h"
#include "client/sql/translate/functions.h"
#include "client/sql/translate/single_evaluation.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"

namespace skep::sql {
namespace {

using enum TypeKind;

constexpr std::string_view kDefaultPattern = "%Y-%m-%d %H:%M:%S";

// Whole units of `nanos` since the epoch.
Value CountUnits(const Site& site, const Value& time, int64_t nanos) {
  const auto kernel = [nanos](std::span<const Scalar> arguments, Scalar* result) {
    result->integer = FloorDivide(arguments[0].integer, nanos);
    return Computed::kValue;
  };
  return site.Call(
      fmt::format("units {}", nanos), {Cast(site, time, kTimestamp)}, {kBigint}, kernel);
}

// As DuckDB's TIMESTAMP, for functions that need no nanoseconds.
Value InMicroseconds(const Site& site, const Value& time) {
  return {"make_timestamp(" + CountUnits(site, time, 1000).sql + ")"};
}

// Translates a pattern of Java's DateTimeFormatter for strftime and strptime.
Value TimePattern(const Call& call, size_t index) {
  if (index >= call.size()) return StringLiteral(kDefaultPattern);
  static const std::map<std::string_view, std::string_view> fields = {
      {"yyyy", "%Y"}, {"uuuu", "%Y"}, {"yy", "%y"},  {"MMMM", "%B"},  {"MMM", "%b"},
      {"MM", "%m"},   {"M", "%-m"},   {"dd", "%d"},  {"d", "%-d"},    {"DDD", "%j"},
      {"EEEE", "%A"}, {"EEE", "%a"},  {"E", "%a"},   {"HH", "%H"},    {"H", "%-H"},
      {"hh", "%I"},   {"h", "%-I"},   {"mm", "%M"},  {"m", "%-M"},    {"ss", "%S"},
      {"s", "%-S"},   {"a", "%p"},    {"SSS", "%g"}, {"SSSSSS", "%f"}};
  const std::string java = call.Constant(index, kString).text;
  std::string pattern;
  bool quoted = false;
  for (size_t i = 0; i < java.size(); ++i) {
    if (java[i] == '\'' && java[i + 1] != '\'') {
      quoted = !quoted;
    } else if (quoted || !absl::ascii_isalpha(java[i])) {
      pattern.append(java[i] == '%' ? 2 : 1, java[i]);
      if (java[i] == '\'') ++i;
    } else {
      const std::string field = java.substr(i, java.find_first_not_of(java[i], i) - i);
      if (!fields.contains(field)) {
        return call.site.Fail(
            "the pattern letters " + field + " are not supported; see docs/sql-dialect.md",
            ErrorReason::kNotSupported);
      }
      pattern += fields.at(field);
      i += field.size() - 1;
    }
  }
  return StringLiteral(pattern);
}

Value FormatTime(const Call& call) {
  const Value time = call.name == "date_format"
                         ? InMicroseconds(call.site, call[0])
                         : Value{"make_timestamp(" + call.As(0, kBigint).sql + " * 1000000)"};
  return Expand("strftime({0}, {1})", {time, TimePattern(call, 1)}, {kString});
}

// Also of a string that has no date.
Value TimeField(const Call& call) {
  const Value time =
      !format::IsCharacterType(call[0].type)
          ? call[0]
          : Expand(R"(regexp_replace({0}, '^\d+:', '1970-01-01 \0'))", {call[0]}, {kString});
  return Expand(call.name + "({0})", {InMicroseconds(call.site, time)}, {kInt});
}

Value UnixTimestamp(const Call& call) {
  if (IsTemporal(call[0].type)) return CountUnits(call.site, call[0], kNanosPerSecond);
  // Hive ignores what follows the seconds.
  const std::string text =
      call.size() > 1 ? "{0}" : R"(regexp_extract({0}, '^\s*\d+-\d+-\d+ \d+:\d+:\d+'))";
  const Value pattern = TimePattern(call, 1);
  std::string time = "try_strptime(" + text + ", {1})";
  // In Java a year of two digits is one of 2000 to 2099.
  if (pattern.sql.find("%y") != std::string::npos)
    time = fmt::format("{0} + to_years(CASE WHEN year({0}) < 2000 THEN 100 ELSE 0 END)", time);
  return Expand("floor(epoch(" + time + "))", {call.As(0, kString), pattern}, {kBigint});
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
  return FunctionTable::Get().all().at("round").translate(
      {call.site, "round", {months, IntegerLiteral(8)}});
}

Value TruncateTime(const Call& call) {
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

// As in Java, a time that is skipped or repeated is read with the earlier offset.
Value ShiftZone(const Call& call) {
  const bool from_utc = call.name == "from_utc_timestamp";
  const auto kernel = [from_utc](std::span<const Scalar> arguments, Scalar* result) {
    const std::string& name = arguments[1].text;
    absl::TimeZone zone;
    if (name.find_first_of(".:") != std::string::npos || name.starts_with('/') ||
        !absl::LoadTimeZone(name, &zone)) {
      result->text =
          "unknown time zone " + format::QuotedValue(name) + "; use a name such as Europe/Berlin";
      return Computed::kError;
    }
    const auto seconds = static_cast<int64_t>(FloorDivide(arguments[0].integer, kNanosPerSecond));
    const int64_t shift =
        from_utc ? zone.At(absl::FromUnixSeconds(seconds)).offset
                 : absl::ToUnixSeconds(zone.At(absl::CivilSecond() + seconds).pre) - seconds;
    result->integer = arguments[0].integer + Int128{shift} * kNanosPerSecond;
    return Computed::kValue;
  };
  return call.site.Call(
      call.name, {call.As(0, kTimestamp), call.As(1, kString)}, {kTimestamp}, kernel);
}

}  // namespace

Value AddInterval(const Site& site, const Value& time, const Value& count, std::string_view unit) {
  static const std::map<std::string_view, int64_t> seconds_per_unit = {
      {"week", 7 * 86'400}, {"day", 86'400}, {"hour", 3'600}, {"minute", 60}, {"second", 1}};
  if (!IsTemporal(time.type) && !time.untyped) {
    return site.Fail("an INTERVAL is added to a date or timestamp, not to " + time.type.ToString());
  }
  if (seconds_per_unit.contains(unit)) {
    return Expand(fmt::format("{{0}} + CAST({{1}} AS HUGEINT) * {}",
                              seconds_per_unit.at(unit) * kNanosPerSecond),
                  {Cast(site, time, kTimestamp), count},
                  {kTimestamp});
  }
  const std::string move = fmt::format("{{0}} + to_{}s({{1}})", unit);
  if (time.type.kind == kDate) return Expand(move, {time, count}, {kDate});
  return EvaluateOnce({time, count}, 1, [&](const std::vector<Value>& operands) {
    const Value day = Cast(site, operands[0], kDate);
    return Expand(
        fmt::format("{{0}} + CAST({{1}} - {{2}} AS HUGEINT) * {}", kNanosPerDay),
        {Cast(site, operands[0], kTimestamp), Expand(move, {day, operands[1]}, {kDate}), day},
        {kTimestamp});
  });
}

void AddTimeFunctions(FunctionTable& table) {
  for (const std::string name : {"year", "quarter", "month", "day", "dayofmonth", "weekofyear"}) {
    table.Add(name, {kDate}, {kInt}, name + "({0})");
  }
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
  table.Add("trunc", {2, 2, TruncateTime});
  table.Add("date_format", {2, 2, FormatTime});
  table.Add("from_unixtime", {1, 2, FormatTime});
  table.Add("unix_timestamp to_unix_timestamp", {1, 2, UnixTimestamp});
  table.Add("from_utc_timestamp to_utc_timestamp", {2, 2, ShiftZone});
}

}  // namespace skep::sql
