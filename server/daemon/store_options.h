#pragma once

#include <memory>
#include <string>

#include "server/daemon/config/settings.h"
#include "storage/base/clock.h"
#include "storage/meta/log/log_store.h"
#include "storage/meta/store_backend.h"

namespace skep::daemon {

meta::LogStoreOptions LocalOptions(const Settings& settings, Timestamp now);
// backup.directory, normalised, or else its default.
std::string BackupDirectoryOf(const Settings& settings);

// The store from the configuration. `now`: the time of the start.
std::unique_ptr<meta::StoreBackend> BackendOf(const Settings& settings, Timestamp now);

// skepd move-store. Prints a report and returns the exit code.
int MoveStore(const Settings& settings, const std::string& destination);

// skepd --check-store: looks for what is wrong with a store at rest and tells it on standard
// output, one line each. kExitOk: sound; kExitIo: damaged; else as a start that fails, told on
// standard error.
int CheckStoreFiles(const Settings& settings, meta::CheckDepth depth);

}  // namespace skep::daemon
