#pragma once

// A whole state as write batches, and as a SQLite file: the form of every backup.

#include <cstdint>
#include <memory>
#include <string>

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include "storage/meta/log/log_store.h"
#include "storage/meta/store_backend.h"

namespace skep::meta {

// Calls `take` with batches of puts that together make `state`. Each ends with the counters.
absl::Status ForEachBatchOf(const StoredState& state,
                            absl::FunctionRef<absl::Status(const Effects&)> take);

// Creates a store at `options.path`, which must not exist.
absl::Status WriteStoreFile(const SqliteOptions& options, const StateCopy& copy);
// As BackUpStore, for a state in memory. The backup is named after `options.path`.
absl::StatusOr<Backup> BackUpState(SqliteOptions options,
                                   const StateCopy& copy,
                                   const BackupRequest& request);

struct LoadedStore {
  std::unique_ptr<SqliteStore> store;
  StateCopy copy;
};
// Checks, migrates and loads the store at `path`. `damaged` is the message for a damaged one.
absl::StatusOr<LoadedStore> LoadStoreFile(LogStoreOptions options,
                                          const std::string& path,
                                          const std::string& damaged);
// The same for a copy of `backup` in the directory `work`, which is emptied first.
absl::StatusOr<LoadedStore> LoadBackup(const LogStoreOptions& options,
                                       const std::string& backup,
                                       const std::string& work);

}  // namespace skep::meta
