#pragma once

#include <utility>

#include <absl/functional/function_ref.h>
#include <absl/synchronization/notification.h>

#include "server/loop/batch_core.h"
#include "server/loop/command.h"
#include "storage/base/executor.h"

namespace skep::loop {

// The way into the loop for everybody who is not on its thread. Thread-safe. Both must outlive the
// port, and the executor's tasks must run on the core's thread.
class LoopPort {
 public:
  LoopPort(BatchCore& core, Executor& executor) : core_(core), executor_(executor) {}

  // Runs `run` in one of the loop's units; `done` is called once, on the loop's thread or where the
  // port is being closed: see MakeCommand.
  void Run(CommandFn run, DoneFn done = &IgnoreOutcome) {
    executor_.Post([this, command = MakeCommand(std::move(run), std::move(done))]() mutable {
      core_.RunOwned(std::move(command));
    });
  }
  // The same for a thread that may wait. Returns when the unit is durable, with its failure or else
  // with the command's outcome.
  absl::Status RunAndWait(
      absl::FunctionRef<absl::Status(state::State&, state::Now, state::Unit&)> command) {
    absl::Status outcome;
    absl::Notification done;
    Run(
        [&](state::State& state, state::Now now, state::Unit& unit) {
          outcome = command(state, now, unit);
        },
        [&](const absl::Status& stored) {
          if (!stored.ok()) outcome = stored;
          done.Notify();
        });
    done.WaitForNotification();
    return outcome;
  }
  // A task on the loop's thread that is no command.
  void Post(Executor::Task task) { executor_.Post(std::move(task)); }

 private:
  BatchCore& core_;
  Executor& executor_;
};

}  // namespace skep::loop
