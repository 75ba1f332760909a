#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/fs/file_system.h"

namespace skep::fs {

enum class PathUse {
  kRead,     // it is about to be read
  kMissing,  // it was not found, or has just been removed
  kChange,   // it is about to be created, renamed or removed
};

// Keeps a process out of storage that is not the warehouse (root_markers.h). There nothing is read
// or changed, and no path is reported as missing or as removed. Thread-safe.
class CheckedFileSystem final : public FileSystem {
 public:
  using Check = std::function<absl::Status(const std::string& path, PathUse use)>;

  // `check` is called on any thread, and its error is returned instead. `base` must outlive this.
  CheckedFileSystem(FileSystem& base, Check check) : base_(base), check_(std::move(check)) {}

  absl::StatusOr<std::vector<DirEntry>> List(const std::string& dir) override;
  absl::StatusOr<FileInfo> Stat(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) override;
  absl::Status CreateDirectories(const std::string& dir) override;
  absl::Status RenameNoReplace(const std::string& from, const std::string& to) override;
  absl::Status CopyObject(const std::string& from, const std::string& to) override;
  absl::Status RemoveFile(const std::string& path) override;
  absl::Status RemoveTree(const std::string& path) override;
  absl::Status RemoveEmptyDirectory(const std::string& dir) override;
  absl::StatusOr<std::string> Owner(const std::string& path) override { return base_.Owner(path); }
  absl::Status SyncDirectory(const std::string& dir) override { return base_.SyncDirectory(dir); }
  absl::StatusOr<std::string> Canonical(const std::string& path) override {
    return base_.Canonical(path);
  }

 private:
  template <class Result>
  Result Read(const std::string& path, Result (FileSystem::*read)(const std::string&));
  absl::Status Remove(const std::string& path,
                      absl::Status (FileSystem::*remove)(const std::string&));

  FileSystem& base_;
  const Check check_;
};

}  // namespace skep::fs
