#pragma once

// Skep's changes to DuckDB's optimizer.

#include <optional>

#include <duckdb/optimizer/optimizer.hpp>
#include <duckdb/planner/joinside.hpp>
#include <duckdb/planner/operator/logical_get.hpp>

#include "client/sql/extension/extension.h"

namespace skep::sql {

using ExpressionPtr = duckdb::unique_ptr<duckdb::Expression>;
using Expressions = duckdb::vector<ExpressionPtr>;
using OperatorPtr = duckdb::unique_ptr<duckdb::LogicalOperator>;

// Extension::run_query.
std::optional<std::string> RunQuery(duckdb_connection handle,
                                    const std::string& sql,
                                    const ChunkReader& read);

// Adds hive_seconds, hive_round and their like, which translations call.
void RegisterFunctions(duckdb::DatabaseInstance& database);

// Must precede the step that turns correlated subqueries into joins.
void PrepareSubqueries(duckdb::Binder& binder, duckdb::LogicalOperator& plan);
// Turns off every pass that is not known to be right for `plan`, whose subqueries must still be
// correlated. The choice holds for the whole database, which has only one connection.
void ChoosePasses(duckdb::ClientContext& context, duckdb::LogicalOperator& plan);
// Whether pushing its filters down takes a bounded time.
bool CanAffordPushdown(duckdb::LogicalOperator& plan);
// Replaces DuckDB's rules for expressions with those that are known to be right.
void ChooseExpressionRules(duckdb::ExpressionRewriter& rewriter);
// Lets a hash join use the condition `a = b OR (a IS NULL AND b IS NULL)`.
void FindNullSafeKeys(duckdb::ExpressionRewriter& rewriter, duckdb::LogicalOperator& plan);
// Unlike Expression::IsVolatile, it is false for error(), which many translations call.
bool IsRandom(const duckdb::Expression& expression);
// Makes sure that each random value is computed once for each row, where the query has it.
void PinRandomValues(duckdb::Binder& binder, OperatorPtr& plan);

// Null unless `op` reads one of Skep's tables.
PlannedScan* ScanOf(duckdb::LogicalOperator& op);

// The column that `expression` is, perhaps widened to a larger integer.
std::optional<duckdb::ColumnBinding> ColumnOf(const duckdb::Expression& expression);
// The number that PlannedScan has for a column of `get`.
idx_t ScanColumn(const duckdb::LogicalGet& get, duckdb::ColumnBinding column);
// A join with such a condition is a hash join.
bool IsEquality(const duckdb::JoinCondition& condition);

// The share of a scan's rows that pass all of `filters`.
double EstimateSelectivity(duckdb::LogicalGet& get, const Expressions& filters);
// Builds the hash table of a join from a small table rather than from a join of uncertain size.
void BuildOnSmallTables(duckdb::LogicalOperator& plan);
// Tells each scan the ranges that the filter above it allows.
void PushDownRanges(duckdb::LogicalOperator& plan);
// Has each hash join give its keys to the scans that feed its probes.
void PushDownJoinKeys(duckdb::LogicalOperator& plan);
// Has a scan count the rows that only count(*) looks at.
void PushDownCounts(duckdb::LogicalOperator& plan);
// Lets joins on consecutive integers use an array.
void WidenKeyRanges(duckdb::LogicalOperator& plan);
// Computes the groups of ROLLUP and CUBE from the finest ones, instead of from the rows.
void ShareGroupingSets(duckdb::Binder& binder, duckdb::LogicalOperator& plan);

double QueryMemory(duckdb::ClientContext& context);
// An estimate for a table of all rows of `input`.
double HashTableBytes(duckdb::ClientContext& context, duckdb::LogicalOperator& input);
// Lets aggregates spill many times the memory. Must come last: no step sees past what it adds.
void BoundLargeAggregates(duckdb::ClientContext& context, duckdb::LogicalOperator& plan);
// A hash join that spills still needs memory for each of its partitions. This turns one that would
// run out into a union of joins, each over a share of the keys.
void SplitLargeJoins(duckdb::Optimizer& optimizer, OperatorPtr& plan);

}  // namespace skep::sql
