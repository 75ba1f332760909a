// What a transaction writes: locks, write ids, statements, declared partitions.
#include <algorithm>
#include <utility>

#include "client/session/remote_transaction.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/catalog_wire.h"
#include "proto/wire/enums_wire.h"
#include "proto/wire/table_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/hive_view.h"

namespace skep::client {
namespace {

absl::Status NotAllowed(const TableName& table, WriteOp op, const std::string& why) {
  return MakeError(ErrorReason::kOperationNotAllowed,
                   "cannot " + std::string(WriteOpName(op)) + " " + table.ToString() + ": " + why,
                   {{"table", table.ToString()}, {"operation", std::string(WriteOpName(op))}});
}

absl::Status CheckWritable(const TableInfo& table, WriteOp op, TransactionMode mode) {
  if (mode == TransactionMode::kReadOnly) {
    return NotAllowed(table.name, op, "the transaction is read-only; begin a writing transaction");
  }
  SKEP_RETURN_IF_ERROR(RefuseToChangeHiveView(table));
  if (table.kind == TableKind::kView)
    return NotAllowed(table.name, op, "it is a view; write to its sources");
  if (!IsTransactional(table.kind)) {
    return NotAllowed(
        table.name, op, "the table is external, so no transaction covers its files; use SQL");
  }
  if (table.kind == TableKind::kInsertOnly && (op == WriteOp::kUpdate || op == WriteOp::kDelete)) {
    return NotAllowed(table.name, op, "the table is insert-only; its rows have no ids");
  }
  if (op == WriteOp::kDrop) return NotAllowed(table.name, op, "use Transaction::DropTable");
  return absl::OkStatus();
}

v1::AllocateWriteIdsRequest WriteIdRequest(const TableName& table, TxnId txn) {
  v1::AllocateWriteIdsRequest request;
  request.set_declares_partitions(true);
  wire::ToProto(table, request.mutable_table());
  request.add_txn_ids(txn.value());
  return request;
}

}  // namespace

absl::StatusOr<WriteStatement> RemoteTransaction::BeginWrite(const TableName& name, WriteOp op) {
  WriteStatement statement;
  statement.op = op;
  SKEP_ASSIGN_OR_RETURN(statement.table, GetTable(name));
  SKEP_RETURN_IF_ERROR(CheckWritable(statement.table, op, mode_));
  const CommitSeq before = snapshot();
  if (op == WriteOp::kOverwrite) {
    SKEP_ASSIGN_OR_RETURN(const bool keeps_appends, MustKeepAppends(statement.table));
    if (keeps_appends) statement.op = WriteOp::kInsert;
  }
  // Otherwise the write id comes after the lock, because it keeps the snapshot from moving.
  Allocation allocation;
  if (OnlyDeclaresFirstWrite(name, op))
    allocation = session_->BeginWithNext(WriteIdRequest(name, id()));
  SKEP_RETURN_IF_ERROR(LockForWrite(statement.table, statement.op).status());
  if (snapshot() != before) {
    SKEP_ASSIGN_OR_RETURN(statement.table, GetTable(name));
    SKEP_RETURN_IF_ERROR(CheckWritable(statement.table, op, mode_));
  }
  SKEP_ASSIGN_OR_RETURN(statement.write_id, AllocateWriteId(name, allocation));
  absl::MutexLock lock(&mutex_);
  SKEP_RETURN_IF_ERROR(CheckOpenLocked());
  SKEP_ASSIGN_OR_RETURN(statement.statement_id, write_set_.Begin(name));
  return statement;
}

absl::StatusOr<bool> RemoteTransaction::MustKeepAppends(const TableInfo& table) {
  bool is_whole = false;
  {
    absl::MutexLock lock(&mutex_);
    is_whole = !partition_locks_.contains(table.name);
    const bool is_covered =
        is_whole ? IsLockedBeforeUse(table.name, "") : covered_tables_.contains(table.name);
    if (!is_covered || !passable_tables_.contains(table.name) || !HasRowIds(table.kind))
      return false;
  }
  if (is_whole) {
    SKEP_RETURN_IF_ERROR(Lock({{table.name.database, table.name.table, "", LockMode::kExclWrite}},
                              {.wait = session_->lock_wait()})
                             .status());
  }
  SKEP_ASSIGN_OR_RETURN(const auto now, BeginIfChanged(table.name));
  if (now != nullptr) now->Commit().IgnoreError();  // it has only read
  return now != nullptr;
}

bool RemoteTransaction::OnlyDeclaresFirstWrite(const TableName& name, WriteOp op) const {
  absl::MutexLock lock(&mutex_);
  const auto held = table_locks_.find(name);
  const LockMode needed = op == WriteOp::kInsert ? LockMode::kSharedWrite : LockMode::kExclWrite;
  return op != WriteOp::kOverwrite && held != table_locks_.end() && held->second >= needed &&
         !write_ids_.contains(name);
}

// One lock per table and kind of write: the server needs the kind for the write set also where an
// own lock covers the request.
absl::StatusOr<LockGrant> RemoteTransaction::LockForWrite(const TableInfo& table, WriteOp op) {
  {
    absl::MutexLock lock(&mutex_);
    if (write_locks_.contains({table.name, op}) || partition_locks_.contains(table.name))
      return LockGrant{};
  }
  v1::AcquireLocksRequest request;
  request.set_txn_id(id().value());
  v1::LockComponent* component = request.add_components();
  component->mutable_resource()->set_database(table.name.database);
  component->mutable_resource()->set_table(table.name.table);
  component->set_kind(op == WriteOp::kOverwrite ? v1::LOCK_KIND_EXCL_WRITE
                                                : v1::LOCK_KIND_SHARED_WRITE);
  component->set_appends_pass(op == WriteOp::kInsert);
  component->set_operation(wire::ToProto(op));
  component->set_dynamic_partitions(table.partitioned());
  absl::StatusOr<LockGrant> grant = Acquire(request, session_->lock_wait());
  // That refusal names the table and the operation itself.
  if (ReasonOf(grant.status()) == ErrorReason::kOperationNotAllowed) return Learn(grant.status());
  if (!grant.ok())
    return Learn(Annotate(grant.status(), "cannot write to " + table.name.ToString()));
  absl::MutexLock lock(&mutex_);
  write_locks_.insert({table.name, op});
  return grant;
}

void RemoteTransaction::AssumeInsertLocks(const TableName& name) {
  absl::MutexLock lock(&mutex_);
  write_locks_.insert({name, WriteOp::kInsert});
}

void RemoteTransaction::LockByPartition(const TableName& name, PartitionLocks how) {
  absl::MutexLock lock(&mutex_);
  partition_locks_.erase(name);
  if (how != PartitionLocks::kOff) partition_locks_.emplace(name, how);
}

absl::Status RemoteTransaction::LockDeclared(const v1::AddPartitionsRequest& declared) {
  const TableName table{declared.table().database(), declared.table().table()};
  const bool overwrites = declared.operation() == v1::WRITE_OPERATION_OVERWRITE;
  LockMode mode = LockMode::kExclWrite;
  {
    absl::MutexLock lock(&mutex_);
    const auto how = partition_locks_.find(table);
    if (how == partition_locks_.end()) return absl::OkStatus();
    if (how->second == PartitionLocks::kForAppends && !overwrites) mode = LockMode::kSharedWrite;
  }
  std::vector<LockTarget> targets;
  for (const std::string& partition : declared.partitions())
    targets.push_back({table.database, table.table, partition, mode, !overwrites});
  return Lock(targets, {.wait = session_->lock_wait()}).status();
}

absl::StatusOr<WriteId> RemoteTransaction::AllocateWriteId(const TableName& name,
                                                           const Allocation& await) {
  {
    absl::MutexLock lock(&mutex_);
    if (auto known = write_ids_.find(name); known != write_ids_.end()) return known->second;
  }
  const auto answer = await ? await() : Call(WriteIdRequest(name, id()));
  if (!answer.ok()) return Learn(answer.status());
  if (answer->allocations_size() != 1 || answer->allocations(0).txn_id() != id().value()) {
    return MakeError(ErrorReason::kInternal, "the server sent no write id of " + name.ToString());
  }
  const WriteId write_id(answer->allocations(0).write_id());
  absl::MutexLock lock(&mutex_);
  write_ids_[name] = write_id;
  return write_id;
}

absl::Status RemoteTransaction::CheckFirstWrite(const WriteStatement& statement,
                                                const std::vector<std::string>& partitions,
                                                const PartitionCheck& check) {
  const absl::MutexLock lock(&checking_);
  std::vector<std::string> unchecked;
  for (const std::string& partition : partitions) {
    if (!checked_partitions_.contains({statement.table.id, partition}))
      unchecked.push_back(partition);
  }
  absl::Status found = check(unchecked);
  if (found.ok()) {
    for (std::string& partition : unchecked)
      checked_partitions_.emplace(statement.table.id, std::move(partition));
  } else if (ReasonOf(found) == ErrorReason::kTableAheadOfStore) {
    v1::AddPartitionsRequest request;
    request.set_txn_id(id().value());
    wire::ToProto(statement.table.name, request.mutable_table());
    if (statement.table.partitioned()) request.add_partitions(MetadataOf(found)["partition"]);
    request.set_withdraw(true);
    Call(std::move(request)).IgnoreError();
  }
  return found;
}

absl::Status RemoteTransaction::DeclarePartitions(const WriteStatement& statement,
                                                  const std::vector<std::string>& partitions) {
  // So many names of the greatest length fit into a request.
  constexpr int kPartitionsPerCall = 1000;
  std::vector<std::string> names;
  {
    absl::MutexLock lock(&mutex_);
    names = write_set_.Undeclared(statement, partitions);
  }
  if (names.empty()) return CheckOpen();
  for (auto name = names.begin(); name != names.end();) {
    v1::AddPartitionsRequest request;
    request.set_txn_id(id().value());
    wire::ToProto(statement.table.name, request.mutable_table());
    request.set_operation(wire::ToProto(statement.op));
    while (name != names.end() && request.partitions_size() < kPartitionsPerCall) {
      request.add_partitions(*name++);
    }
    SKEP_RETURN_IF_ERROR(LockDeclared(request));
    SKEP_RETURN_IF_ERROR(Call(std::move(request)).status());
  }
  absl::MutexLock lock(&mutex_);
  write_set_.Declare(statement, partitions);
  return absl::OkStatus();
}

absl::Status RemoteTransaction::SetCommitProperty(const TableName& table,
                                                  const std::string& key,
                                                  const std::string& value,
                                                  const std::optional<std::string>& expected) {
  if (!IsValidUtf8(key) || !IsValidUtf8(value) || !IsValidUtf8(expected.value_or(""))) {
    return MakeError(
        ErrorReason::kInvalidRequest, "a commit property is not valid UTF-8", {{"field", "key"}});
  }
  absl::MutexLock lock(&mutex_);
  SKEP_RETURN_IF_ERROR(CheckOpenLocked());
  v1::CommitProperty& property = commit_properties_[{table, key}];
  wire::ToProto(table, property.mutable_table());
  property.set_key(key);
  property.set_value(value);
  property.set_compare(expected.has_value());
  property.set_expected(expected.value_or(""));
  return absl::OkStatus();
}

void RemoteTransaction::AlterAtCommit(const TableAlteration& alteration) {
  absl::MutexLock lock(&mutex_);
  // A second rebuild of a view replaces the first.
  std::erase_if(alterations_, [&](const v1::TableAlteration& earlier) {
    return !earlier.built_from().empty() && !alteration.built_from.empty() &&
           TableName{earlier.table().database(), earlier.table().table()} == alteration.table;
  });
  const auto records = std::ranges::find_if(alterations_, [&](const v1::TableAlteration& earlier) {
    return !earlier.attachments().empty() && !alteration.attachments.empty() &&
           TableName{earlier.table().database(), earlier.table().table()} == alteration.table;
  });
  v1::TableAlteration& to = records != alterations_.end() ? *records : alterations_.emplace_back();
  wire::ToProto(alteration.attachments, to.mutable_attachments());
  wire::ToProto(alteration.table, to.mutable_table());
  if (alteration.new_name) wire::ToProto(*alteration.new_name, to.mutable_new_name());
  wire::ToProto(alteration.columns, to.mutable_columns());
  if (!alteration.columns.empty() && tables_.contains(alteration.table))
    tables_[alteration.table].schema.columns = alteration.columns;  // for its later writes
  for (const std::string& name : alteration.dropped_partitions) to.add_dropped_partitions(name);
  to.set_purge(alteration.purge);
  to.set_trash(alteration.trash);
  for (const TableVersion& one : alteration.built_from) wire::ToProto(one, to.add_built_from());
}

absl::Status RemoteTransaction::EndWrite(const WriteStatement& statement, Wrote wrote) {
  absl::MutexLock lock(&mutex_);
  SKEP_RETURN_IF_ERROR(CheckOpenLocked());
  return write_set_.End(statement, wrote);
}

void RemoteTransaction::FailWrite(const WriteStatement& statement, const absl::Status& why) {
  absl::MutexLock lock(&mutex_);
  write_set_.Fail(statement, why);
}

}  // namespace skep::client
