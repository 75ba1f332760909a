#include "server/thrift/methods/transaction_methods.h"

#include <algorithm>

#include <fmt/format.h>

#include "proto/hive/id_lists.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/snapshot_wire.h"
#include "server/state/hive/hive_clients.h"
#include "server/state/locations/locations.h"
#include "server/thrift/directories.h"
#include "server/thrift/methods/lock_methods.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::thrift {
namespace {

void RefuseReplication(const std::string& policy) {
  if (!policy.empty()) Unsupported("replicate transactions", "use the gRPC services");
}

v1::TransactionType TypeOf(hive::TxnType::type type) {
  if (type == hive::TxnType::READ_ONLY) return v1::TRANSACTION_TYPE_READ_ONLY;
  if (type == hive::TxnType::DEFAULT) return v1::TRANSACTION_TYPE_DEFAULT;
  if (type == hive::TxnType::MATER_VIEW_REBUILD)
    return v1::TRANSACTION_TYPE_MATERIALIZED_VIEW_REBUILD;
  Unsupported("open a transaction of type " + hive::to_string(type), "use DEFAULT or READ_ONLY");
}

void CheckNone(const google::protobuf::RepeatedField<int64_t>& ids,
               ErrorReason reason,
               std::string_view problem) {
  if (!ids.empty()) Check(MakeError(reason, fmt::format("{} {}", problem, ids[0])));
}

// Hive takes a write id for DDL too, under an exclusive lock that declares no operation.
bool OnlyAlters(const state::State& state, TxnId txn, const TableName& name) {
  const TableRow* const table = state.catalog().FindTable(name);
  return table != nullptr &&
         std::ranges::any_of(
             state.Locks({.txn = txn, .limit = INT64_MAX}), [&](const LockRow& lock) {
               return lock.table == table->id && lock.kind >= LockKind::kExclWrite && !lock.op;
             });
}

}  // namespace

void TransactionMethods::open_txns(hive::OpenTxnsResponse& result,
                                   const hive::OpenTxnRequest& given) {
  RefuseReplication(given.replPolicy);
  v1::OpenTransactionsRequest request;
  request.set_count(given.num_txns);
  request.set_type(TypeOf(given.txn_type));
  request.set_user(given.user);
  request.set_host(given.hostname);
  request.set_agent(given.agentInfo);
  const auto opened = caller_.Call<v1::OpenTransactionsResponse>(request);
  for (int i = 0; i < opened.count(); ++i) result.txn_ids.push_back(opened.first_txn_id() + i);
  caller_.NoteOpened(TxnId(opened.first_txn_id()), given.user);
}

// As in Hive, what conflicts is what the locks and add_dynamic_partitions announced. Those stay in
// the write set; declaring an insert keeps a write id alone from counting as an update.
void TransactionMethods::commit_txn(const hive::CommitTxnRequest& given) {
  RefuseReplication(given.replPolicy);
  if (given.__isset.keyValue || given.__isset.replLastIdInfo)
    Unsupported("set a property in a commit", "use the gRPC services");
  v1::CommitTransactionRequest request;
  request.set_txn_id(given.txnid);
  caller_.Call<v1::CommitTransactionResponse>(
      request, [&](const state::State& state, state::Now now) {
        const absl::StatusOr<state::TxnInfo> txn = state.GetTxn(TxnId(given.txnid), now);
        if (!txn.ok()) return;
        for (const TableName& table : txn->tables) {
          v1::TableWrites* const writes = request.add_write_set();
          wire::ToProto(table, writes->mutable_table());
          if (txn->locks.empty() || !OnlyAlters(state, txn->id, table))
            writes->add_writes()->set_operation(v1::WRITE_OPERATION_INSERT);
        }
      });
}

void TransactionMethods::abort_txn(const hive::AbortTxnRequest& given) {
  RefuseReplication(given.replPolicy);
  v1::AbortTransactionsRequest request;
  request.add_txn_ids(given.txnid);
  const auto response = caller_.Call<v1::AbortTransactionsResponse>(request);
  CheckNone(response.not_found(), ErrorReason::kNoSuchTxn, "there is no transaction");
  CheckNone(response.already_committed(), ErrorReason::kTxnAlreadyCommitted, "cannot abort");
}

