#pragma once

// Hive's explicit and implicit type conversions.

#include <optional>
#include <vector>

#include "client/sql/translate/value.h"
#include "storage/base/warnings.h"

namespace skep::sql {

Value Cast(const Site& site, const Value& value, const HiveType& to);
inline Value Cast(const Site& site, const Value& value, TypeKind to) {
  return Cast(site, value, HiveType{to});
}

// Converts a value that is stored in `column`. Where Cast would make it NULL or wrap it around, the
// statement fails instead.
Value Assign(const Site& site, const Value& value, const Column& column);

// For a value that is assigned to the column. The result fails where it is a parameter that would
// be cut. Warns if one would be rounded.
Value GuardParameters(const Site& site,
                      const Value& value,
                      const Column& column,
                      const Warnings& warn);

// The smallest decimal type that holds all values of an integer or decimal type.
HiveType AsDecimal(const HiveType& type);

// Makes an integer literal a decimal of as many digits as it has. Other values are unchanged.
Value NarrowLiteral(const Value& value);

// The type in which CASE, COALESCE and UNION return values of both types.
std::optional<HiveType> CommonType(const HiveType& a, const HiveType& b);

// Casts all values to their common type.
std::vector<Value> Unify(const Site& site, std::vector<Value> values);
// Casts all values to the type in which Hive compares them.
std::vector<Value> UnifyForComparison(const Site& site, std::vector<Value> values);

// Fails unless the value is a boolean or NULL.
Value AsCondition(const Site& site, const Value& value);

// Has DuckDB try `pattern` on whole vectors before `call`, a kernel of `argument`. It must give the
// same value or NULL. It may be empty.
Value WithQuickWay(const std::string& pattern, const Value& argument, Value call);
// Such a pattern for round, bround or trunc.
std::string QuickRounding(std::string_view function, const HiveType& from, int32_t digits);

}  // namespace skep::sql
