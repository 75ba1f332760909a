#include <fmt/format.h>

#include "proto/hive/id_lists.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/snapshot_wire.h"
#include "server/thrift/handler.h"
#include "storage/model/errors.h"

#include "proto/skep/v1/compaction_service.pb.h"

namespace skep::thrift {
namespace {

void RefuseReplication(const std::string& policy) {
  if (!policy.empty()) Unsupported("replicate transactions", "use the gRPC services");
}

v1::TransactionType TypeOf(hive::TxnType::type type) {
  if (type == hive::TxnType::READ_ONLY) return v1::TRANSACTION_TYPE_READ_ONLY;
  if (type == hive::TxnType::DEFAULT) return v1::TRANSACTION_TYPE_DEFAULT;
  Unsupported("open a transaction of type " + hive::to_string(type), "use DEFAULT or READ_ONLY");
}

void CheckNone(const google::protobuf::RepeatedField<int64_t>& ids,
               ErrorReason reason,
               std::string_view problem) {
  if (!ids.empty()) Check(MakeError(reason, fmt::format("{} {}", problem, ids[0])));
}

}  // namespace

void Handler::open_txns(hive::OpenTxnsResponse& result, const hive::OpenTxnRequest& given) {
  RefuseReplication(given.replPolicy);
  v1::OpenTransactionsRequest request;
  request.set_count(given.num_txns);
  request.set_type(TypeOf(given.txn_type));
  request.set_user(given.user);
  request.set_host(given.hostname);
  request.set_agent(given.agentInfo);
  const auto opened = Call<v1::OpenTransactionsResponse>(request);
  for (int i = 0; i < opened.count(); ++i) result.txn_ids.push_back(opened.first_txn_id() + i);
}

// As in Hive, what conflicts is what the locks and add_dynamic_partitions announced. Those stay in
// the write set; declaring an insert keeps a write id alone from counting as an update.
void Handler::commit_txn(const hive::CommitTxnRequest& given) {
  RefuseReplication(given.replPolicy);
  if (given.__isset.keyValue) Unsupported("set a property in a commit", "use the gRPC services");
  v1::CommitTransactionRequest request;
  request.set_txn_id(given.txnid);
  Call<v1::CommitTransactionResponse>(request, [&](const state::State& state, state::Now now) {
    const absl::StatusOr<state::TxnInfo> txn = state.GetTxn(TxnId(given.txnid), now);
    if (!txn.ok()) return;
    for (const TableName& table : txn->tables) {
      v1::TableWrites* const writes = request.add_write_set();
      wire::ToProto(table, writes->mutable_table());
      writes->add_writes()->set_operation(v1::WRITE_OPERATION_INSERT);
    }
  });
}

void Handler::abort_txn(const hive::AbortTxnRequest& given) {
  RefuseReplication(given.replPolicy);
  v1::AbortTransactionsRequest request;
  request.add_txn_ids(given.txnid);
  const auto response = Call<v1::AbortTransactionsResponse>(request);
  CheckNone(response.not_found(), ErrorReason::kNoSuchTxn, "there is no transaction");
  CheckNone(response.already_committed(), ErrorReason::kTxnAlreadyCommitted, "cannot abort");
}

void Handler::abort_txns(const hive::AbortTxnsRequest& given) {
  v1::AbortTransactionsRequest request;
  request.mutable_txn_ids()->Add(given.txn_ids.begin(), given.txn_ids.end());
  Call<v1::AbortTransactionsResponse>(request);
}

void Handler::heartbeat(const hive::HeartbeatRequest& given) {
  v1::HeartbeatTransactionsRequest request;
  if (given.txnid > 0) {
    request.add_txn_ids(given.txnid);
  } else if (given.lockid > 0) {
    request.add_lock_ids(given.lockid);
  }
  const auto response = Call<v1::HeartbeatTransactionsResponse>(request);
  CheckNone(response.not_found(), ErrorReason::kNoSuchTxn, "there is no transaction");
  CheckNone(response.committed(), ErrorReason::kTxnAlreadyCommitted, "cannot heartbeat");
  CheckNone(response.locks_not_found(), ErrorReason::kNoSuchLock, "there is no lock");
  if (!response.aborted().empty())
    Check(
        MakeError(ErrorReason::kTxnAborted, fmt::format("transaction {} is aborted", given.txnid)));
}

void Handler::heartbeat_txn_range(hive::HeartbeatTxnRangeResponse& result,
                                  const hive::HeartbeatTxnRangeRequest& given) {
  Check(wire::CheckId("min", given.min));
  Check(wire::CheckId("max", given.max));
  const int64_t count = given.max - given.min + 1;
  Check(wire::CheckCount("txns", count, 1, wire::kMaxIdsPerCall));
  v1::HeartbeatTransactionsRequest request;
  for (int64_t i = 0; i < count; ++i) request.add_txn_ids(given.min + i);
  const auto response = Call<v1::HeartbeatTransactionsResponse>(request);
  for (const auto& aborted : response.aborted()) result.aborted.insert(aborted.txn_id());
  result.nosuch.insert(response.not_found().begin(), response.not_found().end());
  result.nosuch.insert(response.committed().begin(), response.committed().end());
}

void Handler::get_open_txns(hive::GetOpenTxnsResponse& result) {
  const auto snapshot = Call<v1::GetSnapshotResponse>(v1::GetSnapshotRequest());
  result = Check(hive::ToThrift(Check(wire::FromProto(snapshot.txns()))));
}

// The request does not name the caller's transaction, so the lists are those of this moment. That
// transaction, opened earlier, pins every table and keeps their directories from being cleaned.
void Handler::get_valid_write_ids(hive::GetValidWriteIdsResponse& result,
                                  const hive::GetValidWriteIdsRequest& given) {
  if (given.__isset.writeId) Unsupported("list write ids as of a write id", "leave writeId unset");
  v1::GetValidWriteIdsRequest request;
  request.set_names_all(true);
  request.set_checks_files(true);  // through the read guard
  for (const std::string& text : given.fullTableNames) {
    wire::ToProto(Check(ParseTableName(text)), request.add_tables());
  }
  InTransaction(v1::TRANSACTION_TYPE_READ_ONLY, [&](const v1::CommitTransactionRequest& commit) {
    request.set_txn_id(commit.txn_id());
    const auto response = Call<v1::GetValidWriteIdsResponse>(request);
    for (const v1::WriteIdList& list : response.lists()) {
      const WriteIdSnapshot write_ids = Check(wire::FromProto(list));
      Check(shared_.read_guard.CheckWriteIds(write_ids));
      result.tblValidWriteIds.push_back(Check(hive::ToThrift(write_ids)));
    }
  });
}

void Handler::allocate_table_write_ids(hive::AllocateTableWriteIdsResponse& result,
                                       const hive::AllocateTableWriteIdsRequest& given) {
  RefuseReplication(given.replPolicy);
  if (given.reallocate) Unsupported("reallocate write ids", "open a new transaction");
  v1::AllocateWriteIdsRequest request;
  *request.mutable_table() = NameOf(given.dbName, given.tableName);
  request.mutable_txn_ids()->Add(given.txnIds.begin(), given.txnIds.end());
  const auto response = Call<v1::AllocateWriteIdsResponse>(request);
  for (const auto& allocation : response.allocations()) {
    hive::TxnToWriteId& entry = result.txnToWriteIds.emplace_back();
    entry.txnId = allocation.txn_id();
    entry.writeId = allocation.write_id();
  }
}

void Handler::add_dynamic_partitions(const hive::AddDynamicPartitions& given) {
  v1::AddPartitionsRequest request;
  request.set_txn_id(given.txnid);
  *request.mutable_table() = NameOf(given.dbname, given.tablename);
  for (const std::string& partition : given.partitionnames) request.add_partitions(partition);
  request.set_operation(OperationOf(given.operationType));
  Call<v1::AddPartitionsResponse>(request);
}

void Handler::compact2(hive::CompactionResponse& result, const hive::CompactionRequest& given) {
  if (given.type != hive::CompactionType::MAJOR && given.type != hive::CompactionType::MINOR)
    Unsupported("request this type of compaction", "use skepctl compact");
  v1::EnqueueCompactionRequest request;
  *request.mutable_table() = NameOf(given.dbname, given.tablename);
  request.set_partition(given.partitionname);
  request.set_type(given.type == hive::CompactionType::MAJOR ? v1::COMPACTION_TYPE_MAJOR
                                                             : v1::COMPACTION_TYPE_MINOR);
  request.set_initiator(given.initiatorId);
  request.set_pool(given.poolName);
  const auto response = Call<v1::EnqueueCompactionResponse>(request);
  result.id = response.compaction_id();
  result.accepted = response.accepted();
  result.state = response.accepted() ? "initiated" : "refused";
  if (!response.accepted()) result.__set_errormessage(response.message());
}

}  // namespace skep::thrift
