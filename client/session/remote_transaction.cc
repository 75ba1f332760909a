#include "client/session/remote_transaction.h"

#include <algorithm>
#include <functional>

#include "client/session/lock_wait.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/enums_wire.h"
#include "proto/wire/file_wire.h"
#include "proto/wire/history_wire.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

using std::chrono::milliseconds;

bool IsAmbiguous(const absl::Status& status) {
  // A table that awaits its check is still there, so no attempt has dropped it.
  if (MetadataOf(status).contains("check")) return false;
  return status.code() == absl::StatusCode::kUnavailable ||
         status.code() == absl::StatusCode::kDeadlineExceeded ||
         status.code() == absl::StatusCode::kCancelled ||
         ReasonOf(status) == ErrorReason::kOutcomeUnknown ||
         ReasonOf(status) == ErrorReason::kDaemonTooOld;  // its predecessor may have had an attempt
}

absl::Status AlreadyCommitted(TxnId txn, std::string_view so) {
  return MakeError(ErrorReason::kTxnAlreadyCommitted,
                   "transaction " + txn.ToString() + " is committed and " + std::string(so),
                   {{"txnId", txn.ToString()}});
}

constexpr std::string_view kTakesNoMore = "accepts no more operations; begin another transaction";
constexpr std::string_view kTooLateToAbort =
    "can no longer be aborted; undo its writes in another transaction";

// If the list of files makes the request too large, the server finds them itself.
absl::Status SendCommit(Caller& caller, v1::CommitTransactionRequest request, MonoTime deadline) {
  constexpr size_t kAlwaysAccepted = 32 << 10;
  if (request.ByteSizeLong() > kAlwaysAccepted) {
    absl::Status status = caller.Call(request, deadline).status();
    if (ReasonOf(status) != ErrorReason::kInvalidRequest) return status;
    for (v1::TableWrites& table : *request.mutable_write_set()) {
      table.set_files_listed(false);
      for (v1::PartitionWrite& write : *table.mutable_writes()) write.clear_files();
    }
  }
  return caller.Call(std::move(request), deadline).status();
}

}  // namespace

RemoteTransaction::RemoteTransaction(std::shared_ptr<SessionImpl> session,
                                     std::shared_ptr<Lease> lease,
                                     TransactionMode mode,
                                     CommitSeq snapshot)
    : session_(std::move(session)), lease_(std::move(lease)), mode_(mode), snapshot_(snapshot) {}

RemoteTransaction::~RemoteTransaction() { session_->heartbeater().Remove(id()); }

TransactionState RemoteTransaction::state() const {
  const bool ended_by_server = !lease_->final_state().ok();
  absl::MutexLock lock(&mutex_);
  switch (phase_) {
    case Phase::kCommitted:
      return TransactionState::kCommitted;
    case Phase::kAborted:
      return TransactionState::kAborted;
    case Phase::kUnknown:
      return TransactionState::kUnknown;
    case Phase::kCommitting:
      return TransactionState::kOpen;
    case Phase::kOpen:
      break;
  }
  return ended_by_server ? TransactionState::kAborted : TransactionState::kOpen;
}

CommitSeq RemoteTransaction::snapshot() const {
  absl::MutexLock lock(&mutex_);
  return snapshot_;
}

absl::Status RemoteTransaction::CheckOpenLocked() const {
  switch (phase_) {
    case Phase::kCommitted:
      return AlreadyCommitted(id(), kTakesNoMore);
    case Phase::kAborted:
      return final_;
    case Phase::kCommitting:
    case Phase::kUnknown:
      return MakeError(ErrorReason::kOperationNotAllowed,
                       "transaction " + id().ToString() +
                           " is being committed; ask QueryOutcome or Commit again",
                       {{"txnId", id().ToString()}, {"operation", "use"}});
    case Phase::kOpen:
      break;
  }
  return lease_->final_state();
}

absl::Status RemoteTransaction::CheckOpen() const {
  absl::MutexLock lock(&mutex_);
  return CheckOpenLocked();
}

absl::Status RemoteTransaction::CheckLease() const {
  SKEP_RETURN_IF_ERROR(CheckOpen());
  return lease_->Check();
}

