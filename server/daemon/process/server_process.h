#pragma once

#include "server/daemon/config/command_line.h"
#include "server/daemon/config/config.h"
#include "server/daemon/hooks.h"

namespace skep::daemon {

// Serves the store until it is told to stop, and returns the exit code. With a shared store it is
// a standby whenever it does not hold the lease.
int RunServerProcess(const CommandLine& line, const Config& config, const DaemonHooks& hooks);

}  // namespace skep::daemon
