#include "storage/meta/local_restore.h"

#include <sys/stat.h>
#include <unistd.h>

#include <climits>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/copy_file.h"
#include "storage/fs/posix_file_system.h"
#include "storage/meta/lock_file.h"
#include "storage/meta/log/recovery.h"
#include "storage/meta/open_store.h"
#include "storage/meta/sqlite/backup.h"
#include "storage/model/errors.h"

namespace skep::meta {
namespace {

// Files that root creates could not be opened by the daemon's user.
absl::Status CheckOwner(const std::string& directory) {
  struct stat info {};
  if (::geteuid() != 0 || ::stat(directory.c_str(), &info) != 0 || info.st_uid == 0)
    return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidRequest,
      "run this as the user who owns " + Printable(directory) + ", for example with sudo -u skep");
}

// With the log of a backup that was taken before a migration.
absl::Status CopyBackup(fs::FileSystem& fs, const std::string& backup, const std::string& store) {
  SKEP_ASSIGN_OR_RETURN(const auto file, fs.OpenForRead(backup));
  std::string magic(6, '\0');
  if (!file->ReadAt(0, std::ssize(magic), magic.data()).ok() || magic != "SQLite") {
    return MakeError(
        ErrorReason::kInvalidRequest,
        Printable(backup) + " is not a backup; give a file that `skepctl backup` wrote",
        {{"path", backup}});
  }
  SKEP_RETURN_IF_ERROR(fs::CopyFile(fs, backup, store));
  const std::string name = fs::BaseName(backup);
  const std::string directory =
      backup.find('/') == std::string::npos ? "." : fs::ParentPath(backup);
  SKEP_ASSIGN_OR_RETURN(const std::vector<fs::DirEntry> entries, fs.List(directory));
  for (const fs::DirEntry& entry : entries) {
    if (!entry.name.starts_with(name + "-log.") && entry.name != name + "-wal") continue;
    SKEP_RETURN_IF_ERROR(fs::CopyFile(
        fs, fs::JoinPath(directory, entry.name), store + entry.name.substr(name.size())));
  }
  return absl::OkStatus();
}

struct LoadedStore {
  std::unique_ptr<SqliteStore> store;
  StoredState state;
  uint64_t id = 0;
};

// Checks, migrates and loads a private copy of a store. `damaged` is the message for a damaged one.
absl::StatusOr<LoadedStore> LoadCopy(fs::FileSystem& fs,
                                     LogStoreOptions options,
                                     const std::string& path,
                                     const std::string& damaged) {
  options.tables.path = path;
  options.tables.auto_migrate = true;
  const auto findings = CheckStore(options, SqliteStore::Depth::kDeep);
  if (ReasonOf(findings.status()) == ErrorReason::kCorruptStore)
    return MakeError(ErrorReason::kCorruptStore, damaged);
  SKEP_RETURN_IF_ERROR(findings.status());
  if (!findings->empty())
    return MakeError(ErrorReason::kCorruptStore, damaged + " (" + findings->front() + ")");
  SKEP_ASSIGN_OR_RETURN(RecoveredTables opened, OpenTablesAfterLog(fs, options.tables));
  LoadedStore loaded{.store = std::move(opened.tables)};
  SKEP_ASSIGN_OR_RETURN(loaded.state, loaded.store->Load());
  SKEP_ASSIGN_OR_RETURN(loaded.id, loaded.store->StoreId());
  return loaded;
}

class LocalRestore final : public StagedRestore {
 public:
  LocalRestore(LogStoreOptions options, std::string backup, LockFile lock)
      : options_(std::move(options)), backup_path_(std::move(backup)), lock_(std::move(lock)) {}
  // The next restore removes what is left.
  ~LocalRestore() override {
    backup_.store.reset();
    fs_.RemoveTree(work_).IgnoreError();
  }
  LocalRestore(const LocalRestore&) = delete;
  LocalRestore& operator=(const LocalRestore&) = delete;

  absl::Status Stage() {
    const std::string copy = fs::JoinPath(work_, name_);
    SKEP_RETURN_IF_ERROR(fs_.RemoveTree(work_));
    SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(work_));
    SKEP_RETURN_IF_ERROR(CopyBackup(fs_, backup_path_, copy));
    auto loaded = LoadCopy(fs_, options_, copy, "the backup is damaged; use an older one");
    if (!loaded.ok()) return Annotate(loaded.status(), Printable(backup_path_));
    backup_ = *std::move(loaded);
    return absl::OkStatus();
  }

  const StoredState& backup() const override { return backup_.state; }

