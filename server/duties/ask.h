#pragma once

// Calls through the command port that come back on the duty's own executor.

#include <memory>
#include <optional>
#include <utility>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "server/duties/command_port.h"
#include "storage/base/executor.h"

namespace skep::duties {

// Runs `command(state, now, unit)` in the loop and passes its Result (a Status or StatusOr) to
// `done`, on any thread, once it is durable. If the write batch fails, `done` gets that error
// instead.
template <class Result, class Command, class Done>
void RunDurably(CommandPort& port, Command command, Done done) {
  auto result = std::make_shared<std::optional<Result>>();
  port.Run(
      [result, command = std::move(command)](
          state::State& state, state::Now now, state::Unit& unit) mutable {
        *result = command(state, now, unit);
      },
      [result, done = std::move(done)](absl::Status status) mutable {
        if (!status.ok()) result->emplace(std::move(status));
        done(std::move(**result));
      });
}

// A one-shot callback that runs `then` as a task of `executor`.
template <class Then>
auto OnExecutor(Executor& executor, Then then) {
  return [&executor, then = std::move(then)](auto result) mutable {
    executor.Post([then = std::move(then), result = std::move(result)]() mutable {
      then(std::move(result));
    });
  };
}

// Runs `command(state, now, unit) → absl::StatusOr<T>` (or T itself) in the loop; once what it did
// and saw is durable, runs `then(absl::StatusOr<T>)` as a task of `executor`, which must outlive
// the call. Where the unit failed, `then` gets that failure in place of the answer.
template <class T, class Command, class Then>
void Ask(CommandPort& port, Executor& executor, Command command, Then then) {
  RunDurably<absl::StatusOr<T>>(port, std::move(command), OnExecutor(executor, std::move(then)));
}

// Nothing was decided or kept, for a reason that may pass: the loop was busy or ending, or the
// store had no room. To be tried again after a rest, never at once.
inline bool WasNotTaken(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsResourceExhausted(status);
}

// The same for commands that answer a status only.
template <class Command, class Then>
void AskStatus(CommandPort& port, Executor& executor, Command command, Then then) {
  RunDurably<absl::Status>(port, std::move(command), OnExecutor(executor, std::move(then)));
}

}  // namespace skep::duties
