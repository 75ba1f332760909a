#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "server/duties/command_port.h"
#include "server/duties/directory_desk.h"
#include "server/loop/loop_server.h"

namespace skep::daemon {

// The duties' way into the loop. Thread-safe; the server must outlive it.
class LoopCommandPort final : public duties::CommandPort {
 public:
  explicit LoopCommandPort(loop::LoopServer& server) : server_(server) {}

  void Run(Command command, Done done) override {
    server_.port().Run(std::move(command), std::move(done));
  }
  void WatchCompactions(std::function<void()> changed) override {
    server_.port().Post([this, changed = std::move(changed)]() mutable {
      server_.core().OnCompactions(std::move(changed));
    });
  }

 private:
  loop::LoopServer& server_;
};

}  // namespace skep::daemon
