#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "storage/base/clock.h"

namespace skep::fs {

enum class EntryKind { kFile, kDirectory, kOther };

struct DirEntry {
  std::string name;
  EntryKind kind = EntryKind::kFile;
  std::optional<int64_t> size = {};  // of a file, where a listing shows it and Stat is a request
  friend bool operator==(const DirEntry& a, const DirEntry& b) {
    return a.name == b.name && a.kind == b.kind;
  }
};

struct FileInfo {
  EntryKind kind = EntryKind::kFile;
  int64_t size = 0;
  Timestamp modified{};
  Timestamp changed{};  // POSIX's ctime, which a copy cannot preserve; elsewhere unset
  bool is_cold = false;  // in a storage class where reading it costs extra, or needs a restore
  bool is_implied = false;  // a directory that was found only by the objects below it
};

// Who may use a file or directory. Users and groups are numbers locally, and names on HDFS.
struct Permissions {
  std::string owner = {};
  std::string group = {};
  int mode = 0777;       // with an ACL, the group's bits are its mask
  std::string acl = {};  // what the mode does not say, in the storage's own form
  int acl_floor = 07;    // the rwx bits that the ACL gives to each of its users and groups
};

// What the storage at a path can do. It is always safe to assume none of these.
struct Capabilities {
  bool exclusive_create = false;  // of two writers that create one name, only one succeeds
  // RenameNoReplace moves a whole directory in one step, and a directory exists in its own right.
  // Otherwise it copies and deletes, which is slow and can end halfway; CopyObject then works.
  bool atomic_rename = false;
  bool atomic_write = false;  // a file appears only when it is closed; CopyObject works
  bool append = false;        // a file can be synced, and then read, while it is being written
  bool permissions = false;   // files have an owner and a mode

  friend bool operator==(const Capabilities&, const Capabilities&) = default;
};

inline constexpr Capabilities kLocalCapabilities = {
    .exclusive_create = true, .atomic_rename = true, .append = true, .permissions = true};

// Random reads of a file whose length does not change. Thread-safe.
class RandomAccessFile {
 public:
  virtual ~RandomAccessFile() = default;
  virtual int64_t size() const = 0;
  virtual const std::string& path() const = 0;
  // Tells the file from another that has taken its path. Empty if that is not known.
  virtual std::string version() const { return ""; }
  // Exactly `length` bytes from `offset`; fewer is kCorruptFile ("ends at …").
  virtual absl::Status ReadAt(int64_t offset, int64_t length, void* out) const = 0;
};

// Appends to a new file. Not closed = removed by the destructor. Writes may be buffered, so an
// error may come with a later call; after an error every call fails (a sync that failed once is
// never asked again, R-24). Thread-compatible.
class WritableFile {
 public:
  virtual ~WritableFile() = default;
  virtual absl::Status Append(std::string_view bytes) = 0;
  // Appends `length` bytes of `source`, starting at `offset`.
  virtual absl::Status AppendFrom(const RandomAccessFile& source, int64_t offset, int64_t length) {
    std::string buffer;
    absl::Status status;
    for (int64_t done = 0; done < length && status.ok(); done += std::ssize(buffer)) {
      buffer.resize(static_cast<size_t>(std::min<int64_t>(length - done, 1 << 20)));
      status = source.ReadAt(offset + done, std::ssize(buffer), buffer.data());
      if (status.ok()) status = Append(buffer);
    }
    return status;
  }
  virtual int64_t size() const = 0;
  virtual absl::Status Sync() = 0;
  // From now on the destructor leaves the file as it is, closed or not: others rely on what was
  // synced.
  virtual void KeepUnclosed() = 0;
  // Syncs, closes and keeps the file.
  virtual absl::Status Close() = 0;
};

// The port to the shared filesystem: paths are absolute. Thread-safe.
//
// Errors: absl NOT_FOUND (no reason of its own) where the path is absent; kStorageUnwritable with
// path and errno for EROFS, EACCES, EPERM, ENOSPC, EDQUOT on a write, kStorageUnreadable
// likewise for what a read is refused (posix_error.h); kAlreadyExists; kInternal with errno
// otherwise.
class FileSystem {
 public:
  virtual ~FileSystem() = default;

  // The path need not exist. The first call for an Azure container asks its account, and storage
  // that cannot be asked is said to have none.
  virtual Capabilities CapabilitiesAt(const std::string& /*path*/) { return kLocalCapabilities; }
  bool RenamesAtomically(const std::string& path) { return CapabilitiesAt(path).atomic_rename; }
  bool WritesAtomically(const std::string& path) { return CapabilitiesAt(path).atomic_write; }

