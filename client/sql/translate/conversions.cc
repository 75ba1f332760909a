#include "client/sql/translate/conversions.h"

#include <algorithm>
#include <cmath>
#include <optional>

#include <absl/strings/ascii.h>

#include "client/sql/kernels/kernels.h"
#include "client/sql/translate/decimals.h"
#include "storage/base/text.h"
#include "storage/base/utf8.h"
#include "storage/format/json_text.h"
#include "storage/format/value_text.h"
#include "storage/model/hive/hive_value.h"

namespace skep::sql {
namespace {

using format::IsCharacterType;

constexpr std::string_view kDigits = "0123456789";

Int128 Wrap(Int128 value, const HiveType& type) {
  const int unused = 128 - IntegerBits(type);
  return static_cast<Int128>(static_cast<unsigned __int128>(value) << unused) >> unused;
}

// "-12.7" is -12. Exponents are not read.
std::optional<Int128> ParseWholePart(std::string_view text) {
  if (const auto plain = ParseIntegerValue(text, Strictness::kPlain)) return plain;
  text = TrimBlanks(text);
  if (text.find_first_of("eE") != std::string_view::npos) return std::nullopt;
  const size_t point = text.find('.');
  if (point != std::string_view::npos && text.find_first_not_of(kDigits, point + 1) != text.npos) {
    return std::nullopt;
  }
  const std::string whole = std::string(text.substr(0, point)) + (point != text.npos ? ".0" : "");
  if (text.find_first_of(kDigits) == std::string_view::npos) return std::nullopt;
  return ParseDecimalValue(whole, 38, 0, Strictness::kExact);
}

std::optional<Int128> ToInteger(const Scalar& value, const HiveType& from, const HiveType& to) {
  if (IsFloating(from)) {
    // Java saturates at int or long, and then narrows.
    const int bits = std::max(32, IntegerBits(to));
    const double limit = std::ldexp(1.0, bits - 1);
    if (std::isnan(value.real)) return 0;
    if (value.real >= limit) return Wrap(static_cast<Int128>(limit) - 1, to);
    return Wrap(static_cast<Int128>(std::max(value.real, -limit)), to);
  }
  if (!IsCharacterType(from) && from.kind != TypeKind::kDecimal) return Wrap(value.integer, to);
  const std::optional<Int128> whole =
      IsCharacterType(from) ? ParseWholePart(value.text)
                            : Rescale(value.integer, from.scale, 0, kMaxPrecision, Rounding::kDown);
  return whole && Wrap(*whole, to) == *whole ? whole : std::nullopt;
}

std::optional<double> ToFloating(const Scalar& value, const HiveType& from, TypeKind kind) {
  if (IsFloating(from))
    return kind == TypeKind::kFloat ? static_cast<float>(value.real) : value.real;
  if (from.kind == TypeKind::kBoolean) return static_cast<double>(value.integer);
  const std::string text = ScalarText(value, from);
  if (kind == TypeKind::kFloat) return ParseFloatingValue<float>(text, Strictness::kAsHive);
  return ParseFloatingValue<double>(text, Strictness::kAsHive);
}

std::optional<Int128> ToDecimal(const Scalar& value, const HiveType& from, const HiveType& to) {
  if (!IsFloating(from) && !IsCharacterType(from)) {
    return Rescale(value.integer, from.scale, to.scale, to.precision, Rounding::kHalfUp);
  }
  return ParseDecimalValue(ScalarText(value, from), to.precision, to.scale, Strictness::kAsHive);
}

bool ToBoolean(const Scalar& value, const HiveType& from) {
  if (!IsCharacterType(from)) return IsFloating(from) ? value.real != 0 : value.integer != 0;
  constexpr std::string_view kFalse[] = {"", "false", "0", "no", "off"};
  return std::ranges::count(kFalse, AsciiLower(value.text)) == 0;
}

// Pads the year of "24-1-5 7:03:00" to four digits and the other fields to two.
std::string PadFields(std::string_view text) {
  std::string padded;
  for (size_t width = 4; !text.empty() && !padded.ends_with('.'); width = 2) {
    const size_t digits = std::min(text.find_first_not_of(kDigits), text.size());
    if (digits > 0 && digits < width) padded.append(width - digits, '0');
    padded += text.substr(0, digits + 1);
    text.remove_prefix(std::min(digits + 1, text.size()));
  }
  return padded.append(text);
}

Computed ParseTemporal(std::string_view original, const HiveType& to, Scalar* result) {
  if (const std::optional<WallTime> time = ParseTimestamp(original)) {
    return kernels::Integer(to.kind == TypeKind::kDate ? skep::FloorDivide(time->us, kMicrosPerDay)
                                                       : Int128{time->us} * 1000 + time->sub,
                            result);
  }
  const std::string text = PadFields(TrimBlanks(original));
  const std::optional<int32_t> day =
      ParseDate(text.substr(0, text.find_first_not_of("0123456789-")));
  if (!day && text.starts_with("0000-") && ParseDate("2000" + text.substr(4, 6))) {
    result->text =
        format::QuotedValue(original) + " is before the year 1; turn it into NULL with nullif";
    return Computed::kError;
  }
  if (!day) return Computed::kNull;
  result->integer = *day;
  if (to.kind == TypeKind::kDate) return Computed::kValue;
  if (const std::optional<WallTime> time = ParseTimestamp(text)) {
    result->integer = Int128{time->us} * 1000 + time->sub;
    return Computed::kValue;
  }
  result->text = format::QuotedValue(original) +
                 " is not a timestamp; write yyyy-MM-dd HH:mm:ss[.fffffffff], without a time zone";
  return Computed::kError;
}

// "2024-01-31 12:00:00", perhaps followed by a zone or an offset.
Computed ParseInstant(std::string_view text, const TimeZone& local, Scalar* result) {
  text = TrimBlanks(text);
  const size_t colon = text.find(':');
  const size_t end =
      text.find_first_not_of("0123456789:.", colon == text.npos ? text.size() : colon);
  std::optional<TimeZone> given;
  if (end != text.npos) {
    given = TimeZone::Parse(std::string(TrimBlanks(text.substr(end))));
    if (!given) {
      result->text =
          format::QuotedValue(text) + " has an unknown time zone; use a name such as Europe/Berlin";
      return Computed::kError;
    }
  }
  const Computed outcome = ParseTemporal(text.substr(0, end), {TypeKind::kTimestamp}, result);
  if (outcome == Computed::kValue)
    result->integer = (given ? *given : local).ToInstant(result->integer);
  return outcome;
}

Computed ToTemporal(const Scalar& value,
                    const HiveType& from,
                    const HiveType& to,
                    const TimeZone& zone,
                    Scalar* result) {
  const bool to_instant = to.kind == TypeKind::kTimestampLocalTz;
  if (IsCharacterType(from))
    return to_instant ? ParseInstant(value.text, zone, result)
                      : ParseTemporal(value.text, to, result);
  Int128 nanos = IsTimestamp(from) ? value.integer : value.integer * kNanosPerDay;
  if (to_instant != (from.kind == TypeKind::kTimestampLocalTz))
    nanos = to_instant ? zone.ToInstant(nanos) : zone.ToLocal(nanos);
  result->integer = IsTimestamp(to) ? nanos : FloorDivide(nanos, kNanosPerDay);
  return Computed::kValue;
}

}  // namespace

std::string InstantText(Int128 instant, const TimeZone& zone) {
  const std::string text = ScalarText({zone.ToLocal(instant)}, {TypeKind::kTimestamp});
  return text + (text.find('.') == std::string::npos ? ".0 " : " ") + zone.name();
}

bool CanConvert(const HiveType& from, const HiveType& to) {
  if (!format::IsPrimitive(from) || !format::IsPrimitive(to)) return false;
  if (IsCharacterType(from) || IsCharacterType(to)) return true;
  const auto is_number = [](const HiveType& type) {
    return IsNumeric(type) || type.kind == TypeKind::kBoolean;
  };
  return (is_number(from) && is_number(to)) || (IsTemporal(from) && IsTemporal(to));
}

Computed Convert(const Scalar& value,
                 const HiveType& from,
                 const HiveType& to,
                 Scalar* result,
                 const TimeZone& zone) {
  if (IsTemporal(to)) return ToTemporal(value, from, to, zone, result);
  if (IsFloating(to)) {
    const std::optional<double> real = ToFloating(value, from, to.kind);
    result->real = real.value_or(0);
    return real ? Computed::kValue : Computed::kNull;
  }
  if (IsExact(to)) {
    const auto integer = IsInteger(to) ? ToInteger(value, from, to) : ToDecimal(value, from, to);
    result->integer = integer.value_or(0);
    return integer ? Computed::kValue : Computed::kNull;
  }
  if (to.kind == TypeKind::kBoolean) {
    result->integer = ToBoolean(value, from) ? 1 : 0;
    return Computed::kValue;
  }
  std::string& text = result->text = from.kind == TypeKind::kTimestampLocalTz
                                         ? InstantText(value.integer, zone)
                                         : ScalarText(value, from);
  if (from.kind == TypeKind::kBinary && !IsValidUtf8(text)) {
    text = format::QuotedValue(text) + " is not valid UTF-8; use hex or base64 instead of CAST";
    return Computed::kError;
  }
  if (to.length > 0) text.resize(CharacterPrefix(text, to.length).size());
  if (to.kind == TypeKind::kChar) text.erase(text.find_last_not_of(' ') + 1);
  return Computed::kValue;
}

bool Overflows(const Scalar& value, const HiveType& from, const HiveType& to) {
  if (!IsInteger(to)) return false;
  if (!IsFloating(from)) return IsInteger(from) && Wrap(value.integer, to) != value.integer;
  const double limit = std::ldexp(1.0, IntegerBits(to) - 1);
  return !(std::trunc(value.real) >= -limit && value.real < limit);
}

std::string ScalarText(const Scalar& value, const HiveType& type) {
  std::string text;
  if (IsExact(type)) return DecimalText(value.integer, type.scale);
  switch (type.kind) {
    case TypeKind::kBoolean:
      return value.integer != 0 ? "TRUE" : "FALSE";
    case TypeKind::kFloat:
      format::AppendFloatingText(static_cast<float>(value.real), &text);
      return text;
    case TypeKind::kDouble:
      format::AppendFloatingText(value.real, &text);
      return text;
    case TypeKind::kDate:
      AppendDate(static_cast<int64_t>(value.integer), &text);
      return text;
    case TypeKind::kTimestamp:
    case TypeKind::kTimestampLocalTz: {
      const Int128 us = FloorDivide(value.integer, 1000);
      const auto sub = static_cast<int16_t>(value.integer - us * 1000);
      AppendTimestamp({static_cast<int64_t>(us), sub}, &text);
      return text;
    }
    default:
      return value.text;
  }
}

}  // namespace skep::sql
