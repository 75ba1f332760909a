#pragma once

// A condition on the values of a partition, whether it came as text or as an expression.

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/thrift/filter/comparison.h"
#include "server/thrift/filter/pattern.h"
#include "storage/model/hive_type.h"

namespace skep::thrift::filter {

// A partition column, and how its values are read.
struct Operand {
  size_t column = 0;
  TypeKind type = TypeKind::kString;
  int32_t scale = 0;  // of a decimal
  // Otherwise the default partition has its name as its value.
  bool default_is_null = true;

  friend auto operator<=>(const Operand&, const Operand&) = default;
};

// A value's place in the order of its type. Only the text types use `text`.
template <class Text>
struct BasicSortKey {
  __int128 number = 0;
  bool above = false;  // between `number` and the next one, as 1.5 is for an integer column
  Text text;

  friend auto operator<=>(const BasicSortKey&, const BasicSortKey&) = default;
};
using SortKey = BasicSortKey<std::string>;

// nullopt if `text` is no value of the operand's type. Integers and decimals may have any scale.
std::optional<SortKey> SortKeyOf(const Operand& operand, std::string_view text);

// Follows SQL's three-valued logic. Build it with the functions below.
struct Condition {
  enum class Kind { kAnd, kOr, kNot, kIsNull, kIn, kCompare, kLike };

  Kind kind = Kind::kAnd;
  std::vector<Condition> children;  // kAnd, kOr, kNot
  Operand operand;
  Comparison comparison = Comparison::kEqual;  // kCompare
  std::vector<SortKey> keys;                   // kIn: a set; kCompare: one
  Pattern pattern;                             // kLike
};

// Both merge the equalities on one column into a set, because clients spell long lists out.
Condition AllOf(std::vector<Condition> children);
Condition AnyOf(std::vector<Condition> children);
Condition Not(Condition child);
Condition IsNull(const Operand& operand);
Condition Compare(const Operand& operand, Comparison comparison, SortKey key);
Condition Like(const Operand& operand, Pattern pattern);

// The last step of building a condition, which IsTrue relies on.
Condition WithSortedSets(Condition condition);

// Whether the condition is true for the partition `name`. Nothing is known of a value that does
// not fit its type, not even whether it is NULL.
bool IsTrue(const Condition& condition, std::string_view name);

// A prefix of every name for which the condition is true.
std::string CommonPrefix(const Condition& condition, const std::vector<Column>& columns);

// The operand for the column called `name`, in any case.
std::optional<Operand> FindOperand(std::string_view name, const std::vector<Column>& columns);

constexpr bool IsTextType(TypeKind type) {
  return type == TypeKind::kString || type == TypeKind::kVarchar || type == TypeKind::kChar;
}
constexpr bool IsIntegerType(TypeKind type) {
  return type == TypeKind::kTinyint || type == TypeKind::kSmallint || type == TypeKind::kInt ||
         type == TypeKind::kBigint;
}
constexpr bool IsTimeType(TypeKind type) {
  return type == TypeKind::kDate || type == TypeKind::kTimestamp;
}

}  // namespace skep::thrift::filter
