#include "storage/remote/uri_file_system.h"

#include <unistd.h>

#include <map>
#include <utility>

#include <absl/synchronization/mutex.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/fs/location.h"
#include "storage/fs/posix_file_system.h"
#include "storage/model/errors.h"
#include "storage/remote/s3_file_system.h"
#include "storage/remote/webhdfs_file_system.h"

namespace skep::fs {
namespace {

// Never destroyed: other threads may still use a filesystem while the process exits.
class Mounts {
 public:
  static Mounts& Get() {
    static auto* const mounts = new Mounts();
    return *mounts;
  }

  FileSystem& local() { return local_; }

  absl::StatusOr<UriFileSystem::Route> Find(const std::string& location) {
    SKEP_ASSIGN_OR_RETURN(const std::string path, NormalizeLocation(location));
    const Uri uri = SplitUri(path).value_or(Uri());
    const bool s3 = IsObjectStore(path);
    const std::string name = s3 ? "s3" : fmt::format("{}://{}", uri.scheme, uri.authority);
    const absl::MutexLock lock(&mutex_);
    std::unique_ptr<FileSystem>& fs = remote_[{::getpid(), name}];
    if (fs == nullptr) {
      SKEP_ASSIGN_OR_RETURN(fs, s3 ? remote::MakeS3FileSystem() : remote::MakeWebHdfs(uri));
    }
    return UriFileSystem::Route{fs.get(), path};
  }

 private:
  PosixFileSystem local_;
  absl::Mutex mutex_;
  // By process, because a forked child must not use its parent's connections.
  std::map<std::pair<pid_t, std::string>, std::unique_ptr<FileSystem>> remote_
      ABSL_GUARDED_BY(mutex_);
};

}  // namespace

UriFileSystem::UriFileSystem() : ForwardingFileSystem(Mounts::Get().local()) {}

absl::StatusOr<UriFileSystem::Route> UriFileSystem::RouteOf(const std::string& path) {
  return IsUri(path) ? Mounts::Get().Find(path) : ForwardingFileSystem::RouteOf(path);
}

absl::Status UriFileSystem::RemoveTree(const std::string& path) {
  SKEP_ASSIGN_OR_RETURN(const Route route, RouteOf(path));
  if (IsUri(path) && ParentPath(route.path) == route.path) {
    return MakeError(ErrorReason::kLocationNotAllowed,
                     route.path + " is a whole bucket or filesystem, which Skep never removes",
                     {{"path", route.path}});
  }
  return route.fs->RemoveTree(route.path);
}

absl::StatusOr<std::string> UriFileSystem::Canonical(const std::string& path) {
  if (!IsUri(path)) return ForwardingFileSystem::Canonical(path);
  SKEP_ASSIGN_OR_RETURN(const std::string normal, NormalizeLocation(path));
  return IsObjectStore(normal) ? "s3" + normal.substr(normal.find(':')) : normal;
}

}  // namespace skep::fs
