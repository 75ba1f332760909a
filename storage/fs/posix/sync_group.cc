#include "storage/fs/posix/sync_group.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <cstdint>
#include <utility>
#include <vector>

#include <linux/magic.h>

#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/fs/posix/posix_error.h"
#include "storage/fs/posix/posix_retry.h"
#include "storage/model/place.h"

namespace skep::fs {
namespace {

constexpr size_t kMostKept = 16;

thread_local const SyncGroup::Scope* innermost_scope = nullptr;

bool CanSyncFilesystem(const UniqueFd& fd) {
  struct statfs info{};
  utsname system{};
  if (::fstatfs(fd.get(), &info) != 0 || ::uname(&system) != 0) return false;
  const auto type = static_cast<uint32_t>(info.f_type);
  return (type == EXT4_SUPER_MAGIC || type == XFS_SUPER_MAGIC || type == BTRFS_SUPER_MAGIC) &&
         ::strverscmp(system.release, "5.8") >= 0;
}

}  // namespace

SyncGroup::Scope::Scope(SyncGroup* group, std::string dir)
    : outer_(std::exchange(innermost_scope, this)), dir_(std::move(dir)), group_(group) {
  if (group != nullptr && dir_.starts_with('/')) device_ = group->Join(dir_);
}

SyncGroup::Scope::~Scope() { innermost_scope = outer_; }

bool SyncGroup::Scope::Postpones(int fd, const std::string& path) {
  const Scope* const scope = innermost_scope;
  struct stat info{};
  return scope != nullptr && scope->device_ != 0 && HasPathPrefix(path, scope->dir_) &&
         ::fstat(fd, &info) == 0 && info.st_dev == scope->device_ &&
         scope->group_->Keep(fd, path, info);
}

SyncGroup* SyncGroup::ForDirectories(size_t directories) {
  const std::lock_guard lock(mutex_);
  syncs_singly_ = IfWorthIt(directories) == nullptr;
  return this;
}

bool SyncGroup::Keep(int fd, const std::string& path, const struct stat& info) {
  const std::lock_guard lock(mutex_);
  if (!syncs_singly_ || kept_.contains({info.st_dev, info.st_ino})) return true;
  UniqueFd copy(kept_.size() < kMostKept ? ::fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1);
  if (!copy.is_open()) return false;
  kept_[{info.st_dev, info.st_ino}] = {std::move(copy), path};
  return true;
}

dev_t SyncGroup::Join(const std::string& dir) {
  const std::lock_guard lock(mutex_);
  for (const auto& [device, mount] : mounts_) {
    if (mount.path == dir) return device;
  }
  // syncfs(2) reports the errors since its descriptor was opened, so that precedes the writes.
  UniqueFd fd(
      RetryOnEintr([&] { return ::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); }));
  struct stat info{};
  if (!fd.is_open() || ::fstat(fd.get(), &info) != 0) return 0;
  const auto [mount, is_new] = mounts_.try_emplace(info.st_dev);
  if (is_new && CanSyncFilesystem(fd)) mount->second = {std::move(fd), dir};
  return mount->second.fd.is_open() ? info.st_dev : 0;
}

absl::Status SyncGroup::Sync() {
  const std::lock_guard lock(mutex_);
  std::vector<OpenPath> files;
  for (auto& [id, file] : std::exchange(kept_, {})) files.push_back(std::move(file));
  // Syncs that overlap share a commit of the journal, and a flush of the disk's cache.
  SKEP_RETURN_IF_ERROR(ParallelFor({kMostKept}, files.size(), [&](size_t i) {
    const bool is_synced = RetryOnEintr([&] { return ::fsync(files[i].fd.get()); }) == 0;
    return is_synced ? absl::OkStatus() : PosixError(errno, "sync", files[i].path, Access::kWrite);
  }));
  if (syncs_singly_) return absl::OkStatus();
  for (const auto& [device, mount] : mounts_) {
    const int fd = mount.fd.get();
    // Without a journal, ext4 writes metadata after it has flushed the disk's cache. The fsync
    // flushes that again.
    if (mount.fd.is_open() && (::syncfs(fd) != 0 || RetryOnEintr([&] { return ::fsync(fd); }) != 0))
      return PosixError(errno, "sync the filesystem of", mount.path, Access::kWrite);
  }
  return absl::OkStatus();
}

int SyncOrPostpone(int fd, const std::string& path) {
  return SyncGroup::Scope::Postpones(fd, path) ? 0 : RetryOnEintr([&] { return ::fsync(fd); });
}

}  // namespace skep::fs
