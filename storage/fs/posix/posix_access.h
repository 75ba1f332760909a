#pragma once

// Gives new files and directories the permissions of the directory they are created in, so that
// everyone who can use a table can also use what another user adds to it.

#include <sys/stat.h>

#include "storage/fs/file_system.h"
#include "storage/fs/posix/path_at.h"

namespace skep::fs {

// Like mkdir(2) followed by InheritParentAccess. Returns 0 or an errno.
int MakeDirectoryLikeParent(const PathAt& path);

// Applies the parent directory's access rules to `file`, which the caller has just created at
// `path`:
//
// - The group is the parent's. If the process is root, so is the owner.
// - A directory gets the parent's mode. A file gets its read and write bits, but in a sticky
//   directory only the owner may write it. The owner always has full access.
// - A default ACL on the parent decides the mode instead. Otherwise an access ACL is copied.
// - If the group cannot be set, the group that the entry has gets no more access than others.
//
// Some filesystems have no Unix permissions, so a failure is logged and is not an error.
void InheritParentAccess(const PathAt& path, const UniqueFd& file);

// For FileSystem::GetPermissions and SetPermissions. The second returns 0 or an errno.
Permissions PermissionsOf(const std::string& path, const struct stat& info);
int ApplyPermissions(const UniqueFd& fd, const Permissions& wanted);

}  // namespace skep::fs
