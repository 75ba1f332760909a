#pragma once

#include <memory>
#include <string>
#include <vector>

#include "storage/fs/file_system.h"

namespace skep::fs {

enum class PathUse {
  kRead,     // it is about to be read
  kMissing,  // it was not found, or has just been removed
  kChange,   // it is about to be created, renamed or removed
};

// Passes every call to another filesystem, so that a wrapper overrides only what it changes.
class ForwardingFileSystem : public FileSystem {
 public:
  struct Route {
    FileSystem* fs = nullptr;
    std::string path;
  };

  // `base` must outlive this.
  explicit ForwardingFileSystem(FileSystem& base) : base_(&base) {}

  Capabilities CapabilitiesAt(const std::string& path) override;
  absl::StatusOr<std::vector<DirEntry>> List(const std::string& dir) override;
  absl::StatusOr<FileInfo> Stat(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) override;
  absl::Status CreateDirectories(const std::string& dir) override;
  absl::Status RenameNoReplace(const std::string& from, const std::string& to) override;
  absl::Status CopyObject(const std::string& from, const std::string& to) override;
  absl::StatusOr<std::unique_ptr<WritableFile>> PrepareCopy(
      const std::string& from,
      const std::string& to,
      const std::function<absl::Status()>& poll) override;
  absl::Status RemoveFile(const std::string& path) override;
  absl::Status RemoveTree(const std::string& path) override;
  absl::Status RemoveEmptyDirectory(const std::string& dir) override;
  absl::StatusOr<std::string> Owner(const std::string& path) override;
  absl::StatusOr<Permissions> GetPermissions(const std::string& path) override;
  absl::Status SetPermissions(const std::string& path, const Permissions& wanted) override;
  absl::Status SyncDirectory(const std::string& dir) override;
  absl::StatusOr<std::string> Canonical(const std::string& path) override;

 protected:
  // Where the calls for a path go. Two paths of one call must go to the same filesystem.
  virtual absl::StatusOr<Route> RouteOf(const std::string& path) { return Route{base_, path}; }
  // Its error is returned in place of the call's result.
  virtual absl::Status CheckUse(const std::string& /*path*/, PathUse /*use*/) {
    return absl::OkStatus();
  }

 private:
  template <class Result>
  using Method = Result (FileSystem::*)(const std::string&);

  template <class Result>
  Result Forward(Method<Result> method, const std::string& path);
  template <class Result, class... Rest>
  Result Forward(Result (FileSystem::*method)(const std::string&,
                                              const std::string&,
                                              const Rest&...),
                 const std::string& from,
                 const std::string& to,
                 const Rest&... rest);
  template <class Result>
  Result Read(Method<Result> read, const std::string& path);
  absl::Status Remove(Method<absl::Status> remove, const std::string& path);

  FileSystem* base_;
};

}  // namespace skep::fs
