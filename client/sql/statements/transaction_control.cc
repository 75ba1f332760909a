#include "client/sql/statements/transaction_control.h"

#include <utility>

#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::sql {

absl::Status TransactionControl::BeginBlock(client::TransactionMode mode) {
  SKEP_ASSIGN_OR_RETURN(transaction_, environment_.session.Begin({.mode = mode}));
  in_block_ = true;
  return absl::OkStatus();
}

absl::Status TransactionControl::CommitBlock() {
  const bool was_failed = failed();
  in_block_ = false;
  if (!was_failed) return EndStatement();
  return MakeError(ErrorReason::kTxnAborted,
                   "nothing was committed: the transaction was rolled back after an error");
}

absl::Status TransactionControl::RollbackBlock() {
  in_block_ = false;
  return transaction_ == nullptr ? absl::OkStatus() : std::exchange(transaction_, nullptr)->Abort();
}

absl::StatusOr<client::Transaction*> TransactionControl::ForReading() {
  if (transaction_ == nullptr) {
    only_reads_ = true;
    SKEP_ASSIGN_OR_RETURN(transaction_,
                          environment_.session.Begin({.mode = client::TransactionMode::kReadOnly}));
  }
  return transaction_.get();
}

absl::StatusOr<client::Transaction*> TransactionControl::ForWriting(
    const std::vector<client::LockTarget>& locks) {
  if (!in_block_) {
    SKEP_RETURN_IF_ERROR(EndStatement());
    SKEP_ASSIGN_OR_RETURN(transaction_, environment_.session.Begin());
  }
  only_reads_ = false;
  SetWaiter(transaction_.get());
  const absl::Status granted = transaction_->Lock(locks, environment_.lock).status();
  SetWaiter(nullptr);
  SKEP_RETURN_IF_ERROR(granted);
  return transaction_.get();
}

absl::Status TransactionControl::EndStatement() {
  if (in_block_ || transaction_ == nullptr) return absl::OkStatus();
  return std::exchange(transaction_, nullptr)->Commit();
}

void TransactionControl::Fail() {
  // A mistyped query should not be listed among the aborted transactions.
  if (only_reads_) EndStatement().IgnoreError();
  transaction_.reset();
}

void TransactionControl::SetWaiter(client::Transaction* transaction) {
  const absl::MutexLock lock(&mutex_);
  waiter_ = transaction;
}

bool TransactionControl::waiting() const {
  const absl::MutexLock lock(&mutex_);
  return waiter_ != nullptr;
}

void TransactionControl::InterruptWait() {
  const absl::MutexLock lock(&mutex_);
  if (waiter_ != nullptr) waiter_->Abort().IgnoreError();
}

}  // namespace skep::sql