void TransactionMethods::abort_txns(const hive::AbortTxnsRequest& given) {
  v1::AbortTransactionsRequest request;
  request.mutable_txn_ids()->Add(given.txn_ids.begin(), given.txn_ids.end());
  caller_.Call<v1::AbortTransactionsResponse>(request);
}

void TransactionMethods::heartbeat(const hive::HeartbeatRequest& given) {
  v1::HeartbeatTransactionsRequest request;
  if (given.txnid > 0) {
    request.add_txn_ids(given.txnid);
  } else if (given.lockid > 0) {
    request.add_lock_ids(given.lockid);
  }
  const auto response = caller_.Call<v1::HeartbeatTransactionsResponse>(request);
  CheckNone(response.not_found(), ErrorReason::kNoSuchTxn, "there is no transaction");
  CheckNone(response.committed(), ErrorReason::kTxnAlreadyCommitted, "cannot heartbeat");
  CheckNone(response.locks_not_found(), ErrorReason::kNoSuchLock, "there is no lock");
  if (!response.aborted().empty())
    Check(
        MakeError(ErrorReason::kTxnAborted, fmt::format("transaction {} is aborted", given.txnid)));
}

void TransactionMethods::heartbeat_txn_range(hive::HeartbeatTxnRangeResponse& result,
                                             const hive::HeartbeatTxnRangeRequest& given) {
  Check(wire::CheckId("min", given.min));
  Check(wire::CheckId("max", given.max));
  const int64_t count = given.max - given.min + 1;
  Check(wire::CheckCount("txns", count, 1, wire::kMaxIdsPerCall));
  v1::HeartbeatTransactionsRequest request;
  for (int64_t i = 0; i < count; ++i) request.add_txn_ids(given.min + i);
  const auto response = caller_.Call<v1::HeartbeatTransactionsResponse>(request);
  for (const auto& aborted : response.aborted()) result.aborted.insert(aborted.txn_id());
  result.nosuch.insert(response.not_found().begin(), response.not_found().end());
  result.nosuch.insert(response.committed().begin(), response.committed().end());
}

void TransactionMethods::get_open_txns(hive::GetOpenTxnsResponse& result) {
  const auto snapshot = caller_.Call<v1::GetSnapshotResponse>(v1::GetSnapshotRequest());
  result = Check(hive::ToThrift(Check(wire::FromProto(snapshot.txns()))));
}

// Hive also asks for a table that it is about to create, and gets an empty list.
WriteIdSnapshot TransactionMethods::WriteIdsOf(const TableName& name,
                                               const std::optional<ValidIds>& txns) {
  caller_.CheckMayRead(name.database);
  WriteIdSnapshot write_ids{.table = name};
  Check(caller_.Run([&](state::State& state, state::Now, state::Unit&) -> absl::Status {
    const TableRow* const table = state.catalog().FindTable(name);
    if (table == nullptr) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(state.files().CheckNotSuspended(table->id));
    SKEP_ASSIGN_OR_RETURN(
        write_ids,
        state.hive_clients().WriteIdsUnder(table->id, txns.value_or(ValidIds{.high = INT64_MAX})));
    return absl::OkStatus();
  }));
  return write_ids;
}

// The caller's transaction, opened earlier, pins every table and keeps their directories from
// being cleaned.
void TransactionMethods::get_valid_write_ids(hive::GetValidWriteIdsResponse& result,
                                             const hive::GetValidWriteIdsRequest& given) {
  if (given.__isset.writeId) Unsupported("list write ids as of a write id", "leave writeId unset");
  std::optional<ValidIds> txns;
  if (!given.validTxnList.empty()) txns = *Check(ParseTxnList(given.validTxnList)).ids;
  for (Text text : given.fullTableNames) {
    const WriteIdSnapshot write_ids = WriteIdsOf(Check(ParseTableName(text)), txns);
    if (!write_ids.table_id.is_none()) caller_.CheckReaderIsServed(write_ids.table);
    if (caller_.reader() == Reader::kTrino && !write_ids.table_id.is_none())
      Check(caller_.shared().read_guard.CheckWriteIds(write_ids));
    result.tblValidWriteIds.push_back(Check(hive::ToThrift(write_ids)));
  }
}

