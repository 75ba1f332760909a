#include "server/state/errors.h"

#include <fmt/format.h>

#include "storage/model/properties/replica_source.h"

namespace skep::state {

absl::Status NoSuchTxn(TxnId txn) {
  return MakeError(ErrorReason::kNoSuchTxn,
                   fmt::format("transaction {} was never opened on this server", txn.value()),
                   {{"txnId", txn.ToString()}});
}

absl::Status TxnLost(TxnId txn, ErrorReason reason) {
  return MakeError(reason,
                   fmt::format("transaction {} was lost with the server's store, and the restore "
                               "decided whether its writes count; read the tables before you "
                               "repeat them",
                               txn.value()),
                   {{"txnId", txn.ToString()}});
}

absl::Status TxnAborted(TxnId txn, AbortCause cause, std::string_view detail) {
  const std::string_view name = AbortCauseName(cause);
  std::string message = fmt::format("transaction {} is aborted ({})", txn.value(), name);
  if (!detail.empty()) message += fmt::format(": {}", detail);
  message += "; run it again as a new transaction";
  return MakeError(
      ErrorReason::kTxnAborted, message, {{"txnId", txn.ToString()}, {"cause", std::string(name)}});
}

absl::Status TxnAlreadyCommitted(TxnId txn) {
  return MakeError(
      ErrorReason::kTxnAlreadyCommitted,
      fmt::format("transaction {} is committed and accepts no more operations; open another one",
                  txn.value()),
      {{"txnId", txn.ToString()}});
}

absl::Status NotPublishedYet(TxnId txn) {
  return MakeError(ErrorReason::kStoreBusy,
                   fmt::format("the snapshot of transaction {} is not durable yet", txn.value()),
                   {{"txnId", txn.ToString()}});
}

absl::Status TxnMayNot(TxnId txn, std::string_view operation, std::string_view why) {
  return MakeError(ErrorReason::kOperationNotAllowed,
                   fmt::format("transaction {} cannot {}: {}", txn.value(), operation, why),
                   {{"txnId", txn.ToString()}, {"operation", std::string(operation)}});
}

absl::Status CompactionMayNot(CompactionId id, std::string_view operation, std::string_view why) {
  return MakeError(ErrorReason::kOperationNotAllowed,
                   fmt::format("cannot {} compaction {}: {}", operation, id.value(), why),
                   {{"compactionId", id.ToString()}, {"operation", std::string(operation)}});
}

absl::Status TableMayNot(const TableName& table, std::string_view operation, std::string_view why) {
  return MakeError(ErrorReason::kOperationNotAllowed,
                   fmt::format("cannot {} {}: {}", operation, table.ToString(), why),
                   {{"table", table.ToString()}, {"operation", std::string(operation)}});
}

absl::Status NoSuchTable(const TableName& table, std::string_view why) {
  std::string message = fmt::format("there is no table {}", table.ToString());
  message += why.empty() ? std::string("; `skepctl show tables` lists the tables")
                         : fmt::format(": {}", why);
  if (why.empty() && table.database == "default")
    message += ". For one in another database, write DATABASE.TABLE";
  return MakeError(ErrorReason::kNoSuchTable, message, {{"table", table.ToString()}});
}

absl::Status SnapshotTooOld(TxnId txn, const TableName& table, std::string_view why) {
  return MakeError(
      ErrorReason::kSnapshotTooOld,
      fmt::format("the snapshot of transaction {} is too old for {}: {}; run it again as a new "
                  "transaction",
                  txn.value(),
                  table.ToString(),
                  why),
      {{"txnId", txn.ToString()}, {"table", table.ToString()}});
}

absl::Status NotTransactional(const TableName& table, std::string_view operation) {
  return MakeError(ErrorReason::kTableNotTransactional,
                   fmt::format("cannot {} {}: it is an external table or a view, which has no "
                               "write ids; use a managed table",
                               operation,
                               table.ToString()),
                   {{"table", table.ToString()}, {"operation", std::string(operation)}});
}

absl::Status NoSuchPartition(const TableName& table, const std::string& partition) {
  return MakeError(ErrorReason::kNoSuchPartition,
                   fmt::format("{} has no partition {}", table.ToString(), partition),
                   {{"table", table.ToString()}, {"partition", partition}});
}

absl::Status NoSuchLock(LockId lock) {
  return MakeError(ErrorReason::kNoSuchLock,
                   fmt::format("there is no lock {}: it was released, its lease expired or its "
                               "transaction ended",
                               lock.value()),
                   {{"lockId", lock.ToString()}});
}

absl::Status NoSuchCompaction(CompactionId id) {
  return MakeError(ErrorReason::kNoSuchCompaction,
                   fmt::format("there is no compaction {}: it never existed, was removed from the "
                               "history, or its table was dropped; see `skepctl show compactions`",
                               id.value()),
                   {{"compactionId", id.ToString()}});
}

absl::Status InvalidField(std::string_view field, std::string_view message) {
  return MakeError(ErrorReason::kInvalidRequest,
                   fmt::format("{}: {}", field, message),
                   {{"field", std::string(field)}});
}

}  // namespace skep::state
