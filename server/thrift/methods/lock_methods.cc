#include "server/thrift/methods/lock_methods.h"

#include <algorithm>
#include <map>
#include <set>

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::thrift {
namespace {

bool IsWrite(const hive::LockComponent& component) {
  return OperationOf(component.operationType) != v1::WRITE_OPERATION_UNSPECIFIED;
}

v1::LockKind KindOf(const hive::LockComponent& component) {
  switch (component.type) {
    case hive::LockType::SHARED_READ:
      // Trino's writers ask for this, which would not keep them out of an overwrite or a rebalance.
      return IsWrite(component) ? v1::LOCK_KIND_SHARED_WRITE : v1::LOCK_KIND_SHARED_READ;
    case hive::LockType::SHARED_WRITE:
      return v1::LOCK_KIND_SHARED_WRITE;
    case hive::LockType::EXCL_WRITE:
      return v1::LOCK_KIND_EXCL_WRITE;
    case hive::LockType::EXCLUSIVE:
      return v1::LOCK_KIND_EXCLUSIVE;
  }
  return v1::LOCK_KIND_UNSPECIFIED;
}

// Corrects what a component says about a table whose kind Hive's locks do not tell.
void FitToTable(const state::State& state,
                const hive::LockComponent& given,
                v1::LockComponent& component) {
  const v1::LockResource& resource = component.resource();
  if (resource.table().empty()) return;
  const TableRow* const table =
      state.catalog().FindTable(TableName{resource.database(), AsciiLower(resource.table())});
  if (table == nullptr) {
    if (given.operationType == hive::DataOperationType::SELECT &&
        resource.database() != "_dummy_database")
      return;
    // It is about to be created, which takes effect in one step anyway.
    component.mutable_resource()->clear_table();
    component.mutable_resource()->clear_partition();
    component.set_kind(v1::LOCK_KIND_SHARED_READ);
    component.clear_operation();
  } else if (!IsTransactional(table->kind)) {
    component.clear_operation();
  } else if (component.operation() == v1::WRITE_OPERATION_UPDATE &&
             (component.kind() == v1::LOCK_KIND_EXCLUSIVE || !HasRowIds(table->kind))) {
    component.set_operation(v1::WRITE_OPERATION_OVERWRITE);  // Hive's INSERT OVERWRITE
  }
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

void CheckIfGranted(Caller& caller, const hive::LockResponse& result) {
  if (result.state == hive::LockState::ACQUIRED && caller.reader() == Reader::kTrino)
    Check(caller.shared().read_guard.CheckGranted(LockId(result.lockid)));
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

void LockMethods::CheckLockedReads(const hive::LockRequest& given) {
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
  caller_.Call<v1::HeartbeatTransactionsResponse>(request);
  for (auto& [table, partitions] : reads) {
    caller_.CheckMayRead(table.database);
    // Hive locks the table beside the partitions that it reads.
    if (caller_.reader() == Reader::kHive && partitions.size() > 1) partitions.erase("");
    Check(caller_.shared().read_guard.CheckLock(
        TxnId(given.txnid), table, partitions, caller_.reader()));
  }
}

// isDynamicPartitionWrite is ignored, so that the whole table stays in the write set: Trino passes
// only new partitions to add_dynamic_partitions, not those that it updated.
void LockMethods::lock(hive::LockResponse& result, const hive::LockRequest& given) {
  caller_.UseTransaction(given.txnid);
  CheckLockedReads(given);
  v1::AcquireLocksRequest request;
  request.set_txn_id(given.txnid);
  request.set_user(given.user);
  request.set_host(given.hostname);
  request.set_agent(given.agentInfo);
  request.set_no_wait(given.zeroWaitReadEnabled && given.txnid > 0 &&
                      std::ranges::all_of(given.component, [](const hive::LockComponent& one) {
                        return one.type == hive::LockType::SHARED_READ;
                      }));
  for (const hive::LockComponent& from : given.component) {
    v1::LockComponent* const to = request.add_components();
    to->mutable_resource()->set_database(DatabaseName(from.dbname));
    to->mutable_resource()->set_table(from.tablename);
    to->mutable_resource()->set_partition(from.partitionname);
    to->set_kind(KindOf(from));
    to->set_operation(OperationOf(from.operationType));
  }
  v1::AcquireLocksResponse response;
  const absl::Status status =
      caller_.TryCall(request, &response, [&](const state::State& state, state::Now) {
        for (int i = 0; i < request.components_size(); ++i)
          FitToTable(state, given.component[i], *request.mutable_components(i));
      });
  // After any other exception Trino would ask again, and then show only that it is aborted.
  if (IsRefusal(status) && std::ranges::any_of(given.component, IsWrite) &&
      caller_.AbortAbandoned(given.txnid))
    Throw<hive::TxnAbortedException>(MessageWithReason(status));
  Check(status);
  result.lockid = response.lock_id();
  SetLockState(response, &result);
  if (std::ranges::count(given.component,
                         hive::DataOperationType::SELECT,
                         &hive::LockComponent::operationType) > 0)
    CheckIfGranted(caller_, result);
  if (std::ranges::count(given.component, hive::LockType::EXCLUSIVE, &hive::LockComponent::type) ==
      0)
    return;
  // It fails only if the store does, and then alter_table waits for the lock instead.
  caller_
      .Run([&](state::State& state, state::Now, state::Unit&) {
        caller_.shared().client_locks.Add(state, LockId(result.lockid));
        return absl::OkStatus();
      })
      .IgnoreError();
}

void LockMethods::check_lock(hive::LockResponse& result, const hive::CheckLockRequest& given) {
  v1::CheckLockRequest request;
  request.set_lock_id(given.lockid);
  result.lockid = given.lockid;
  SetLockState(caller_.Call<v1::CheckLockResponse>(request), &result);
  CheckIfGranted(caller_, result);
  // Trino calls this in a loop without a pause.
  if (result.state == hive::LockState::WAITING) caller_.Pause();
}

void LockMethods::unlock(const hive::UnlockRequest& given) {
  v1::ReleaseLockRequest request;
  request.set_lock_id(given.lockid);
  TxnId given_up;  // by a writer that has waited too long
  caller_.Call<v1::ReleaseLockResponse>(request, [&](const state::State& state, state::Now) {
    for (const LockRow& row : state.Locks({.waiting_only = true,
                                           .after = LockId(std::max<int64_t>(given.lockid, 1) - 1),
                                           .limit = 1})) {
      if (row.lock.value() == given.lockid && row.op) given_up = row.txn;
    }
  });
  caller_.AbortAbandoned(given_up.value());
}

}  // namespace skep::thrift