  // Reads a copy, because opening a store changes its files.
  absl::StatusOr<StoredState> LoadPrevious() override {
    const std::string work = fs::JoinPath(work_, "previous.d");
    SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(work));
    for (const std::string& directory : {directory_, InterruptedInstall().value_or("")}) {
      for (const auto& [name, kind] : fs_.List(directory).value_or(std::vector<fs::DirEntry>())) {
        if (!IsStoreFile(name) || name.ends_with("-shm")) continue;
        SKEP_RETURN_IF_ERROR(
            fs::CopyFile(fs_, fs::JoinPath(directory, name), fs::JoinPath(work, name)));
      }
    }
    const std::string copy = fs::JoinPath(work, name_);
    if (!fs_.Stat(copy).ok()) return absl::NotFoundError("it is missing");
    SKEP_ASSIGN_OR_RETURN(LoadedStore previous, LoadCopy(fs_, options_, copy, "it is damaged"));
    if (previous.id != backup_.id)
      return absl::FailedPreconditionError("the backup is of another store");
    if (previous.state.counters.seq <= backup_.state.counters.seq)
      return absl::FailedPreconditionError("it is no newer than the backup");
    return std::move(previous.state);
  }

  absl::StatusOr<std::string> Install(const Effects& effects, std::string report) override {
    SKEP_RETURN_IF_ERROR(backup_.store->Append(effects));
    backup_.store.reset();
    SKEP_ASSIGN_OR_RETURN(const std::string aside, BeginInstall());
    SKEP_RETURN_IF_ERROR(SetAsideOldStore(aside, report));
    const std::string report_path = RestoreReportPath(path_);
    report += fmt::format(
        "Restored {}. Automatic compaction and cleaning stay off until you have checked the "
        "tables, removed {} and reloaded skepd.\n",
        Printable(backup_path_),
        Printable(report_path));
    SKEP_RETURN_IF_ERROR(fs_.RemoveFile(report_path));
    SKEP_RETURN_IF_ERROR(fs::WriteSmallFile(fs_, report_path, report));
    SKEP_RETURN_IF_ERROR(fs_.RenameNoReplace(fs::JoinPath(work_, name_), path_));
    SKEP_RETURN_IF_ERROR(fs_.SyncDirectory(directory_));
    SKEP_RETURN_IF_ERROR(fs_.RemoveFile(RestoreMarkerPath(path_)));
    SKEP_RETURN_IF_ERROR(fs_.SyncDirectory(directory_));
    return report;
  }

 private:
  bool IsStoreFile(const std::string& name) const {
    return name == name_ || name == name_ + "-wal" || name == name_ + "-shm" ||
           name.starts_with(name_ + "-log.");
  }

  std::string AsideStem() const { return path_ + "-replaced-"; }

  // The directory to which an interrupted attempt was moving the store's files, unless that attempt
  // had already installed its store.
  std::optional<std::string> InterruptedInstall() {
    std::string aside = fs::ReadSmallFile(fs_, RestoreMarkerPath(path_), PATH_MAX).value_or("");
    const bool installed = fs_.Stat(path_).ok() && fs_.Stat(fs::JoinPath(aside, name_)).ok();
    if (!aside.starts_with(AsideStem()) || installed) return std::nullopt;
    return aside;
  }

  // Writes the marker, and returns the directory for the previous store.
  absl::StatusOr<std::string> BeginInstall() {
    if (const std::optional<std::string> aside = InterruptedInstall()) return *aside;
    const std::string marker = RestoreMarkerPath(path_);
    const std::string first = AsideStem() + CompactTime(options_.tables.now);
    std::string aside = first;
    for (int n = 2; fs_.Stat(aside).ok(); ++n) aside = fmt::format("{}-{}", first, n);
    SKEP_RETURN_IF_ERROR(fs_.RemoveFile(marker));
    SKEP_RETURN_IF_ERROR(fs::WriteSmallFile(fs_, marker, aside));
    return aside;
  }

  // The store and its logs go to a directory beside it. Nothing is deleted.
  absl::Status SetAsideOldStore(const std::string& aside, std::string& report) {
    SKEP_ASSIGN_OR_RETURN(const std::vector<fs::DirEntry> entries, fs_.List(directory_));
    for (const auto& [name, kind] : entries) {
      if (!IsStoreFile(name)) continue;
      SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(aside));
      SKEP_RETURN_IF_ERROR(
          fs_.RenameNoReplace(fs::JoinPath(directory_, name), fs::JoinPath(aside, name)));
    }
    if (!fs_.Stat(aside).ok()) return absl::OkStatus();
    report += "The previous store is in " + Printable(aside) + ".\n";
    return fs_.SyncDirectory(aside);
  }

  const LogStoreOptions options_;
  const std::string backup_path_;
  const LockFile lock_;
  const std::string path_ = options_.tables.path;
  const std::string name_ = fs::BaseName(path_);
  const std::string directory_ = fs::ParentPath(path_);
  const std::string work_ = path_ + "-restore.new";
  fs::PosixFileSystem fs_{fs::NewFileAccess::kUmask};
  LoadedStore backup_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<StagedRestore>> StageLocalRestore(const LogStoreOptions& options,
                                                                 const std::string& backup) {
  SKEP_RETURN_IF_ERROR(CheckOwner(fs::ParentPath(options.tables.path)));
  SKEP_ASSIGN_OR_RETURN(LockFile lock, SqliteStore::Lock(options.tables));
  auto restore = std::make_unique<LocalRestore>(options, backup, std::move(lock));
  SKEP_RETURN_IF_ERROR(restore->Stage());
  return restore;
}

}  // namespace skep::meta
