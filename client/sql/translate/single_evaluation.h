#pragma once

// Many translations name an argument more than once. These functions keep DuckDB from computing it
// more than once where that could give different values, or make nested calls grow exponentially.

#include <cstddef>
#include <functional>
#include <vector>

#include "client/sql/translate/value.h"

namespace skep::sql {

// Whether the value calls rand() or uuid().
bool IsRandom(const Value& value);

// Whether the value is short, and the same each time that it is computed for a row.
bool CanRepeat(const Value& value);

// Translates a call. It may use no value that depends on a row, other than `arguments`.
using CallBody = std::function<Value(const std::vector<Value>& arguments)>;

// Computes the arguments first, and calls `body` with variables that hold them. Constants that can
// be repeated are passed as they are.
Value BindArguments(std::vector<Value> arguments, const CallBody& body);

// Calls `body`, which repeats the first `repeated` arguments, through BindArguments if necessary.
Value EvaluateOnce(const std::vector<Value>& arguments, size_t repeated, const CallBody& body);

}  // namespace skep::sql
