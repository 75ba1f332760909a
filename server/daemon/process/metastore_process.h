#pragma once

#include "server/daemon/config/command_line.h"
#include "server/daemon/config/settings.h"
#include "server/daemon/exit_codes.h"
#include "server/daemon/hooks.h"

namespace skep::daemon {

// `skepd worker --metastore`: compacts for a Hive metastore until SIGTERM or SIGINT, then queues
// its running compactions again. Keeps retrying while the metastore is unreachable. SIGHUP
// reloads the hours and the budget.
ExitCode RunMetastoreProcess(const Settings& settings,
                             const CommandLine& line,
                             const DaemonHooks& hooks);

}  // namespace skep::daemon