absl::Status RemoteTransaction::CheckMayWrite(bool ask) {
  absl::Status lease = lease_->Check();
  if (lease.ok() || state() == TransactionState::kCommitted) return absl::OkStatus();
  if (!ask) return lease;
  // Leases start over when the server does, so the transaction may well be open.
  v1::HeartbeatTransactionsRequest request;
  request.add_txn_ids(id().value());
  const MonoTime sent = session_->clock().MonoNow();
  SKEP_ASSIGN_OR_RETURN(const v1::HeartbeatTransactionsResponse beat, Call(std::move(request)));
  if (!beat.aborted().empty() || !beat.not_found().empty() || !beat.committed().empty()) {
    return lease;
  }
  lease_->Renew(sent);
  return absl::OkStatus();
}

void RemoteTransaction::End(Phase phase, absl::Status final) {
  session_->heartbeater().Remove(id());
  absl::MutexLock lock(&mutex_);
  if (phase_ == Phase::kCommitted || phase_ == Phase::kAborted) return;
  phase_ = phase;
  final_ = std::move(final);
}

absl::Status RemoteTransaction::Learn(absl::Status status) {
  switch (ReasonOf(status)) {
    case ErrorReason::kTxnAborted:
    case ErrorReason::kWriteConflict:
    case ErrorReason::kNoSuchTxn:
      End(Phase::kAborted, status);
      break;
    case ErrorReason::kTxnAlreadyCommitted:
      End(Phase::kCommitted, status);
      break;
    default:
      break;
  }
  return status;
}

// ---- ends ----

absl::Status RemoteTransaction::EnterCommit() {
  if (phase_ != Phase::kUnknown) {
    SKEP_RETURN_IF_ERROR(CheckOpenLocked());
    SKEP_RETURN_IF_ERROR(write_set_.CheckComplete());
  }
  phase_ = Phase::kCommitting;
  return absl::OkStatus();
}

absl::Status RemoteTransaction::Commit() {
  {
    absl::MutexLock lock(&mutex_);
    if (phase_ == Phase::kCommitted) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(EnterCommit());
  }
  // Beats go on: the commit itself may have to wait for a server that restarts.
  absl::Status committed = CommitOnce(session_->CallDeadline());
  return IsAmbiguous(committed) ? SettleCommit(std::move(committed)) : committed;
}

bool RemoteTransaction::CommitInBackground() {
  if (!is_read_only() || !CheckLease().ok()) return false;
  End(Phase::kCommitted, absl::OkStatus());
  session_->CommitInBackground(id());
  return true;
}

void RemoteTransaction::SendCommits(std::span<const std::shared_ptr<RemoteTransaction>> batch) {
  if (batch.size() < 2) return;
  SessionImpl& session = *batch.front()->session_;
  if (session.stream() == nullptr || !session.stream()->streaming()) return;
  // It is Commit that waits for a server that is away.
  const MonoTime deadline =
      std::min(session.CallDeadline(), session.clock().MonoNow() + std::chrono::seconds(1));
  std::vector<std::function<absl::StatusOr<v1::CommitTransactionResponse>()>> replies;
  TxnId previous;
  for (const auto& txn : batch) {
    if (const absl::MutexLock lock(&txn->mutex_); !txn->EnterCommit().ok()) break;
    v1::CommitTransactionRequest request = txn->CommitRequest();
    request.set_after_txn_id(std::exchange(previous, txn->id()).value());
    replies.emplace_back(session.caller().Begin(std::move(request), deadline));
  }
  for (size_t i = 0; i < replies.size(); ++i)
    batch[i]->TakeCommitReply(replies[i]().status()).IgnoreError();
}

absl::Status RemoteTransaction::CommitOnce(MonoTime deadline) {
  return TakeCommitReply(SendCommit(session_->caller(), CommitRequest(), deadline));
}

v1::CommitTransactionRequest RemoteTransaction::CommitRequest() const {
  v1::CommitTransactionRequest request;
  request.set_txn_id(id().value());
  absl::MutexLock lock(&mutex_);
  for (WriteSet::TableWrites& table : write_set_.Tables()) {
    v1::TableWrites* writes = request.add_write_set();
    wire::ToProto(table.table, writes->mutable_table());
    writes->set_files_listed(table.files.has_value());
    wire::SetRowCounts(table.rows, writes);
    writes->set_rolls_back(table.rolls_back);
    for (const auto& [partition, op] : table.writes) {
      v1::PartitionWrite* write = writes->add_writes();
      write->set_partition(partition);
      write->set_operation(wire::ToProto(op));
      if (!table.files) continue;
      if (const auto files = table.files->extract(partition)) {
        wire::ToProto(files.mapped(), table.checksums[partition], write->mutable_files());
      }
    }
  }
  for (const auto& [key, property] : commit_properties_) *request.add_properties() = property;
  for (const auto& alteration : alterations_) *request.add_alterations() = alteration;
  for (const auto& [table, partitions] : reads_) {
    v1::TableReads* read = request.add_read_set();
    read->set_table_id(table.value());
    read->mutable_partitions()->Add(partitions.begin(), partitions.end());
  }
  return request;
}

