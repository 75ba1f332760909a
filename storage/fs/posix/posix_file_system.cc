#include "storage/fs/posix/posix_file_system.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <memory>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/base/user_name.h"
#include "storage/fs/confinement.h"
#include "storage/fs/posix/path_at.h"
#include "storage/fs/posix/posix_access.h"
#include "storage/fs/posix/posix_error.h"
#include "storage/fs/posix/posix_file.h"
#include "storage/fs/posix/posix_rename.h"
#include "storage/fs/posix/posix_retry.h"
#include "storage/fs/posix/posix_tree.h"
#include "storage/fs/posix/sync_group.h"
#include "storage/fs/unique_fd.h"
#include "storage/model/errors.h"

namespace skep::fs {
namespace {

// Every path goes through one of these three. `confinement` may be null.
absl::StatusOr<UniqueFd> OpenConfined(Confinement* confinement,
                                      const std::string& path,
                                      int flags,
                                      std::string_view doing,
                                      Access access) {
  if (confinement != nullptr) return confinement->Open(path, flags, doing, access);
  UniqueFd fd(RetryOnEintr([&] { return ::open(path.c_str(), flags | O_CLOEXEC); }));
  if (!fd.is_open()) return PosixError(errno, doing, path, access);
  return fd;
}

absl::StatusOr<struct stat> StatPath(Confinement* confinement,
                                     const std::string& path,
                                     std::string_view doing,
                                     Access access) {
  struct stat info{};
  UniqueFd fd;
  if (confinement != nullptr) {
    SKEP_ASSIGN_OR_RETURN(fd, confinement->Open(path, O_PATH, doing, access));
  }
  if ((fd.is_open() ? ::fstat(fd.get(), &info) : ::stat(path.c_str(), &info)) != 0) {
    return PosixError(errno, doing, path, access);
  }
  return info;
}

// For the calls that create, rename or remove an entry. They never follow the last component.
absl::StatusOr<PathAt> LocateEntry(Confinement* confinement,
                                   std::string path,
                                   std::string_view doing) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();  // "link/" would be followed
  if (confinement == nullptr) return PathAt(std::move(path));
  SKEP_ASSIGN_OR_RETURN(
      UniqueFd parent,
      confinement->Open(ParentPath(path), O_PATH | O_DIRECTORY, doing, Access::kWrite));
  return PathAt(std::move(parent), BaseName(path), path);
}

struct FreeDeleter {
  void operator()(char* text) const { ::free(text); }  // realpath(3) allocates with malloc
};

}  // namespace

absl::StatusOr<std::vector<DirEntry>> PosixFileSystem::List(const std::string& dir) {
  SKEP_ASSIGN_OR_RETURN(
      UniqueFd fd, OpenConfined(confinement_, dir, O_RDONLY | O_DIRECTORY, "list", Access::kRead));
  return ListOpenDirectory(std::move(fd), dir);
}

absl::StatusOr<FileInfo> PosixFileSystem::Stat(const std::string& path) {
  SKEP_ASSIGN_OR_RETURN(const auto info, StatPath(confinement_, path, "stat", Access::kRead));
  FileInfo result;
  result.kind = KindOfMode(info.st_mode);
  result.size = S_ISREG(info.st_mode) ? info.st_size : 0;
  result.modified = Timestamp(std::chrono::seconds(info.st_mtim.tv_sec) +
                              std::chrono::milliseconds(info.st_mtim.tv_nsec / 1'000'000));
  result.changed = Timestamp(std::chrono::seconds(info.st_ctim.tv_sec) +
                             std::chrono::milliseconds(info.st_ctim.tv_nsec / 1'000'000));
  return result;
}

absl::StatusOr<std::unique_ptr<RandomAccessFile>> PosixFileSystem::OpenForRead(
    const std::string& path) {
  // O_NONBLOCK: opening a pipe without a writer would wait for ever.
  SKEP_ASSIGN_OR_RETURN(
      UniqueFd fd, OpenConfined(confinement_, path, O_RDONLY | O_NONBLOCK, "open", Access::kRead));
  return OpenPosixFileForRead(std::move(fd), path);
}

absl::StatusOr<std::unique_ptr<WritableFile>> PosixFileSystem::Create(const std::string& path) {
  SKEP_ASSIGN_OR_RETURN(PathAt entry, LocateEntry(confinement_, path, "create a file in"));
  return CreatePosixFile(std::move(entry), access_);
}

