#pragma once

#include <string>
#include <vector>

#include "server/daemon/config/settings.h"

namespace skep::daemon {

struct RestoreOptions {
  std::string backup;                  // empty: what the store holds now
  std::vector<std::string> aborted;    // each "DB.TABLE=5,7-9"
  std::vector<std::string> committed;  // likewise
  std::vector<std::string> moved;      // each "DB.TABLE=DIRECTORY"
  bool dry_run = false;
};

// `skepd restore`: installs a backup as the store, reconciled with the warehouse. Prints a report
// and returns the exit code.
int RestoreStore(const Settings& settings, const RestoreOptions& options);

}  // namespace skep::daemon
