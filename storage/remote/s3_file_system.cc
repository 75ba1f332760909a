#include "storage/remote/s3_file_system.h"

#include <algorithm>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/remote/ranged_file.h"
#include "storage/remote/remote_file_system.h"
#include "storage/remote/s3_objects.h"
#include "storage/remote/s3_upload.h"

namespace skep::fs::remote {
namespace {

constexpr int64_t kMaxSingleCopyBytes = 5'000'000'000;

// The credentials may be limited to a prefix. So no operation fails merely because it may not see
// the bucket, or a directory above the one that it works on.
class S3 final : public RemoteFileSystem {
 public:
  explicit S3(std::unique_ptr<S3Client> client) : client_(std::move(client)) {}

  absl::StatusOr<std::vector<DirEntry>> List(const std::string& dir) override {
    SKEP_ASSIGN_OR_RETURN(std::vector<Child> children, ListChildren({"list", dir}));
    std::vector<DirEntry> entries;
    entries.reserve(children.size());
    for (Child& child : children) entries.push_back({std::move(child.name), child.info.kind});
    std::ranges::sort(entries, {}, &DirEntry::name);
    return entries;
  }

  absl::StatusOr<FileInfo> Stat(const std::string& path) override { return Find({"stat", path}); }

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(const std::string& path) override {
    SKEP_ASSIGN_OR_RETURN(const S3Object object, HeadS3Object(*client_, {"read", path}));
    SKEP_ASSIGN_OR_RETURN(FetchRange fetch, client_->OpenObject(path, object.info.size));
    return MakeRangedFile(path, object.info.size, std::move(fetch));
  }

  // The second check stops a stalled writer whose directory the cleaner has removed.
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) override {
    SKEP_RETURN_IF_ERROR(CheckNameIsFree(path));
    return MakeUploadedFile(
        path, StartS3Upload(*client_, path, [this, path] { return CheckNameIsFree(path); }));
  }

  absl::Status CreateDirectories(const std::string& dir) override {
    const Operation operation{"create", dir, Access::kWrite};
    const absl::StatusOr<FileInfo> found = Find(operation);
    if (found.ok() && found->kind == EntryKind::kFile) {
      return RemoteError(Failure::kExists, operation, "a file has that name");
    }
    if (!absl::IsNotFound(found.status()) || IsBucket(dir)) return found.status();
    const absl::Status parent = CreateDirectories(ParentPath(dir));
    if (!IsDenied(parent)) SKEP_RETURN_IF_ERROR(parent);
    return PutMarker(operation);
  }

  // Deletes nothing until everything has been copied.
  absl::Status RenameNoReplace(const std::string& from, const std::string& to) override {
    SKEP_ASSIGN_OR_RETURN(const FileInfo source, Find({"rename", from, Access::kWrite}));
    const Operation operation{"rename to", to, Access::kWrite};
    absl::Status target = Find(operation).status();
    if (target.ok()) return RemoteError(Failure::kExists, operation, "it already exists");
    if (!absl::IsNotFound(target)) return target;
    if (IsInside(S3Path(from), S3Path(to))) {
      return RemoteError(Failure::kOther, operation, "it is inside the directory being moved");
    }
    const absl::Status parent = Find({"rename into", ParentPath(to), Access::kWrite}).status();
    if (!IsDenied(parent)) SKEP_RETURN_IF_ERROR(parent);
    if (absl::Status copied = Copy(source, from, to); !copied.ok()) {
      RemoveTree(to).IgnoreError();  // the source is complete
      return copied;
    }
    return Remove(source, from);
  }

  absl::Status CopyObject(const std::string& from, const std::string& to) override {
    SKEP_ASSIGN_OR_RETURN(const S3Object source, HeadS3Object(*client_, {"copy", from}));
    return Copy(source.info, from, to);
  }

  absl::StatusOr<std::unique_ptr<WritableFile>> PrepareCopy(
      const std::string& from,
      const std::string& to,
      const std::function<absl::Status()>& poll) override {
    SKEP_ASSIGN_OR_RETURN(
        auto upload,
        StartS3Copy(*client_, from, to, [this, to] { return CheckNameIsFree(to); }, poll));
    return MakeUploadedFile(to, std::move(upload));
  }

  absl::Status RemoveFile(const std::string& path) override {
    const Operation operation{"remove", path, Access::kWrite};
    const absl::Status found = HeadS3Object(*client_, operation).status();
    return IgnoreNotFound(found.ok() ? DeleteKey(operation, S3Key(path)) : found);
  }

  absl::Status RemoveTree(const std::string& path) override {
    const absl::StatusOr<FileInfo> found = Find({"remove", path, Access::kWrite});
    return IgnoreNotFound(found.ok() ? Remove(*found, path) : found.status());
  }

  // Deletes only the marker, so what is added after the listing stays.
  absl::Status RemoveEmptyDirectory(const std::string& dir) override {
    const Operation operation{"remove", dir, Access::kWrite};
    const auto children = ListChildren(operation);
    if (!children.ok()) return IgnoreNotFound(children.status());
    if (!children->empty()) {
      return RemoteError(Failure::kNotEmpty, operation, "the directory is not empty");
    }
    if (IsBucket(dir)) return RemoteError(Failure::kOther, operation, "it is a bucket");
    return IgnoreNotFound(DeleteKey(operation, PrefixOf(dir)));
  }

 private:
  struct Child {
    std::string name;
    FileInfo info;
  };

  static bool IsBucket(const std::string& path) { return ParentPath(path) == path; }

  // Also the key of the directory's marker.
  static std::string PrefixOf(const std::string& dir) {
    return IsBucket(dir) ? "" : S3Key(dir) + "/";
  }