absl::Status RemoteTransaction::TakeCommitReply(absl::Status status) {
  if (status.ok() || ReasonOf(status) == ErrorReason::kTxnAlreadyCommitted) {
    End(Phase::kCommitted, absl::OkStatus());
    return absl::OkStatus();
  }
  std::string what = "cannot commit transaction " + id().ToString();
  if (has_missed_rows_ && ReasonOf(status) == ErrorReason::kWriteConflict)
    what += ", because one of its statements has missed newer rows that meet its condition or key";
  status = Learn(Annotate(status, what));
  absl::MutexLock lock(&mutex_);
  if (phase_ == Phase::kCommitting) phase_ = IsAmbiguous(status) ? Phase::kUnknown : Phase::kOpen;
  return status;
}

// The commit may have happened: asks, and commits again if it has not, within one more deadline.
absl::Status RemoteTransaction::SettleCommit(absl::Status lost) {
  absl::StatusOr<TransactionState> outcome = QueryOutcome();
  if (outcome.ok() && *outcome == TransactionState::kOpen) {
    {
      absl::MutexLock lock(&mutex_);
      phase_ = Phase::kCommitting;
    }
    lost = CommitOnce(session_->CallDeadline());
    if (!IsAmbiguous(lost)) return lost;
  } else if (outcome.ok()) {
    absl::MutexLock lock(&mutex_);
    return phase_ == Phase::kCommitted ? absl::OkStatus() : final_;
  }
  return MakeError(ErrorReason::kOutcomeUnknown,
                   "whether transaction " + id().ToString() + " is committed is not known (" +
                       MessageOf(lost) +
                       "). Once SHOW TRANSACTIONS no longer lists it as open, read the table "
                       "before repeating the writes.",
                   {{"txnId", id().ToString()}});
}

absl::StatusOr<TransactionState> RemoteTransaction::QueryOutcome() {
  {
    absl::MutexLock lock(&mutex_);
    if (phase_ == Phase::kCommitted) return TransactionState::kCommitted;
    if (phase_ == Phase::kAborted) return TransactionState::kAborted;
  }
  v1::GetTransactionRequest request;
  request.set_txn_id(id().value());
  absl::StatusOr<v1::GetTransactionResponse> answer = session_->Call(std::move(request));
  if (!answer.ok()) return Learn(answer.status());
  switch (answer->transaction().state()) {
    case v1::TRANSACTION_STATE_COMMITTED:
      End(Phase::kCommitted, absl::OkStatus());
      return TransactionState::kCommitted;
    case v1::TRANSACTION_STATE_ABORTED: {
      absl::StatusOr<AbortCause> cause =
          wire::FromProto(answer->transaction().abort_cause(), "abort_cause");
      End(Phase::kAborted, AbortedBy(id(), cause));
      return TransactionState::kAborted;
    }
    case v1::TRANSACTION_STATE_OPEN:
      break;
    default:
      return MakeError(ErrorReason::kNotSupported,
                       "the server names a state of transaction " + id().ToString() +
                           " that this client does not know; use a newer client",
                       {{"what", "transaction state"}});
  }
  absl::MutexLock lock(&mutex_);
  if (phase_ == Phase::kUnknown) phase_ = Phase::kOpen;
  return TransactionState::kOpen;
}

