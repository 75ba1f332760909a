#include "client/session/transaction_batch.h"

#include <algorithm>
#include <span>
#include <utility>

#include "client/session/check_text.h"
#include "client/session/remote_transaction.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

template <class Names>
std::vector<LockTarget> AppendLocks(const TableName& table, const Names& partitions) {
  std::vector<LockTarget> locks;
  locks.reserve(partitions.size());
  for (const std::string& partition : partitions)
    locks.push_back({table.database, table.table, partition, LockMode::kSharedWrite, true});
  return locks;
}

absl::StatusOr<std::shared_ptr<RemoteTransaction>> BeginWithLocks(
    const std::shared_ptr<SessionImpl>& session, const BeginOptions& options) {
  SKEP_RETURN_IF_ERROR(CheckText("agent", options.agent));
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

// A long wait is cut into short ones, since it cannot tell whether the server is still there.
absl::StatusOr<std::shared_ptr<RemoteTransaction>> AwaitLocks(
    const std::shared_ptr<SessionImpl>& session, BeginOptions options) {
  constexpr std::chrono::minutes kTurn{1};
  for (std::chrono::milliseconds left = options.lock_options.wait; true; left -= kTurn) {
    options.lock_options.wait = std::min<std::chrono::milliseconds>(left, kTurn);
    const MonoTime began = session->clock().MonoNow();
    auto begun = BeginWithLocks(session, options);
    // A request for a table that is dropped or renamed ends early, with the same code.
    const bool has_timed_out = absl::IsDeadlineExceeded(begun.status()) &&
                               session->clock().MonoNow() - began > kTurn * 0.99;
    if (!has_timed_out || left <= kTurn) return begun;
    SKEP_RETURN_IF_ERROR(session->Call(v1::GetStatusRequest()).status());
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<TransactionBatch>> TransactionBatch::Open(
    Session& session,
    const TableName& table,
    const std::set<std::string>& partitions,
    int32_t size,
    const BeginOptions& given) {
  BeginOptions options = given;
  options.single_statement = true;
  std::unique_ptr<TransactionBatch> batch(new TransactionBatch(session.impl_, table));
  const bool locks_table = partitions.contains("");
  batch->locked_ = locks_table ? std::set<std::string>{""} : partitions;
  BeginOptions locking = options;
  locking.locks = AppendLocks(table, batch->locked_);
  if (!locks_table) locking.locks.push_back({table.database, table.table});  // keeps the definition
  SKEP_ASSIGN_OR_RETURN(batch->lock_holder_, AwaitLocks(session.impl_, std::move(locking)));
  if (size == 1 && batch->lock_holder_->fused()) {
    if (!locks_table) batch->lock_holder_->AssumeInsertLocks(table);
    batch->txns_ = {std::exchange(batch->lock_holder_, nullptr)};
    return batch;
  }
  SKEP_ASSIGN_OR_RETURN(
      batch->txns_,
      RemoteTransaction::BeginBatch(session.impl_, options, table, size, &batch->first_write_id_));
  return batch;
}

void TransactionBatch::SendCommits(size_t count) {
  RemoteTransaction::SendCommits(std::span{txns_}.subspan(used_, count));
}

absl::StatusOr<bool> TransactionBatch::TryLock(const std::vector<std::string>& partitions) {
  std::vector<std::string> added = partitions;
  std::erase_if(added, [&](const std::string& name) { return locked_.contains(name); });
  if (added.empty() || locked_.contains("")) return true;
  RemoteTransaction& holder = lock_holder_ != nullptr ? *lock_holder_ : *txns_.front();
  const absl::Status locked = holder.Lock(AppendLocks(table_, added), {.wait = {}}).status();
  // The snapshot of a holder that has waited for ALTER TABLE is too old for the table.
  if (absl::IsDeadlineExceeded(locked) || ReasonOf(locked) == ErrorReason::kSnapshotTooOld)
    return false;
  SKEP_RETURN_IF_ERROR(locked);
  locked_.insert(added.begin(), added.end());
  return true;
}

bool TransactionBatch::IsAwaited() {
  constexpr std::chrono::milliseconds kInterval{100};
  const MonoTime now = session_->clock().MonoNow();
  if (lock_holder_ == nullptr || now < next_question_) return false;
  next_question_ = now + kInterval;
  v1::ListLocksRequest request;
  request.mutable_resource()->set_database(table_.database);
  request.mutable_resource()->set_table(table_.table);
  request.set_waiting_only(true);
  const auto waiting = session_->caller().Call(std::move(request), now + kInterval * 10);
  if (!waiting.ok() || waiting->locks().empty()) return false;
  v1::ListLocksRequest of_holder;
  of_holder.set_txn_id(lock_holder_->id().value());
  const auto held = session_->List(std::move(of_holder));
  return held.ok() && std::ranges::find_first_of(waiting->locks(),
                                                 held->locks(),
                                                 {},
                                                 &v1::Lock::blocked_by_lock_id,
                                                 &v1::Lock::lock_id) != waiting->locks().end();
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
