// DuckDB joins through an array instead of a hash table if the keys are integers in a small range.
// It does not if they fill their range, as surrogate keys do, so the range is made one wider.

#include <limits>
#include <utility>

#include <duckdb/execution/operator/join/join_filter_pushdown.hpp>
#include <duckdb/planner/expression/bound_aggregate_expression.hpp>
#include <duckdb/planner/operator/logical_comparison_join.hpp>

#include "client/sql/extension/optimizer.h"

namespace skep::sql {
namespace {

struct ExactMaximum final : duckdb::FunctionData {
  duckdb::aggregate_finalize_t finalize = nullptr;

  duckdb::unique_ptr<FunctionData> Copy() const override {
    return duckdb::make_uniq<ExactMaximum>(*this);
  }
  bool Equals(const FunctionData& other) const override { return this == &other; }
};

template <class T>
void FinalizeOneHigher(duckdb::Vector& states,
                       duckdb::AggregateInputData& input,
                       duckdb::Vector& result,
                       idx_t count,
                       idx_t offset) {
  input.bind_data->Cast<ExactMaximum>().finalize(states, input, result, count, offset);
  const duckdb::Value maximum = result.GetValue(offset);
  if (!maximum.IsNull() && maximum.GetValue<T>() < std::numeric_limits<T>::max())
    result.SetValue(offset, duckdb::Value::CreateValue<T>(maximum.GetValue<T>() + 1));
}

}  // namespace

void WidenKeyRanges(duckdb::LogicalOperator& plan) {
  for (const auto& child : plan.children) WidenKeyRanges(*child);
  if (plan.type != duckdb::LogicalOperatorType::LOGICAL_COMPARISON_JOIN) return;
  const auto& range = plan.Cast<duckdb::LogicalComparisonJoin>().filter_pushdown;
  if (!range || !range->probe_info.empty()) return;
  auto& maximum = range->min_max_aggregates[1]->Cast<duckdb::BoundAggregateExpression>();
  const bool is_int = maximum.return_type.id() == duckdb::LogicalTypeId::INTEGER;
  if (!is_int && maximum.return_type.id() != duckdb::LogicalTypeId::BIGINT) return;
  auto exact = duckdb::make_uniq<ExactMaximum>();
  exact->finalize = std::exchange(maximum.function.finalize,
                                  is_int ? FinalizeOneHigher<int32_t> : FinalizeOneHigher<int64_t>);
  maximum.bind_info = std::move(exact);
}

}  // namespace skep::sql
