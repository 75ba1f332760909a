#pragma once

// A compaction gives way to a request for EXCLUSIVE, behind which all writers would wait (LCM-8).
// It does so at its next heartbeat, because its worker must know before the table is dropped or
// moved.

#include "server/state/impl.h"

namespace skep::state {

// Shortens the leases of the compactions in the way of `waiting`, in case a worker has stalled.
void HurryCompactions(State::Impl& s, LockId waiting, Now now);

// Tells a worker what has become of the compaction whose claim it has lost.
absl::Status WithCompactionState(const absl::Status& error, CompactionState state);

// For the transaction of a compaction.
bool MustGiveWay(const State::Impl& s, TxnId txn);

}  // namespace skep::state
