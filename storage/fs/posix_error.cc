#include "storage/fs/posix_error.h"

#include <errno.h>
#include <string.h>

#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::fs {
namespace {

std::string_view WayOut(int error, Access access) {
  switch (error) {
    case EROFS:
      return "; mount the filesystem read-write";
    case EACCES:
    case EPERM:
      return access == Access::kWrite
                 ? "; give the user that runs this program write permission there"
                 : "; give the user that runs this program read permission there";
    case ELOOP:
      return "; its symbolic links form a loop";
    case EIO:
      return "; the device or mount failed, check the kernel log";
    case ENOSPC:
      return "; free space or inodes on that filesystem";
    case EDQUOT:
      return "; raise the quota or remove files";
    case EMFILE:
    case ENFILE:
      return "; raise the limit of open files (LimitNOFILE)";
    case ESTALE:
      return "; the file handle is stale, check the mount";
    case EBUSY:
    case ETXTBSY:
      return "; a process still holds it";
    default:
      return "";
  }
}

// The other errors come from the disk, a mount, a link or a limit.
bool MeansBug(int error) { return error == EBADF || error == EFAULT || error == EINVAL; }

}  // namespace

absl::Status PosixError(int error, std::string_view doing, const std::string& path, Access access) {
  const char* known = strerrorname_np(error);
  const std::string name = known != nullptr ? known : std::to_string(error);
  const char* words = strerrordesc_np(error);
  const std::string message = fmt::format("cannot {} {}: {} ({}){}",
                                          doing,
                                          Printable(path),
                                          words != nullptr ? words : "unknown error",
                                          name,
                                          WayOut(error, access));
  if (error == ENOENT || error == ENOTDIR) return absl::NotFoundError(message);
  if (access == Access::kWrite && (error == EEXIST || error == ENOTEMPTY))
    return MakeError(ErrorReason::kAlreadyExists, message, {{"name", path}});
  return MakeError(MeansBug(error) ? ErrorReason::kInternal : RefusalOf(access),
                   message,
                   {{"path", path}, {"errno", name}});
}

}  // namespace skep::fs
