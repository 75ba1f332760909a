#include "client/sql/extension/extension.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <duckdb/main/capi/capi_internal_table.hpp>
#include <duckdb/main/config.hpp>
#include <duckdb/main/connection.hpp>
#include <duckdb/optimizer/join_order/relation_statistics_helper.hpp>
#include <duckdb/optimizer/optimizer_extension.hpp>
#include <duckdb/planner/binder.hpp>
#include <duckdb/planner/expression/bound_cast_expression.hpp>
#include <duckdb/planner/expression/bound_columnref_expression.hpp>
#include <duckdb/planner/planner_extension.hpp>

#include "client/sql/extension/optimizer.h"

namespace skep::sql {
namespace {

duckdb::Vector& VectorOf(duckdb_vector vector) {
  return *reinterpret_cast<duckdb::Vector*>(vector);
}

class ReusableDictionary final : public SharedDictionary {
 public:
  explicit ReusableDictionary(idx_t entries)
      : buffer_(duckdb::DictionaryVector::CreateReusableDictionary(duckdb::LogicalTypeId::VARCHAR,
                                                                   entries)) {}

  duckdb_vector entries() override { return reinterpret_cast<duckdb_vector>(&buffer_->data); }
  sel_t* Attach(duckdb_vector vector, idx_t count) override {
    duckdb::SelectionVector indexes(count);
    VectorOf(vector).Dictionary(buffer_, indexes);
    return indexes.data();
  }

 private:
  const duckdb::buffer_ptr<duckdb::VectorChildBuffer> buffer_;
};

std::unique_ptr<SharedDictionary> NewDictionary(idx_t entries) {
  return std::make_unique<ReusableDictionary>(entries);
}

void KeepAlive(duckdb_vector vector, std::shared_ptr<const void> owner) {
  struct Holder final : duckdb::VectorBuffer {
    Holder() : VectorBuffer(duckdb::VectorBufferType::OPAQUE_BUFFER) {}
    std::shared_ptr<const void> owner;
  };
  auto holder = duckdb::make_buffer<Holder>();
  holder->owner = std::move(owner);
  duckdb::StringVector::AddBuffer(VectorOf(vector), std::move(holder));
}

// The filters stay in the plan. DuckDB assumes one selectivity for any filter, so the scan claims
// the number of rows that gives the right product. The root damps the estimate, because one that
// is too low costs more than one that is too high.
void NoteFilters(duckdb::ClientContext& /*context*/,
                 duckdb::LogicalGet& get,
                 duckdb::FunctionData* data,
                 Expressions& filters) {
  if (filters.empty()) return;
  const double rows = static_cast<double>(ScanOf(get)->EstimateRows()) *
                      std::sqrt(EstimateSelectivity(get, filters));
  data->Cast<duckdb::CTableBindData>().stats->estimated_cardinality = static_cast<idx_t>(
      std::max(rows, 1.0) / duckdb::RelationStatisticsHelper::DEFAULT_SELECTIVITY);
}

duckdb::unique_ptr<duckdb::BaseStatistics> StatisticsOf(duckdb::ClientContext& /*context*/,
                                                        const duckdb::FunctionData* data,
                                                        duckdb::column_t column) {
  auto& scan = *static_cast<PlannedScan*>(data->Cast<duckdb::CTableBindData>().bind_data);
  const ColumnEstimate estimate = scan.EstimateColumn(column);
  if (estimate.distinct == 0) return nullptr;
  const auto& type = *reinterpret_cast<duckdb::LogicalType*>(scan.TypeOf(column));
  auto statistics = duckdb::BaseStatistics::CreateUnknown(type);
  statistics.SetDistinctCount(estimate.distinct);
  return statistics.ToUnique();
}

// Runs before DuckDB turns correlated subqueries into joins.
void InspectStatement(duckdb::PlannerExtensionInput& input, duckdb::BoundStatement& statement) {
  PrepareSubqueries(input.binder, *statement.plan);
  ChoosePasses(input.context, *statement.plan);
}

void PreparePlan(duckdb::OptimizerExtensionInput& input, OperatorPtr& plan) {
  PinRandomValues(input.optimizer.binder, plan);
  FindNullSafeKeys(input.optimizer.rewriter, *plan);
  ChooseExpressionRules(input.optimizer.rewriter);
}

void FinishPlan(duckdb::OptimizerExtensionInput& input, OperatorPtr& plan) {
  BuildOnSmallTables(*plan);
  SplitLargeJoins(input.optimizer, plan);
  PushDownRanges(*plan);
  PushDownJoinKeys(*plan);
  PushDownCounts(*plan);
  WidenKeyRanges(*plan);
  ShareGroupingSets(input.optimizer.binder, *plan);
  BoundLargeAggregates(input.context, *plan);
}

void OptimizeScans(duckdb_connection connection, duckdb_table_function function) {
  auto& scan = *reinterpret_cast<duckdb::TableFunction*>(function);
  scan.pushdown_complex_filter = NoteFilters;
  scan.statistics = StatisticsOf;
  duckdb::OptimizerExtension extension;
  extension.pre_optimize_function = PreparePlan;
  extension.optimize_function = FinishPlan;
  duckdb::ClientContext& context = *reinterpret_cast<duckdb::Connection*>(connection)->context;
  duckdb::OptimizerExtension::Register(duckdb::DBConfig::GetConfig(context), extension);
  RegisterFunctions(*context.db);
  duckdb::PlannerExtension planner;
  planner.post_bind_function = InspectStatement;
  duckdb::PlannerExtension::Register(duckdb::DBConfig::GetConfig(context), planner);
}

}  // namespace

PlannedScan* ScanOf(duckdb::LogicalOperator& op) {
  if (op.type != duckdb::LogicalOperatorType::LOGICAL_GET) return nullptr;
  auto& get = op.Cast<duckdb::LogicalGet>();
  if (get.function.pushdown_complex_filter != NoteFilters) return nullptr;
  return static_cast<PlannedScan*>(get.bind_data->Cast<duckdb::CTableBindData>().bind_data);
}

std::optional<duckdb::ColumnBinding> ColumnOf(const duckdb::Expression& expression) {
  if (expression.GetExpressionClass() == duckdb::ExpressionClass::BOUND_COLUMN_REF)
    return expression.Cast<duckdb::BoundColumnRefExpression>().binding;
  if (expression.GetExpressionClass() != duckdb::ExpressionClass::BOUND_CAST) return std::nullopt;
  const duckdb::Expression& operand = *expression.Cast<duckdb::BoundCastExpression>().child;
  const duckdb::LogicalType &from = operand.return_type, &to = expression.return_type;
  const bool widens = from.IsSigned() && to.IsSigned() &&
                      GetTypeIdSize(from.InternalType()) <= GetTypeIdSize(to.InternalType());
  return widens ? ColumnOf(operand) : std::nullopt;
}

idx_t ScanColumn(const duckdb::LogicalGet& get, duckdb::ColumnBinding column) {
  return get.GetColumnIds()[column.column_index].GetPrimaryIndex();
}

}  // namespace skep::sql

[[gnu::visibility("default")]] const skep::sql::Extension* SkepDuckdbExtension() {
  static constexpr skep::sql::Extension kExtension{"v1.5.6",
                                                   skep::sql::OptimizeScans,
                                                   skep::sql::NewDictionary,
                                                   skep::sql::KeepAlive,
                                                   skep::sql::RunQuery};
  return &kExtension;
}
