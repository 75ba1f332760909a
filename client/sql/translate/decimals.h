#pragma once

// Hive's decimal arithmetic, where it differs from DuckDB's: results are rounded to at most 38
// digits, and one that does not fit is NULL.

#include <cstdint>
#include <optional>
#include <string>

#include "client/sql/engine/types.h"

namespace skep::sql {

enum class Rounding { kDown, kHalfUp, kHalfEven };

// Changes the scale of an unscaled value. nullopt if it then has more than `precision` digits.
std::optional<Int128> Rescale(
    Int128 value, int32_t from_scale, int32_t to_scale, int32_t precision, Rounding rounding);

// With `scale` digits after the point.
std::string DecimalText(Int128 value, int32_t scale);

// The type of `left operation right`, for + - * / and %, before it is limited to 38 digits.
HiveType UnlimitedResultType(char operation, const HiveType& left, const HiveType& right);
// Gives up digits after the point, down to six, to keep those before it.
HiveType LimitPrecision(const HiveType& type);

Kernel DecimalOperator(char operation,
                       const HiveType& left,
                       const HiveType& right,
                       const HiveType& result);

// ROUND and BROUND of any numeric type to `digits` places, which may be negative.
Kernel RoundKernel(const HiveType& from, int32_t digits, Rounding rounding, const HiveType& result);

}  // namespace skep::sql