WriteId TransactionMethods::PlanTable(const TableName& name, TxnId txn) {
  const std::string location = VacantDirectory(
      caller_, DefaultDirectory(caller_, name, TableKind::kFullAcid), Vacancy::kNoDirectory);
  const PlannedTables::Plan plan = caller_.Read([&](const state::State& state) {
    return caller_.shared().planned_tables.Add(
        state, name, {txn, state.locations().FirstWriteIdAt(location), location});
  });
  if (plan.txn != txn)
    Throw<hive::MetaException>(fmt::format(
        "ALREADY_EXISTS: transaction {} is creating {}", plan.txn.value(), name.ToString()));
  return plan.write_id;
}

void TransactionMethods::allocate_table_write_ids(hive::AllocateTableWriteIdsResponse& result,
                                                  const hive::AllocateTableWriteIdsRequest& given) {
  RefuseReplication(given.replPolicy);
  if (given.reallocate) Unsupported("reallocate write ids", "open a new transaction");
  if (given.txnIds.size() == 1) caller_.UseTransaction(given.txnIds[0]);
  v1::AllocateWriteIdsRequest request;
  // For CREATE TABLE AS of an insert-only table, Hive 3 repeats the database in the table's name.
  const bool is_qualified = given.tableName.starts_with(given.dbName + ".");
  *request.mutable_table() =
      NameOf(given.dbName, given.tableName.substr(is_qualified ? given.dbName.size() + 1 : 0));
  request.mutable_txn_ids()->Add(given.txnIds.begin(), given.txnIds.end());
  v1::AllocateWriteIdsResponse response;
  const absl::Status status = caller_.TryCall(request, &response);
  if (ReasonOf(status) == ErrorReason::kNoSuchTable && given.txnIds.size() == 1 &&
      caller_.reader() == Reader::kHive) {
    const TableName name = Check(wire::FromProto(request.table(), "table"));
    auto* const promised = response.add_allocations();
    promised->set_txn_id(given.txnIds[0]);
    promised->set_write_id(PlanTable(name, TxnId(given.txnIds[0])).value());
  } else {
    if (IsRefusal(status) && given.txnIds.size() == 1)
      caller_.AbortAbandoned(given.txnIds[0],
                             wire::FromProto(request.table(), "table").value_or(TableName()));
    Check(status);
  }
  for (const auto& allocation : response.allocations()) {
    hive::TxnToWriteId& entry = result.txnToWriteIds.emplace_back();
    entry.txnId = allocation.txn_id();
    entry.writeId = allocation.write_id();
  }
}

void TransactionMethods::add_dynamic_partitions(const hive::AddDynamicPartitions& given) {
  v1::AddPartitionsRequest request;
  request.set_txn_id(given.txnid);
  *request.mutable_table() = NameOf(given.dbname, given.tablename);
  for (const std::string& partition : given.partitionnames) request.add_partitions(partition);
  request.set_operation(OperationOf(given.operationType));
  caller_.Call<v1::AddPartitionsResponse>(request);
}

// Hive asks after it has its locks, and starts again in a new transaction if the answer is higher
// than its own id.
int64_t TransactionMethods::get_latest_txnid_in_conflict(int64_t txn) {
  v1::GetTransactionRequest request;
  request.set_txn_id(txn);
  bool outdated = false;
  caller_.Call<v1::GetTransactionResponse>(request, [&](const state::State& state, state::Now) {
    outdated = state.hive_clients().IsOutdated(TxnId(txn));
  });
  return outdated ? txn + 1 : 0;
}

}  // namespace skep::thrift