absl::Status RemoteTransaction::Abort(milliseconds deadline) {
  {
    absl::MutexLock lock(&mutex_);
    if (phase_ == Phase::kAborted) return absl::OkStatus();
    if (phase_ == Phase::kCommitted) return AlreadyCommitted(id(), kTooLateToAbort);
    if (phase_ != Phase::kUnknown && ReasonOf(lease_->final_state()) == ErrorReason::kTxnAborted) {
      phase_ = Phase::kAborted;
      final_ = lease_->final_state();
      return absl::OkStatus();
    }
  }
  // Beats stop first: whatever becomes of the call, the lease ends the transaction.
  session_->heartbeater().Remove(id());
  v1::AbortTransactionsRequest request;
  request.add_txn_ids(id().value());
  absl::StatusOr<v1::AbortTransactionsResponse> answer =
      session_->caller().Call(std::move(request), session_->clock().MonoNow() + deadline);
  if (answer.ok() && answer->already_committed_size() > 0) {
    End(Phase::kCommitted, absl::OkStatus());
    return AlreadyCommitted(id(), kTooLateToAbort);
  }
  End(Phase::kAborted, AbortedBy(id(), AbortCause::kUser));
  if (answer.ok()) return absl::OkStatus();
  return Annotate(answer.status(),
                  "transaction " + id().ToString() +
                      " was abandoned, but the server could not be told; its lease of " +
                      std::to_string(lease_->timeout().count()) + " ms will end it");
}

absl::Status RemoteTransaction::AbortBatch(
    std::span<const std::shared_ptr<RemoteTransaction>> batch, milliseconds deadline) {
  if (batch.empty()) return absl::OkStatus();
  v1::AbortTransactionsRequest request;
  for (const auto& txn : batch) {
    request.add_txn_ids(txn->id().value());
    txn->End(Phase::kAborted, AbortedBy(txn->id(), AbortCause::kUser));
  }
  SessionImpl& session = *batch.front()->session_;
  return session.caller().Call(std::move(request), session.clock().MonoNow() + deadline).status();
}

void RemoteTransaction::Abandon() {
  {
    absl::MutexLock lock(&mutex_);
    if (phase_ == Phase::kCommitted || phase_ == Phase::kAborted) return;
    if (phase_ == Phase::kUnknown || phase_ == Phase::kCommitting) {
      // Nobody may call this failed: if the commit did not happen, the lease ends the transaction.
      phase_ = Phase::kAborted;
      final_ = MakeError(
          ErrorReason::kOutcomeUnknown,
          "transaction " + id().ToString() + " was abandoned while its commit was unanswered",
          {{"txnId", id().ToString()}});
    }
  }
  session_->heartbeater().Remove(id());
  absl::Status aborted = Abort(kAbandonDeadline);
  if (aborted.ok() || ReasonOf(aborted) == ErrorReason::kTxnAlreadyCommitted) return;
  Log(LogLevel::kWarn, "txn.abandoned", {{"txn_id", id().value()}, {"error", MessageOf(aborted)}});
}

// ---- locks and snapshot ----

absl::StatusOr<LockGrant> RemoteTransaction::Lock(const std::vector<LockTarget>& targets,
                                                  const LockOptions& options) {
  SKEP_RETURN_IF_ERROR(CheckOpen());
  v1::AcquireLocksRequest request;
  request.set_txn_id(id().value());
  std::vector<LockTarget> asked = targets;
  // An append that passed could not count as coming later for those who read in between.
  for (LockTarget& target : asked)
    target.appends_pass &= !notes_reads_ || target.mode == LockMode::kSharedWrite;
  AddComponents(asked, request.mutable_components());
  absl::StatusOr<LockGrant> grant = Acquire(request, options.wait, options.stop);
  if (options.stop.stop_requested()) {
    Abort(kAbandonDeadline).IgnoreError();
    return AbortedBy(id(), AbortCause::kUser);
  }
  if (!grant.ok()) return Learn(grant.status());
  NoteLocks(asked, !grant->snapshot_stale && !HasUsedSnapshot());
  return grant;
}

bool RemoteTransaction::HasUsedSnapshot() const {
  absl::MutexLock lock(&mutex_);
  return !lists_.empty() || !write_ids_.empty();
}

void RemoteTransaction::NoteLocks(const std::vector<LockTarget>& targets, bool is_current) {
  absl::MutexLock lock(&mutex_);
  for (const LockTarget& target : targets) {
    const TableName table{target.database, target.table};
    covered_tables_.insert(table);
    if (target.partition.empty()) table_locks_[table] = std::max(table_locks_[table], target.mode);
    if (!is_current || target.mode < LockMode::kExclWrite) continue;
    locked_before_use_.insert({table, target.partition});
    if (target.appends_pass) passable_tables_.insert(table);
  }
  for (const LockTarget& target : targets) {
    const TableName table{target.database, target.table};
    if (!IsLockedBeforeUse(table, target.partition)) covered_tables_.erase(table);
  }
}

