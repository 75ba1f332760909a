#pragma once

// Which method a request belongs to, for typed calls.

#include "proto/skep/v1/admin_service.pb.h"
#include "proto/skep/v1/compaction_service.pb.h"
#include "proto/skep/v1/lock_service.pb.h"
#include "proto/skep/v1/session_service.pb.h"
#include "proto/skep/v1/table_service.pb.h"
#include "proto/skep/v1/transaction_service.pb.h"

namespace skep::client {

template <class Request>
struct Rpc;

// NOLINTBEGIN(bugprone-macro-parentheses)
#define SKEP_RPC(service, method)                                       \
  template <>                                                           \
  struct Rpc<v1::method##Request> {                                     \
    using Response = v1::method##Response;                              \
    static constexpr char kMethod[] = "/skep.v1." #service "/" #method; \
  }
// NOLINTEND(bugprone-macro-parentheses)

SKEP_RPC(AdminService, AcceptWarehouse);
SKEP_RPC(AdminService, CheckHealth);
SKEP_RPC(AdminService, CreateBackup);
SKEP_RPC(AdminService, ExplainCleaner);
SKEP_RPC(AdminService, ExplainCompaction);
SKEP_RPC(AdminService, ExplainLock);
SKEP_RPC(AdminService, FindActive);
SKEP_RPC(AdminService, GetSizes);
SKEP_RPC(AdminService, GetStatus);
SKEP_RPC(AdminService, HandOver);
SKEP_RPC(AdminService, ListSettings);
SKEP_RPC(AdminService, ListWorkers);
SKEP_RPC(AdminService, MoveTable);
SKEP_RPC(AdminService, PlanMove);
SKEP_RPC(AdminService, ReloadSettings);
SKEP_RPC(AdminService, TrimTrash);
SKEP_RPC(CompactionService, CancelCompaction);
SKEP_RPC(CompactionService, EnqueueCompaction);
SKEP_RPC(CompactionService, GetCompaction);
SKEP_RPC(CompactionService, ListCompactionNeeds);
SKEP_RPC(CompactionService, ListCompactions);
SKEP_RPC(CompactionService, PlanCompaction);
SKEP_RPC(LockService, AcquireLocks);
SKEP_RPC(LockService, CheckLock);
SKEP_RPC(LockService, ListLocks);
SKEP_RPC(LockService, ReleaseLock);
SKEP_RPC(SessionService, BeginTransaction);  // over a stream only
SKEP_RPC(TableService, AcceptFiles);
SKEP_RPC(TableService, ListForeignWrites);
SKEP_RPC(TableService, AdoptForeignWrites);
SKEP_RPC(TableService, AllocateWriteIds);
SKEP_RPC(TableService, CheckFiles);
SKEP_RPC(TableService, CheckPlaces);
SKEP_RPC(TableService, CommitReplicas);
SKEP_RPC(TableService, NoteReplicaRound);
SKEP_RPC(TableService, NoteReplication);
SKEP_RPC(TableService, CreateDatabase);
SKEP_RPC(TableService, CreateTable);
SKEP_RPC(TableService, DropDatabase);
SKEP_RPC(TableService, DropTable);
SKEP_RPC(TableService, GetAttachments);
SKEP_RPC(TableService, GetFiles);
SKEP_RPC(TableService, ListVersions);
SKEP_RPC(TableService, GetVersion);
SKEP_RPC(TableService, GetVersionFiles);
SKEP_RPC(TableService, UndropTable);
SKEP_RPC(TableService, EraseHistory);
SKEP_RPC(TableService, GetTable);
SKEP_RPC(TableService, GetTableChanges);
SKEP_RPC(TableService, GetValidWriteIds);
SKEP_RPC(TableService, InspectTable);
SKEP_RPC(TableService, ListDatabases);
SKEP_RPC(TableService, ListDirectories);
SKEP_RPC(TableService, ListPartitions);
SKEP_RPC(TableService, ListTables);
SKEP_RPC(TableService, RegisterTable);
SKEP_RPC(TableService, SetPartitions);
SKEP_RPC(TableService, SetTableProperties);
SKEP_RPC(TableService, UpdateDatabase);
SKEP_RPC(TableService, UpdateTable);
SKEP_RPC(TransactionService, AbortTransactions);
SKEP_RPC(TransactionService, AddPartitions);
SKEP_RPC(TransactionService, CommitTransaction);
SKEP_RPC(TransactionService, GetSnapshot);
SKEP_RPC(TransactionService, GetTransaction);
SKEP_RPC(TransactionService, HeartbeatTransactions);
SKEP_RPC(TransactionService, ListTransactions);
SKEP_RPC(TransactionService, OpenTransactions);

#undef SKEP_RPC

template <class Request>
using ResponseTo = typename Rpc<Request>::Response;

}  // namespace skep::client
