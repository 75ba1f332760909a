// DuckDB builds a hash table from the side that it expects to be smaller. Its estimate for a join
// can be far too low: a filter keeps a small share of a calendar, but a large share of the facts.

#include <algorithm>
#include <utility>

#include <duckdb/planner/operator/logical_comparison_join.hpp>

#include "client/sql/extension/optimizer.h"

namespace skep::sql {
namespace {

// The rows of the table that `op` filters or probes with, or 0.
idx_t StreamedRows(duckdb::LogicalOperator& op, bool through_joins) {
  using enum duckdb::LogicalOperatorType;
  if (op.type == LOGICAL_FILTER || op.type == LOGICAL_PROJECTION ||
      (through_joins && op.type == LOGICAL_COMPARISON_JOIN))
    return StreamedRows(*op.children[0], through_joins);
  PlannedScan* const scan = ScanOf(op);
  return scan == nullptr ? 0 : scan->EstimateRows();
}

// Whether the estimates are close, and the join on the build side could be much larger.
bool ShouldSwapSides(duckdb::LogicalComparisonJoin& join) {
  constexpr idx_t kMaxTableRows = 200'000;
  constexpr idx_t kMargin = 4;
  duckdb::LogicalOperator& built = *join.children[1];
  if (join.join_type != duckdb::JoinType::INNER || built.type != join.type ||
      !std::ranges::all_of(join.conditions, IsEquality))
    return false;
  const idx_t rows = StreamedRows(*join.children[0], /*through_joins=*/false);
  return rows > 0 && rows <= kMaxTableRows && rows / kMargin < built.estimated_cardinality &&
         rows * kMargin < StreamedRows(built, /*through_joins=*/true);
}

// The base class adjusts the projection maps of the operators above a swap.
class SideSwapper final : public duckdb::LogicalOperatorVisitor {
 public:
  void VisitOperator(duckdb::LogicalOperator& op) override {
    VisitOperatorChildren(op);
    if (op.type != duckdb::LogicalOperatorType::LOGICAL_COMPARISON_JOIN) return;
    auto& join = op.Cast<duckdb::LogicalComparisonJoin>();
    if (!ShouldSwapSides(join)) return;
    std::swap(join.children[0], join.children[1]);
    std::swap(join.left_projection_map, join.right_projection_map);
    for (duckdb::JoinCondition& condition : join.conditions)
      std::swap(condition.left, condition.right);
  }
};

}  // namespace

void BuildOnSmallTables(duckdb::LogicalOperator& plan) { SideSwapper().VisitOperator(plan); }

}  // namespace skep::sql
