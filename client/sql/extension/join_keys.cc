// A hash join evaluates its keys for all rows of its right side before the first row of its left
// side is read. A function around each key passes the values to the scans on the left.
//
// DuckDB's own join filters are not used. They have no set for most joins, and they pass through
// LIMIT, which changes results.

#include <algorithm>
#include <type_traits>
#include <utility>
#include <vector>

#include <duckdb/planner/expression/bound_function_expression.hpp>
#include <duckdb/planner/operator/logical_comparison_join.hpp>
#include <duckdb/planner/operator/logical_set_operation.hpp>

#include "client/sql/extension/optimizer.h"
#include "storage/base/saturate.h"

namespace skep::sql {
namespace {

using duckdb::JoinType;
using duckdb::LogicalOperator;
using duckdb::LogicalOperatorType;

struct KeyReceivers final : duckdb::FunctionData {
  std::vector<std::shared_ptr<KeySink>> sinks;
  bool nulls_match = false;

  duckdb::unique_ptr<FunctionData> Copy() const override {
    return duckdb::make_uniq<KeyReceivers>(*this);
  }
  bool Equals(const FunctionData& other) const override { return this == &other; }
};

template <class T>
void PassKeys(duckdb::DataChunk& input, duckdb::ExpressionState& state, duckdb::Vector& result) {
  const auto& receivers =
      state.expr.Cast<duckdb::BoundFunctionExpression>().bind_info->Cast<KeyReceivers>();
  duckdb::UnifiedVectorFormat keys;
  input.data[0].ToUnifiedFormat(input.size(), keys);
  const T* const values = duckdb::UnifiedVectorFormat::GetData<T>(keys);
  std::vector<int64_t> integers;
  std::vector<std::string_view> strings;
  bool null = false;
  for (idx_t row = 0; row < input.size(); ++row) {
    const idx_t at = keys.sel->get_index(row);
    if (!keys.validity.RowIsValid(at)) {
      null = receivers.nulls_match;
    } else if constexpr (std::is_same_v<T, duckdb::string_t>) {
      strings.emplace_back(values[at].GetData(), values[at].GetSize());
    } else if constexpr (std::is_same_v<T, duckdb::hugeint_t>) {
      integers.push_back(SaturateToInt64(__int128{values[at].upper} << 64 | values[at].lower));
    } else {
      integers.push_back(values[at]);
    }
  }
  for (const auto& sink : receivers.sinks) sink->Add(integers, strings, null);
  result.Reference(input.data[0]);
}

// Null for a type whose keys are not passed on.
duckdb::scalar_function_t KeyFunction(const duckdb::LogicalType& type) {
  switch (type.InternalType()) {
    case duckdb::PhysicalType::INT8:
      return PassKeys<int8_t>;
    case duckdb::PhysicalType::INT16:
      return PassKeys<int16_t>;
    case duckdb::PhysicalType::INT32:
      return PassKeys<int32_t>;
    case duckdb::PhysicalType::INT64:
      return PassKeys<int64_t>;
    case duckdb::PhysicalType::INT128:
      return PassKeys<duckdb::hugeint_t>;
    case duckdb::PhysicalType::VARCHAR:
      return PassKeys<duckdb::string_t>;
    default:
      return nullptr;
  }
}

bool IgnoresUnmatchedLeftRows(JoinType type) {
  return type == JoinType::INNER || type == JoinType::SEMI || type == JoinType::RIGHT ||
         type == JoinType::RIGHT_SEMI || type == JoinType::RIGHT_ANTI;
}

// Whether each row of the first child passes through `op` at once, whatever the others are.
bool StreamsFirstChild(LogicalOperator& op) {
  if (op.type != LogicalOperatorType::LOGICAL_COMPARISON_JOIN) {
    return op.type == LogicalOperatorType::LOGICAL_FILTER ||
           op.type == LogicalOperatorType::LOGICAL_CROSS_PRODUCT;
  }
  const auto& join = op.Cast<duckdb::LogicalComparisonJoin>();
  return std::ranges::any_of(join.conditions, IsEquality) && !PropagatesBuildSide(join.join_type);
}

// A column of the first child that has the value of `column` in each row of `op`, or `column`.
duckdb::ColumnBinding EqualProbeColumn(LogicalOperator& op, duckdb::ColumnBinding column) {
  if (op.type != LogicalOperatorType::LOGICAL_COMPARISON_JOIN) return column;
  const auto& join = op.Cast<duckdb::LogicalComparisonJoin>();
  for (const duckdb::JoinCondition& keys : join.conditions) {
    if (join.join_type == JoinType::INNER && IsEquality(keys) && ColumnOf(*keys.right) == column &&
        keys.left->return_type == keys.right->return_type)
      return ColumnOf(*keys.left).value_or(column);
  }
  return column;
}

// Follows `column` down to its scans, but only within the join's pipeline: any other might start
// before the keys are complete.
void FindReceivers(LogicalOperator& op,
                   duckdb::ColumnBinding column,
                   idx_t keys,
                   KeyReceivers& receivers) {
  if (StreamsFirstChild(op))
    return FindReceivers(*op.children[0], EqualProbeColumn(op, column), keys, receivers);
  if (std::ranges::count(op.GetTableIndex(), column.table_index) == 0) return;
  if (PlannedScan* const scan = ScanOf(op)) {
    if (std::cmp_greater(keys, scan->EstimateRows())) return;
    if (auto sink = scan->RestrictToKeys(ScanColumn(op.Cast<duckdb::LogicalGet>(), column)))
      receivers.sinks.push_back(std::move(sink));
  } else if (op.type == LogicalOperatorType::LOGICAL_PROJECTION) {
    if (const auto source = ColumnOf(*op.expressions[column.column_index]))
      FindReceivers(*op.children[0], *source, keys, receivers);
  } else if (op.type == LogicalOperatorType::LOGICAL_UNION &&
             op.Cast<duckdb::LogicalSetOperation>().setop_all) {
    for (const auto& child : op.children)
      FindReceivers(*child, child->GetColumnBindings()[column.column_index], keys, receivers);
  }
}

void PushDownKey(duckdb::LogicalComparisonJoin& join, duckdb::JoinCondition& condition) {
  const duckdb::LogicalType type = condition.right->return_type;
  const std::optional<duckdb::ColumnBinding> column = ColumnOf(*condition.left);
  if (!IsEquality(condition) || !column || condition.left->return_type != type ||
      !KeyFunction(type))
    return;
  auto receivers = duckdb::make_uniq<KeyReceivers>();
  receivers->nulls_match = condition.comparison != duckdb::ExpressionType::COMPARE_EQUAL;
  FindReceivers(*join.children[0], *column, join.children[1]->estimated_cardinality, *receivers);
  if (receivers->sinks.empty()) return;
  duckdb::ScalarFunction function("passed_to_scan", {type}, type, KeyFunction(type));
  function.SetStability(duckdb::FunctionStability::VOLATILE);
  Expressions key;
  key.push_back(std::move(condition.right));
  condition.right = duckdb::make_uniq<duckdb::BoundFunctionExpression>(
      type, std::move(function), std::move(key), std::move(receivers));
}

}  // namespace

bool IsEquality(const duckdb::JoinCondition& condition) {
  return condition.comparison == duckdb::ExpressionType::COMPARE_EQUAL ||
         condition.comparison == duckdb::ExpressionType::COMPARE_NOT_DISTINCT_FROM;
}

void PushDownJoinKeys(LogicalOperator& plan) {
  if (plan.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN) {
    auto& join = plan.Cast<duckdb::LogicalComparisonJoin>();
    if (IgnoresUnmatchedLeftRows(join.join_type))
      for (duckdb::JoinCondition& condition : join.conditions) PushDownKey(join, condition);
  }
  // Last, because EqualProbeColumn must see the keys below without their function.
  for (const auto& child : plan.children) PushDownJoinKeys(*child);
}

}  // namespace skep::sql
