#pragma once

#include <utility>

#include "server/duties/ask.h"
#include "server/duties/command_port.h"
#include "server/duties/pacer.h"
#include "storage/fs/file_system.h"

namespace skep::duties {

// A background service that works on the state and the warehouse in passes, as Pacer schedules
// them. Confined to the tasks of its executor; the public methods are thread-safe.
class Duty {
 public:
  virtual ~Duty() = default;

  void Start() { pacer_.Start(); }
  void Wake() { pacer_.Wake(); }
  void Stop(Executor::Task stopped) { pacer_.Stop(std::move(stopped)); }
  Pacer::Status status() const { return pacer_.status(); }

 protected:
  Duty(Pacer::Options pace, CommandPort& port, Executor& executor, Clock& clock, fs::FileSystem& fs)
      : port_(port),
        executor_(executor),
        clock_(clock),
        fs_(fs),
        pacer_(std::move(pace), executor, clock, [this](Pacer::Finished finished) {
          finished_ = std::move(finished);
          Pass();
        }) {}

  // Begins a pass, which must lead to exactly one call of EndPass.
  virtual void Pass() = 0;
  // Must be the last thing that a pass does, because the next one may begin inside.
  void EndPass(PassResult result) { std::exchange(finished_, nullptr)(std::move(result)); }
  bool stopping() const { return pacer_.stopping(); }

  template <class T, class Command, class Then>
  void Ask(Command command, Then then) {
    duties::Ask<T>(port_, executor_, std::move(command), std::move(then));
  }
  template <class Command, class Then>
  void AskStatus(Command command, Then then) {
    duties::AskStatus(port_, executor_, std::move(command), std::move(then));
  }

  CommandPort& port_;
  Executor& executor_;
  Clock& clock_;
  fs::FileSystem& fs_;

 private:
  Pacer::Finished finished_;  // of the running pass
  Pacer pacer_;
};

}  // namespace skep::duties
