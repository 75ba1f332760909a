#include "server/state/compaction/giving_way.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::state {
namespace {

constexpr std::chrono::seconds kTimeToGiveWay{5};

bool IsCompaction(const State::Impl& s, TxnId txn) {
  const OpenTxn* const open = s.txns.Find(txn);
  return open != nullptr && !open->compaction.is_none();
}

bool WaitsForExclusive(const State::Impl& s, LockId lock) {
  const LockRows::Request& request = *s.lock_rows.Find(lock);
  return request.state() == LockState::kWaiting && !IsCompaction(s, request.txn) &&
         std::ranges::any_of(request.components,
                             [](const auto& one) { return one.kind == LockKind::kExclusive; });
}

}  // namespace

void HurryCompactions(State::Impl& s, LockId waiting, Now now) {
  if (!WaitsForExclusive(s, waiting)) return;
  for (const LockBlocker& blocker : s.lock_table.Blockers(waiting, INT64_MAX)) {
    const TxnId txn = blocker.owner.txn();
    if (IsCompaction(s, txn) && MustGiveWay(s, txn) &&
        s.txn_leases.Left(txn, now.mono) > kTimeToGiveWay)
      s.txn_leases.Renew(txn, now.mono, kTimeToGiveWay);
  }
}

absl::Status WithCompactionState(const absl::Status& error, CompactionState state) {
  auto metadata = MetadataOf(error);
  metadata["state"] = CompactionStateName(state);
  return MakeError(ReasonOf(error), MessageOf(error), metadata);
}

bool MustGiveWay(const State::Impl& s, TxnId txn) {
  const std::vector<LockId> own = s.lock_table.LocksOf(LockOwner::OfTxn(txn));
  // With a second lock, it is installing its output.
  if (s.lock_table.waiting_count() == 0 || own.size() != 1) return false;
  const LockRows::Component& held = s.lock_rows.Find(own.front())->components.front();
  return std::ranges::any_of(
      s.lock_table.Overlapping(s.registry.LockKey(held.table, *held.resource)),
      [&](LockId other) { return WaitsForExclusive(s, other); });
}

}  // namespace skep::state
