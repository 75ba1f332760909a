#pragma once

#include <string>
#include <vector>

#include "server/daemon/config/settings.h"

namespace skep::daemon {

// What a running daemon makes of a new configuration.
struct Reload {
  Settings settings;                      // the old ones, with the keys that can change
  std::vector<std::string> applied;       // keys
  std::vector<std::string> need_restart;  // keys whose new values are not in `settings`
};

Reload PlanReload(const Settings& running, const Settings& configured);

}  // namespace skep::daemon
