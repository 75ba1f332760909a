#include "client/session/transaction_batch.h"

#include <span>

#include "client/session/remote_transaction.h"
#include "storage/base/status_macros.h"

namespace skep::client {

absl::StatusOr<std::unique_ptr<Transaction>> BeginWithWriteLock(Session& session,
                                                                const TableName& table,
                                                                BeginOptions options) {
  options.locks = {{table.database, table.table, "", LockMode::kSharedWrite}};
  options.lock_options.wait = session.impl().options().lock_deadline;
  return session.Begin(options);
}

absl::StatusOr<std::unique_ptr<TransactionBatch>> TransactionBatch::Open(
    Session& session, const TableName& table, int32_t size, const BeginOptions& options) {
  std::unique_ptr<TransactionBatch> batch(new TransactionBatch);
  SKEP_ASSIGN_OR_RETURN(batch->lock_holder_, BeginWithWriteLock(session, table, options));
  SKEP_ASSIGN_OR_RETURN(const TableInfo info, batch->lock_holder_->core()->GetTable(table));
  SKEP_ASSIGN_OR_RETURN(
      batch->txns_,
      RemoteTransaction::BeginBatch(session.impl_, options, info, size, &batch->first_write_id_));
  return batch;
}

TransactionBatch::~TransactionBatch() {
  RemoteTransaction::AbortBatch(std::span{txns_}.subspan(used_));
  // It wrote nothing; a commit just keeps it off the list of aborted transactions.
  if (lock_holder_ != nullptr) lock_holder_->Commit().IgnoreError();
}

}  // namespace skep::client
