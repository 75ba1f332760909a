// DuckDB adds each row to a hash table for each grouping set. If one set has all keys, as in ROLLUP
// and CUBE, the rows are grouped only by that set, and the others merge the states of its groups.

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

#include <duckdb/function/scalar/generic_common.hpp>
#include <duckdb/planner/binder.hpp>
#include <duckdb/planner/column_binding_map.hpp>
#include <duckdb/planner/expression/bound_aggregate_expression.hpp>
#include <duckdb/planner/expression/bound_columnref_expression.hpp>
#include <duckdb/planner/expression_iterator.hpp>
#include <duckdb/planner/operator/logical_aggregate.hpp>

#include "client/sql/extension/optimizer.h"

namespace skep::sql {
namespace {

using duckdb::AggregateInputData;
using duckdb::BoundAggregateExpression;
using duckdb::Vector;
using Columns = duckdb::column_binding_set_t;

struct SplitFunction final : duckdb::FunctionData {
  explicit SplitFunction(duckdb::AggregateFunction function) : whole(std::move(function)) {}

  duckdb::unique_ptr<FunctionData> Copy() const override {
    return duckdb::make_uniq<SplitFunction>(whole);
  }
  bool Equals(const FunctionData& other) const override { return this == &other; }

  duckdb::AggregateFunction whole;
};

void MergeStates(
    Vector* inputs, AggregateInputData& data, idx_t /*columns*/, Vector& states, idx_t count) {
  const auto& whole = data.bind_data->Cast<SplitFunction>().whole;
  const idx_t size = whole.state_size(whole), words = (size + 7) / 8;
  inputs->Flatten(count);
  std::vector<uint64_t> aligned(words * count);
  Vector sources(duckdb::LogicalTypeId::POINTER, count);
  for (idx_t i = 0; i < count; ++i) {
    const duckdb::string_t& blob = duckdb::FlatVector::GetData<duckdb::string_t>(*inputs)[i];
    duckdb::FlatVector::GetData<duckdb::data_ptr_t>(sources)[i] =
        duckdb::data_ptr_cast(std::memcpy(&aligned[i * words], blob.GetData(), size));
  }
  states.Flatten(count);
  whole.combine(sources, states, data, count);
}

// avg() would take any bind data for a scale.
void Finalize(Vector& states, AggregateInputData& data, Vector& result, idx_t count, idx_t offset) {
  AggregateInputData unbound(nullptr, data.allocator);
  data.bind_data->Cast<SplitFunction>().whole.finalize(states, unbound, result, count, offset);
}

// Whether its state has no pointers, and its result does not depend on the order of the rows.
bool CanSplit(const ExpressionPtr& expression) {
  const auto& call = expression->Cast<BoundAggregateExpression>();
  const std::string& name = call.function.name;
  if (call.IsDistinct() || call.filter || call.order_bys || call.bind_info || call.function.bind)
    return false;
  return name == "count_star" || name == "count" ||
         ((name == "sum" || name == "avg" || name == "min" || name == "max") &&
          TypeIsIntegral(call.children[0]->return_type.InternalType()));
}

void AddColumns(const duckdb::Expression& value, Columns& columns) {
  duckdb::ExpressionIterator::VisitExpression<duckdb::BoundColumnRefExpression>(
      value, [&](const auto& column) { columns.insert(column.binding); });
}

// Estimates the most groups that `keys` make of the rows of `op`. Adds their sources to `keys`.
double MostGroups(duckdb::ClientContext& context, duckdb::LogicalOperator& op, Columns& keys) {
  const auto rows = static_cast<double>(op.EstimateCardinality(context));
  double groups = 1;
  for (const duckdb::ColumnBinding key : Columns(keys)) {
    if (std::ranges::count(op.GetTableIndex(), key.table_index) == 0) continue;
    if (op.type == duckdb::LogicalOperatorType::LOGICAL_PROJECTION) {
      AddColumns(*op.expressions[key.column_index], keys);
      continue;
    }
    PlannedScan* const scan = ScanOf(op);
    const int64_t values =
        scan ? scan->EstimateColumn(ScanColumn(op.Cast<duckdb::LogicalGet>(), key)).distinct : 0;
    groups *= values > 0 ? static_cast<double>(values) : rows;
  }
  for (const OperatorPtr& child : op.children) groups *= MostGroups(context, *child, keys);
  return std::min(groups, rows);
}

}  // namespace

void ShareGroupingSets(duckdb::Binder& binder, duckdb::LogicalOperator& plan) {
  for (const OperatorPtr& child : plan.children) ShareGroupingSets(binder, *child);
  if (plan.type != duckdb::LogicalAggregate::TYPE) return;
  auto& sets = plan.Cast<duckdb::LogicalAggregate>();
  const auto has_all_keys = [&](const auto& set) { return set.size() == sets.groups.size(); };
  if (sets.grouping_sets.size() < 3 || sets.groups.empty() ||
      std::ranges::none_of(sets.grouping_sets, has_all_keys) ||
      !std::ranges::all_of(sets.expressions, CanSplit))
    return;
  Columns columns;
  for (const ExpressionPtr& key : sets.groups) AddColumns(*key, columns);
  const idx_t rows = sets.children[0]->EstimateCardinality(binder.context);
  const auto groups = static_cast<idx_t>(MostGroups(binder.context, *sets.children[0], columns));
  if (groups > rows / 16) return;  // merging a group costs as much as adding many rows
  const idx_t keys = binder.GenerateTableIndex(), states = binder.GenerateTableIndex();
  auto finest = duckdb::make_uniq<duckdb::LogicalAggregate>(keys, states, Expressions());
  // Moves `value` to the end of `list`, and returns a reference to it.
  const auto add = [](ExpressionPtr value, idx_t table, Expressions& list) -> ExpressionPtr {
    list.push_back(std::move(value));
    return duckdb::make_uniq<duckdb::BoundColumnRefExpression>(
        list.back()->return_type, duckdb::ColumnBinding(table, list.size() - 1));
  };
  for (ExpressionPtr& key : sets.groups) key = add(std::move(key), keys, finest->groups);
  for (const ExpressionPtr& expression : sets.expressions) {
    auto& call = expression->Cast<BoundAggregateExpression>();
    auto part = duckdb::ExportAggregateFunction::Bind(
        duckdb::unique_ptr_cast<duckdb::Expression, BoundAggregateExpression>(call.Copy()));
    call.bind_info = duckdb::make_uniq<SplitFunction>(call.function);
    call.function.arguments = {part->return_type};
    call.function.update = MergeStates;
    call.function.simple_update = nullptr;
    call.function.finalize = Finalize;
    call.children.clear();
    call.children.push_back(add(std::move(part), states, finest->expressions));
  }
  finest->SetEstimatedCardinality(rows);
  finest->AddChild(std::move(sets.children[0]));
  sets.children[0] = std::move(finest);
}

}  // namespace skep::sql
