#include "storage/meta/archive/archive_writer.h"

#include <algorithm>
#include <climits>
#include <utility>
#include <vector>

#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/copy_file.h"
#include "storage/fs/location.h"
#include "storage/fs/permissions.h"
#include "storage/meta/sqlite/backup.h"
#include "storage/model/errors.h"

namespace skep::meta {
namespace {

constexpr int64_t kGenerationBytes = int64_t{64} << 20;
constexpr int64_t kGenerationFiles = 16'384;
// On S3, creating a file lists its directory.
constexpr int64_t kFilesPerSubdirectory = 256;

bool HasGap(const Generation& generation) {
  CommitSeq reached = generation.base.value_or(CommitSeq());
  for (const ArchivedFile& file : generation.files) {
    if (file.before > reached) return true;
    reached = std::max(reached, file.last);
  }
  return false;
}

absl::Status UploadBackup(fs::FileSystem& fs, const std::string& from, const std::string& to) {
  const std::string directory = fs::ParentPath(to);
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(directory));
  if (fs.WritesAtomically(to)) return fs::CopyFile(fs, from, to);
  // The file gets its mode from the directory in which it is created.
  const std::string work = fs::JoinPath(directory, "backup.new");
  const std::string temporary = fs::JoinPath(work, "backup.new");
  SKEP_RETURN_IF_ERROR(fs.RemoveTree(work));
  SKEP_RETURN_IF_ERROR(fs::CreatePrivateDirectory(fs, work));
  SKEP_RETURN_IF_ERROR(fs::CopyFile(fs, from, temporary));
  SKEP_RETURN_IF_ERROR(fs.RenameNoReplace(temporary, to));
  return fs.RemoveTree(work);
}

// Backups are named after the store's path, which a new store inherits from a lost one. Only the
// archives beside `own_archive` tell whose they are.
absl::StatusOr<std::set<std::string>> ListForeignBackups(fs::FileSystem& fs,
                                                         const std::string& own_archive) {
  const std::string directory = fs::ParentPath(own_archive);
  SKEP_ASSIGN_OR_RETURN(const auto entries, fs::ListOrEmpty(fs, directory));
  std::set<std::string> names;
  for (const fs::DirEntry& entry : entries) {
    if (entry.kind != fs::EntryKind::kDirectory || !entry.name.starts_with("archive-") ||
        entry.name == fs::BaseName(own_archive))
      continue;
    SKEP_ASSIGN_OR_RETURN(const auto generations,
                          ListGenerations(fs, fs::JoinPath(directory, entry.name)));
    for (const Generation& generation : generations) {
      if (!generation.base) continue;
      SKEP_ASSIGN_OR_RETURN(auto name, fs::ReadSmallFile(fs, generation.BaseMarkPath(), NAME_MAX));
      names.insert(std::move(name));
    }
  }
  return names;
}

}  // namespace

ArchiveWriter::ArchiveWriter(fs::FileSystem& fs, Store store, std::string directory)
    : fs_(fs), store_(std::move(store)), directory_(std::move(directory)) {}

std::optional<CommitSeq> ArchiveWriter::archived() const {
  return open_ ? std::optional(open_->last) : std::nullopt;
}

bool ArchiveWriter::HasOutgrownBase() const {
  return open_ && (open_->files >= kGenerationFiles ||
                   open_->log_bytes >= std::max(kGenerationBytes, open_->base_bytes));
}

absl::StatusOr<std::optional<Timestamp>> ArchiveWriter::Inspect() {
  for (const std::string& prefix : {fs::BaseName(store_.path) + ".", fs::BaseName(archive_)})
    CloseToOthers(fs_, directory_, prefix);
  SKEP_ASSIGN_OR_RETURN(const Timestamp newest, LastBackupTime(fs_, store_.path, directory_));
  if (newest != Timestamp()) return std::optional(newest);
  const absl::Status archive = fs_.Stat(archive_).status();
  if (absl::IsNotFound(archive)) return std::optional<Timestamp>();
  SKEP_RETURN_IF_ERROR(archive);
  return std::optional(newest);
}

absl::Status ArchiveWriter::Resume(const CounterRow& counters) {
  SKEP_ASSIGN_OR_RETURN(std::vector<Generation> generations, ListGenerations(fs_, archive_));
  std::erase_if(generations, [](const Generation& generation) { return !generation.base; });
  if (generations.empty()) return absl::OkStatus();
  Generation& newest = generations.back();
  SKEP_RETURN_IF_ERROR(ListFiles(fs_, newest));
  if (newest.files.empty() || newest.last() != counters.seq || HasGap(newest))
    return absl::OkStatus();
  // Whatever is wrong with these files, a new generation does without them.
  const absl::StatusOr<std::string> base = FindBase(fs_, newest);
  std::string bytes;
  const absl::StatusOr<LogFile> tail = ReadArchivedFile(fs_, newest.files.back(), store_.id, bytes);
  if (!base.ok() || !tail.ok() || tail->header.schema != CurrentRecordSchema() ||
      !EndsWithCounters(tail->records.back(), tail->header.schema, counters)) {
    return absl::OkStatus();
  }
  const int64_t batches = counters.seq.value() - newest.files.front().before.value();
  open_ = {.path = newest.path,
           .last = counters.seq,
           .base_bytes = fs_.Stat(*base).value_or(fs::FileInfo()).size,
           .log_bytes = batches * (std::ssize(bytes) / std::ssize(tail->records)),  // an estimate
           .files = std::ssize(newest.files)};
  return absl::OkStatus();
}

