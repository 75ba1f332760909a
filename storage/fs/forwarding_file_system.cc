#include "storage/fs/forwarding_file_system.h"

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"

namespace skep::fs {

template <class Result>
Result ForwardingFileSystem::Forward(Method<Result> method, const std::string& path) {
  SKEP_ASSIGN_OR_RETURN(const Route route, RouteOf(path));
  return (route.fs->*method)(route.path);
}

template <class Result, class... Rest>
Result ForwardingFileSystem::Forward(Result (FileSystem::*method)(const std::string&,
                                                                  const std::string&,
                                                                  const Rest&...),
                                     const std::string& from,
                                     const std::string& to,
                                     const Rest&... rest) {
  SKEP_ASSIGN_OR_RETURN(const Route source, RouteOf(from));
  SKEP_ASSIGN_OR_RETURN(const Route target, RouteOf(to));
  if (source.fs == target.fs) return (source.fs->*method)(source.path, target.path, rest...);
  return MakeError(ErrorReason::kStorageUnwritable,
                   fmt::format("cannot move {} to {}; choose a destination on the same filesystem",
                               PrintableLocation(from),
                               PrintableLocation(to)),
                   {{"path", target.path}, {"errno", "EXDEV"}});
}

template <class Result>
Result ForwardingFileSystem::Read(Method<Result> read, const std::string& path) {
  SKEP_RETURN_IF_ERROR(CheckUse(path, PathUse::kRead));
  Result result = Forward(read, path);
  if (absl::IsNotFound(result.status())) SKEP_RETURN_IF_ERROR(CheckUse(path, PathUse::kMissing));
  return result;
}

// Removing what is absent succeeds, so the storage must still be there afterwards.
absl::Status ForwardingFileSystem::Remove(Method<absl::Status> remove, const std::string& path) {
  SKEP_RETURN_IF_ERROR(CheckUse(path, PathUse::kChange));
  SKEP_RETURN_IF_ERROR(Forward(remove, path));
  return CheckUse(path, PathUse::kMissing);
}

Capabilities ForwardingFileSystem::CapabilitiesAt(const std::string& path) {
  const absl::StatusOr<Route> route = RouteOf(path);
  return route.ok() ? route->fs->CapabilitiesAt(route->path) : Capabilities();
}

absl::StatusOr<std::vector<DirEntry>> ForwardingFileSystem::List(const std::string& dir) {
  return Read(&FileSystem::List, dir);
}

absl::StatusOr<FileInfo> ForwardingFileSystem::Stat(const std::string& path) {
  return Read(&FileSystem::Stat, path);
}

absl::StatusOr<std::unique_ptr<RandomAccessFile>> ForwardingFileSystem::OpenForRead(
    const std::string& path) {
  return Read(&FileSystem::OpenForRead, path);
}

absl::StatusOr<std::unique_ptr<WritableFile>> ForwardingFileSystem::Create(
    const std::string& path) {
  SKEP_RETURN_IF_ERROR(CheckUse(path, PathUse::kChange));
  return Forward(&FileSystem::Create, path);
}

absl::Status ForwardingFileSystem::CreateDirectories(const std::string& dir) {
  SKEP_RETURN_IF_ERROR(CheckUse(dir, PathUse::kChange));
  return Forward(&FileSystem::CreateDirectories, dir);
}

absl::Status ForwardingFileSystem::RenameNoReplace(const std::string& from, const std::string& to) {
  SKEP_RETURN_IF_ERROR(CheckUse(from, PathUse::kChange));
  SKEP_RETURN_IF_ERROR(CheckUse(to, PathUse::kChange));
  return Forward(&FileSystem::RenameNoReplace, from, to);
}

absl::Status ForwardingFileSystem::CopyObject(const std::string& from, const std::string& to) {
  SKEP_RETURN_IF_ERROR(CheckUse(from, PathUse::kRead));
  SKEP_RETURN_IF_ERROR(CheckUse(to, PathUse::kChange));
  return Forward(&FileSystem::CopyObject, from, to);
}

absl::StatusOr<std::unique_ptr<WritableFile>> ForwardingFileSystem::PrepareCopy(
    const std::string& from, const std::string& to, const std::function<absl::Status()>& poll) {
  SKEP_RETURN_IF_ERROR(CheckUse(from, PathUse::kRead));
  SKEP_RETURN_IF_ERROR(CheckUse(to, PathUse::kChange));
  return Forward(&FileSystem::PrepareCopy, from, to, poll);
}

absl::Status ForwardingFileSystem::RemoveFile(const std::string& path) {
  return Remove(&FileSystem::RemoveFile, path);
}

absl::Status ForwardingFileSystem::RemoveTree(const std::string& path) {
  return Remove(&FileSystem::RemoveTree, path);
}

absl::Status ForwardingFileSystem::RemoveEmptyDirectory(const std::string& dir) {
  return Remove(&FileSystem::RemoveEmptyDirectory, dir);
}

absl::StatusOr<std::string> ForwardingFileSystem::Owner(const std::string& path) {
  return Forward(&FileSystem::Owner, path);
}

absl::StatusOr<Permissions> ForwardingFileSystem::GetPermissions(const std::string& path) {
  return Forward(&FileSystem::GetPermissions, path);
}

absl::Status ForwardingFileSystem::SetPermissions(const std::string& path,
                                                  const Permissions& wanted) {
  SKEP_ASSIGN_OR_RETURN(const Route route, RouteOf(path));
  return route.fs->SetPermissions(route.path, wanted);
}

absl::Status ForwardingFileSystem::SyncDirectory(const std::string& dir) {
  return Forward(&FileSystem::SyncDirectory, dir);
}

absl::StatusOr<std::string> ForwardingFileSystem::Canonical(const std::string& path) {
  return Forward(&FileSystem::Canonical, path);
}

}  // namespace skep::fs
