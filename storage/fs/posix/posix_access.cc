#include "storage/fs/posix/posix_access.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <string_view>
#include <system_error>
#include <thread>

#include <linux/posix_acl.h>

#include "storage/base/log.h"
#include "storage/base/text.h"
#include "storage/fs/file_system.h"
#include "storage/fs/posix/posix_retry.h"
#include "storage/fs/unique_fd.h"
#include "storage/fs/unlisted_directory.h"

namespace skep::fs {
namespace {

constexpr char kAccessAcl[] = "system.posix_acl_access";
constexpr char kDefaultAcl[] = "system.posix_acl_default";
constexpr auto kKeepOwner = static_cast<uid_t>(-1);

void WarnNotInherited(const PathAt& path, int error, std::string_view advice) {
  Log(LogLevel::kWarn,
      "file.access_not_inherited",
      {{"path", path.path()},
       {"error", std::generic_category().message(error)},
       {"advice", advice}});
}

UniqueFd OpenParent(const PathAt& path) {
  const std::string dir = ParentPath(path.name());
  return UniqueFd(RetryOnEintr([&] {
    return ::openat(path.fd(), dir.empty() ? "." : dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  }));
}

bool HasDefaultAcl(const UniqueFd& dir) {
  return ::fgetxattr(dir.get(), kDefaultAcl, nullptr, 0) > 0;
}

// Returns whether there was an ACL and it was copied.
bool CopyAccessAcl(const UniqueFd& from, const UniqueFd& to) {
  const ssize_t size = ::fgetxattr(from.get(), kAccessAcl, nullptr, 0);
  if (size <= 0) return false;
  std::string acl(static_cast<size_t>(size), '\0');
  return ::fgetxattr(from.get(), kAccessAcl, acl.data(), acl.size()) == size &&
         ::fsetxattr(to.get(), kAccessAcl, acl.data(), acl.size(), 0) == 0;
}

mode_t InheritedMode(mode_t parent, bool is_directory) {
  if (is_directory) return (parent & (S_ISGID | S_ISVTX | 0777)) | 0700;
  return (parent & ((parent & S_ISVTX) != 0 ? 0644 : 0666)) | 0600;
}

// Returns 0 if the entry now has the parent's group, else an errno.
int InheritOwnership(const UniqueFd& fd, const struct stat& entry, const struct stat& parent) {
  if (::geteuid() == 0 && entry.st_uid != parent.st_uid &&
      ::fchown(fd.get(), parent.st_uid, parent.st_gid) == 0) {
    return 0;
  }
  if (entry.st_gid == parent.st_gid) return 0;
  return ::fchown(fd.get(), kKeepOwner, parent.st_gid) == 0 ? 0 : errno;
}

// The umask is shared by the whole process, so it is cleared in a thread that has detached its own
// copy. Where that is not possible the umask applies. Returns 0 or an errno.
int MakeDirectoryIgnoringUmask(const PathAt& path, mode_t mode, bool may_chmod) {
  static std::atomic<mode_t> last_umask = ACCESSPERMS;
  int error = 0;
  const auto make = [&] { error = ::mkdirat(path.fd(), path.name(), mode) == 0 ? 0 : errno; };
  // The thread costs more than the directory. A chmod mends the mode if the umask has changed.
  if (may_chmod && (mode & last_umask) == 0) {
    make();
    return error;
  }
  try {
    std::thread([&] {
      if (::unshare(CLONE_FS) == 0) last_umask = ::umask(0);
      make();
    }).join();
  } catch (const std::system_error&) {  // out of threads
    make();
  }
  return error;
}

void InheritAccess(const PathAt& path,
                   const UniqueFd& fd,
                   const UniqueFd& dir_fd,
                   const struct stat& parent) {
  struct stat entry{};
  if (!fd.is_open() || ::fstat(fd.get(), &entry) != 0)
    return WarnNotInherited(path, errno, "check its group and mode");
  const bool is_directory = S_ISDIR(entry.st_mode);
  const int group_error = InheritOwnership(fd, entry, parent);
  mode_t mode = InheritedMode(parent.st_mode, is_directory);
  const mode_t group_only = mode & S_IRWXG & ~(mode << 3);
  if (group_error != 0 && group_only != 0) {
    WarnNotInherited(path,
                     group_error,
                     "add this user to the table's group, or chmod g+s " + ParentPath(path.path()));
    mode &= ~group_only;
  }
  if (HasDefaultAcl(dir_fd)) return;
  // Copying an ACL copies the directory's execute bits too.
  const bool copied_acl = group_error == 0 && CopyAccessAcl(dir_fd, fd);
  const bool needs_chmod = (entry.st_mode & 07777) != mode || (copied_acl && !is_directory);
  if (needs_chmod && ::fchmod(fd.get(), mode) != 0) {
    WarnNotInherited(path, errno, "check that the table's users can access it");
  }
}

}  // namespace

int MakeDirectoryLikeParent(const PathAt& path) {
  if (BaseName(path.path()) == kUnlistedDirectory)
    return MakeDirectoryIgnoringUmask(path, kUnlistedMode, /*may_chmod=*/false);
  const UniqueFd dir = OpenParent(path);
  const bool is_secret = BaseName(ParentPath(path.path())) == kUnlistedDirectory;
  const UniqueFd above(is_secret ? ::openat(dir.get(), "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
                                 : -1);
  const UniqueFd& model = is_secret ? above : dir;
  struct stat parent{};
  if (!model.is_open() || ::fstat(model.get(), &parent) != 0) return errno;
  // Get the mode right at once. A later chmod cannot keep the inherited setgid bit if the process
  // is not in the group or runs under systemd's RestrictSUIDSGID, which also forbids naming it
  // here.
  const mode_t mode = HasDefaultAcl(dir) ? 0777 : InheritedMode(parent.st_mode, true) & ~S_ISGID;
  const int error = MakeDirectoryIgnoringUmask(path, mode, (parent.st_mode & S_ISGID) == 0);
  if (error != 0) return error;
  // Another user of the parent may have replaced the new directory with a link.
  const UniqueFd made(RetryOnEintr([&] {
    return ::openat(
        dir.get(), BaseName(path.path()).c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  }));
  InheritAccess(path, made, model, parent);
  return 0;
}

void InheritParentAccess(const PathAt& path, const UniqueFd& file) {
  const UniqueFd dir = OpenParent(path);
  struct stat parent{};
  if (!dir.is_open() || ::fstat(dir.get(), &parent) != 0)
    return WarnNotInherited(path, errno, "make its directory readable");
  InheritAccess(path, file, dir, parent);
}

Permissions PermissionsOf(const std::string& path, const struct stat& info) {
  Permissions found{std::to_string(info.st_uid),
                    std::to_string(info.st_gid),
                    static_cast<int>(info.st_mode & ALLPERMS)};
  std::string& acl = found.acl;
  acl.resize(std::max<ssize_t>(0, ::getxattr(path.c_str(), kAccessAcl, nullptr, 0)));
  if (!acl.empty()) ::getxattr(path.c_str(), kAccessAcl, acl.data(), acl.size());
  // After a header, each entry has a tag, its bits and an id, in 2, 2 and 4 little-endian bytes.
  for (size_t at = 4; at + 8 <= acl.size(); at += 8) {
    if ((acl[at] & (ACL_USER_OBJ | ACL_MASK | ACL_OTHER)) != 0) {
      acl[at + 2] = acl[at] == ACL_USER_OBJ ? 07 : 0;  // the mode has these
    } else {
      found.acl_floor &= acl[at + 2];
    }
  }
  return found;
}

int ApplyPermissions(const UniqueFd& fd, const Permissions& wanted) {
  const uid_t owner = ::geteuid() == 0 ? ParseInt64(wanted.owner).value_or(0) : kKeepOwner;
  if (::fchown(fd.get(), owner, ParseInt64(wanted.group).value_or(-1)) != 0) return errno;
  for (const char* name : {kDefaultAcl, kAccessAcl}) {
    if (::fgetxattr(fd.get(), name, nullptr, 0) > 0 && ::fremovexattr(fd.get(), name) != 0)
      return errno;
  }
  const std::string& acl = wanted.acl;
  if (!acl.empty() && ::fsetxattr(fd.get(), kAccessAcl, acl.data(), acl.size(), 0) != 0)
    return errno;
  // systemd's RestrictSUIDSGID refuses the first.
  if (::fchmod(fd.get(), wanted.mode) == 0) return 0;
  return ::fchmod(fd.get(), wanted.mode & ~S_ISGID) == 0 ? 0 : errno;
}

}  // namespace skep::fs
