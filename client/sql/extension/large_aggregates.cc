// Keeps an aggregate that spills within its memory.

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include <duckdb/common/radix_partitioning.hpp>
#include <duckdb/execution/expression_executor.hpp>
#include <duckdb/execution/physical_plan_generator.hpp>
#include <duckdb/main/client_context.hpp>
#include <duckdb/main/client_context_state.hpp>
#include <duckdb/planner/expression/bound_aggregate_expression.hpp>
#include <duckdb/planner/operator/logical_aggregate.hpp>
#include <duckdb/planner/operator/logical_distinct.hpp>
#include <duckdb/planner/operator/logical_extension_operator.hpp>
#include <duckdb/storage/buffer_manager.hpp>
#include <duckdb/storage/temporary_memory_manager.hpp>

#include "client/sql/extension/optimizer.h"

namespace skep::sql {
namespace {

// Collects rows in bins, by the bits of their keys' hash that choose an aggregate's partition.
class RowBins final : public duckdb::OperatorState {
 public:
  RowBins(duckdb::ClientContext& context, const Expressions& keys) : executor_(context, keys) {
    duckdb::vector<duckdb::LogicalType> types;
    for (const auto& key : keys) types.push_back(key->return_type);
    keys_.Initialize(context, types);
  }

  bool started() const { return bins_[0].rows.ColumnCount() > 0; }

  // Returns false after moving a full bin to `output`. It must then be given the same rows again.
  bool Add(duckdb::DataChunk& input, duckdb::DataChunk& output) {
    if (!std::exchange(sorted_, true)) Sort(input);
    for (Bin& bin : bins_) {
      if (bin.rows.size() + bin.arriving > STANDARD_VECTOR_SIZE) {
        Empty(bin, output);
        return false;
      }
      if (bin.arriving > 0)
        bin.rows.Append(input, /*resize=*/false, &bin.selection, std::exchange(bin.arriving, 0));
    }
    sorted_ = false;
    return true;
  }

  // Returns false if all bins are empty.
  bool Drain(duckdb::DataChunk& output) {
    Bin* const bin = std::ranges::find_if(bins_, [](Bin& one) { return one.rows.size() > 0; });
    if (bin != bins_.end()) Empty(*bin, output);
    return bin != bins_.end();
  }

 private:
  static constexpr idx_t kBits = 4;

  struct Bin {
    duckdb::DataChunk rows;
    duckdb::SelectionVector selection{STANDARD_VECTOR_SIZE};  // of the input
    idx_t arriving = 0;
  };

  void Sort(duckdb::DataChunk& input) {
    if (!started()) {
      for (Bin& bin : bins_) bin.rows.Initialize(executor_.GetContext(), input.GetTypes());
    }
    keys_.Reset();
    executor_.Execute(input, keys_);
    duckdb::Vector hashes(duckdb::LogicalType::HASH);
    keys_.Hash(hashes);
    hashes.Flatten(input.size());
    const auto* const values = duckdb::FlatVector::GetData<duckdb::hash_t>(hashes);
    for (idx_t row = 0; row < input.size(); ++row) {
      Bin& bin = bins_[(values[row] >> duckdb::RadixPartitioning::Shift(kBits)) % bins_.size()];
      bin.selection.set_index(bin.arriving++, row);
    }
  }

  void Empty(Bin& bin, duckdb::DataChunk& output) {
    output.Move(bin.rows);
    bin.rows.Initialize(executor_.GetContext(), output.GetTypes());
  }

  duckdb::ExpressionExecutor executor_;
  duckdb::DataChunk keys_;
  std::array<Bin, 1 << kBits> bins_;
  bool sorted_ = false;  // the bins have their selections of the current input
};

// For each chunk of strings, an aggregate keeps a record in each partition that the chunk touches,
// and those records never spill. Once the query spills, this makes chunks that touch few
// partitions.
class PhysicalCluster final : public duckdb::PhysicalOperator {
 public:
  PhysicalCluster(duckdb::PhysicalPlan& plan, PhysicalOperator& input, Expressions keys)
      : PhysicalOperator(plan,
                         duckdb::PhysicalOperatorType::EXTENSION,
                         input.types,
                         input.estimated_cardinality),
        keys_(std::move(keys)) {
    children.push_back(input);
  }

  std::string GetName() const override { return "CLUSTER_IF_SPILLING"; }
  bool ParallelOperator() const override { return true; }
  bool RequiresFinalExecute() const override { return true; }
  duckdb::unique_ptr<duckdb::OperatorState> GetOperatorState(
      duckdb::ExecutionContext& context) const override {
    return duckdb::make_uniq<RowBins>(context.client, keys_);
  }