  // Entries of one directory, without "." and "..", in byte order of the names. Opens the directory
  // anew each time: never from a cache. A link counts as what it points to; one that points
  // nowhere, and what is neither file nor directory, is kOther.
  virtual absl::StatusOr<std::vector<DirEntry>> List(const std::string& dir) = 0;
  virtual absl::StatusOr<FileInfo> Stat(const std::string& path) = 0;  // follows links
  virtual absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path) = 0;
  // Fails with kAlreadyExists if the name is taken. The parent must exist.
  virtual absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) = 0;
  // With missing parents; exists: OK. What it makes is durable on return (it syncs each parent),
  // unlike the names that Create, RenameNoReplace and the removals leave: those need SyncDirectory
  // of the parent.
  virtual absl::Status CreateDirectories(const std::string& dir) = 0;
  // Fails with kAlreadyExists if `to` exists, never replaces or moves into it.
  virtual absl::Status RenameNoReplace(const std::string& from, const std::string& to) = 0;
  // Has an object store copy a file without sending it here. Replaces `to`.
  virtual absl::Status CopyObject(const std::string& from, const std::string& /*to*/) {
    return absl::UnimplementedError(from + " is not in an object store");
  }
  // The same in two steps: `to`, which must be new, appears only when the result is closed. That
  // takes little time. An error of `poll` ends the copying.
  virtual absl::StatusOr<std::unique_ptr<WritableFile>> PrepareCopy(
      const std::string& from,
      const std::string& /*to*/,
      const std::function<absl::Status()>& /*poll*/) {
    return absl::UnimplementedError(from + " is not in an object store");
  }
  virtual absl::Status RemoveFile(const std::string& path) = 0;  // absent: OK
  virtual absl::Status RemoveTree(
      const std::string& path) = 0;  // absent: OK; does not follow links
  // Atomically. Absent: OK. Returns FAILED_PRECONDITION if the directory is not empty.
  virtual absl::Status RemoveEmptyDirectory(const std::string& dir) {
    return absl::UnimplementedError("this filesystem cannot remove " + dir + " atomically");
  }
  // The name of the user who owns the path. UNIMPLEMENTED without Capabilities::permissions.
  virtual absl::StatusOr<std::string> Owner(const std::string& path) {
    return absl::UnimplementedError("this filesystem records no owner of " + path);
  }
  // Both follow links, and are UNIMPLEMENTED without Capabilities::permissions.
  virtual absl::StatusOr<Permissions> GetPermissions(const std::string& path) {
    return absl::UnimplementedError("this filesystem records no permissions of " + path);
  }
  // Replaces all ACLs. Only a superuser changes the owner, to itself if none is given. An empty
  // group stays as it is.
  virtual absl::Status SetPermissions(const std::string& path, const Permissions& /*wanted*/) {
    return GetPermissions(path).status();
  }
  virtual absl::Status SyncDirectory(const std::string& dir) = 0;
  // The path with links resolved, for the check against warehouse roots.
  virtual absl::StatusOr<std::string> Canonical(const std::string& path) = 0;
};

// Lists `dir`, taking one that does not exist as empty.
absl::StatusOr<std::vector<DirEntry>> ListOrEmpty(FileSystem& fs, const std::string& dir);

// Small whole files: markers such as _orc_acid_version and _metadata_acid. Longer than `limit`
// bytes is kCorruptFile.
absl::StatusOr<std::string> ReadSmallFile(FileSystem& fs, const std::string& path, int64_t limit);
// Creates, syncs file and directory.
absl::Status WriteSmallFile(FileSystem& fs, const std::string& path, std::string_view bytes);

// `name` is taken as relative, also where it begins with a slash.
std::string JoinPath(std::string_view dir, std::string_view name);
std::string ParentPath(std::string_view path);  // of "/": "/"; of a lone name: ""
std::string BaseName(std::string_view path);    // of "/": ""
// Removes "." components and doubled slashes, keeps it absolute. Errors: kLocationNotAllowed for
// relative paths, "..", invalid UTF-8 and control characters.
absl::StatusOr<std::string> NormalizePath(std::string_view path);

inline absl::Status IgnoreNotFound(const absl::Status& status) {
  return absl::IsNotFound(status) ? absl::OkStatus() : status;
}

}  // namespace skep::fs
