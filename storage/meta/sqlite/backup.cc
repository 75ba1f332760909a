#include "storage/meta/sqlite/backup.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <mutex>
#include <vector>

#include <fmt/format.h>

#include "storage/base/clock.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/permissions.h"
#include "storage/fs/posix/posix_file_system.h"
#include "storage/fs/posix/posix_in_place_file.h"
#include "storage/meta/sqlite/column_io.h"
#include "storage/meta/sqlite/database.h"
#include "storage/meta/sqlite/file_care.h"
#include "storage/model/errors.h"

namespace skep::meta {
namespace {

constexpr std::string_view kBackupSuffix = ".backup";

absl::Status RemoveCopy(fs::FileSystem& fs, const std::string& path) {
  SKEP_RETURN_IF_ERROR(fs.RemoveFile(path));
  return fs.RemoveFile(path + "-journal");
}

absl::Status CheckCopy(const std::string& path) {
  SKEP_ASSIGN_OR_RETURN(const std::unique_ptr<Database> copy, Database::Open({.path = path}));
  SKEP_ASSIGN_OR_RETURN(const std::string check, copy->QueryText("PRAGMA quick_check"));
  if (check == "ok") return absl::OkStatus();
  return MakeError(ErrorReason::kCorruptStore,
                   fmt::format("the copy {} is damaged: {}", Printable(path), check),
                   {{"path", path}});
}

// A batch is acknowledged when it is in the log, and reaches the tables shortly after. The wait is
// short, so that the caller's next attempt finds out if they have stopped following.
absl::Status AwaitSequence(Database& db, CommitSeq seq) {
  constexpr std::chrono::milliseconds kPollInterval{20};
  SystemClock clock;  // the tables follow on a real thread
  for (auto left = std::chrono::milliseconds(2'000); left.count() > 0; left -= kPollInterval) {
    SKEP_ASSIGN_OR_RETURN(const int64_t applied, db.QueryInt("SELECT seq FROM counters"));
    if (applied >= seq.value()) return absl::OkStatus();
    clock.SleepFor(kPollInterval);
  }
  return MakeError(ErrorReason::kStoreBusy,
                   "the store's tables are behind its log; see `skepctl status`");
}

// "skep.db.20261001T120000.250Z.backup". A copy made before a migration has "v6-" before the time.
std::string BackupName(const std::string& store_path, Timestamp time) {
  std::string stamp = CompactTime(time);
  stamp.insert(stamp.size() - 1, fmt::format(".{:03}", time.time_since_epoch().count() % 1000));
  return fmt::format("{}.{}{}", fs::BaseName(store_path), stamp, kBackupSuffix);
}

// The paths of this store's backups, oldest first.
absl::StatusOr<std::vector<std::string>> ListBackups(fs::FileSystem& fs,
                                                     const std::string& store_path,
                                                     const std::string& directory) {
  const std::string model = BackupName(store_path, Timestamp());
  const size_t prefix = fs::BaseName(store_path).size();
  const auto same = [](char a, char b) {
    return a == b || (a >= '0' && a <= '9' && b >= '0' && b <= '9');
  };
  SKEP_ASSIGN_OR_RETURN(const std::vector<fs::DirEntry> entries, fs.List(directory));
  std::vector<std::string> paths;
  for (const fs::DirEntry& entry : entries) {
    if (entry.name.starts_with(model.substr(0, prefix)) &&
        std::ranges::equal(entry.name, model, same)) {
      paths.push_back(fs::JoinPath(directory, entry.name));
    }
  }
  std::ranges::sort(paths);
  return paths;
}

absl::StatusOr<CommitSeq> SequenceOfCopy(const std::string& path) {
  SKEP_ASSIGN_OR_RETURN(const auto copy, Database::Open({.path = path, .read_only = true}));
  SKEP_ASSIGN_OR_RETURN(const int64_t seq, copy->QueryInt("SELECT seq FROM counters"));
  return CommitSeq(seq);
}

absl::Status NoRoomForBackup(const std::string& directory, const std::string& detail) {
  return MakeError(ErrorReason::kStoreFull,
                   fmt::format("the disk of {} is too full for a backup{}; free space there or "
                               "change backup.directory. No older backup was removed",
                               Printable(directory),
                               detail),
                   {{"path", directory}});
}

// A copy that cannot fit would first take the last space from a store on the same disk.
absl::Status CheckRoomForBackup(Database& db, const std::string& directory) {
  SKEP_ASSIGN_OR_RETURN(const int64_t pages, db.QueryInt("PRAGMA page_count"));
  SKEP_ASSIGN_OR_RETURN(const int64_t unused, db.QueryInt("PRAGMA freelist_count"));
  SKEP_ASSIGN_OR_RETURN(const int64_t page_size, db.QueryInt("PRAGMA page_size"));
  const auto needed = static_cast<uintmax_t>((pages - unused) * page_size);
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(directory, error);
  // Some FUSE filesystems report no capacity at all.
  if (error || space.capacity == 0 || space.available >= needed) return absl::OkStatus();
  return NoRoomForBackup(directory,
                         fmt::format(" ({} bytes needed, {} free)", needed, space.available));
}

absl::Status WriteBackupFile(fs::FileSystem& fs,
                             const std::string& store_path,
                             const BackupRequest& options,
                             const std::string& path) {
  SKEP_ASSIGN_OR_RETURN(const auto db, Database::Open({.path = store_path, .read_only = true}));
  const std::string temporary =
      fs::JoinPath(options.directory, fs::BaseName(store_path) + ".backup.new");
  SKEP_RETURN_IF_ERROR(RemoveCopy(fs, temporary));  // of a daemon that was killed
  SKEP_RETURN_IF_ERROR(CheckRoomForBackup(*db, options.directory));
  SKEP_RETURN_IF_ERROR(AwaitSequence(*db, options.seq));
  absl::Status status = CopyTables(fs, *db, temporary);
  if (status.ok()) status = fs.RenameNoReplace(temporary, path);
  if (status.ok()) return fs.SyncDirectory(options.directory);
  RemoveCopy(fs, temporary).IgnoreError();  // the next backup tries again
  return ReasonOf(status) == ErrorReason::kStoreFull ? NoRoomForBackup(options.directory, "")
                                                     : status;
}

}  // namespace

std::string CompactTime(Timestamp time) {
  std::string text = FormatRfc3339(time).substr(0, 19);
  std::erase_if(text, [](char c) { return c == '-' || c == ':'; });
  return text + "Z";
}

absl::Status CopyTables(fs::FileSystem& fs, Database& db, const std::string& copy) {
  SKEP_RETURN_IF_ERROR(RemoveCopy(fs, copy));
  SKEP_RETURN_IF_ERROR(fs::WriteSmallFile(fs, copy, ""));  // SQLite would give it mode 644
  SKEP_ASSIGN_OR_RETURN(Statement vacuum, db.Prepare("VACUUM INTO ?1"));
  ColumnBinder bind(vacuum.get());
  bind.Bind(copy);
  if (const int code = vacuum.Run(); code != SQLITE_OK) {
    return db.Error(code, fmt::format("copy the store to {}", Printable(copy)));
  }
  SKEP_RETURN_IF_ERROR(CheckCopy(copy));
  fs::PosixInPlaceFiles files;
  return SyncFileAndName(fs, files, copy);
}

absl::StatusOr<Backup> BackUpStore(const std::string& store_path, const BackupRequest& options) {
  static std::mutex running;
  const std::unique_lock lock(running, std::try_to_lock);
  if (!lock) return MakeError(ErrorReason::kStoreBusy, "another backup is running");
  fs::PosixFileSystem fs{fs::NewFileAccess::kPrivate};
  if (const absl::Status status = fs.CreateDirectories(options.directory); !status.ok()) {
    return MakeError(ErrorReason::kStorageUnwritable,
                     MessageOf(status) + "; check backup.directory",
                     {{"path", options.directory}});
  }
  const std::string path = fs::JoinPath(options.directory, BackupName(store_path, options.now));
  SKEP_RETURN_IF_ERROR(WriteBackupFile(fs, store_path, options, path));
  SKEP_ASSIGN_OR_RETURN(const fs::FileInfo info, fs.Stat(path));
  SKEP_ASSIGN_OR_RETURN(const CommitSeq seq, SequenceOfCopy(path));
  Log(LogLevel::kInfo, "store.backup", {{"path", path}, {"bytes", info.size}});
  RemoveOldBackups(fs, store_path, options, path);
  return Backup{path, info.size, seq};
}

void RemoveOldBackups(fs::FileSystem& fs,
                      const std::string& store_path,
                      const BackupRequest& options,
                      const std::string& newest) {
  if (options.keep == 0) return;
  const auto listed = ListBackups(fs, store_path, options.directory);
  std::vector<std::string> others = listed.value_or(std::vector<std::string>());
  std::erase_if(others, [&](const std::string& path) {
    return path == newest || options.foreign.contains(fs::BaseName(path));
  });
  absl::Status status = listed.status();
  for (int64_t i = 0; status.ok() && i + options.keep <= std::ssize(others); ++i)
    status = fs.RemoveFile(others[i]);
  if (!status.ok())
    Log(LogLevel::kWarn, "store.backup_cleanup_failed", {{"error", MessageOf(status)}});
}

void CloseToOthers(fs::FileSystem& fs, const std::string& directory, const std::string& prefix) {
  for (const fs::DirEntry& entry : fs.List(directory).value_or(std::vector<fs::DirEntry>())) {
    if (!entry.name.starts_with(prefix)) continue;
    const absl::Status status = fs::RemoveModeBits(fs, fs::JoinPath(directory, entry.name), 07);
    if (!fs::IgnoreNotFound(status).ok())
      Log(LogLevel::kWarn, "store.not_private", {{"error", MessageOf(status)}});
  }
}

absl::StatusOr<Timestamp> LastBackupTime(fs::FileSystem& fs,
                                         const std::string& store_path,
                                         const std::string& directory) {
  const auto paths = ListBackups(fs, store_path, directory);
  if (absl::IsNotFound(paths.status()) || (paths.ok() && paths->empty())) return Timestamp();
  SKEP_RETURN_IF_ERROR(paths.status());
  SKEP_ASSIGN_OR_RETURN(const fs::FileInfo info, fs.Stat(paths->back()));
  return info.modified;
}

}  // namespace skep::meta
