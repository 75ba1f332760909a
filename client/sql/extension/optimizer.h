#pragma once

// Skep's additions to DuckDB's optimizer.

#include <optional>

#include <duckdb/optimizer/optimizer.hpp>
#include <duckdb/planner/joinside.hpp>
#include <duckdb/planner/operator/logical_get.hpp>

#include "client/sql/extension/extension.h"

namespace skep::sql {

using Expressions = duckdb::vector<duckdb::unique_ptr<duckdb::Expression>>;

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
// Tells each scan the ranges that the filter above it allows.
void PushDownRanges(duckdb::LogicalOperator& plan);
// Has each hash join give its keys to the scans that feed its probes.
void PushDownJoinKeys(duckdb::LogicalOperator& plan);
// Lets joins on consecutive integers use an array.
void WidenKeyRanges(duckdb::LogicalOperator& plan);

double QueryMemory(duckdb::ClientContext& context);
// An estimate for a table of all rows of `input`.
double HashTableBytes(duckdb::ClientContext& context, duckdb::LogicalOperator& input);
// Lets aggregates spill many times the memory. Must come last: no step sees past what it adds.
void BoundLargeAggregates(duckdb::ClientContext& context, duckdb::LogicalOperator& plan);
// A hash join that spills still needs memory for each of its partitions. This turns one that would
// run out into a union of joins, each over a share of the keys.
void SplitLargeJoins(duckdb::Optimizer& optimizer,
                     duckdb::unique_ptr<duckdb::LogicalOperator>& plan);

}  // namespace skep::sql
