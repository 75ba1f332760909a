#pragma once

#include <chrono>
#include <future>
#include <type_traits>
#include <utility>

#include "server/duties/ask.h"

namespace skep::duties {

inline constexpr std::chrono::seconds kLoopTimeout{5};

// Runs `command(state, now, unit)` in the loop and waits for its result. It may still run after a
// timeout, so it must not refer to the caller's stack.
template <class T, class Command>
absl::StatusOr<T> BlockingCall(CommandPort& port, Command command) {
  std::promise<absl::StatusOr<T>> promise;
  std::future<absl::StatusOr<T>> result = promise.get_future();
  RunDurably<absl::StatusOr<T>>(
      port, std::move(command), [promise = std::move(promise)](absl::StatusOr<T> value) mutable {
        promise.set_value(std::move(value));
      });
  if (result.wait_for(kLoopTimeout) != std::future_status::ready)
    return absl::DeadlineExceededError("the transaction loop is not responding");
  return result.get();
}

// The same for `read(state, now)`.
template <class Read, class T = std::invoke_result_t<Read, const state::State&, state::Now>>
absl::StatusOr<T> BlockingRead(CommandPort& port, Read read) {
  return BlockingCall<T>(
      port, [read = std::move(read)](state::State& state, state::Now now, state::Unit&) {
        return read(state, now);
      });
}

}  // namespace skep::duties
