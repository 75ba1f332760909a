#pragma once

#include <memory>
#include <string>
#include <vector>

#include "storage/remote/object_store.h"
#include "storage/remote/remote_file_system.h"

namespace skep::fs::remote {

// Directories on an object store, with the markers that Hadoop's drivers use. A directory exists
// if it has a marker, or if any key is below it.
//
// The credentials may be limited to a prefix. So no operation fails merely because it may not see
// the bucket, or a directory above the one that it works on.
class ObjectFileSystem : public RemoteFileSystem {
 public:
  explicit ObjectFileSystem(std::unique_ptr<ObjectStore> store);

  Capabilities CapabilitiesAt(const std::string& path) override;
  absl::StatusOr<std::vector<DirEntry>> List(const std::string& dir) override;
  absl::StatusOr<FileInfo> Stat(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) override;
  absl::Status CreateDirectories(const std::string& dir) override;
  // Copies, and deletes nothing until everything has been copied.
  absl::Status RenameNoReplace(const std::string& from, const std::string& to) override;
  absl::Status CopyObject(const std::string& from, const std::string& to) override;
  absl::StatusOr<std::unique_ptr<WritableFile>> PrepareCopy(const std::string& from,
                                                            const std::string& to,
                                                            const Check& poll) override;
  absl::Status RemoveFile(const std::string& path) override;
  absl::Status RemoveTree(const std::string& path) override;
  // Deletes only the marker, so what is added after the listing stays.
  absl::Status RemoveEmptyDirectory(const std::string& dir) override;

  ObjectStore& store() { return *store_; }

 private:
  absl::StatusOr<ObjectInfo> Head(const Operation& operation);
  absl::StatusOr<bool> HasBareMarker(const Operation& operation);
  // NOT_FOUND unless the path is a directory.
  absl::StatusOr<ObjectListing> ListBelow(const Operation& operation, ListScope scope);
  absl::StatusOr<std::vector<DirEntry>> ListChildren(const Operation& operation);
  absl::StatusOr<FileInfo> Find(const Operation& operation);
  // As Find, but with one request where the path is a directory.
  absl::Status CheckExists(const Operation& operation);
  bool MayListParent(const std::string& path);
  absl::Status CheckNameIsFree(const std::string& path);
  // Stops a stalled writer whose directory the cleaner has removed.
  Check MayPublish(const std::string& path);
  // Without a marker of its own, the parent would vanish with its last entry.
  absl::Status KeepParent(const std::string& path);
  absl::Status Copy(const FileInfo& source, const std::string& from, const std::string& to);
  absl::Status Remove(const FileInfo& info, const std::string& path);

  const std::unique_ptr<ObjectStore> store_;
};

}  // namespace skep::fs::remote
