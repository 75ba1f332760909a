#pragma once

#include <sys/stat.h>
#include <sys/types.h>

#include <cstddef>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include <absl/status/status.h>

#include "storage/fs/unique_fd.h"

namespace skep::fs {

// Replaces the many syncs of work in many local directories by one sync of their filesystem. That
// is done on ext4, XFS and Btrfs from Linux 5.8 on, where such a sync reports errors. On other
// storage each sync happens at once, as it does without a group. Thread-safe.
class SyncGroup {
 public:
  // While it exists, this thread's syncs in and below `dir` are left to `group`. They are then
  // durable, in any order, only when the group's next Sync has succeeded. The innermost scope
  // counts, and with a null group nothing is postponed.
  class Scope {
   public:
    Scope(SyncGroup* group, std::string dir);
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;
    ~Scope();

    static bool Postpones(int fd, const std::string& path);

   private:
    const Scope* const outer_;
    const std::string dir_;
    SyncGroup* const group_;
    dev_t device_ = 0;  // 0 if nothing is postponed
  };

  // Sync also waits for what other programs have written, so few directories are synced one by one.
  SyncGroup* IfWorthIt(size_t directories) { return directories >= 32 ? this : nullptr; }

  // The same, but the first syncs of few directories are postponed too, and then made one by one.
  // On a journal, the first of them makes all their changes durable.
  SyncGroup* ForDirectories(size_t directories);

  // Fails if any write to one of the filesystems has failed since its first scope began.
  absl::Status Sync();

 private:
  struct OpenPath {
    UniqueFd fd;
    std::string path;
  };

  // Returns the device of `dir`, or 0 if its syncs cannot be postponed.
  dev_t Join(const std::string& dir);

  // Returns false if the file must be synced at once.
  bool Keep(int fd, const std::string& path, const struct stat& info);

  std::mutex mutex_;
  bool syncs_singly_ = false;
  std::map<std::pair<dev_t, ino_t>, OpenPath> kept_;  // the files and directories to sync singly
  std::map<dev_t, OpenPath> mounts_;  // open if the filesystem can be synced as a whole
};

// As fsync(2), unless a scope of this thread postpones it.
int SyncOrPostpone(int fd, const std::string& path);

}  // namespace skep::fs
