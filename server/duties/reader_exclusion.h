#pragma once

#include <functional>

#include "server/state/compaction/worker_queue.h"
#include "storage/base/clock.h"

namespace skep::duties {

// Blocks until the claim of `beat` holds EXCLUSIVE on its partition. A waiting request holds up
// later statements, so it waits for a fifth of the time, and otherwise only looks for a free
// moment. Errors: those of `poll`; a lost claim; the last refusal, after an hour.
absl::Status ExcludeReaders(state::WorkerQueue& queue,
                            Clock& clock,
                            state::HeartbeatCompaction beat,
                            const std::function<absl::Status()>& poll);

}  // namespace skep::duties
