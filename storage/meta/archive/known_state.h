#pragma once

// The newest state of a store that a restore can establish without the warehouse.

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/base/clock.h"
#include "storage/fs/file_system.h"
#include "storage/meta/log/log_store.h"
#include "storage/meta/store_backend.h"

namespace skep::meta {

struct RestoreSources {
  fs::FileSystem& fs;
  const LogStoreOptions& local;  // backups are unpacked beside this store
  std::string backup_path;       // empty: the backup is the store itself
  std::string backup_directory;
};

struct KnownState {
  StateCopy copy;
  Timestamp time{};  // every write batch up to this time is included; the epoch if it is unknown
  // Why there may have been later write batches, as a clause about the previous store. Empty if
  // this is that store's state, and nothing shows a later one.
  std::string doubt;
  std::vector<std::string> report;  // the sources, and what was wrong with them
};

// Checks, migrates and loads a backup at any location. Errors: NOT_FOUND; kInvalidRequest if it is
// no backup; kCorruptStore if it is damaged.
absl::StatusOr<StateCopy> ReadBackup(const RestoreSources& sources, const std::string& path);

// Goes on from `backup` with the archive, which is looked for beside it and in the backup
// directory, with the previous store, and with what is left of that store's log. A gap or a damaged
// file ends a replay and is reported. Errors: those of reading the archive, other than damage.
absl::StatusOr<KnownState> FindKnownState(const RestoreSources& sources,
                                          const StateCopy& backup,
                                          StagedRestore& restore);

}  // namespace skep::meta
