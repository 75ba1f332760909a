#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>

#include <fmt/format.h>

#include "server/thrift/handler.h"
#include "storage/model/errors.h"

#include "proto/skep/v1/lock_service.pb.h"

namespace skep::thrift {
namespace {

// Below the 10 seconds after which Trino gives up on a call.
constexpr std::chrono::seconds kExclusiveLockTimeout{6};

v1::LockKind KindOf(const hive::LockComponent& component) {
  switch (component.type) {
    case hive::LockType::SHARED_READ:
      // Trino's writers ask for this, which would not keep them out of an overwrite or a rebalance.
      return OperationOf(component.operationType) == v1::WRITE_OPERATION_UNSPECIFIED
                 ? v1::LOCK_KIND_SHARED_READ
                 : v1::LOCK_KIND_SHARED_WRITE;
    case hive::LockType::SHARED_WRITE:
      return v1::LOCK_KIND_SHARED_WRITE;
    case hive::LockType::EXCL_WRITE:
      return v1::LOCK_KIND_EXCL_WRITE;
    case hive::LockType::EXCLUSIVE:
      return v1::LOCK_KIND_EXCLUSIVE;
  }
  return v1::LOCK_KIND_UNSPECIFIED;
}

template <class Response>
void SetLockState(const Response& response, hive::LockResponse* result) {
  if (response.state() == v1::LOCK_STATE_ABORTED)
    Check(MakeError(ErrorReason::kTxnAborted, response.reason()));
  result->state = response.state() == v1::LOCK_STATE_ACQUIRED  ? hive::LockState::ACQUIRED
                  : response.state() == v1::LOCK_STATE_WAITING ? hive::LockState::WAITING
                                                               : hive::LockState::NOT_ACQUIRED;
  if (!response.reason().empty()) result->__set_errorMessage(response.reason());
}

}  // namespace

v1::WriteOperation OperationOf(hive::DataOperationType::type type) {
  switch (type) {
    case hive::DataOperationType::INSERT:
      return v1::WRITE_OPERATION_INSERT;
    case hive::DataOperationType::UPDATE:
      return v1::WRITE_OPERATION_UPDATE;
    case hive::DataOperationType::DELETE:
      return v1::WRITE_OPERATION_DELETE;
    default:
      return v1::WRITE_OPERATION_UNSPECIFIED;
  }
}

void Handler::lock(hive::LockResponse& result, const hive::LockRequest& given) {
  CheckLockedReads(given);
  AcquireLocks(result, given);
  if (std::ranges::count(given.component, hive::LockType::EXCLUSIVE, &hive::LockComponent::type) ==
      0)
    return;
  // It fails only if the store does, and then alter_table waits for the lock instead.
  backend_
      .Run([&](state::State& state, state::Now, state::Unit&) {
        shared_.client_locks.Add(state, LockId(result.lockid));
        return absl::OkStatus();
      })
      .IgnoreError();
}

void Handler::CheckLockedReads(const hive::LockRequest& given) {
  std::map<TableName, std::set<std::string>> reads;
  for (const hive::LockComponent& component : given.component) {
    const auto table = MakeTableName(DatabaseName(component.dbname), component.tablename);
    if (table.ok() && component.type == hive::LockType::SHARED_READ &&
        component.operationType == hive::DataOperationType::SELECT)
      reads[*table].insert(component.partitionname);
  }
  if (reads.empty() || given.txnid <= 0) return;
  // The guard checks no roles, so first make sure that the transaction is the caller's.
  v1::HeartbeatTransactionsRequest request;
  request.add_txn_ids(given.txnid);
  Call<v1::HeartbeatTransactionsResponse>(request);
  for (const auto& [table, partitions] : reads)
    Check(shared_.read_guard.CheckLock(TxnId(given.txnid), table, partitions));
}

// isDynamicPartitionWrite is ignored, so that the whole table stays in the write set: Trino passes
// only new partitions to add_dynamic_partitions, not those that it updated.
void Handler::AcquireLocks(hive::LockResponse& result, const hive::LockRequest& given) {
  v1::AcquireLocksRequest request;
  request.set_txn_id(given.txnid);
  request.set_user(given.user);
  request.set_host(given.hostname);
  request.set_agent(given.agentInfo);
  for (const hive::LockComponent& from : given.component) {
    v1::LockComponent* const to = request.add_components();
    to->mutable_resource()->set_database(DatabaseName(from.dbname));
    to->mutable_resource()->set_table(from.tablename);
    to->mutable_resource()->set_partition(from.partitionname);
    to->set_kind(KindOf(from));
    to->set_operation(OperationOf(from.operationType));
  }
  const auto response = Call<v1::AcquireLocksResponse>(request);
  result.lockid = response.lock_id();
  SetLockState(response, &result);
}

void Handler::check_lock(hive::LockResponse& result, const hive::CheckLockRequest& given) {
  v1::CheckLockRequest request;
  request.set_lock_id(given.lockid);
  result.lockid = given.lockid;
  SetLockState(Call<v1::CheckLockResponse>(request), &result);
  // Trino calls this in a loop without a pause.
  if (result.state == hive::LockState::WAITING) Pause();
}

void Handler::unlock(const hive::UnlockRequest& given) {
  v1::ReleaseLockRequest request;
  request.set_lock_id(given.lockid);
  Call<v1::ReleaseLockResponse>(request);
}

void Handler::LockExclusively(int64_t txn, const v1::TableName& table) {
  hive::LockRequest request;
  request.txnid = txn;
  hive::LockComponent& component = request.component.emplace_back();
  component.type = hive::LockType::EXCLUSIVE;
  component.dbname = table.database();
  component.tablename = table.table();
  const auto deadline = environment_.clock.MonoNow() + kExclusiveLockTimeout;
  hive::LockResponse response;
  AcquireLocks(response, request);
  hive::CheckLockRequest check;
  check.lockid = response.lockid;
  while (response.state == hive::LockState::WAITING && environment_.clock.MonoNow() < deadline)
    check_lock(response, check);
  if (response.state == hive::LockState::ACQUIRED) return;
  Check(absl::DeadlineExceededError(fmt::format("{}.{} is in use ({}); try again later",
                                                table.database(),
                                                table.table(),
                                                response.errorMessage)));
}

}  // namespace skep::thrift
