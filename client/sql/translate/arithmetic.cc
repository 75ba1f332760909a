// Arithmetic operators and mathematical functions.

#include <algorithm>
#include <cmath>

#include <boost/multiprecision/cpp_int.hpp>
#include <fmt/format.h>

#include "client/sql/engine/seeded_random.h"
#include "client/sql/translate/casts.h"
#include "client/sql/translate/decimals.h"
#include "client/sql/translate/functions.h"
#include "client/sql/translate/intervals.h"
#include "client/sql/translate/single_evaluation.h"
#include "storage/format/value_text.h"

namespace skep::sql {
namespace {

using enum TypeKind;

// Hive computes with a string as a double.
Value AsNumber(const Site& site, const Value& value) {
  if (IsNumeric(value.type)) return value;
  if (value.untyped) return TypedNull({kTinyint});
  if (format::IsCharacterType(value.type)) return Cast(site, value, kDouble);
  site.Fail(IsTemporal(value.type)
                ? "arithmetic on a " + value.type.ToString() +
                      " needs an INTERVAL, or date_add or datediff"
                : "expected a number, found a value of type " + TypeName(value.type));
  return TypedNull({kTinyint});
}

Value DecimalArithmetic(const Site& site, char operation, Value left, Value right) {
  for (Value* operand : {&left, &right}) {
    *operand = NarrowLiteral(*operand);
    *operand = Cast(site, *operand, AsDecimal(operand->type));
  }
  const HiveType exact = UnlimitedResultType(operation, left.type, right.type);
  constexpr int32_t kDigitsOfInt64 = 18;
  // DuckDB's product of 128-bit numbers is much slower than the shortcut.
  const bool wide_product = operation == '*' && exact.precision > kDigitsOfInt64;
  if (operation == '/' || operation == '%' || exact.precision > kMaxPrecision || wide_product) {
    const HiveType result = LimitPrecision(exact);
    return site.Call(
        fmt::format("decimal {}", operation),
        {left, right},
        result,
        DecimalOperator(operation, left.type, right.type, result),
        wide_product && result.scale == exact.scale ? Shortcut::kProduct : Shortcut::kNone);
  }
  // DuckDB does not widen a result beyond the 18 digits of a 64-bit integer by itself.
  if (exact.precision > kDigitsOfInt64 && left.type.precision <= kDigitsOfInt64) {
    left = Cast(site, left, DecimalType(kDigitsOfInt64 + 1, left.type.scale));
  }
  return Expand(fmt::format("{{0}} {} {{1}}", operation), {left, right}, exact);
}

Value Negate(const Call& call) {
  if (IsInterval(call[0].type)) return NegateInterval(call[0]);
  const Value value = AsNumber(call.site, call[0]);
  if (!value.literal) return Expand("-{0}", {value}, value.type);
  return MakeLiteral(value.type, {-value.literal->integer, -value.literal->real});
}

Value IntegerOperator(const Call& call) {
  for (size_t i = 0; i < call.size(); ++i) {
    if (!IsInteger(call[i].type) && !call[i].untyped) return call.WrongType(i, "an integer");
  }
  std::vector<Value> operands;
  for (const Value& operand : call.arguments) operands.push_back(AsNumber(call.site, operand));
  operands = Unify(call.site, operands);
  if (call.name == "div") {
    return Expand(
        "CASE WHEN {1} = 0 THEN error('division by zero') ELSE CAST({0} AS BIGINT) // {1} END",
        operands,
        {kBigint});
  }
  const std::string pattern = call.name == "~"   ? "~{0}"
                              : call.name == "^" ? "xor({0}, {1})"
                                                 : "{0} " + call.name + " {1}";
  return Expand(pattern, operands, operands[0].type);
}

Value Shift(const Call& call) {
  if (!IsInteger(call[0].type)) return call.WrongType(0, "an integer");
  const bool wide = call[0].type.kind == kBigint;
  const bool left = call.name == "shiftleft";
  const bool fills_zeros = call.name == "shiftrightunsigned";
  const HiveType type{wide ? kBigint : kInt};
  const auto kernel = [=](std::span<const Scalar> arguments, Scalar* result) {
    const auto bits = static_cast<int>(arguments[1].integer & (wide ? 63 : 31));
    Int128 value = arguments[0].integer;
    if (fills_zeros) value = wide ? static_cast<uint64_t>(value) : static_cast<uint32_t>(value);
    const Int128 shifted = left ? value << bits : value >> bits;
    result->integer = wide ? static_cast<int64_t>(shifted) : static_cast<int32_t>(shifted);
    return Computed::kValue;
  };
  return call.site.Call(call.name, {call[0], call.As(1, kInt)}, type, kernel);
}

Value Round(const Call& call) {
  Value value = AsNumber(call.site, call[0]);
  const Int128 asked = call.size() > 1 ? call.Constant(1, kInt).integer : 0;
  const auto digits = static_cast<int32_t>(std::clamp<Int128>(asked, -400, 400));
  if (IsInteger(value.type) && digits >= 0) return value;
  HiveType type = value.type;
  if (IsExact(type)) {
    const HiveType from = AsDecimal(type);
    const int32_t whole = from.precision - from.scale + (digits < from.scale ? 1 : 0);
    const int32_t scale = std::clamp(digits, 0, kMaxPrecision);
    type = DecimalType(std::clamp(whole + scale, 1, kMaxPrecision), scale);
  }
  const Rounding rounding = call.name == "bround" ? Rounding::kHalfEven : Rounding::kHalfUp;
  const Value rounded = call.site.Call(fmt::format("{} {}", call.name, digits),
                                       {value},
                                       type,
                                       RoundKernel(value.type, digits, rounding, type));
  return IsInteger(value.type)
             ? Cast(call.site, rounded, value.type)
             : WithQuickWay(QuickRounding(call.name, value.type, digits), value, rounded);
}

Value FloorOrCeiling(const Call& call) {
  const Value value = AsNumber(call.site, call[0]);
  if (IsInteger(value.type)) return Cast(call.site, value, kBigint);
  const std::string pattern = call.name + "({0})";
  if (IsFloating(value.type)) return Cast(call.site, Expand(pattern, {value}, {kDouble}), kBigint);
  const int32_t digits = std::min(value.type.precision - value.type.scale + 1, kMaxPrecision);
  return Expand(pattern, {value}, DecimalType(digits, 0));
}

Value Absolute(const Call& call) {
  const Value value = AsNumber(call.site, call[0]);
  const HiveType type = IsFloating(value.type)   ? HiveType{kDouble}
                        : value.type.kind < kInt ? HiveType{kInt}
                                                 : value.type;
  return Expand("abs({0})", {Cast(call.site, value, type)}, type);
}

Value Sign(const Call& call) {
  const Value value = AsNumber(call.site, call[0]);
  return Expand(
      IsFloating(value.type) ? "CASE WHEN isnan({0}) THEN -1 ELSE sign({0}) END" : "sign({0})",
      {value},
      {value.type.kind == kDecimal ? kInt : kDouble});
}

Value PositiveModulo(const Call& call) {
  return EvaluateOnce({call[1], call[0]}, 1, [&](const std::vector<Value>& operands) {
    const Value& divisor = operands[0];
    const Value remainder = Arithmetic(call.site, '%', operands[1], divisor);
    const Value shifted = Arithmetic(call.site, '+', remainder, divisor);
    return Cast(call.site, Arithmetic(call.site, '%', shifted, divisor), remainder.type);
  });
}

// The values are compared as exact numbers, or else as doubles.
Value WidthBucket(const Call& call) {
  std::vector<Value> values;
  for (size_t i = 0; i < 3; ++i) values.push_back(AsNumber(call.site, call[i]));
  values = Unify(call.site, std::move(values));
  const bool exact = IsExact(values[0].type);
  values.push_back(call.As(3, kInt));
  const auto kernel = [exact](std::span<const Scalar> arguments, Scalar* result) {
    const auto bucket =
        [&](const auto& value, const auto& low, const auto& high, const auto& count) {
          if (count <= 0 || low == high) {
            result->text = "width_bucket needs two different bounds and at least one bucket";
            return Computed::kError;
          }
          const bool before = low < high ? value < low : value > low;
          const bool after = low < high ? value >= high : value <= high;
          result->integer = before ? 0
                            : after
                                ? count + 1
                                : static_cast<int64_t>(count * (value - low) / (high - low)) + 1;
          return Computed::kValue;
        };
    const auto count = static_cast<int64_t>(arguments[3].integer);
    using Wide = boost::multiprecision::int256_t;
    if (exact)
      return bucket(Wide(arguments[0].integer),
                    Wide(arguments[1].integer),
                    Wide(arguments[2].integer),
                    count);
    if (std::isnan(arguments[0].real) || !std::isfinite(arguments[2].real - arguments[1].real))
      return Computed::kNull;
    return bucket(arguments[0].real, arguments[1].real, arguments[2].real, count);
  };
  return call.site.Call(call.name, values, {kInt}, kernel);
}

Value Logarithm(const Call& call) {
  if (call.size() == 1)
    return Expand("CASE WHEN {0} > 0 THEN ln({0}) END", {call.As(0, kDouble)}, {kDouble});
  return Expand("CASE WHEN {0} > 1 AND {1} > 0 THEN ln({1}) / ln({0}) END",
                {call.As(0, kDouble), call.As(1, kDouble)},
                {kDouble});
}

}  // namespace

Value Arithmetic(const Site& site, char operation, const Value& left, const Value& right) {
  if (left.type.kind == kDate && (operation == '+' || operation == '-') && IsInteger(right.type))
    return Expand(fmt::format("{{0}} {} CAST({{1}} AS INT)", operation), {left, right}, {kDate});
  if (std::optional<Value> value = IntervalArithmetic(site, operation, left, right)) return *value;
  const Value a = AsNumber(site, left);
  const Value b = AsNumber(site, right);
  const HiveType common = *CommonType(a.type, b.type);
  if (common.kind == kDecimal) return DecimalArithmetic(site, operation, a, b);
  const HiveType type = operation == '/' ? HiveType{kDouble} : common;
  const bool divides = operation == '/' || operation == '%';
  return Expand(
      fmt::format("{{0}} {} {}", operation, divides ? "CASE WHEN {1} <> 0 THEN {1} END" : "{1}"),
      {Cast(site, a, type), Cast(site, b, type)},
      type);
}

Value TruncateNumber(const Call& call) {
  if (!IsNumeric(call[0].type)) return call.WrongType(0, "a number");
  const Int128 asked = call.size() > 1 ? call.Constant(1, kInt).integer : 0;
  const auto digits = static_cast<int32_t>(std::clamp<Int128>(asked, -400, 400));
  HiveType type = call[0].type;
  if (IsExact(type)) {
    const HiveType from = AsDecimal(type);
    const int32_t scale = std::clamp(digits, 0, 38 - (from.precision - from.scale));
    type = DecimalType(std::max(from.precision - from.scale + scale, 1), scale);
  }
  const Value cut = call.site.Call(fmt::format("trunc {}", digits),
                                   {call[0]},
                                   type,
                                   RoundKernel(call[0].type, digits, Rounding::kDown, type));
  return IsInteger(call[0].type)
             ? Cast(call.site, cut, call[0].type)
             : WithQuickWay(QuickRounding("trunc", call[0].type, digits), call[0], cut);
}

void AddArithmetic(FunctionTable& table) {
  const auto binary = [](const Call& call) {
    return Arithmetic(call.site, call.name == "mod" ? '%' : call.name[0], call[0], call[1]);
  };
  table.Add("+ - * / % mod", {2, 2, binary});
  table.Add("div & | ^", {2, 2, IntegerOperator});
  table.Add("~", {1, 1, IntegerOperator});
  table.Add("shiftleft shiftright shiftrightunsigned", {2, 2, Shift});
  table.Add("negative", {1, 1, Negate});
  table.Add("positive", {1, 1, [](const Call& call) { return AsNumber(call.site, call[0]); }});
  table.Add("round bround", {1, 2, Round});
  table.Add("floor ceil ceiling", {1, 1, FloorOrCeiling});
  table.Add("abs", {1, 1, Absolute});
  table.Add("sign", {1, 1, Sign});
  table.Add("pmod", {2, 2, PositiveModulo});
  table.Add("width_bucket", {4, 4, WidthBucket});
  table.Add("log", {1, 2, Logarithm});
  const HiveType real{kDouble};
  for (const std::string name :
       {"exp", "cbrt", "sin", "cos", "tan", "atan", "sinh", "cosh", "tanh", "degrees", "radians"}) {
    table.Add(name, {kDouble}, real, name + "({0})");
  }
  for (const std::string name : {"ln", "log2", "log10"}) {
    table.Add(name, {kDouble}, real, "CASE WHEN {0} > 0 THEN " + name + "({0}) END");
  }
  for (const std::string name : {"asin", "acos"}) {
    table.Add(
        name, {kDouble}, real, "CASE WHEN abs({0}) <= 1 OR isnan({0}) THEN " + name + "({0}) END");
  }
  table.Add("sqrt", {kDouble}, real, "CASE WHEN {0} >= 0 THEN sqrt({0}) END");
  table.Add("pow power", {kDouble, kDouble}, real, "pow({0}, {1})");
  table.Add(
      "factorial", {kInt}, {kBigint}, "factorial(CASE WHEN {0} BETWEEN 0 AND 20 THEN {0} END)");
  table.Add("pi", {}, real, "pi()");
  table.Add("e", {}, real, "exp(1)");
  const auto random = [real](const Call& call) {
    if (call.size() == 0) return Value{"random()", real};
    if (!call[0].untyped && !IsInteger(call[0].type)) return call.WrongType(0, "an integer");
    return Value{SeededRandomSql("coalesce(" + call.As(0, kBigint).sql + ", 0)"), real};
  };
  table.Add("rand", {0, 1, random, FunctionKind::kVolatile});
}

}  // namespace skep::sql