  // NOT_FOUND if nothing is below the path, not even a marker.
  absl::StatusOr<S3Listing> ListBelow(const Operation& operation, S3Scope scope) {
    SKEP_ASSIGN_OR_RETURN(S3Listing listing,
                          ListS3Objects(*client_, operation, PrefixOf(operation.path), scope));
    if (!listing.objects.empty() || !listing.prefixes.empty() || IsBucket(operation.path)) {
      return listing;
    }
    return RemoteError(Failure::kNotFound, operation, "no such file or directory");
  }

  absl::StatusOr<FileInfo> Find(const Operation& operation) {
    const absl::StatusOr<S3Object> object = HeadS3Object(*client_, operation);
    if (object.ok()) return object->info;
    // A grant for "dir/*" does not cover the key "dir".
    if (!absl::IsNotFound(object.status()) && !IsDenied(object.status())) return object.status();
    absl::Status below = ListBelow(operation, S3Scope::kFirstKey).status();
    if (below.ok() || (IsBucket(operation.path) && IsDenied(below))) {
      return FileInfo{.kind = EntryKind::kDirectory};
    }
    // Unless it is the top of the grant, the refusal may hide a file.
    if (absl::IsNotFound(below) && IsDenied(object.status()) && MayListParent(operation.path)) {
      return object.status();
    }
    return below;
  }

  bool MayListParent(const std::string& path) {
    return !IsDenied(ListBelow({"list", ParentPath(path)}, S3Scope::kFirstKey).status());
  }

  absl::StatusOr<std::vector<Child>> ListChildren(const Operation& operation) {
    SKEP_ASSIGN_OR_RETURN(const S3Listing listing, ListBelow(operation, S3Scope::kChildren));
    const size_t skip = PrefixOf(operation.path).size();
    std::vector<Child> children;
    const auto add = [&](const std::string& key, int64_t size) {
      const std::string name = key.substr(skip, key.find('/', skip) - skip);
      const EntryKind kind = key.ends_with('/') ? EntryKind::kDirectory : EntryKind::kFile;
      if (!name.empty()) children.push_back({name, {.kind = kind, .size = size}});
    };
    for (const auto& [key, size] : listing.objects) add(key, size);
    for (const std::string& prefix : listing.prefixes) add(prefix, 0);
    return children;
  }

  // One listing shows both that the parent exists and that the name is not in it.
  absl::Status CheckNameIsFree(const std::string& path) {
    SKEP_ASSIGN_OR_RETURN(const auto siblings,
                          ListChildren({"create a file in", ParentPath(path), Access::kWrite}));
    if (std::ranges::count(siblings, BaseName(path), &Child::name) == 0) return absl::OkStatus();
    return RemoteError(Failure::kExists, {"create", path}, "it already exists");
  }

  absl::Status PutMarker(const Operation& operation) {
    S3Request request{.operation = operation,
                      .method = "PUT",
                      .key = PrefixOf(operation.path),
                      .headers = client_->settings().encryption};
    request.headers["content-type"] = "application/x-directory";
    return client_->Send(request).status();
  }

  // Without a marker of its own, the parent would vanish with its last entry.
  absl::Status KeepParent(const std::string& path) {
    const std::string parent = ParentPath(path);
    if (IsBucket(parent)) return absl::OkStatus();
    const absl::Status status = PutMarker({"remove from", parent, Access::kWrite});
    return IsDenied(status) && !MayListParent(path) ? absl::OkStatus() : status;
  }

  absl::Status DeleteKey(const Operation& operation, const std::string& key) {
    SKEP_RETURN_IF_ERROR(KeepParent(operation.path));
    return client_->Send({.operation = operation, .method = "DELETE", .key = key}).status();
  }

  absl::Status Copy(const FileInfo& source, const std::string& from, const std::string& to) {
    const Operation operation{"copy to", to, Access::kWrite};
    if (source.kind == EntryKind::kFile) {
      if (source.size <= kMaxSingleCopyBytes) return CopyS3Object(*client_, from, operation);
      const auto go_on = [] { return absl::OkStatus(); };
      SKEP_ASSIGN_OR_RETURN(const auto upload, StartS3Copy(*client_, from, to, go_on, go_on));
      return upload->Finish("");
    }
    SKEP_ASSIGN_OR_RETURN(const auto children, ListChildren({"list", from}));
    SKEP_RETURN_IF_ERROR(PutMarker(operation));
    for (const auto& [name, info] : children) {
      SKEP_RETURN_IF_ERROR(Copy(info, JoinPath(from, name), JoinPath(to, name)));
    }
    return absl::OkStatus();
  }

  absl::Status Remove(const FileInfo& info, const std::string& path) {
    const Operation operation{"remove", path, Access::kWrite};
    if (info.kind == EntryKind::kFile) return DeleteKey(operation, S3Key(path));
    if (IsBucket(path)) return RemoteError(Failure::kOther, operation, "it is a bucket");
    AbortS3Uploads(*client_, path);  // of writers that were killed
    SKEP_ASSIGN_OR_RETURN(S3Listing tree, ListBelow(operation, S3Scope::kTree));
    SKEP_RETURN_IF_ERROR(KeepParent(path));
    std::ranges::reverse(tree.objects);  // each marker after its directory's contents
    return DeleteS3Objects(*client_, operation, tree.objects);
  }

  const std::unique_ptr<S3Client> client_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<FileSystem>> MakeS3FileSystem() {
  SKEP_ASSIGN_OR_RETURN(std::unique_ptr<S3Client> client, S3Client::Make());
  return std::make_unique<S3>(std::move(client));
}

}  // namespace skep::fs::remote
