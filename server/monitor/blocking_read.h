#pragma once

#include <chrono>
#include <future>
#include <type_traits>
#include <utility>

#include "server/duties/ask.h"

namespace skep::monitor {

inline constexpr std::chrono::seconds kLoopTimeout{5};

// Runs `read(state, now)` in the loop and waits for its result. `read` may still run after a
// timeout, so it must not refer to the caller's stack.
template <class Read, class T = std::invoke_result_t<Read, const state::State&, state::Now>>
absl::StatusOr<T> BlockingRead(duties::CommandPort& port, Read read) {
  std::promise<absl::StatusOr<T>> promise;
  std::future<absl::StatusOr<T>> result = promise.get_future();
  duties::RunDurably<absl::StatusOr<T>>(
      port,
      [read = std::move(read)](state::State& state, state::Now now, state::Unit&) {
        return read(state, now);
      },
      [promise = std::move(promise)](absl::StatusOr<T> value) mutable {
        promise.set_value(std::move(value));
      });
  if (result.wait_for(kLoopTimeout) != std::future_status::ready)
    return absl::DeadlineExceededError("the transaction loop is not responding");
  return result.get();
}

}  // namespace skep::monitor
