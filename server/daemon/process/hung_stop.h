#pragma once

// A thread that waits for a filesystem cannot be interrupted, nor may what it uses be destroyed. So
// a process whose storage hangs ends without its destructors. That is as safe as a kill.

#include <chrono>
#include <functional>

#include "server/daemon/exit_codes.h"

namespace skep::daemon {

// How long after server.drain_timeout a stop waits for storage.
inline constexpr std::chrono::seconds kStorageGrace{5};

[[noreturn]] void ExitWithoutWaiting(ExitCode code);

// Runs `stop`. Exits with kExitOk if that takes longer than `timeout` and the grace.
void StopOrExit(std::chrono::milliseconds timeout, const std::function<void()>& stop);

}  // namespace skep::daemon