bool RemoteTransaction::IsLockedBeforeUse(const TableName& table,
                                          const std::string& partition) const {
  return locked_before_use_.contains({table, ""}) ||
         locked_before_use_.contains({table, partition});
}

absl::StatusOr<LockGrant> RemoteTransaction::Acquire(const v1::AcquireLocksRequest& request,
                                                     milliseconds wait,
                                                     const std::stop_token& stop) {
  // A transaction that has used its snapshot and need not wait goes on under snapshot isolation.
  // A grant does not tell whether it was waited for, so the first request does not wait.
  if (HasUsedSnapshot()) {
    const MonoTime until = session_->clock().MonoNow() + wait;
    absl::StatusOr<LockGrant> at_once =
        AcquireAndWait(session_->caller(), request, milliseconds(0), call_deadline(), stop);
    const bool may_come =
        absl::IsDeadlineExceeded(at_once.status()) || absl::IsUnavailable(at_once.status());
    if (!may_come || session_->clock().MonoNow() >= until) return at_once;
  }
  SKEP_ASSIGN_OR_RETURN(LockGrant grant,
                        AcquireAndWait(session_->caller(), request, wait, call_deadline(), stop));
  if (grant.snapshot_stale && !HasUsedSnapshot()) {
    const absl::Status fresh = RefreshSnapshot();
    if (!fresh.ok() && ReasonOf(fresh) != ErrorReason::kOperationNotAllowed) return fresh;
    grant.snapshot_stale = !fresh.ok();
  }
  if (!grant.snapshot_stale || mode_ == TransactionMode::kReadOnly) return grant;
  const bool changes_rows = std::ranges::any_of(request.components(), [](const auto& one) {
    return one.appends_pass() && one.kind() == v1::LOCK_KIND_EXCL_WRITE;
  });
  absl::MutexLock lock(&mutex_);
  for (const v1::LockComponent& component : request.components()) {
    const v1::LockResource& resource = component.resource();
    const TableName table{AsciiLower(resource.database()), AsciiLower(resource.table())};
    if (!IsLockedBeforeUse(table, resource.partition()))
      (changes_rows ? awaited_tables_ : checked_tables_).insert(table);
  }
  return grant;
}

absl::StatusOr<CommitSeq> RemoteTransaction::SnapshotInPlaceOf(CommitSeq known) {
  v1::GetSnapshotRequest request;
  request.set_txn_id(id().value());
  request.set_refresh(true);
  request.set_snapshot_seq(known.value());
  SKEP_ASSIGN_OR_RETURN(v1::GetSnapshotResponse answer, Call(std::move(request)));
  return CommitSeq(answer.snapshot_seq());
}

absl::Status RemoteTransaction::RefreshSnapshot() {
  bool in_doubt = false;
  {
    absl::MutexLock lock(&mutex_);
    in_doubt = refresh_in_doubt_;
  }
  absl::StatusOr<CommitSeq> fresh = SnapshotInPlaceOf(snapshot());
  // The server may take this call for the repeat of the one without an answer, and tell what that
  // one took: a snapshot of then, older than the lock that is held now.
  if (fresh.ok() && in_doubt) fresh = SnapshotInPlaceOf(*fresh);
  absl::MutexLock lock(&mutex_);
  if (!fresh.ok()) {
    if (ReasonOf(fresh.status()) != ErrorReason::kOperationNotAllowed) refresh_in_doubt_ = true;
    return fresh.status();
  }
  refresh_in_doubt_ = false;
  // What was derived from the old snapshot is void.
  snapshot_ = *fresh;
  tables_.clear();
  lists_.clear();
  early_files_.clear();
  txns_.reset();
  return absl::OkStatus();
}

absl::Status RemoteTransaction::DropTable(const TableName& table, const LockOptions& options) {
  SKEP_RETURN_IF_ERROR(
      Lock({{table.database, table.table, "", LockMode::kExclusive}}, options).status());
  v1::DropTableRequest request;
  wire::ToProto(table, request.mutable_name());
  request.set_txn_id(id().value());
  return Call(std::move(request)).status();
}

}  // namespace skep::client
