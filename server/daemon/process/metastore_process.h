#pragma once

#include <string>

#include "server/daemon/config/settings.h"
#include "server/daemon/exit_codes.h"
#include "server/daemon/hooks.h"
#include "server/daemon/process/metastore_options.h"

namespace skep::daemon {

// `skepd worker --metastore`: compacts for a Hive metastore until SIGTERM or SIGINT, then queues
// its running compactions again. Keeps retrying while the metastore is unreachable.
ExitCode RunMetastoreProcess(const Settings& settings,
                             const MetastoreOptions& options,
                             const std::string& name,
                             const DaemonHooks& hooks);

}  // namespace skep::daemon
