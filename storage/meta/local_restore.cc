#include "storage/meta/local_restore.h"

#include <sys/stat.h>
#include <unistd.h>

#include <climits>
#include <map>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/fs/copy_file.h"
#include "storage/fs/posix/posix_file_system.h"
#include "storage/meta/lock_file.h"
#include "storage/meta/log/segment.h"
#include "storage/meta/sqlite/backup.h"
#include "storage/meta/state_copy.h"
#include "storage/model/errors.h"

namespace skep::meta {
namespace {

class LocalRestore final : public StagedRestore {
 public:
  LocalRestore(LogStoreOptions options, LockFile lock)
      : options_(std::move(options)), lock_(std::move(lock)) {}
  // The next restore removes what is left.
  ~LocalRestore() override { fs_.RemoveTree(work_).IgnoreError(); }
  LocalRestore(const LocalRestore&) = delete;
  LocalRestore& operator=(const LocalRestore&) = delete;

  absl::StatusOr<PreviousStore> LoadPrevious() override {
    absl::StatusOr<StateCopy> whole = LoadCopy(/*with_log=*/true);
    if (whole.ok()) return PreviousStore{*std::move(whole)};
    if (ReasonOf(whole.status()) != ErrorReason::kCorruptStore) return whole.status();
    SKEP_ASSIGN_OR_RETURN(StateCopy tables, LoadCopy(/*with_log=*/false));
    return PreviousStore{std::move(tables), "its log is damaged"};
  }

  std::vector<std::string> PreviousLog() override {
    std::map<uint64_t, std::string> by_number;
    for (const std::string& directory : PreviousDirectories()) {
      const auto segments = ListSegments(fs_, fs::JoinPath(directory, name_));
      for (const auto& [number, path] : segments.value_or(std::vector<SegmentFile>()))
        by_number[number] = path;
    }
    return Transformed(by_number, [](const auto& entry) { return entry.second; });
  }

  absl::StatusOr<std::string> Install(const StateCopy& copy, std::string report) override {
    SKEP_RETURN_IF_ERROR(EmptyWorkDirectory());
    SqliteOptions staged = options_.tables;
    staged.path = fs::JoinPath(work_, name_);
    SKEP_RETURN_IF_ERROR(WriteStoreFile(staged, copy));
    SKEP_ASSIGN_OR_RETURN(const std::string aside, BeginInstall());
    SKEP_RETURN_IF_ERROR(SetAsideOldStore(aside, report));
    const std::string report_path = RestoreReportPath(path_);
    report += fmt::format(
        "Restored the store. Automatic compaction and cleaning stay off until you have checked the "
        "tables, removed {} and reloaded skepd.\n",
        Printable(report_path));
    SKEP_RETURN_IF_ERROR(fs_.RemoveFile(report_path));
    SKEP_RETURN_IF_ERROR(fs::WriteSmallFile(fs_, report_path, report));
    SKEP_RETURN_IF_ERROR(FinishInstall(staged.path));
    return report;
  }

 private:
  absl::Status FinishInstall(const std::string& staged) {
    SKEP_RETURN_IF_ERROR(fs_.RenameNoReplace(staged, path_));
    SKEP_RETURN_IF_ERROR(fs_.SyncDirectory(directory_));
    SKEP_RETURN_IF_ERROR(fs_.RemoveFile(RestoreMarkerPath(path_)));
    return fs_.SyncDirectory(directory_);
  }

  absl::Status EmptyWorkDirectory() {
    SKEP_RETURN_IF_ERROR(fs_.RemoveTree(work_));
    return fs_.CreateDirectories(work_);
  }

  std::vector<std::string> PreviousDirectories() {
    std::vector<std::string> directories = {directory_};
    if (const std::optional<std::string> aside = InterruptedInstall())
      directories.push_back(*aside);
    return directories;
  }

  // Reads a copy, because opening a store changes its files.
  absl::StatusOr<StateCopy> LoadCopy(bool with_log) {
    SKEP_RETURN_IF_ERROR(EmptyWorkDirectory());
    for (const std::string& directory : PreviousDirectories()) {
      for (const auto& [name, kind, size] :
           fs_.List(directory).value_or(std::vector<fs::DirEntry>())) {
        if (!IsStoreFile(name) || name.ends_with("-shm") || (IsLogFile(name) && !with_log))
          continue;
        SKEP_RETURN_IF_ERROR(
            fs::CopyFile(fs_, fs::JoinPath(directory, name), fs::JoinPath(work_, name)));
      }
    }
    const std::string copy = fs::JoinPath(work_, name_);
    if (!fs_.Stat(copy).ok()) return absl::NotFoundError("it is missing");
    SKEP_ASSIGN_OR_RETURN(LoadedStore previous, LoadStoreFile(options_, copy, "it is damaged"));
    return std::move(previous.copy);
  }

  bool IsLogFile(const std::string& name) const { return name.starts_with(name_ + "-log."); }
  bool IsStoreFile(const std::string& name) const {
    return name == name_ || name == name_ + "-wal" || name == name_ + "-shm" || IsLogFile(name);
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
    for (const auto& [name, kind, size] : entries) {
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
  const LockFile lock_;
  const std::string path_ = options_.tables.path;
  const std::string name_ = fs::BaseName(path_);
  const std::string directory_ = fs::ParentPath(path_);
  const std::string work_ = path_ + "-restore.new";
  fs::PosixFileSystem fs_{fs::NewFileAccess::kPrivate};
};

}  // namespace

absl::Status CheckDataDirectoryOwner(const std::string& store) {
  const std::string directory = fs::ParentPath(store);
  struct stat info{};
  if (::geteuid() != 0 || ::stat(directory.c_str(), &info) != 0 || info.st_uid == 0)
    return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidRequest,
      "run this as the user who owns " + Printable(directory) + ", for example with sudo -u skep");
}

absl::StatusOr<std::unique_ptr<StagedRestore>> StageLocalRestore(const LogStoreOptions& options) {
  SKEP_RETURN_IF_ERROR(CheckDataDirectoryOwner(options.tables.path));
  SKEP_ASSIGN_OR_RETURN(LockFile lock, SqliteStore::Lock(options.tables));
  return std::make_unique<LocalRestore>(options, std::move(lock));
}

}  // namespace skep::meta