  duckdb::OperatorResultType Execute(duckdb::ExecutionContext& context,
                                     duckdb::DataChunk& input,
                                     duckdb::DataChunk& output,
                                     duckdb::GlobalOperatorState& /*global*/,
                                     duckdb::OperatorState& state) const override {
    auto& bins = state.Cast<RowBins>();
    if (!bins.started() &&
        duckdb::BufferManager::GetBufferManager(context.client).GetUsedSwap() == 0) {
      output.Reference(input);
    } else if (!bins.Add(input, output)) {
      return duckdb::OperatorResultType::HAVE_MORE_OUTPUT;
    }
    return duckdb::OperatorResultType::NEED_MORE_INPUT;
  }
  duckdb::OperatorFinalizeResultType FinalExecute(duckdb::ExecutionContext& /*context*/,
                                                  duckdb::DataChunk& output,
                                                  duckdb::GlobalOperatorState& /*global*/,
                                                  duckdb::OperatorState& state) const override {
    return state.Cast<RowBins>().Drain(output)
               ? duckdb::OperatorFinalizeResultType::HAVE_MORE_OUTPUT
               : duckdb::OperatorFinalizeResultType::FINISHED;
  }

 private:
  const Expressions keys_;
};

struct LogicalCluster final : duckdb::LogicalExtensionOperator {
  using LogicalExtensionOperator::LogicalExtensionOperator;

  duckdb::vector<duckdb::ColumnBinding> GetColumnBindings() override {
    return children[0]->GetColumnBindings();
  }
  void ResolveTypes() override { types = children[0]->types; }
  duckdb::PhysicalOperator& CreatePlan(duckdb::ClientContext& /*context*/,
                                       duckdb::PhysicalPlanGenerator& planner) override {
    return planner.Make<PhysicalCluster>(planner.CreatePlan(*children[0]), std::move(expressions));
  }
};

// The keys of the operator's largest table of groups; none if it has no such table.
Expressions GroupKeys(const duckdb::LogicalOperator& op) {
  Expressions keys;
  const auto add = [&](const Expressions& more) {
    for (const auto& key : more) keys.push_back(key->Copy());
  };
  if (op.type == duckdb::LogicalDistinct::TYPE)
    add(op.Cast<duckdb::LogicalDistinct>().distinct_targets);
  if (op.type != duckdb::LogicalAggregate::TYPE) return keys;
  add(op.Cast<duckdb::LogicalAggregate>().groups);
  for (const auto& expression : op.expressions) {
    const auto& call = expression->Cast<duckdb::BoundAggregateExpression>();
    if (!call.IsDistinct()) continue;
    add(call.children);
    break;
  }
  return keys;
}

// Returns whether there is a large aggregate.
bool ClusterLargeInputs(duckdb::ClientContext& context, duckdb::LogicalOperator& op) {
  bool found = false;
  for (auto& child : op.children) found |= ClusterLargeInputs(context, *child);
  Expressions keys = GroupKeys(op);
  if (keys.empty() || HashTableBytes(context, *op.children[0]) < QueryMemory(context)) return found;
  if (std::ranges::none_of(keys, &duckdb::Expression::IsVolatile)) {
    auto cluster = duckdb::make_uniq<LogicalCluster>(std::move(keys));
    cluster->AddChild(std::move(op.children[0]));
    op.children[0] = std::move(cluster);
  }
  return true;
}

// An aggregate plans with nearly all of the memory, but looks at its size only every 175,000
// groups. No operator may plan with this part. It outlasts the query that prepares the statement.
struct Headroom final : duckdb::ClientContextState {
  duckdb::unique_ptr<duckdb::TemporaryMemoryState> reservation;
};

}  // namespace

void BoundLargeAggregates(duckdb::ClientContext& context, duckdb::LogicalOperator& plan) {
  constexpr double kMaxHeadroom = 256 << 20;
  auto& reservation = context.registered_state->GetOrCreate<Headroom>("skep.headroom")->reservation;
  reservation.reset();
  if (!ClusterLargeInputs(context, plan)) return;
  const auto bytes = static_cast<idx_t>(std::min(QueryMemory(context) / 4, kMaxHeadroom));
  reservation = duckdb::TemporaryMemoryManager::Get(context).Register(context);
  reservation->SetMinimumReservation(bytes);
  reservation->SetRemainingSizeAndUpdateReservation(context, bytes);
}

}  // namespace skep::sql
