#pragma once

#include <absl/status/status.h>

#include "server/daemon/config/settings.h"

namespace skep::daemon {

absl::Status ConfigureLog(const Settings::Log& log);

}  // namespace skep::daemon