absl::Status PosixFileSystem::CreateDirectories(const std::string& dir) {
  constexpr std::string_view kDoing = "create directory";
  const auto info = StatPath(confinement_, dir, kDoing, Access::kWrite);
  if (info.ok()) {
    if (S_ISDIR(info->st_mode)) return absl::OkStatus();
    return PosixError(EEXIST, kDoing, dir, Access::kWrite);
  }
  const std::string parent = ParentPath(dir);
  if (!absl::IsNotFound(info.status()) || parent.empty()) return info.status();
  const absl::Status made = CreateDirectories(parent);
  if (ReasonOf(made) == ErrorReason::kAlreadyExists) return info.status();  // a file is in the way
  SKEP_RETURN_IF_ERROR(made);
  SKEP_ASSIGN_OR_RETURN(const PathAt entry,
                        LocateEntry(confinement_, dir, "create a directory in"));
  int error = 0;
  if (access_ == NewFileAccess::kInherit) {
    error = MakeDirectoryLikeParent(entry);
  } else if (::mkdirat(entry.fd(), entry.name(), access_ == NewFileAccess::kUmask ? 0777 : 0770) !=
             0) {
    error = errno;
  }
  // Somebody else may make it at the same moment: that is as good.
  if (error != 0 && error != EEXIST) return PosixError(error, kDoing, dir, Access::kWrite);
  return SyncDirectory(parent);
}

absl::Status PosixFileSystem::RenameNoReplace(const std::string& from, const std::string& to) {
  SKEP_ASSIGN_OR_RETURN(const PathAt source, LocateEntry(confinement_, from, "move out of"));
  SKEP_ASSIGN_OR_RETURN(const PathAt target, LocateEntry(confinement_, to, "move into"));
  return RenameWithoutReplacing(source, target);
}

absl::Status PosixFileSystem::RemoveFile(const std::string& path) {
  const absl::StatusOr<PathAt> entry = LocateEntry(confinement_, path, "remove from");
  if (!entry.ok()) return IgnoreNotFound(entry.status());
  if (::unlinkat(entry->fd(), entry->name(), 0) == 0) return absl::OkStatus();
  return IgnoreNotFound(PosixError(errno, "remove", path, Access::kWrite));
}

absl::Status PosixFileSystem::RemoveTree(const std::string& path) {
  const absl::StatusOr<PathAt> entry = LocateEntry(confinement_, path, "remove from");
  return IgnoreNotFound(entry.ok() ? RemovePosixTree(*entry) : entry.status());
}

absl::Status PosixFileSystem::RemoveEmptyDirectory(const std::string& dir) {
  const absl::StatusOr<PathAt> entry = LocateEntry(confinement_, dir, "remove from");
  if (!entry.ok()) return IgnoreNotFound(entry.status());
  if (::unlinkat(entry->fd(), entry->name(), AT_REMOVEDIR) == 0 || errno == ENOENT)
    return absl::OkStatus();
  if (errno == ENOTEMPTY || errno == EEXIST) {
    return absl::FailedPreconditionError(dir + " is not empty");
  }
  return PosixError(errno, "remove", dir, Access::kWrite);
}

absl::Status PosixFileSystem::SyncDirectory(const std::string& dir) {
  SKEP_ASSIGN_OR_RETURN(
      const UniqueFd fd,
      OpenConfined(confinement_, dir, O_RDONLY | O_DIRECTORY, "sync directory", Access::kWrite));
  if (SyncOrPostpone(fd.get(), dir) == 0) return absl::OkStatus();
  // Some network and FUSE filesystems have nothing to sync in a directory: their server does it.
  if (errno == EINVAL || errno == EOPNOTSUPP) return absl::OkStatus();
  return PosixError(errno, "sync directory", dir, Access::kWrite);
}

absl::StatusOr<std::string> PosixFileSystem::Owner(const std::string& path) {
  SKEP_ASSIGN_OR_RETURN(const auto info, StatPath(confinement_, path, "stat", Access::kRead));
  return UserName(info.st_uid);
}

absl::StatusOr<Permissions> PosixFileSystem::GetPermissions(const std::string& path) {
  SKEP_ASSIGN_OR_RETURN(const auto info, StatPath(confinement_, path, "stat", Access::kRead));
  return PermissionsOf(path, info);
}

absl::Status PosixFileSystem::SetPermissions(const std::string& path, const Permissions& wanted) {
  constexpr std::string_view kDoing = "change the permissions of";
  SKEP_ASSIGN_OR_RETURN(
      const UniqueFd fd,
      OpenConfined(confinement_, path, O_RDONLY | O_NONBLOCK, kDoing, Access::kWrite));
  const int error = ApplyPermissions(fd, wanted);
  return error == 0 ? absl::OkStatus() : PosixError(error, kDoing, path, Access::kWrite);
}

absl::StatusOr<std::string> PosixFileSystem::Canonical(const std::string& path) {
  const std::unique_ptr<char, FreeDeleter> resolved(::realpath(path.c_str(), nullptr));
  if (resolved == nullptr) return PosixError(errno, "resolve", path, Access::kRead);
  return std::string(resolved.get());
}

}  // namespace skep::fs
