#include "client/sql/translate/decimals.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <utility>

#include <boost/multiprecision/cpp_int.hpp>
#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/format/json_text.h"

namespace skep::sql {
namespace {

// Arrow's 256-bit division gives a wrong result for some operands.
using Wide = boost::multiprecision::int512_t;

Int128 PowerOfTen(int32_t exponent) {
  return FromDecimal128(arrow::BasicDecimal128::GetScaleMultiplier(exponent));
}

Wide Shifted(Wide value, int32_t digits) {
  for (; digits > 0; digits -= kMaxPrecision)
    value *= Wide(PowerOfTen(std::min(digits, kMaxPrecision)));
  return value;
}

// Of dividend * 10^shift and divisor, rounded half up.
Wide WideQuotient(const Wide& dividend, const Wide& divisor, int32_t shift) {
  if (shift == 0 && divisor == 1) return dividend;
  const Wide whole_divisor = Shifted(divisor, -shift);
  Wide quotient;
  Wide remainder;
  divide_qr(Shifted(dividend, shift), whole_divisor, quotient, remainder);
  if (abs(remainder) * 2 >= abs(whole_divisor)) quotient += dividend.sign() * divisor.sign();
  return quotient;
}

// nullopt for a division by zero.
std::optional<Wide> Compute(
    char operation, Wide a, int32_t a_scale, Wide b, int32_t b_scale, int32_t scale) {
  if ((operation == '/' || operation == '%') && b == 0) return std::nullopt;
  if (operation == '/') return WideQuotient(a, b, scale - a_scale + b_scale);
  if (operation == '*') return WideQuotient(a * b, 1, scale - a_scale - b_scale);
  const int32_t common = std::max(a_scale, b_scale);
  a = Shifted(a, common - a_scale);
  b = Shifted(b, common - b_scale);
  return WideQuotient(operation == '%'   ? a % b
                      : operation == '+' ? a + b
                                         : a - b,
                      1,
                      scale - common);
}

// The same for a product or a quotient, or nullopt if a step needs more than 128 bits.
std::optional<Int128> ComputeNarrow(char operation, Int128 a, Int128 b, int32_t shift) {
  if (operation == '*' ? __builtin_mul_overflow(a, std::exchange(b, 1), &a) : operation != '/')
    return std::nullopt;
  Int128& shifted = shift < 0 ? b : a;
  if (b == 0 || std::abs(shift) > kMaxPrecision ||
      __builtin_mul_overflow(shifted, PowerOfTen(std::abs(shift)), &shifted))
    return std::nullopt;
  const Int128 quotient = a / b;
  const Int128 remainder = a < 0 ? quotient * b - a : a - quotient * b;
  if (remainder < (b < 0 ? -b : b) - remainder) return quotient;
  return quotient + ((a < 0) == (b < 0) ? 1 : -1);
}

// Java rounds the shortest decimal that identifies the double, so 1.005 becomes 1.01.
double RoundDouble(double value, int32_t digits, Rounding rounding) {
  if (!std::isfinite(value)) return value;
  std::string text = fmt::format("{}", value);
  int32_t scale = 0;
  if (const size_t e = text.find('e'); e != std::string::npos) {
    scale = -std::stoi(text.substr(e + 1));
    text.erase(e);
  }
  if (const size_t point = text.find('.'); point != std::string::npos) {
    scale += static_cast<int32_t>(text.erase(point, 1).size() - point);
  }
  if (scale <= digits) return value;
  const Int128 rounded = *Rescale(std::stoll(text), scale, digits, kMaxPrecision, rounding);
  return ParseDouble(fmt::format("{}e{}", rounded, -digits)).value_or(value);
}

}  // namespace

std::optional<Int128> Rescale(
    Int128 value, int32_t from_scale, int32_t to_scale, int32_t precision, Rounding rounding) {
  const int32_t shift = to_scale - from_scale;
  if (value == 0 || shift < -kMaxPrecision) return 0;
  Int128 magnitude = value < 0 ? -value : value;
  if (shift >= 0) {
    if (shift > precision || magnitude >= PowerOfTen(precision - shift)) return std::nullopt;
    return value * PowerOfTen(shift);
  }
  const Int128 unit = PowerOfTen(-shift);
  const Int128 whole = magnitude / unit;
  const Int128 beyond_half = std::exchange(magnitude, whole) - whole * unit - unit / 2;
  const bool tie_rounds_up = rounding == Rounding::kHalfUp || magnitude % 2 == 1;
  if (rounding != Rounding::kDown && (beyond_half > 0 || (beyond_half == 0 && tie_rounds_up))) {
    ++magnitude;
  }
  if (magnitude >= PowerOfTen(precision)) return std::nullopt;
  return value < 0 ? -magnitude : magnitude;
}

std::string DecimalText(Int128 value, int32_t scale) {
  return format::DecimalText(fmt::to_string(value), scale, format::Places::kAll);
}

HiveType UnlimitedResultType(char operation, const HiveType& left, const HiveType& right) {
  const int32_t left_whole = left.precision - left.scale;
  const int32_t right_whole = right.precision - right.scale;
  int32_t scale = std::max(left.scale, right.scale);
  switch (operation) {
    case '*':
      return DecimalType(left.precision + right.precision + 1, left.scale + right.scale);
    case '/':
      scale = std::max(6, left.scale + right.precision + 1);
      return DecimalType(left_whole + right.scale + scale, scale);
    case '%':
      return DecimalType(std::min(left_whole, right_whole) + scale, scale);
    default:
      return DecimalType(std::max(left_whole, right_whole) + scale + 1, scale);
  }
}

HiveType LimitPrecision(const HiveType& type) {
  if (type.precision <= kMaxPrecision) return type;
  const int32_t whole = type.precision - type.scale;
  return DecimalType(kMaxPrecision, std::max(kMaxPrecision - whole, std::min(type.scale, 6)));
}

Kernel DecimalOperator(char operation,
                       const HiveType& left,
                       const HiveType& right,
                       const HiveType& result) {
  const int32_t shift = result.scale - left.scale + (operation == '/' ? right.scale : -right.scale);
  const Int128 limit = PowerOfTen(result.precision);
  return [=](std::span<const Scalar> arguments, Scalar* out) {
    if (const auto narrow =
            ComputeNarrow(operation, arguments[0].integer, arguments[1].integer, shift)) {
      out->integer = *narrow;
      return -limit < *narrow && *narrow < limit ? Computed::kValue : Computed::kNull;
    }
    const std::optional<Wide> value = Compute(operation,
                                              Wide(arguments[0].integer),
                                              left.scale,
                                              Wide(arguments[1].integer),
                                              right.scale,
                                              result.scale);
    if (!value || abs(*value) >= limit) return Computed::kNull;
    out->integer = static_cast<Int128>(*value);
    return Computed::kValue;
  };
}

Kernel RoundKernel(const HiveType& from,
                   int32_t digits,
                   Rounding rounding,
                   const HiveType& result) {
  return [=](std::span<const Scalar> arguments, Scalar* out) {
    if (IsFloating(from)) {
      out->real = RoundDouble(arguments[0].real, digits, rounding);
      return Computed::kValue;
    }
    const int32_t scale = std::min(digits, from.scale);
    std::optional<Int128> value =
        Rescale(arguments[0].integer, from.scale, scale, kMaxPrecision, rounding);
    if (value) value = Rescale(*value, scale, result.scale, result.precision, rounding);
    out->integer = value.value_or(0);
    return value ? Computed::kValue : Computed::kNull;
  };
}

}  // namespace skep::sql
