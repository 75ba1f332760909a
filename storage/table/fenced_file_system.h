#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/fs/file_system.h"

namespace skep::table {

// A writer's view of the filesystem. Once its transaction is lost it can create, write or remove
// nothing, because the paths may belong to another table by then. What it leaves behind has an
// aborted write id and is removed by the server.
//
// A call that was under way when the process stalled still takes effect. That is harmless, since a
// location never gets a write id twice and readers refuse files that no commit listed.
class FencedFileSystem : public fs::FileSystem {
 public:
  // `check` is asked before each change, on any thread, and its error is returned instead. `base`
  // must outlive this, and this its files.
  FencedFileSystem(fs::FileSystem& base, std::function<absl::Status()> check)
      : base_(base), check_(std::move(check)) {}

  absl::StatusOr<std::vector<fs::DirEntry>> List(const std::string& dir) override;
  absl::StatusOr<fs::FileInfo> Stat(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<fs::RandomAccessFile>> OpenForRead(
      const std::string& path) override;
  absl::StatusOr<std::unique_ptr<fs::WritableFile>> Create(const std::string& path) override;
  absl::Status CreateDirectories(const std::string& dir) override;
  absl::Status RenameNoReplace(const std::string& from, const std::string& to) override;
  absl::Status CopyObject(const std::string& from, const std::string& to) override;
  absl::Status RemoveFile(const std::string& path) override;
  absl::Status RemoveTree(const std::string& path) override;
  absl::Status RemoveEmptyDirectory(const std::string& dir) override;
  absl::StatusOr<std::string> Owner(const std::string& path) override;
  absl::Status SyncDirectory(const std::string& dir) override;
  absl::StatusOr<std::string> Canonical(const std::string& path) override;

 private:
  fs::FileSystem& base_;
  const std::function<absl::Status()> check_;
};

}  // namespace skep::table
