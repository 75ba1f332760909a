#include "server/duties/reader_exclusion.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

#include "server/duties/claim_watch.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::duties {

absl::Status ExcludeReaders(state::WorkerQueue& queue,
                            Clock& clock,
                            state::HeartbeatCompaction beat,
                            const std::function<absl::Status()>& poll) {
  constexpr std::chrono::seconds kLongestTurn(120);  // Trino waits five minutes for a lock
  std::chrono::seconds turn(2);
  MonoTime turn_began = clock.MonoNow();
  const MonoTime deadline = turn_began + std::chrono::hours(1);
  beat.lock = true;
  while (true) {
    if (clock.MonoNow() >= turn_began + 5 * turn) {
      turn_began = clock.MonoNow();
      turn = std::min(2 * turn, kLongestTurn);
    }
    beat.queue = clock.MonoNow() < turn_began + turn;
    std::promise<absl::Status> promise;
    std::future<absl::Status> answer = promise.get_future();
    queue.Heartbeat(beat, [promise = std::move(promise)](const absl::Status& status) mutable {
      promise.set_value(status);
    });
    absl::Status status = answer.get();
    if (status.ok() || IsClaimLost(status) || ReasonOf(status) == ErrorReason::kNotSupported)
      return status;
    if (clock.MonoNow() >= deadline) {
      return Annotate(status,
                      "the output needs a moment without readers and writers, and none came in an "
                      "hour; end the long transactions and compact again");
    }
    SKEP_RETURN_IF_ERROR(poll());
    clock.SleepFor(std::chrono::milliseconds(100));
  }
}

}  // namespace skep::duties