absl::Status ArchiveWriter::Append(const BatchRun& run) {
  if (open_ && run.before > open_->last) open_.reset();
  if (!open_) return absl::OkStatus();
  absl::Status status = Publish(*open_, run);
  if (!absl::IsNotFound(status)) return status;
  open_.reset();
  return absl::OkStatus();
}

absl::Status ArchiveWriter::Publish(OpenGeneration& generation, const BatchRun& run) {
  if (generation.subdirectory.empty()) {
    // Nothing may be created on an empty mount point.
    SKEP_RETURN_IF_ERROR(fs_.Stat(generation.path).status());
    const std::string path = fs::JoinPath(generation.path, run.before.Next().ToString());
    SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(path));
    generation.subdirectory = path;
  }
  SKEP_RETURN_IF_ERROR(
      PublishFile(fs_,
                  fs::JoinPath(generation.subdirectory, ArchivedFileName(run.before, run.last)),
                  EncodeArchivedFile(store_.id, run.last_time, run.records)));
  generation.last = std::max(generation.last, run.last);
  generation.log_bytes += std::ssize(run.records);
  if (++generation.files % kFilesPerSubdirectory == 0) generation.subdirectory.clear();
  return absl::OkStatus();
}

// SQLite writes only local files.
absl::StatusOr<Backup> ArchiveWriter::WriteBackup(BackupRequest request) {
  if (!fs::IsUri(request.directory)) return store_.backend.BackUp(request);
  const std::string staging = store_.path + "-upload.new";
  const std::string destination = std::exchange(request.directory, staging);
  SKEP_RETURN_IF_ERROR(fs_.RemoveTree(staging));
  SKEP_ASSIGN_OR_RETURN(Backup backup, store_.backend.BackUp(request));
  const std::string local =
      std::exchange(backup.path, fs::JoinPath(destination, fs::BaseName(backup.path)));
  const absl::Status uploaded = UploadBackup(fs_, local, backup.path);
  fs_.RemoveTree(staging).IgnoreError();  // the next backup tries again
  SKEP_RETURN_IF_ERROR(Annotate(uploaded, "check backup.directory"));
  request.directory = destination;
  RemoveOldBackups(fs_, store_.path, request, backup.path);
  return backup;
}

absl::StatusOr<Backup> ArchiveWriter::BackUp(BackupRequest request) {
  request.directory = directory_;
  const auto foreign = ListForeignBackups(fs_, archive_);
  if (foreign.ok()) {
    request.foreign = *foreign;
  } else {
    Log(LogLevel::kWarn, "store.backup_cleanup_failed", {{"error", MessageOf(foreign.status())}});
    request.keep = 0;
  }
  return WriteBackup(std::move(request));
}

// The number is chosen before the fence is passed, so a deposed daemon's generation never comes
// after its successor's.
absl::Status ArchiveWriter::BeginGeneration(std::optional<Backup> backup,
                                            BackupRequest request,
                                            Fence fence) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<Generation> earlier, ListGenerations(fs_, archive_));
  Generation generation;
  generation.number = std::max<int64_t>(request.now.time_since_epoch().count(),
                                        earlier.empty() ? 0 : earlier.back().number + 1);
  generation.path = fs::JoinPath(archive_, std::to_string(generation.number));
  SKEP_RETURN_IF_ERROR(fence());
  SKEP_RETURN_IF_ERROR(fs::CreatePrivateDirectory(fs_, generation.path));
  request.directory = generation.path;
  const absl::StatusOr<Backup> base = backup ? *std::move(backup) : WriteBackup(request);
  if (!base.ok()) {
    fs_.RemoveEmptyDirectory(generation.path).IgnoreError();  // or else Prune does
    return base.status();
  }
  generation.base = base->seq;
  // The mark may appear even if this fails, and then no restore reads the older generation.
  open_.reset();
  SKEP_RETURN_IF_ERROR(fence());
  SKEP_RETURN_IF_ERROR(PublishFile(fs_, generation.BaseMarkPath(), fs::BaseName(base->path)));
  open_ = {.path = generation.path, .last = base->seq, .base_bytes = base->bytes};
  Log(LogLevel::kInfo,
      "archive.generation",
      {{"path", generation.path}, {"seq", base->seq.value()}, {"backup", base->path}});
  return absl::OkStatus();
}

absl::Status ArchiveWriter::Prune(int64_t keep) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<Generation> generations, ListGenerations(fs_, archive_));
  const auto own = std::ranges::find(generations, open_ ? open_->path : "", &Generation::path);
  if (own == generations.end()) return absl::OkStatus();
  int64_t kept = 1;
  for (auto it = std::make_reverse_iterator(own); it != generations.rend(); ++it) {
    if (it->base && (keep == 0 || kept++ < keep)) continue;
    SKEP_RETURN_IF_ERROR(fs_.RemoveFile(it->BaseMarkPath()));
    SKEP_RETURN_IF_ERROR(fs_.RemoveTree(it->path));
  }
  return absl::OkStatus();
}

}  // namespace skep::meta
