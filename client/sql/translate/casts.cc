#include "client/sql/translate/casts.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "client/sql/syntax/literals.h"
#include "client/sql/translate/budget.h"
#include "client/sql/translate/conversions.h"
#include "client/sql/translate/decimals.h"
#include "client/sql/translate/intervals.h"
#include "client/sql/translate/single_evaluation.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"
#include "storage/model/hive/field_names.h"

namespace skep::sql {
namespace {

using format::IsCharacterType;

// Whether every value keeps its meaning and its order.
bool IsLossless(const HiveType& from, const HiveType& to) {
  if (IsCharacterType(from) && IsCharacterType(to)) {
    const bool long_enough = from.length > 0 && from.length <= to.length;
    return to.kind == TypeKind::kString ||
           (long_enough && (to.kind == TypeKind::kVarchar || from.kind == TypeKind::kChar));
  }
  if (IsInteger(to)) return IsInteger(from) && from.kind <= to.kind;
  if (!IsExact(from) || to.kind != TypeKind::kDecimal) return false;
  const HiveType decimal = AsDecimal(from);
  return decimal.scale <= to.scale && decimal.precision - decimal.scale <= to.precision - to.scale;
}

// Whether DuckDB's own cast, which is faster than a kernel, gives Hive's result.
bool IsNative(const HiveType& from, const HiveType& to, const TimeZone& zone) {
  constexpr int32_t kDigitsOfDouble = 15;
  const bool short_decimal = from.kind == TypeKind::kDecimal && from.precision <= kDigitsOfDouble;
  const bool prints_alike = IsExact(from) && (from.scale == 0 || from.scale < from.precision);
  return IsLossless(from, to) || (IsInteger(from) && IsFloating(to)) ||
         (prints_alike && to.kind == TypeKind::kString) ||
         (IsTimestamp(from) && IsTimestamp(to) && zone.is_utc()) ||
         (to.kind == TypeKind::kDouble && (short_decimal || from.kind == TypeKind::kFloat));
}

// A pattern for WithQuickWay.
std::string QuickCast(const HiveType& from, const HiveType& to) {
  if (IsInteger(to) && IsFloating(from)) return "trunc({0})";
  const bool rounds = to.kind == TypeKind::kDecimal && from.kind != TypeKind::kFloat;
  return rounds ? QuickRounding("round", from, to.scale) : "";
}

Kernel AssignKernel(const HiveType& from,
                    const HiveType& to,
                    const std::string& column,
                    const TimeZone& zone) {
  return [=](std::span<const Scalar> arguments, Scalar* result) {
    const Computed outcome = Overflows(arguments[0], from, to)
                                 ? Computed::kNull
                                 : Convert(arguments[0], from, to, result, zone);
    if (outcome == Computed::kValue) return outcome;
    if (outcome == Computed::kNull) {
      result->text = fmt::format("{} does not fit {}; CAST it to store what Hive would",
                                 format::QuotedValue(ScalarText(arguments[0], from)),
                                 to.ToString());
    }
    result->text = "column `" + column + "`: " + result->text;
    return Computed::kError;
  };
}

// `column` is empty for CAST.
Value ConvertValue(const Site& site,
                   const Value& value,
                   const HiveType& to,
                   const std::string& column);

Value ConvertNested(const Site& site,
                    const Value& value,
                    const HiveType& to,
                    const std::string& column) {
  const auto convert_each = [&](const std::string& list, size_t child) {
    const Value element =
        ConvertValue(site, {"e", value.type.children[child]}, to.children[child], column);
    return fmt::format("list_transform({}, lambda e: {})", list, element.sql);
  };
  if (to.kind == TypeKind::kList) return {convert_each(value.sql, 0), to};
  if (to.kind == TypeKind::kMap) {
    return {fmt::format("map({}, {})",
                        convert_each("map_keys(" + value.sql + ")", 0),
                        convert_each("map_values(" + value.sql + ")", 1)),
            to};
  }
  std::vector<Value> fields;
  for (size_t i = 0; i < to.children.size(); ++i) {
    const std::string& name = value.type.field_names[i];
    if (!AsciiEqualsIgnoreCase(name, to.field_names[i]) && name != fmt::format("col{}", i + 1)) {
      return site.Fail(fmt::format(
          "the fields of {} are not named as those of {}", value.type.ToString(), to.ToString()));
    }
    const Value field{fmt::format("struct_extract_at({}, {})", value.sql, i + 1),
                      value.type.children[i]};
    fields.push_back({IdentifierSql(to.field_names[i]) +
                      " := " + ConvertValue(site, field, to.children[i], column).sql});
  }
  return {
      fmt::format("CASE WHEN {} IS NOT NULL THEN struct_pack({}) END", value.sql, ListSql(fields)),
      to};
}

Value ConvertValue(const Site& site,
                   const Value& value,
                   const HiveType& to,
                   const std::string& column) {
  const HiveType& from = value.type;
  if (value.untyped) return TypedNull(to);
  if (from == to) return value;
  if (IsInterval(from) && IsCharacterType(to))
    return ConvertValue(site, IntervalAsText(site, value), to, column);
  if (IsInterval(from) || IsInterval(to))
    return site.Fail(fmt::format("cannot convert {} to {}", TypeName(from), TypeName(to)));
  if (from.kind == to.kind && from.children.size() == to.children.size() &&
      !format::IsPrimitive(to) && to.kind != TypeKind::kUnion) {
    if (!CheckListNesting(site, to)) return TypedNull(to);
    const size_t repeated = to.kind == TypeKind::kList ? 0 : 1;
    return EvaluateOnce({value}, repeated, [&](const std::vector<Value>& nested) {
      return ConvertNested(site, nested[0], to, column);
    });
  }
  if (!CanConvert(from, to)) {
    const std::string_view instead = IsNumeric(from) && IsTemporal(to)   ? "; use from_unixtime"
                                     : IsTemporal(from) && IsNumeric(to) ? "; use unix_timestamp"
                                                                         : "";
    return site.Fail(fmt::format("{}cannot convert {} to {}{}",
                                 column.empty() ? "" : "column `" + column + "`: ",
                                 from.ToString(),
                                 to.ToString(),
                                 instead));
  }
  if (!value.literal && IsNative(from, to, site.zone)) {
    return {.sql = fmt::format("CAST({} AS {})", value.sql, TypeSql(to)),
            .type = to,
            .constant = value.constant,
            .origin = IsLossless(from, to) ? value.origin : std::nullopt};
  }
  if (!value.literal && from.kind == TypeKind::kTimestamp && to.kind == TypeKind::kDate)
    return {.sql = "hive_date(" + value.sql + ")", .type = to, .constant = value.constant};
  std::string label = column.empty() ? "cast" : "assign " + column;
  if (from.kind == TypeKind::kTimestampLocalTz || to.kind == TypeKind::kTimestampLocalTz)
    label = site.InZone(label);
  const Kernel cast = [=, zone = site.zone](std::span<const Scalar> arguments, Scalar* result) {
    return Convert(arguments[0], from, to, result, zone);
  };
  return WithQuickWay(
      QuickCast(from, to),
      value,
      site.Call(
          label, {value}, to, column.empty() ? cast : AssignKernel(from, to, column, site.zone)));
}

HiveType CommonNumericType(const HiveType& a, const HiveType& b) {
  if (a.kind == TypeKind::kDouble || b.kind == TypeKind::kDouble) return {TypeKind::kDouble};
  if (IsFloating(a) || IsFloating(b)) return {TypeKind::kFloat};
  if (IsInteger(a) && IsInteger(b)) return a.kind > b.kind ? a : b;
  const HiveType x = AsDecimal(a);
  const HiveType y = AsDecimal(b);
  const int32_t whole = std::max(x.precision - x.scale, y.precision - y.scale);
  const int32_t scale = std::min(std::max(x.scale, y.scale), kMaxPrecision - whole);
  return DecimalType(whole + scale, scale);
}

// A string that is compared with a value of another type is converted to that type.
Value AdaptString(const Site& site, const Value& text, const HiveType& other) {
  if (!IsCharacterType(text.type) || text.untyped) return text;
  if (other.kind == TypeKind::kChar && text.literal && text.type.kind != TypeKind::kVarchar) {
    return Cast(
        site,
        text,
        {TypeKind::kChar, std::max(other.length, static_cast<int32_t>(text.literal->text.size()))});
  }
  if (IsTemporal(other)) return Cast(site, text, other);
  if (!IsNumeric(other)) return text;
  if (text.literal && text.literal->text.find_first_not_of("-.0123456789") == std::string::npos) {
    if (const auto number = ParseNumberLiteral(text.literal->text, 0))
      return Cast(site, text, number->type);
  }
  if (other.kind == TypeKind::kBigint || other.kind == TypeKind::kDecimal) {
    return site.Fail("comparing a string with " + other.ToString() +
                     " would lose digits; CAST one side to the type of the other");
  }
  return Cast(site, text, TypeKind::kDouble);
}

// Empty unless the column would cut the parameter.
std::string RefusalOf(const Site& site,
                      const Value& value,
                      const Column& column,
                      const Warnings& warn) {
  const HiveType& to = column.type;
  if (!value.literal) return "";
  const auto convert = [&](const Scalar& one, const HiveType& own, const HiveType& other) {
    Scalar result;
    const bool fits = !Overflows(one, own, other) && CanConvert(own, other) &&
                      Convert(one, own, other, &result, site.zone) == Computed::kValue;
    return fits ? std::optional(result) : std::nullopt;
  };
  const std::optional<Scalar> stored = convert(*value.literal, value.type, to);
  if (!stored) return "";  // Assign reports it
  const std::string text = ScalarText(*value.literal, value.type);
  const std::string result = ScalarText(*stored, to);
  bool is_exact = text == result;
  if (IsCharacterType(value.type) && to.kind == TypeKind::kDate) {
    const std::string_view day = TrimBlanks(text);
    is_exact = day.find_first_of("123456789", day.find_first_not_of("0123456789-")) == day.npos;
  } else if (IsCharacterType(to)) {
    const bool is_padding = to.kind == TypeKind::kChar &&
                            text.find_first_not_of(' ', result.size()) == std::string::npos;
    is_exact = result.size() >= text.size() || is_padding;
  } else if (!is_exact) {
    // Text has many spellings of a value.
    const HiveType common = !IsCharacterType(value.type) ? value.type
                            : IsNumeric(to)              ? HiveType{TypeKind::kDouble}
                                                         : to;
    const auto before = convert(*value.literal, value.type, common);
    const auto after = convert(*stored, to, common);
    is_exact = !before || !after || ScalarText(*before, common) == ScalarText(*after, common);
  }
  if (is_exact) return "";
  if ((IsFloating(to) && !result.ends_with("Infinity")) || to.kind == TypeKind::kDecimal) {
    warn("a parameter was rounded to fit `" + column.name + "`, a " + to.ToString());
    return "";
  }
  return fmt::format(
      "column `{}` would store the parameter {} as {}; change the value, or "
      "write CAST(? AS {})",
      column.name,
      format::QuotedValue(text),
      Printable(result),
      to.ToString());
}

// A literal such as 12345678.0 is a decimal, so its text has no exponent, unlike that of a double.
Value WithDigitsOfLiterals(const Site& site, const Value& value) {
  Parameters texts{.are_computed_with = value.parameters->are_computed_with};
  std::map<std::string, std::string> digits;  // by the double's text
  std::string label = "digits";
  for (const auto& [type, scalar] : value.parameters->values) {
    const std::string own = ScalarText(scalar, type);
    const std::string plain = fmt::format("{}", scalar.real + 0.0);
    const bool is_plain = type.kind == TypeKind::kDouble && plain.find_first_of("en") == plain.npos;
    if (is_plain && digits.emplace(own, plain).second) label += " " + plain;
    texts.values.push_back({{TypeKind::kString}, {.text = is_plain ? plain : own}});
  }
  Value text = site.Call(
      label, {value}, {TypeKind::kString}, [digits](std::span<const Scalar> given, Scalar* result) {
        result->text = ScalarText(given[0], {TypeKind::kDouble});
        if (digits.contains(result->text)) result->text = digits.at(result->text);
        return Computed::kValue;
      });
  text.parameters = std::make_shared<const Parameters>(std::move(texts));
  return text;
}

}  // namespace

Value Cast(const Site& site, const Value& value, const HiveType& to) {
  return ConvertValue(site, value, to, "");
}

std::string QuickRounding(std::string_view function, const HiveType& from, int32_t digits) {
  constexpr int32_t kLastExactPower = 22;
  if (digits < 0 || digits > kLastExactPower) return "";
  if (IsFloating(from))
    return fmt::format("hive_{}(CAST({{0}} AS DOUBLE), 1e{})", function, digits);
  const bool native =
      from.kind == TypeKind::kDecimal && from.precision < kMaxPrecision && function != "bround";
  return native ? fmt::format("{}({{0}}, {})", function, digits) : "";
}

Value WithQuickWay(const std::string& pattern, const Value& argument, Value call) {
  if (pattern.empty() || argument.literal || !CanRepeat(argument)) return call;
  call.sql = fmt::format("coalesce(TRY_CAST({} AS {}), {})",
                         fmt::format(fmt::runtime(pattern), argument.sql),
                         TypeSql(call.type),
                         call.sql);
  return call;
}

Value Assign(const Site& site, const Value& value, const Column& column) {
  Value converted = ConvertValue(site, value, column.type, column.name);
  if (value.literal) site.Evaluate(converted);  // reports a bad literal at its position
  return converted;
}

Value GuardParameters(const Site& site,
                      const Value& value,
                      const Column& column,
                      const Warnings& warn) {
  if (value.parameters == nullptr || value.type == column.type ||
      !CanConvert(value.type, column.type))
    return value;
  if (value.type.kind == TypeKind::kDouble && IsCharacterType(column.type))
    return GuardParameters(site, WithDigitsOfLiterals(site, value), column, warn);
  const bool computed = value.parameters->are_computed_with;
  std::map<std::string, std::string> refusals;  // by the parameter's text
  std::string label = site.InZone("guard " + column.name + " " + column.type.ToString());
  for (const auto& [type, scalar] : value.parameters->values) {
    if (CommonType(type, value.type) != value.type) continue;
    const Value parameter = Cast(site, MakeLiteral(type, scalar), value.type);
    std::string refusal = RefusalOf(site, parameter, column, computed ? Warnings() : warn);
    if (refusal.empty() || !parameter.literal) continue;
    if (value.literal && !computed) return site.Fail(refusal, ErrorReason::kValueOutOfRange);
    const std::string text = ScalarText(*parameter.literal, value.type);
    label += fmt::format(" {}:{}", text.size(), text);
    refusals[text] = std::move(refusal);
  }
  if (refusals.empty()) return value;
  return site.Call(
      label,
      {value},
      value.type,
      [refusals, type = value.type](std::span<const Scalar> arguments, Scalar* result) {
        const auto found = refusals.find(ScalarText(arguments[0], type));
        *result = found == refusals.end() ? arguments[0] : Scalar{.text = found->second};
        return found == refusals.end() ? Computed::kValue : Computed::kError;
      });
}

HiveType AsDecimal(const HiveType& type) {
  switch (type.kind) {
    case TypeKind::kTinyint:
      return DecimalType(3, 0);
    case TypeKind::kSmallint:
      return DecimalType(5, 0);
    case TypeKind::kInt:
      return DecimalType(10, 0);
    case TypeKind::kBigint:
      return DecimalType(19, 0);
    default:
      return type;
  }
}

std::optional<HiveType> CommonType(const HiveType& a, const HiveType& b) {
  if (a == b) return a;
  if (IsNumeric(a) && IsNumeric(b)) return CommonNumericType(a, b);
  if (IsTemporal(a) && IsTemporal(b)) return a.kind > b.kind ? a : b;
  if (a.kind == b.kind && a.length > 0) return a.length > b.length ? a : b;
  const auto has_text_form = [](const HiveType& type) {
    return IsCharacterType(type) || IsNumeric(type) || IsTemporal(type);
  };
  if ((IsCharacterType(a) && has_text_form(b)) || (IsCharacterType(b) && has_text_form(a))) {
    return HiveType{TypeKind::kString};
  }
  if (a.kind != b.kind || !SameFieldNames(a.field_names, b.field_names) ||
      a.kind == TypeKind::kUnion)
    return std::nullopt;
  HiveType common = a;
  for (size_t i = 0; i < a.children.size(); ++i) {
    const std::optional<HiveType> child = CommonType(a.children[i], b.children[i]);
    if (!child) return std::nullopt;
    common.children[i] = *child;
  }
  return common;
}

std::vector<Value> Unify(const Site& site, std::vector<Value> values) {
  std::optional<HiveType> common;
  for (const Value& value : values) {
    if (value.untyped) continue;
    const std::optional<HiveType> next = CommonType(common.value_or(value.type), value.type);
    if (!next) {
      site.Fail(fmt::format("{} and {} have no common type; CAST one of them",
                            TypeName(*common),
                            TypeName(value.type)));
      return values;
    }
    common = next;
  }
  if (!common) return values;
  for (Value& value : values) value = Cast(site, value, *common);
  return values;
}

std::vector<Value> UnifyForComparison(const Site& site, std::vector<Value> values) {
  auto other =
      std::ranges::find_if(values, [](const Value& v) { return !IsCharacterType(v.type); });
  if (other == values.end()) other = std::ranges::find(values, false, &Value::constant);
  if (other != values.end()) {
    const HiveType type = other->type;
    for (Value& value : values) value = AdaptString(site, value, type);
  }
  // An integer literal must not push digits after the point out of the common decimal type.
  const bool decimal = std::ranges::any_of(values, [](const Value& v) { return v.type.scale > 0; });
  for (Value& value : values) {
    if (decimal) value = NarrowLiteral(value);
  }
  return Unify(site, std::move(values));
}

Value NarrowLiteral(const Value& value) {
  if (!value.literal || !IsInteger(value.type)) return value;
  const Int128 integer = value.literal->integer;
  const auto digits = static_cast<int32_t>(DecimalText(integer < 0 ? -integer : integer, 0).size());
  return MakeLiteral(DecimalType(digits, 0), *value.literal);
}

Value AsCondition(const Site& site, const Value& value) {
  if (value.untyped || value.type.kind == TypeKind::kBoolean)
    return Cast(site, value, TypeKind::kBoolean);
  return site.Fail("expected a condition, found a value of type " + value.type.ToString());
}

}  // namespace skep::sql
