#include "client/session/transaction_batch.h"

#include <span>
#include <utility>

#include "client/session/check_text.h"
#include "client/session/remote_transaction.h"
#include "storage/base/status_macros.h"

namespace skep::client {
namespace {

absl::StatusOr<std::shared_ptr<RemoteTransaction>> BeginWithWriteLock(
    const std::shared_ptr<SessionImpl>& session, const TableName& table, BeginOptions options) {
  SKEP_RETURN_IF_ERROR(CheckText("agent", options.agent));
  options.locks = {{table.database, table.table, "", LockMode::kSharedWrite}};
  options.lock_options.wait = session->options().lock_deadline;
  // A lock request stops retrying when its wait is over, which may be before the call deadline.
  const MonoTime last_retry = session->CallDeadline() - std::chrono::seconds(1);
  while (true) {
    auto begun = RemoteTransaction::Begin(session, options);
    const bool retries = session->options().retry.max_attempts == 0;
    if (!absl::IsUnavailable(begun.status()) || !retries ||
        session->clock().MonoNow() >= last_retry) {
      return begun;
    }
    session->Sleep(session->options().retry.first_pause);
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<TransactionBatch>> TransactionBatch::Open(
    Session& session, const TableName& table, int32_t size, const BeginOptions& options) {
  std::unique_ptr<TransactionBatch> batch(new TransactionBatch);
  SKEP_ASSIGN_OR_RETURN(batch->lock_holder_, BeginWithWriteLock(session.impl_, table, options));
  if (size == 1 && batch->lock_holder_->fused()) {
    batch->txns_ = {std::exchange(batch->lock_holder_, nullptr)};
    return batch;
  }
  SKEP_ASSIGN_OR_RETURN(
      batch->txns_,
      RemoteTransaction::BeginBatch(session.impl_, options, table, size, &batch->first_write_id_));
  return batch;
}

std::shared_ptr<TransactionCore> TransactionBatch::Peek(size_t skipped) const {
  return txns_[used_ + skipped];
}

void TransactionBatch::Close() {
  if (lock_holder_ == nullptr) return;
  const auto unused = std::span{txns_}.subspan(std::exchange(used_, txns_.size()));
  if (!RemoteTransaction::AbortBatch(unused, lock_holder_->call_deadline()).ok()) return;
  // It wrote nothing; a commit just keeps it off the list of aborted transactions.
  if (lock_holder_->Commit().ok()) lock_holder_ = nullptr;
}

TransactionBatch::~TransactionBatch() {
  if (lock_holder_ != nullptr) txns_.push_back(lock_holder_);
  // Failing that, their leases end them.
  RemoteTransaction::AbortBatch(std::span{txns_}.subspan(used_),
                                RemoteTransaction::kAbandonDeadline)
      .IgnoreError();
}

}  // namespace skep::client
