#pragma once

// Compares a column of a batch with a literal.

#include <cstdint>
#include <optional>
#include <vector>

#include <arrow/type_fwd.h>

#include "storage/format/literal.h"

namespace skep::format {

// How a value stands to a literal; nullopt: neither (NaN).
using Order = std::optional<int>;

// A set of orders.
struct Orders {
  bool less = false, equal = false, greater = false, unordered = false;

  bool AnyOf(Orders set) const {
    return (less && set.less) || (equal && set.equal) || (greater && set.greater) ||
           (unordered && set.unordered);
  }
  bool AnyBut(Orders set) const {
    return AnyOf({!set.less, !set.equal, !set.greater, !set.unordered});
  }
};

// Both are of one type. Of a decimal `bound` only the floor counts.
Order CompareLiterals(const Literal& bound, const Literal& literal);

// For each row 1 if its order is among `wanted`, and otherwise 0. Nulls get either.
std::vector<int8_t> CompareValues(const arrow::Array& array,
                                  TypeKind kind,
                                  const Literal& literal,
                                  Orders wanted);

}  // namespace skep::format
