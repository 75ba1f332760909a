#pragma once

#include <string>

#include <absl/status/statusor.h>

#include "storage/base/clock.h"
#include "storage/fs/file_system.h"
#include "storage/meta/store_backend.h"

namespace skep::meta {

class Database;

// "20261001T120000Z", for file names.
std::string CompactTime(Timestamp time);

// Writes a consistent, verified and synced copy of the tables to `copy`, replacing any file there.
absl::Status CopyTables(fs::FileSystem& fs, Database& db, const std::string& copy);

// Backs up a store that is in use, without stopping its writer. A file with the name of a backup is
// complete. Thread-safe. Errors: kStoreBusy if the tables do not reach `seq` or another backup is
// running; those of SQLite and the filesystem.
absl::StatusOr<Backup> BackUpStore(const std::string& store_path, const BackupRequest& options);

inline std::string DefaultBackupDirectoryOf(const std::string& store_path) {
  return fs::JoinPath(fs::ParentPath(store_path), "backup");
}

// Leaves the newest `options.keep` backups, among them `newest` even if the clock has gone back. A
// failure is logged.
void RemoveOldBackups(fs::FileSystem& fs,
                      const std::string& store_path,
                      const BackupRequest& options,
                      const std::string& newest);

// Takes other users' permissions from the entries whose names begin with `prefix`, which earlier
// releases left to the umask. SQLite must not have them open. A failure is logged.
void CloseToOthers(fs::FileSystem& fs, const std::string& directory, const std::string& prefix);

// The time of the newest backup in `directory`, or the epoch if there is none.
absl::StatusOr<Timestamp> LastBackupTime(fs::FileSystem& fs,
                                         const std::string& store_path,
                                         const std::string& directory);

}  // namespace skep::meta
