#pragma once

// The limits on one statement, which bound the time, memory and stack that planning it takes.
// docs/limits.md lists them.

#include <cstddef>
#include <string_view>

namespace skep::sql {

inline constexpr size_t kMaxStatementBytes = 64 << 20;
inline constexpr std::string_view kTooLong =
    "the statement is longer than 64 MiB; split it, or use LOAD DATA";
inline constexpr size_t kMaxTokens = 5'000'000;
// Parentheses, calls, subqueries and joins inside each other, and operators in a row.
inline constexpr int kMaxNesting = 250;
// Of the syntax tree. `(a + b + c) * d * e` nests less deeply than its tree is high.
inline constexpr int kMaxHeight = 500;

// The translator checks the rest, with each use of a WITH name replaced by its query.
inline constexpr int kMaxExpandedHeight = 750;
// Operators and calls that depend on a row.
inline constexpr size_t kMaxOperators = 100'000;
inline constexpr std::string_view kTooManyOperators =
    "the statement has more than 100000 operators and calls; use IN, or join with a table";
// Queries and tables.
inline constexpr size_t kMaxSources = 20'000;
inline constexpr std::string_view kTooManySources =
    "the statement has more than 20000 subqueries and tables; store a part of it in a table";
// With the subqueries of expressions, INTERSECT and EXCEPT, which DuckDB plans as joins.
inline constexpr size_t kMaxJoins = 5'000;
// Inner joins and filters by IN (SELECT ...). Ordering n of them can take n^4 steps.
inline constexpr size_t kMaxInnerJoinsPerSelect = 150;
inline constexpr size_t kMaxColumns = 20'000;
// DuckDB plans each subquery of an expression as a further join.
inline constexpr size_t kMaxSubqueriesPerSelect = 500;
// EXISTS and correlated subqueries inside each other. Each level doubles DuckDB's planning time.
inline constexpr int kMaxDependentNesting = 16;
// What a subquery in the argument of an aggregate counts towards that.
inline constexpr int kAggregatedSubqueryLevels = 3;
// Arrays and maps inside each other whose elements are converted or inspected. Each takes a lambda,
// and DuckDB binds the body of a lambda twice.
inline constexpr int kMaxListNesting = 12;
// The fields and elements of one value's type, at all levels.
inline constexpr size_t kMaxTypeParts = 10'000;
inline constexpr size_t kMaxTranslatedBytes = 256 << 20;

}  // namespace skep::sql
