#include "storage/trash/set_aside.h"

#include <absl/time/time.h>

#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/fs/permissions.h"
#include "storage/trash/trash.h"

namespace skep::trash {

std::string SetAsideRoot(const std::string& dir) {
  return fs::JoinPath(fs::JoinPath(dir, acid::kTrashDir), "set-aside");
}

std::string SetAsidePath(const std::string& dir, Timestamp time) {
  const absl::Time at = absl::FromUnixMillis(time.time_since_epoch().count());
  return fs::JoinPath(SetAsideRoot(dir),
                      absl::FormatTime(TrashBatch::kTimeFormat, at, absl::UTCTimeZone()));
}

absl::Status SetAside(fs::FileSystem& fs,
                      const std::string& dir,
                      const std::string& name,
                      Timestamp time) {
  const std::string from = fs::JoinPath(dir, name);
  const std::string to = fs::JoinPath(SetAsidePath(dir, time), name);
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(fs::ParentPath(to)));
  SKEP_RETURN_IF_ERROR(fs::LimitAccess(fs, fs::ParentPath(to), {fs::ParentPath(from)}));
  SKEP_RETURN_IF_ERROR(fs.RenameNoReplace(from, to));
  SKEP_RETURN_IF_ERROR(fs.SyncDirectory(fs::ParentPath(to)));
  return fs::IgnoreNotFound(fs.SyncDirectory(fs::ParentPath(from)));
}

}  // namespace skep::trash
