#include "server/state/compaction/install_lock.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::state {

absl::Status LockForInstall(
    State::Impl& s, const CompactionRow& row, bool queue, Now now, Unit& unit) {
  // So long does a worker that dies keep everybody out.
  constexpr int64_t kLeaseMs = 60'000;
  OpenTxn& txn = *s.txns.Find(row.txn);
  if (txn.row.timeout_ms > kLeaseMs) {
    txn.row.timeout_ms = kLeaseMs;
    s.txns.Save(txn, unit);
    SKEP_RETURN_IF_ERROR(s.Use(row.txn, now, unit).status());
  }
  std::optional<LockAnswer> answer;
  for (const LockId lock : s.lock_table.LocksOf(LockOwner::OfTxn(row.txn))) {
    if (s.lock_rows.Find(lock)->components.front().kind == LockKind::kExclusive)
      answer = s.AnswerOf(lock);
  }
  if (!answer) {
    const TableName& name = s.registry.Find(row.table)->name;
    AcquireLocks locks;
    locks.txn = row.txn;
    locks.components.push_back(
        {{name.database, name.table, row.partition}, LockKind::kExclusive, std::nullopt, false});
    SKEP_ASSIGN_OR_RETURN(LockRows::Request request, s.MakeLockRequest(locks, &txn, now));
    // A deadlock needs no victim, because the worker withdraws its request in time.
    answer =
        s.Enqueue(std::move(request), queue ? IfBlocked::kWait : IfBlocked::kRefuse, now, unit);
  }
  if (answer->state == LockState::kAcquired) return absl::OkStatus();
  if (!queue && answer->state == LockState::kWaiting)
    s.EndRequest(answer->lock, LockState::kNotAcquired, "it was abandoned", now, unit);
  return MakeError(ErrorReason::kStoreBusy, State::Impl::WaitReason(answer->blocked_by));
}

}  // namespace skep::state
