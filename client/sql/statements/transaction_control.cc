#include "client/sql/statements/transaction_control.h"

#include <utility>

#include "client/session/transaction_core.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::sql {

absl::Status TransactionControl::BeginBlock(client::BeginOptions options) {
  options.keep_all_pinned = true;
  SKEP_ASSIGN_OR_RETURN(transaction_, environment_.session.Begin(options));
  after_commit_.clear();
  loaded_.clear();
  only_reads_ = false;
  serializable_ = options.isolation == client::Isolation::kSerializable;
  in_block_ = true;
  return absl::OkStatus();
}

absl::Status TransactionControl::CommitBlock() {
  const bool was_failed = failed();
  in_block_ = false;
  const auto changes = std::exchange(after_commit_, {});
  if (was_failed) {
    return MakeError(ErrorReason::kTxnAborted,
                     "nothing was committed: the transaction was rolled back after an error");
  }
  absl::Status status = EndStatement();
  if (!status.ok()) return status;
  for (const auto& change : changes) status.Update(change());
  return status;
}

absl::Status TransactionControl::RollbackBlock() {
  in_block_ = false;
  temporary_.tables()->Rollback();
  return transaction_ == nullptr ? absl::OkStatus() : std::exchange(transaction_, nullptr)->Abort();
}

absl::StatusOr<client::Transaction*> TransactionControl::ForReading() {
  if (transaction_ == nullptr) {
    only_reads_ = true;
    SKEP_ASSIGN_OR_RETURN(transaction_,
                          environment_.session.Begin({.mode = client::TransactionMode::kReadOnly,
                                                      .keep_all_pinned = pins_all_}));
  }
  return transaction_.get();
}

absl::StatusOr<client::Transaction*> TransactionControl::ForWriting() {
  if (!in_block_) {
    SKEP_RETURN_IF_ERROR(EndStatement());
    SKEP_ASSIGN_OR_RETURN(
        transaction_,
        environment_.session.Begin({.keep_all_pinned = pins_all_, .single_statement = true}));
  }
  only_reads_ = false;
  return transaction_.get();
}

absl::Status TransactionControl::Lock(const std::vector<client::LockTarget>& locks) {
  return WaitForLocks([&](const client::LockOptions& options) -> absl::Status {
    SKEP_ASSIGN_OR_RETURN(const client::LockGrant grant, transaction_->Lock(locks, options));
    if (!grant.snapshot_stale || in_block_) return absl::OkStatus();
    // The server refuses a fresh snapshot after a restart. This error starts the statement again.
    return MakeError(ErrorReason::kSnapshotTooOld,
                     "the statement's snapshot is older than its locks; run it again",
                     {{"txnId", transaction_->id().ToString()}});
  });
}

// GCC 12 takes every new std::stop_source for uninitialized.
#pragma GCC diagnostic push
#ifndef __clang__
#pragma GCC diagnostic ignored "-Wmaybe-uninitialized"
#endif
absl::Status TransactionControl::WaitForLocks(
    const std::function<absl::Status(const client::LockOptions&)>& request) {
  const std::stop_source wait;
  SetWait(wait);
  absl::Status status = request({.wait = environment_.lock.wait, .stop = wait.get_token()});
  SetWait(std::nullopt);
  return status;
}
#pragma GCC diagnostic pop

absl::Status TransactionControl::EndStatement() {
  if (in_block_) return absl::OkStatus();
  if (transaction_ != nullptr) SKEP_RETURN_IF_ERROR(std::exchange(transaction_, nullptr)->Commit());
  temporary_.tables()->Commit();
  return absl::OkStatus();
}

absl::Status TransactionControl::EndQuery() {
  if (!in_block_ && transaction_ != nullptr && transaction_->core()->CommitInBackground())
    transaction_.reset();
  return EndStatement();
}

void TransactionControl::Fail() {
  temporary_.tables()->Rollback();
  // A mistyped query should not be listed among the aborted transactions.
  if (only_reads_) EndStatement().IgnoreError();
  transaction_.reset();
}

void TransactionControl::SetWait(std::optional<std::stop_source> wait) {
  const absl::MutexLock lock(&mutex_);
  wait_ = std::move(wait);
}

bool TransactionControl::waiting() const {
  const absl::MutexLock lock(&mutex_);
  return wait_.has_value();
}

void TransactionControl::InterruptWait() {
  const absl::MutexLock lock(&mutex_);
  if (wait_) wait_->request_stop();
}

}  // namespace skep::sql
