// Runs a query whose rows are read on the threads that compute them. DuckDB's own streaming would
// copy each row, and leave all reading to one thread.

#include <chrono>
#include <condition_variable>
#include <deque>
#include <exception>
#include <mutex>
#include <thread>
#include <utility>

#include <duckdb/common/vector_operations/vector_operations.hpp>
#include <duckdb/execution/operator/helper/physical_result_collector.hpp>
#include <duckdb/execution/physical_plan_generator.hpp>
#include <duckdb/main/connection.hpp>
#include <duckdb/main/prepared_statement_data.hpp>

#include "client/sql/extension/optimizer.h"

namespace skep::sql {
namespace {

// The deliveries that wait for the thread of the query, which is the one that makes the queue.
class DeliveryQueue {
 public:
  explicit DeliveryQueue(duckdb::ClientContext& context) : context_(context) {}

  // Thread-safe. Blocks while the queue is full.
  void Add(ChunkDelivery delivery) {
    std::unique_lock lock(mutex_);
    pending_.push_back(std::move(delivery));
    if (std::this_thread::get_id() == owner_) {
      lock.unlock();
      return DeliverIfMany();
    }
    // An interrupt, which an error in another thread causes too, notifies nobody.
    while (pending_.size() >= kCapacity && !context_.IsInterrupted())
      has_room_.wait_for(lock, std::chrono::milliseconds(10));
  }

  // A query that fails early, as for lack of memory, has then delivered nothing.
  void DeliverIfMany() { DeliverFrom(kCapacity / 2); }
  void DeliverAll() { DeliverFrom(1); }

  void RethrowIfThrown() const {
    if (thrown_) std::rethrow_exception(thrown_);
  }

 private:
  static constexpr size_t kCapacity = 32;

  void DeliverFrom(size_t least) {
    std::unique_lock lock(mutex_);
    if (pending_.size() < least) return;
    std::deque<ChunkDelivery> taken = std::exchange(pending_, {});
    lock.unlock();
    has_room_.notify_all();
    try {
      for (; !taken.empty() && !stopped_; taken.pop_front()) stopped_ = !taken.front()();
    } catch (...) {
      thrown_ = std::current_exception();
      stopped_ = true;
    }
    if (stopped_) context_.Interrupt();
  }

  duckdb::ClientContext& context_;
  const std::thread::id owner_ = std::this_thread::get_id();
  bool stopped_ = false;
  std::exception_ptr thrown_;
  std::mutex mutex_;  // guards `pending_`
  std::condition_variable has_room_;
  std::deque<ChunkDelivery> pending_;
};

class ReadingCollector final : public duckdb::PhysicalResultCollector {
 public:
  ReadingCollector(duckdb::ClientContext& context,
                   duckdb::PreparedStatementData& data,
                   const ChunkReader& read,
                   DeliveryQueue& queue)
      : PhysicalResultCollector(*data.physical_plan, data),
        context_(context),
        read_(read),
        queue_(queue),
        is_ordered_(duckdb::PhysicalPlanGenerator::PreserveInsertionOrder(context, plan)) {}

  bool ParallelSink() const override { return !is_ordered_; }
  bool SinkOrderDependent() const override { return true; }

  duckdb::SinkResultType Sink(duckdb::ExecutionContext& /*context*/,
                              duckdb::DataChunk& chunk,
                              duckdb::OperatorSinkInput& /*input*/) const override {
    duckdb::DataChunk flat;
    flat.InitializeEmpty(chunk.GetTypes());
    flat.Reference(chunk);
    for (duckdb::Vector& column : flat.data) {
      if (!column.GetType().IsNested()) continue;
      duckdb::Vector copy(column.GetType(), chunk.size());  // whose parts are flat too
      duckdb::VectorOperations::Copy(column, copy, chunk.size(), 0, 0);
      column.Reference(copy);
    }
    flat.Flatten();
    if (flat.size() > 0) queue_.Add(read_(reinterpret_cast<duckdb_data_chunk>(&flat)));
    return duckdb::SinkResultType::NEED_MORE_INPUT;
  }

  duckdb::unique_ptr<duckdb::QueryResult> GetResult(
      duckdb::GlobalSinkState& /*state*/) const override {
    return duckdb::make_uniq<duckdb::MaterializedQueryResult>(statement_type,
                                                              properties,
                                                              names,
                                                              CreateCollection(context_),
                                                              context_.GetClientProperties());
  }

 private:
  duckdb::ClientContext& context_;
  const ChunkReader& read_;
  DeliveryQueue& queue_;
  const bool is_ordered_;
};

// No task of the query is running on return.
std::optional<std::string> ExecuteTasks(duckdb::Connection& connection,
                                        const std::string& sql,
                                        DeliveryQueue& queue) {
  const auto pending = connection.PendingQuery(sql);
  while (!pending->HasError()) {
    const duckdb::PendingExecutionResult state = pending->ExecuteTask();
    if (duckdb::PendingQueryResult::IsExecutionFinished(state)) break;
    queue.DeliverIfMany();
    if (state != duckdb::PendingExecutionResult::RESULT_NOT_READY) std::this_thread::yield();
  }
  if (pending->HasError()) return pending->GetError();
  const auto result = pending->Execute();
  return result->HasError() ? std::optional(result->GetError()) : std::nullopt;
}

}  // namespace

std::optional<std::string> RunQuery(duckdb_connection handle,
                                    const std::string& sql,
                                    const ChunkReader& read) {
  auto& connection = *reinterpret_cast<duckdb::Connection*>(handle);
  DeliveryQueue queue(*connection.context);
  auto& make_collector = duckdb::ClientConfig::GetConfig(*connection.context).get_result_collector;
  make_collector = [&](duckdb::ClientContext& context, duckdb::PreparedStatementData& data) {
    return duckdb::make_uniq_base<duckdb::PhysicalOperator, ReadingCollector>(
        context, data, read, queue);
  };
  std::optional<std::string> error;
  try {
    error = ExecuteTasks(connection, sql, queue);
  } catch (const std::exception& thrown) {
    // It was thrown while DuckDB reported another error, and may have left tasks running.
    connection.Interrupt();
    connection.context->CancelTransaction();
    error = duckdb::ErrorData(thrown).Message();
  }
  make_collector = nullptr;
  if (!error) queue.DeliverAll();
  queue.RethrowIfThrown();
  return error;
}

}  // namespace skep::sql
