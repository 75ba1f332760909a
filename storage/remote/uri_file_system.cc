#include "storage/remote/uri_file_system.h"

#include <unistd.h>

#include <map>
#include <utility>

#include <absl/synchronization/mutex.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/fs/location.h"
#include "storage/fs/posix/posix_file_system.h"
#include "storage/model/errors.h"
#include "storage/remote/azure/azure_file_system.h"
#include "storage/remote/gcs/gcs_store.h"
#include "storage/remote/hdfs/mount_table.h"
#include "storage/remote/hdfs/view_file_system.h"
#include "storage/remote/hdfs/webhdfs_file_system.h"
#include "storage/remote/key_scan.h"
#include "storage/remote/object_file_system.h"
#include "storage/remote/s3/s3_store.h"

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
    // A configuration that cannot be read is reported by the filesystems that need it.
    static const auto* const hadoop =
        new remote::HadoopConfig(remote::ReadHadoopConfig().value_or(remote::HadoopConfig()));
    SKEP_RETURN_IF_ERROR(remote::CheckNotMountedElsewhere(*hadoop, path));
    const std::pair key(::getpid(), MountName(path));
    {
      const absl::MutexLock lock(&mutex_);
      std::unique_ptr<FileSystem>& fs = remote_[key];
      if (fs == nullptr && IsOnS3(path)) {  // not thread-safe, and sends no request
        SKEP_ASSIGN_OR_RETURN(fs, remote::MakeS3FileSystem());
      }
      if (fs != nullptr) return UriFileSystem::Route{fs.get(), path};
    }
    // This may wait for a server, which must not hold up the other filesystems.
    SKEP_ASSIGN_OR_RETURN(std::unique_ptr<FileSystem> made, Mount(path));
    const absl::MutexLock lock(&mutex_);
    std::unique_ptr<FileSystem>& fs = remote_[key];
    if (fs == nullptr) fs = std::move(made);
    return UriFileSystem::Route{fs.get(), path};
  }

 private:
  // Files can move between the locations of one name.
  static std::string MountName(const std::string& path) {
    const Uri uri = SplitUri(path).value_or(Uri());
    const Service service = ServiceOf(path);
    if (service == Service::kS3) return "s3";
    if (service == Service::kGoogle) return "gs";
    // The two drivers for Azure spell some names differently.
    const size_t length = service == Service::kAzure ? 4 : uri.scheme.size();
    return fmt::format("{}://{}", uri.scheme.substr(0, length), uri.authority);
  }

  static absl::StatusOr<std::unique_ptr<FileSystem>> Mount(const std::string& path) {
    static auto* const all = new UriFileSystem();
    const Uri uri = SplitUri(path).value_or(Uri());
    switch (ServiceOf(path)) {
      case Service::kAzure:
        return remote::MakeAzureFileSystem(uri);
      case Service::kGoogle:
        return remote::MakeGcsFileSystem();
      case Service::kViewFs:
        return remote::MakeViewFileSystem(uri, *all);
      default:
        return remote::MakeWebHdfs(uri);
    }
  }

  PosixFileSystem local_;
  absl::Mutex mutex_;
  // By process, because a forked child must not use its parent's connections.
  std::map<std::pair<pid_t, std::string>, std::unique_ptr<FileSystem>> remote_
      ABSL_GUARDED_BY(mutex_);
};

}  // namespace

absl::Status remote::ScanKeys(const std::string& dir,
                              const std::string& after,
                              const KeyVisit& visit) {
  SKEP_ASSIGN_OR_RETURN(const auto route,
                        IsOnS3(dir) ? Mounts::Get().Find(dir) : UriFileSystem::Route());
  auto* const objects = dynamic_cast<ObjectFileSystem*>(route.fs);
  if (objects == nullptr) return absl::UnimplementedError(dir + " is not on S3");
  return objects->store().ScanKeys(route.path, after, visit);
}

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
  if (!IsUri(path) || ServiceOf(path) == Service::kViewFs)
    return ForwardingFileSystem::Canonical(path);
  SKEP_ASSIGN_OR_RETURN(const std::string normal, NormalizeLocation(path));
  return Place(normal).key();
}

}  // namespace skep::fs
