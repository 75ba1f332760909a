#include "storage/fs/disk_space.h"

#include <sys/statvfs.h>

#include "storage/fs/location.h"

namespace skep::fs {

std::optional<DiskSpace> SpaceAt(const std::string& path) {
  struct statvfs disk = {};
  if (IsUri(path) || ::statvfs(path.c_str(), &disk) != 0 || disk.f_blocks == 0) return std::nullopt;
  const auto bytes = [&](fsblkcnt_t blocks) {
    return static_cast<int64_t>(blocks * disk.f_frsize);
  };
  return DiskSpace{bytes(disk.f_bavail),
                   bytes(disk.f_blocks - disk.f_bfree + disk.f_bavail),
                   disk.f_files > 0 && disk.f_favail == 0};
}

}  // namespace skep::fs
