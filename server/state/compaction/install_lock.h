#pragma once

#include "server/state/impl.h"

namespace skep::state {

// Gives the transaction of a claimed compaction EXCLUSIVE on its partition. With `queue` a blocked
// request waits, and otherwise it is withdrawn. Errors: kStoreBusy, naming who is in the way.
absl::Status LockForInstall(
    State::Impl& s, const CompactionRow& row, bool queue, Now now, Unit& unit);

}  // namespace skep::state
