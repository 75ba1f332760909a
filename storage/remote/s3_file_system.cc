#include "storage/remote/s3_file_system.h"

#include <algorithm>
#include <utility>

#include <arrow/io/interfaces.h>

#include "storage/base/status_macros.h"
#include "storage/fs/copy_file.h"
#include "storage/remote/ranged_file.h"
#include "storage/remote/remote_file_system.h"
#include "storage/remote/s3_client.h"
#include "storage/remote/s3_upload.h"

namespace skep::fs::remote {
namespace {

constexpr int64_t kMaxServerCopyBytes = 5'000'000'000;

class S3 final : public RemoteFileSystem {
 public:
  explicit S3(std::unique_ptr<S3Client> client) : client_(std::move(client)) {}

  absl::StatusOr<std::vector<DirEntry>> List(const std::string& dir) override {
    SKEP_ASSIGN_OR_RETURN(const auto infos, ListObjects({"list", dir}));
    std::vector<DirEntry> entries;
    entries.reserve(infos.size());
    for (const arrow::fs::FileInfo& info : infos) {
      entries.push_back({info.base_name(), KindOf(info)});
    }
    std::ranges::sort(entries, {}, &DirEntry::name);
    return entries;
  }

  absl::StatusOr<FileInfo> Stat(const std::string& path) override {
    SKEP_ASSIGN_OR_RETURN(const arrow::fs::FileInfo info, Find({"stat", path}));
    if (!info.IsFile()) return FileInfo{.kind = EntryKind::kDirectory};
    return FileInfo{.size = info.size(),
                    .modified = std::chrono::floor<std::chrono::milliseconds>(info.mtime())};
  }

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(const std::string& path) override {
    const Operation operation{"read", path};
    SKEP_ASSIGN_OR_RETURN(const auto file,
                          FromS3(arrow().OpenInputFile(ArrowPath(path)), operation));
    SKEP_ASSIGN_OR_RETURN(const int64_t size, FromS3(file->GetSize(), operation));
    return MakeRangedFile(path, size, [file, operation](int64_t offset, std::span<char> out) {
      const auto count = FromS3(file->ReadAt(offset, std::ssize(out), out.data()), operation);
      if (!count.ok() || *count == std::ssize(out)) return count.status();
      return RemoteError(Failure::kOther, operation, "it was replaced while it was being read");
    });
  }

  // The second check stops a stalled writer whose directory the cleaner has removed.
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) override {
    SKEP_RETURN_IF_ERROR(CheckNameIsFree(path));
    return MakeUploadedFile(
        path, StartS3Upload(*client_, path, [this, path] { return CheckNameIsFree(path); }));
  }

  absl::Status CreateDirectories(const std::string& dir) override {
    const Operation operation{"create", dir, Access::kWrite};
    const absl::StatusOr<arrow::fs::FileInfo> found = Find(operation);
    if (found.ok() && found->IsFile()) {
      return RemoteError(Failure::kExists, operation, "a file has that name");
    }
    if (!absl::IsNotFound(found.status())) return found.status();
    return FromS3(arrow().CreateDir(ArrowPath(dir), /*recursive=*/true), operation);
  }

  // Deletes nothing until everything has been copied.
  absl::Status RenameNoReplace(const std::string& from, const std::string& to) override {
    SKEP_ASSIGN_OR_RETURN(const auto source, Find({"rename", from, Access::kWrite}));
    const Operation operation{"rename to", to, Access::kWrite};
    absl::Status target = Find(operation).status();
    if (target.ok()) return RemoteError(Failure::kExists, operation, "it already exists");
    if (!absl::IsNotFound(target)) return target;
    if (IsInside(ArrowPath(from), ArrowPath(to))) {
      return RemoteError(Failure::kOther, operation, "it is inside the directory being moved");
    }
    SKEP_RETURN_IF_ERROR(Find({"rename into", ParentPath(to), Access::kWrite}).status());
    if (absl::Status copied = Copy(source, from, to); !copied.ok()) {
      RemoveTree(to).IgnoreError();  // the source is complete
      return copied;
    }
    return Remove(source, from);
  }

