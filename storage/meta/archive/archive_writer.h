#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include "storage/meta/archive/archive_files.h"
#include "storage/meta/store_backend.h"

namespace skep::meta {

// Consecutive write batches, encoded for one archived file.
struct BatchRun {
  CommitSeq before;
  CommitSeq last;
  Timestamp first_time{};
  Timestamp last_time{};
  std::string records;
};

// Writes the backups and the archive of one store into one directory. Thread-compatible.
class ArchiveWriter {
 public:
  struct Store {
    const StoreBackend& backend;
    std::string path;  // store.path, after which backups are named
    uint64_t id = 0;
  };
  // An error from it keeps a new generation from being completed.
  using Fence = absl::FunctionRef<absl::Status()>;

  ArchiveWriter(fs::FileSystem& fs, Store store, std::string directory);

  const std::string& directory() const { return directory_; }
  // The newest write batch of the generation that is being written, if there is one.
  std::optional<CommitSeq> archived() const;
  // Whether a new generation should begin, to bound the archive and the time of a restore.
  bool HasOutgrownBase() const;

  // The time of the newest backup, or the epoch. Unset if there is neither a backup nor an archive.
  absl::StatusOr<std::optional<Timestamp>> Inspect();
  // Goes on with the newest generation if it is whole and ends with exactly these counters.
  absl::Status Resume(const CounterRow& counters);
  // Ends the generation instead if `run` would leave a gap, or if its directory is gone.
  absl::Status Append(const BatchRun& run);
  void EndGeneration() { open_.reset(); }

  // Takes a backup into the directory, and removes the oldest.
  absl::StatusOr<Backup> BackUp(BackupRequest request);
  // Begins a generation that continues `backup`, or else a backup that only the archive keeps.
  absl::Status BeginGeneration(std::optional<Backup> backup, BackupRequest request, Fence fence);
  // Leaves the newest `keep` generations; all if that is 0.
  absl::Status Prune(int64_t keep);

 private:
  struct OpenGeneration {
    std::string path;
    CommitSeq last;
    int64_t base_bytes = 0;
    int64_t log_bytes = 0;
    int64_t files = 0;
    std::string subdirectory = {};  // for the next file; empty: a new one
  };

  absl::StatusOr<Backup> WriteBackup(BackupRequest request);
  absl::Status Publish(OpenGeneration& generation, const BatchRun& run);

  fs::FileSystem& fs_;
  const Store store_;
  const std::string directory_;
  const std::string archive_ = ArchivePath(directory_, store_.id);
  std::optional<OpenGeneration> open_;
};

}  // namespace skep::meta
