#include "server/access/method_rules.h"

#include <string>

#include <absl/container/flat_hash_map.h>

#include "proto/skep/v1/engine_service.pb.h"

namespace skep::access {
namespace {

MethodRule Audited(Role role) { return {.role = role, .audited = true}; }

template <class Request>
MethodRule Checked(Role role) {
  return {.role = role,
          .check =
              [](RequestCheck& check, google::protobuf::Message& request) {
                return check.Check(static_cast<Request&>(request));
              },
          .any_database = true};
}

template <class Request>
MethodRule AuditedAndChecked(Role role) {
  return {.role = role, .check = Checked<Request>(role).check, .audited = true};
}

MethodRule AnyReader() { return {.role = Role::kReader, .any_database = true}; }

}  // namespace

const MethodRule* FindMethodRule(const std::string& path) {
  using enum Role;
  static const auto* const rules = new absl::flat_hash_map<std::string, MethodRule>({
      {"/grpc.health.v1.Health/Check", {}},
      {"/grpc.health.v1.Health/Watch", {}},
      {"/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", {}},
      {"/skep.v1.AdminService/GetStatus", AnyReader()},
      {"/skep.v1.AdminService/CheckHealth", {kReader}},
      {"/skep.v1.AdminService/ExplainLock", AnyReader()},
      {"/skep.v1.AdminService/ExplainCleaner", {kReader}},
      {"/skep.v1.AdminService/ExplainCompaction", {kReader}},
      {"/skep.v1.AdminService/SeedTransactionIds", Audited(kOperator)},
      {"/skep.v1.AdminService/CreateBackup", Audited(kOperator)},
      {"/skep.v1.AdminService/FindActive", AnyReader()},
      {"/skep.v1.AdminService/HandOver", Audited(kOperator)},
      {"/skep.v1.AdminService/AcceptWarehouse", Audited(kOperator)},
      {"/skep.v1.AdminService/PlanMove", {kOperator}},
      {"/skep.v1.AdminService/MoveTable", Audited(kOperator)},
      {"/skep.v1.AdminService/GetSizes", {kReader}},
      {"/skep.v1.AdminService/TrimTrash", Audited(kOperator)},
      {"/skep.v1.AdminService/ListWorkers", {kOperator}},
      {"/skep.v1.AdminService/ListSettings", {kOperator}},
      {"/skep.v1.AdminService/ReloadSettings", Audited(kOperator)},
      {"/skep.v1.CompactionService/EnqueueCompaction", Audited(kWriter)},
      {"/skep.v1.CompactionService/GetCompaction", {kReader}},
      {"/skep.v1.CompactionService/ListCompactions", {kReader}},
      {"/skep.v1.CompactionService/ListCompactionNeeds", {kReader}},
      {"/skep.v1.CompactionService/CancelCompaction", Audited(kOperator)},
      {"/skep.v1.CompactionService/PlanCompaction", {kReader}},
      {"/skep.v1.EngineService/PlanScan", Checked<v1::PlanScanRequest>(kReader)},
      {"/skep.v1.EngineService/BeginWrite", Checked<v1::BeginWriteRequest>(kWriter)},
      {"/skep.v1.EngineService/FinishWrite", Checked<v1::FinishWriteRequest>(kWriter)},
      {"/skep.v1.EngineService/CheckColumns", Checked<v1::CheckColumnsRequest>(kWriter)},
      {"/skep.v1.EventService/WatchEvents", {kReader}},
      {"/skep.v1.LockService/AcquireLocks", Checked<v1::AcquireLocksRequest>(kReader)},
      {"/skep.v1.LockService/CheckLock", Checked<v1::CheckLockRequest>(kReader)},
      {"/skep.v1.LockService/WatchLock", AnyReader()},
      {"/skep.v1.LockService/ReleaseLock", Checked<v1::ReleaseLockRequest>(kReader)},
      {"/skep.v1.LockService/LockViewRebuild", Checked<v1::LockViewRebuildRequest>(kWriter)},
      {"/skep.v1.LockService/ListLocks", {kReader}},
      {"/skep.v1.SessionService/Session", AnyReader()},
      {"/skep.v1.SessionService/FenceSession", AnyReader()},
      {"/skep.v1.SessionService/BeginTransaction", Checked<v1::BeginTransactionRequest>(kReader)},
      {"/skep.v1.TableService/CreateTable", AuditedAndChecked<v1::CreateTableRequest>(kWriter)},
      {"/skep.v1.TableService/RegisterTable", Audited(kOperator)},
      {"/skep.v1.TableService/InspectTable", {kOperator}},
      {"/skep.v1.TableService/CheckPlaces", Checked<v1::CheckPlacesRequest>(kReader)},
      {"/skep.v1.TableService/GetTable", Checked<v1::GetTableRequest>(kReader)},
      {"/skep.v1.TableService/ListTables", {kReader}},
      {"/skep.v1.TableService/ListPartitions", Checked<v1::ListPartitionsRequest>(kReader)},
      {"/skep.v1.TableService/DropTable", AuditedAndChecked<v1::DropTableRequest>(kOperator)},
      {"/skep.v1.TableService/SetTableProperties", Audited(kWriter)},
      {"/skep.v1.TableService/UpdateTable", Audited(kWriter)},
      {"/skep.v1.TableService/SetPartitions", Audited(kWriter)},
      {"/skep.v1.TableService/GetAttachments", {kReader}},
      {"/skep.v1.TableService/AllocateWriteIds", Checked<v1::AllocateWriteIdsRequest>(kWriter)},
      {"/skep.v1.TableService/AdoptWriteIds", Audited(kOperator)},
      {"/skep.v1.TableService/GetValidWriteIds", Checked<v1::GetValidWriteIdsRequest>(kReader)},
      {"/skep.v1.TableService/GetTableChanges", Checked<v1::GetTableChangesRequest>(kReader)},
      {"/skep.v1.TableService/ListDirectories", {kReader}},
      {"/skep.v1.TableService/GetFiles", {kReader}},
      {"/skep.v1.TableService/CheckFiles", {kReader}},
      {"/skep.v1.TableService/AcceptFiles", Audited(kOperator)},
      {"/skep.v1.TableService/ListForeignWrites", {kReader}},
      {"/skep.v1.TableService/AdoptForeignWrites", Audited(kOperator)},
      {"/skep.v1.TableService/ListVersions", Checked<v1::ListVersionsRequest>(kReader)},
      {"/skep.v1.TableService/GetVersion", Checked<v1::GetVersionRequest>(kReader)},
      {"/skep.v1.TableService/GetVersionFiles", Checked<v1::GetVersionFilesRequest>(kReader)},
      {"/skep.v1.TableService/UndropTable", Audited(kOperator)},
      {"/skep.v1.TableService/EraseHistory", Audited(kOperator)},
      {"/skep.v1.TableService/CommitReplicas",
       {.role = kOperator,
        .check = Checked<v1::CommitReplicasRequest>(kOperator).check,
        .audited = true,
        .any_database = true}},
      {"/skep.v1.TableService/NoteReplication", AnyReader()},
      {"/skep.v1.TableService/NoteReplicaRound", {kOperator}},
      {"/skep.v1.TableService/CreateDatabase", Audited(kWriter)},
      {"/skep.v1.TableService/UpdateDatabase", Audited(kWriter)},
      {"/skep.v1.TableService/DropDatabase", Audited(kOperator)},
      {"/skep.v1.TableService/ListDatabases", AnyReader()},
      {"/skep.v1.TransactionService/OpenTransactions",
       Checked<v1::OpenTransactionsRequest>(kReader)},
      {"/skep.v1.TransactionService/GetTransaction", AnyReader()},
      {"/skep.v1.TransactionService/ListTransactions", {kReader}},
      {"/skep.v1.TransactionService/HeartbeatTransactions",
       Checked<v1::HeartbeatTransactionsRequest>(kReader)},
      {"/skep.v1.TransactionService/CommitTransaction",
       Checked<v1::CommitTransactionRequest>(kReader)},
      {"/skep.v1.TransactionService/AbortTransactions",
       Checked<v1::AbortTransactionsRequest>(kReader)},
      {"/skep.v1.TransactionService/AddPartitions", Checked<v1::AddPartitionsRequest>(kWriter)},
      {"/skep.v1.TransactionService/GetSnapshot", Checked<v1::GetSnapshotRequest>(kReader)},
      {"/skep.v1.WorkerService/ClaimCompaction", {kWorker}},
      {"/skep.v1.WorkerService/HeartbeatCompaction", {kWorker}},
      {"/skep.v1.WorkerService/PublishCompaction", {kWorker}},
      {"/skep.v1.WorkerService/FailCompaction", {kWorker}},
      {"/thrift/GetDelegationToken", AnyReader()},
      {"/thrift/ReadNotifications", {kReader}},
  });
  const auto found = rules->find(path);
  return found == rules->end() ? nullptr : &found->second;
}

}  // namespace skep::access