  absl::Status RemoveFile(const std::string& path) override {
    return OkIfAbsent(
        FromS3(arrow().DeleteFile(ArrowPath(path)), {"remove", path, Access::kWrite}));
  }

  absl::Status RemoveTree(const std::string& path) override {
    const absl::StatusOr<arrow::fs::FileInfo> found = Find({"remove", path, Access::kWrite});
    return OkIfAbsent(found.ok() ? Remove(*found, path) : found.status());
  }

  // Arrow's DeleteDir would also delete what is added after the listing.
  absl::Status RemoveEmptyDirectory(const std::string& dir) override {
    const Operation operation{"remove", dir, Access::kWrite};
    const auto infos = ListObjects(operation);
    if (!infos.ok()) return OkIfAbsent(infos.status());
    if (!infos->empty()) {
      return RemoteError(Failure::kNotEmpty, operation, "the directory is not empty");
    }
    if (ParentPath(dir) == dir) return RemoteError(Failure::kOther, operation, "it is a bucket");
    return OkIfAbsent(client_->DeleteDirectoryMarker(dir));
  }

 private:
  static EntryKind KindOf(const arrow::fs::FileInfo& info) {
    return info.IsFile() ? EntryKind::kFile : EntryKind::kDirectory;
  }

  static absl::Status OkIfAbsent(const absl::Status& status) {
    return absl::IsNotFound(status) ? absl::OkStatus() : status;
  }

  arrow::fs::S3FileSystem& arrow() { return client_->arrow(); }

  absl::StatusOr<arrow::fs::FileInfo> Find(const Operation& operation) {
    SKEP_ASSIGN_OR_RETURN(arrow::fs::FileInfo info,
                          FromS3(arrow().GetFileInfo(ArrowPath(operation.path)), operation));
    if (info.type() != arrow::fs::FileType::NotFound) return info;
    return RemoteError(Failure::kNotFound, operation, "no such file or directory");
  }

  absl::StatusOr<std::vector<arrow::fs::FileInfo>> ListObjects(const Operation& operation) {
    arrow::fs::FileSelector selector;
    selector.base_dir = ArrowPath(operation.path);
    return FromS3(arrow().GetFileInfo(selector), operation);
  }

  // One listing shows both that the parent exists and that the name is not in it.
  absl::Status CheckNameIsFree(const std::string& path) {
    SKEP_ASSIGN_OR_RETURN(const auto siblings,
                          ListObjects({"create a file in", ParentPath(path), Access::kWrite}));
    if (std::ranges::count(siblings, ArrowPath(path), &arrow::fs::FileInfo::path) == 0) {
      return absl::OkStatus();
    }
    return RemoteError(Failure::kExists, {"create", path}, "it already exists");
  }

  absl::Status Copy(const arrow::fs::FileInfo& source,
                    const std::string& from,
                    const std::string& to) {
    const Operation operation{"copy to", to, Access::kWrite};
    if (source.IsFile()) {
      if (source.size() > kMaxServerCopyBytes) return CopyFile(*this, from, to);
      return FromS3(arrow().CopyFile(ArrowPath(from), ArrowPath(to)), operation);
    }
    SKEP_ASSIGN_OR_RETURN(const auto children, ListObjects({"list", from}));
    SKEP_RETURN_IF_ERROR(FromS3(arrow().CreateDir(ArrowPath(to), /*recursive=*/false), operation));
    for (const arrow::fs::FileInfo& child : children) {
      const std::string name = child.base_name();
      SKEP_RETURN_IF_ERROR(Copy(child, JoinPath(from, name), JoinPath(to, name)));
    }
    return absl::OkStatus();
  }

  absl::Status Remove(const arrow::fs::FileInfo& info, const std::string& path) {
    if (info.IsFile()) return RemoveFile(path);
    client_->AbortUploads(path, /*is_directory=*/true);  // of writers that were killed
    return FromS3(arrow().DeleteDir(ArrowPath(path)), {"remove", path, Access::kWrite});
  }

  const std::unique_ptr<S3Client> client_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<FileSystem>> MakeS3FileSystem() {
  SKEP_ASSIGN_OR_RETURN(std::unique_ptr<S3Client> client, S3Client::Make());
  return std::make_unique<S3>(std::move(client));
}

}  // namespace skep::fs::remote
