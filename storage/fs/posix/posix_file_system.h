#pragma once

#include "storage/fs/file_system.h"

namespace skep::fs {

class Confinement;

// What decides the permissions of new files and directories.
enum class NewFileAccess {
  kInherit,  // the parent directory (posix_access.h): for tables, which several users share
  kUmask,    // the process's umask: for output that is no table
  kPrivate,  // the umask, but nothing for others: for the store and its copies
};

// The local or mounted filesystem. Immutable, thread-safe.
class PosixFileSystem final : public FileSystem {
 public:
  PosixFileSystem() = default;
  explicit PosixFileSystem(NewFileAccess access) : access_(access) {}
  // Follows only the links that `confinement` allows, which must outlive this.
  explicit PosixFileSystem(Confinement& confinement) : confinement_(&confinement) {}

  absl::StatusOr<std::vector<DirEntry>> List(const std::string& dir) override;
  absl::StatusOr<FileInfo> Stat(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) override;
  absl::Status CreateDirectories(const std::string& dir) override;
  absl::Status RenameNoReplace(const std::string& from, const std::string& to) override;
  absl::Status RemoveFile(const std::string& path) override;
  absl::Status RemoveTree(const std::string& path) override;
  absl::Status RemoveEmptyDirectory(const std::string& dir) override;
  absl::StatusOr<std::string> Owner(const std::string& path) override;
  absl::StatusOr<Permissions> GetPermissions(const std::string& path) override;
  absl::Status SetPermissions(const std::string& path, const Permissions& wanted) override;
  absl::Status SyncDirectory(const std::string& dir) override;
  absl::StatusOr<std::string> Canonical(const std::string& path) override;

 private:
  NewFileAccess access_ = NewFileAccess::kInherit;
  Confinement* confinement_ = nullptr;
};

}  // namespace skep::fs
