#include "storage/format/literal.h"

#include <utility>

#include "storage/base/text.h"
#include "storage/format/column_builder.h"

namespace skep::format {
namespace {

template <class Value>
std::optional<Literal> AsLiteral(const std::optional<Value>& value) {
  return value ? std::optional<Literal>(*value) : std::nullopt;
}

template <class Number>
std::optional<Literal> IntegerLiteral(std::string_view text, Strictness strictness) {
  const std::optional<int64_t> value = ParseIntegerValue(text, strictness);
  return value && std::in_range<Number>(*value) ? AsLiteral(value) : std::nullopt;
}

std::optional<Literal> DecimalOf(std::string_view text, int32_t scale, Strictness strictness) {
  const std::optional<ScaledNumber> number = ParseScaledNumber(text, scale, strictness);
  if (!number) return std::nullopt;
  const int down = number->negative && number->inexact ? 1 : 0;
  return DecimalLiteral{ToDecimal128(number->truncated() - down), number->inexact};
}

}  // namespace

std::optional<Literal> ParseLiteral(std::string_view text,
                                    const HiveType& type,
                                    Strictness strictness) {
  const std::string_view trimmed = TrimBlanks(text);
  switch (type.kind) {
    case TypeKind::kBoolean:
      return AsLiteral(ParseBooleanValue(trimmed));
    case TypeKind::kTinyint:
      return IntegerLiteral<int8_t>(trimmed, strictness);
    case TypeKind::kSmallint:
      return IntegerLiteral<int16_t>(trimmed, strictness);
    case TypeKind::kInt:
      return IntegerLiteral<int32_t>(trimmed, strictness);
    case TypeKind::kBigint:
      return IntegerLiteral<int64_t>(trimmed, strictness);
    case TypeKind::kFloat:
    case TypeKind::kDouble: {
      std::optional<double> value = ParseFloatingValue<double>(trimmed, strictness);
      if (value && type.kind == TypeKind::kFloat) value = static_cast<float>(*value);
      return AsLiteral(value);
    }
    case TypeKind::kChar:
      return std::string(text.substr(0, text.find_last_not_of(' ') + 1));
    case TypeKind::kString:
    case TypeKind::kVarchar:
    case TypeKind::kBinary:
      return std::string(text);
    case TypeKind::kDate: {
      const std::optional<int32_t> days = ParseDateValue(trimmed, strictness);
      if (!days) return std::nullopt;
      return DateLiteral{*days};
    }
    case TypeKind::kTimestamp:
    case TypeKind::kTimestampLocalTz:
      return AsLiteral(ParseTimestampValue(trimmed, strictness));
    case TypeKind::kDecimal:
      return DecimalOf(trimmed, type.scale, strictness);
    default:
      return std::nullopt;
  }
}

}  // namespace skep::format
