#pragma once

// How Hive's types are held in DuckDB.
//
//   timestamp           HUGEINT nanoseconds; no timestamp type of DuckDB has both Hive's range and
//                       its precision
//   char(n), varchar(n) VARCHAR; a char is held without its padding
//   uniontype           STRUCT(tag, f0, f1, ...)
//
// The other types have exact counterparts.

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <arrow/util/decimal.h>

#include "storage/format/vocabulary.h"
#include "storage/model/hive_type.h"
#include "storage/model/values/temporal.h"

namespace skep::sql {

using Int128 = __int128;

inline constexpr int32_t kMaxPrecision = 38;
inline constexpr int64_t kNanosPerSecond = 1'000'000'000;
inline constexpr int64_t kNanosPerDay = 86'400 * kNanosPerSecond;

inline bool IsInteger(const HiveType& type) {
  return type.kind >= TypeKind::kTinyint && type.kind <= TypeKind::kBigint;
}
// Of a type that IsInteger.
inline int IntegerBits(const HiveType& type) {
  if (type.kind == TypeKind::kTinyint) return 8;
  if (type.kind == TypeKind::kSmallint) return 16;
  return type.kind == TypeKind::kInt ? 32 : 64;
}
inline bool IsFloating(const HiveType& type) {
  return type.kind == TypeKind::kFloat || type.kind == TypeKind::kDouble;
}
inline bool IsExact(const HiveType& type) {
  return IsInteger(type) || type.kind == TypeKind::kDecimal;
}
inline bool IsNumeric(const HiveType& type) { return IsExact(type) || IsFloating(type); }
inline bool IsTimestamp(const HiveType& type) {
  return type.kind == TypeKind::kTimestamp || type.kind == TypeKind::kTimestampLocalTz;
}
inline bool IsTemporal(const HiveType& type) {
  return IsTimestamp(type) || type.kind == TypeKind::kDate;
}
inline HiveType DecimalType(int32_t precision, int32_t scale) {
  return {TypeKind::kDecimal, 0, precision, scale};
}
inline HiveType ListType(const HiveType& element) {
  return {.kind = TypeKind::kList, .children = {element}};
}

inline Int128 FromDecimal128(const arrow::BasicDecimal128& value) {
  return Int128{value.high_bits()} << 64 | value.low_bits();
}
inline Int128 FloorDivide(Int128 value, int64_t positive) {
  // Division is several times faster with 64 bits, which hold any time from 1678 to 2261.
  const auto narrow = static_cast<int64_t>(value);
  if (narrow == value) return skep::FloorDivide(narrow, positive);
  return value / positive - (value % positive < 0 ? 1 : 0);
}
// nullopt outside the years 1 to 9999.
std::optional<WallTime> ToWallTime(Int128 nanoseconds);

// The struct that holds a uniontype.
using format::UnionAsStruct;

// In DuckDB's SQL.
std::string TypeSql(const HiveType& type);
std::string IdentifierSql(std::string_view name);
std::string StringSql(std::string_view text);

// A non-null value of a primitive type. The type decides which member is used.
struct Scalar {
  Int128 integer = 0;  // also booleans, unscaled decimals, days and nanoseconds
  double real = 0;
  std::string text = {};
};

enum class Computed { kValue, kNull, kError };

// Computes one row of a scalar function whose arguments are not null. With kError, the message is
// in `result->text`. Called from several threads.
using Kernel = std::function<Computed(std::span<const Scalar> arguments, Scalar* result)>;

// What the engine may compute in place of a kernel, for many rows at once.
enum class Shortcut {
  kNone,
  kProduct,  // of two unscaled values of up to 64 bits, as a decimal of more than 18 digits
};

}  // namespace skep::sql
