// What the filters directly above a scan say about its rows.

#include <algorithm>
#include <map>

#include <duckdb/planner/expression/bound_between_expression.hpp>
#include <duckdb/planner/expression/bound_comparison_expression.hpp>
#include <duckdb/planner/expression/bound_conjunction_expression.hpp>
#include <duckdb/planner/expression/bound_constant_expression.hpp>
#include <duckdb/planner/expression/bound_operator_expression.hpp>

#include "client/sql/extension/optimizer.h"
#include "storage/base/saturate.h"

namespace skep::sql {
namespace {

using duckdb::Expression;
using duckdb::ExpressionClass;
using duckdb::ExpressionType;
using duckdb::LogicalGet;

// By column of the scan.
using Ranges = std::map<idx_t, KeyRange>;

std::optional<__int128> IntegerConstant(const Expression& expression) {
  if (expression.GetExpressionClass() != ExpressionClass::BOUND_CONSTANT) return std::nullopt;
  const duckdb::Value& value = expression.Cast<duckdb::BoundConstantExpression>().value;
  if (value.IsNull() || !TypeIsIntegral(value.type().InternalType())) return std::nullopt;
  const duckdb::hugeint_t integer = duckdb::IntegralValue::Get(value);
  return __int128{integer.upper} << 64 | integer.lower;
}

// Returns false unless `left comparison right` compares a column with an integer.
bool AddBound(const LogicalGet& get,
              const Expression& left,
              ExpressionType comparison,
              const Expression& right,
              Ranges& ranges) {
  const std::optional<duckdb::ColumnBinding> column = ColumnOf(left);
  const std::optional<__int128> value = IntegerConstant(right);
  if (!column || !value || left.return_type != right.return_type) return false;
  const bool less = comparison == ExpressionType::COMPARE_LESSTHAN;
  const bool greater = comparison == ExpressionType::COMPARE_GREATERTHAN;
  const bool equal = comparison == ExpressionType::COMPARE_EQUAL;
  const bool upper = equal || less || comparison == ExpressionType::COMPARE_LESSTHANOREQUALTO;
  const bool lower = equal || greater || comparison == ExpressionType::COMPARE_GREATERTHANOREQUALTO;
  if (!upper && !lower) return false;
  KeyRange& range = ranges[ScanColumn(get, *column)];
  if (upper) range.high = std::min(range.high, SaturateToInt64(*value - (less ? 1 : 0)));
  if (lower) range.low = std::max(range.low, SaturateToInt64(*value + (greater ? 1 : 0)));
  return true;
}

// Returns whether `ranges` now say all that `filter` does.
bool AddRange(const LogicalGet& get, const Expression& filter, Ranges& ranges) {
  if (filter.GetExpressionClass() == ExpressionClass::BOUND_COMPARISON) {
    const auto& both = filter.Cast<duckdb::BoundComparisonExpression>();
    const ExpressionType type = both.GetExpressionType();
    return AddBound(get, *both.left, type, *both.right, ranges) ||
           AddBound(get, *both.right, FlipComparisonExpression(type), *both.left, ranges);
  }
  if (filter.GetExpressionClass() != ExpressionClass::BOUND_BETWEEN) return false;
  const auto& between = filter.Cast<duckdb::BoundBetweenExpression>();
  return AddBound(get, *between.input, between.LowerComparisonType(), *between.lower, ranges) &&
         AddBound(get, *between.input, between.UpperComparisonType(), *between.upper, ranges);
}

constexpr double kUnknownSelectivity = 0.2;
constexpr double kEqualitySelectivity = 0.1;

double SelectivityOfValue(const ColumnEstimate& column) {
  return column.distinct > 0 ? 1 / static_cast<double>(column.distinct) : kEqualitySelectivity;
}

double SelectivityOfEquality(LogicalGet& get, const Expression& operand) {
  const std::optional<duckdb::ColumnBinding> column = ColumnOf(operand);
  return column ? SelectivityOfValue(ScanOf(get)->EstimateColumn(ScanColumn(get, *column)))
                : kEqualitySelectivity;
}

double SelectivityOfRanges(LogicalGet& get, const Ranges& ranges) {
  const auto width = [](int64_t low, int64_t high) {
    return std::max(static_cast<double>(__int128{high} - low + 1), 1.0);
  };
  double selectivity = 1;
  for (const auto& [number, range] : ranges) {
    const ColumnEstimate column = ScanOf(get)->EstimateColumn(number);
    if (range.low == range.high) {
      selectivity *= SelectivityOfValue(column);
    } else if (const std::optional<KeyRange>& all = column.range) {
      selectivity *= width(std::max(range.low, all->low), std::min(range.high, all->high)) /
                     width(all->low, all->high);
    } else {
      selectivity *= kUnknownSelectivity;
    }
  }
  return selectivity;
}

double SelectivityOf(LogicalGet& get, const Expression& filter) {
  if (Ranges ranges; AddRange(get, filter, ranges)) return SelectivityOfRanges(get, ranges);
  switch (filter.GetExpressionType()) {
    case ExpressionType::CONJUNCTION_AND:
      return EstimateSelectivity(get, filter.Cast<duckdb::BoundConjunctionExpression>().children);
    case ExpressionType::CONJUNCTION_OR: {
      double failing = 1;
      for (const auto& child : filter.Cast<duckdb::BoundConjunctionExpression>().children)
        failing *= 1 - SelectivityOf(get, *child);
      return 1 - failing;
    }
    case ExpressionType::COMPARE_EQUAL:
      return SelectivityOfEquality(get, *filter.Cast<duckdb::BoundComparisonExpression>().left);
    case ExpressionType::COMPARE_IN: {
      const Expressions& operands = filter.Cast<duckdb::BoundOperatorExpression>().children;
      return std::min(
          static_cast<double>(operands.size() - 1) * SelectivityOfEquality(get, *operands[0]), 0.5);
    }
    case ExpressionType::COMPARE_NOTEQUAL:
    case ExpressionType::COMPARE_NOT_IN:
    case ExpressionType::OPERATOR_IS_NOT_NULL:
    case ExpressionType::OPERATOR_NOT:
      return 1 - kEqualitySelectivity;
    default:
      return kUnknownSelectivity;
  }
}

}  // namespace

double EstimateSelectivity(LogicalGet& get, const Expressions& filters) {
  Ranges ranges;
  double selectivity = 1;
  for (const auto& filter : filters) {
    if (!AddRange(get, *filter, ranges)) selectivity *= SelectivityOf(get, *filter);
  }
  return selectivity * SelectivityOfRanges(get, ranges);
}

void PushDownRanges(duckdb::LogicalOperator& plan) {
  for (const auto& child : plan.children) PushDownRanges(*child);
  if (plan.type != duckdb::LogicalOperatorType::LOGICAL_FILTER) return;
  PlannedScan* const scan = ScanOf(*plan.children[0]);
  if (scan == nullptr) return;
  // The joins are in order, so EXPLAIN can have the scan's true size again.
  plan.children[0]->SetEstimatedCardinality(scan->EstimateRows());
  Ranges ranges;
  for (const auto& filter : plan.expressions)
    AddRange(plan.children[0]->Cast<LogicalGet>(), *filter, ranges);
  for (const auto& [column, range] : ranges) scan->RestrictToRange(column, range);
}

}  // namespace skep::sql
