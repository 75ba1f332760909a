#include "storage/remote/s3/s3_store.h"

#include <utility>

#include "storage/base/status_macros.h"
#include "storage/remote/object_file_system.h"
#include "storage/remote/s3/s3_objects.h"
#include "storage/remote/s3/s3_upload.h"

namespace skep::fs::remote {
namespace {

constexpr int64_t kMaxSingleCopyBytes = 5'000'000'000;

class S3Store final : public ObjectStore {
 public:
  explicit S3Store(std::unique_ptr<S3Client> client) : client_(std::move(client)) {}

  // Not every compatible server knows conditional writes.
  Traits traits() const override { return {.exclusive_create = false}; }

  absl::StatusOr<ObjectInfo> Head(const Operation& operation) override {
    SKEP_ASSIGN_OR_RETURN(const S3Object object, HeadS3Object(*client_, operation));
    return object.info;
  }

  absl::StatusOr<ObjectListing> List(const Operation& operation,
                                     const std::string& prefix,
                                     ListScope scope) override {
    return ListS3Objects(*client_, operation, prefix, scope);
  }

  absl::Status ScanKeys(const std::string& dir,
                        const std::string& after,
                        const KeyVisit& visit) override {
    const std::string prefix = ObjectKey(dir).empty() ? "" : ObjectKey(dir) + "/";
    return ListS3Objects(*client_, {"list", dir}, prefix, ListScope::kTree, after, visit).status();
  }

  absl::StatusOr<HttpResponse> GetRange(const Operation& operation,
                                        int64_t offset,
                                        std::span<char> out) override {
    return client_->GetRange(operation, offset, out);
  }

  absl::StatusOr<std::unique_ptr<Upload>> StartUpload(const std::string& path,
                                                      Check may_publish) override {
    return StartS3Upload(*client_, path, std::move(may_publish));
  }

  absl::Status Copy(const std::string& from, int64_t size, const Operation& operation) override {
    if (size <= kMaxSingleCopyBytes) return CopyS3Object(*client_, from, operation);
    const auto go_on = [] { return absl::OkStatus(); };
    SKEP_ASSIGN_OR_RETURN(const auto upload, StartCopy(from, operation.path, go_on, go_on));
    return upload->Finish("");
  }

  absl::StatusOr<std::unique_ptr<Upload>> StartCopy(const std::string& from,
                                                    const std::string& to,
                                                    Check may_publish,
                                                    const Check& poll) override {
    return StartS3Copy(*client_, from, to, std::move(may_publish), poll);
  }

  absl::Status PutMarker(const Operation& operation) override {
    S3Request request{.operation = operation,
                      .method = "PUT",
                      .key = ObjectKey(operation.path) + "/",
                      .headers = client_->settings().encryption};
    request.headers["content-type"] = "application/x-directory";
    return client_->Send(request).status();
  }

  absl::Status Delete(const Operation& operation, const std::string& key) override {
    return IgnoreNotFound(
        client_->Send({.operation = operation, .method = "DELETE", .key = key}).status());
  }

  absl::Status DeleteAll(const Operation& operation,
                         std::span<const ObjectListing::Object> objects) override {
    return DeleteS3Objects(*client_, operation, objects);
  }

  void AbortUploads(const std::string& dir) override { AbortS3Uploads(*client_, dir); }

 private:
  const std::unique_ptr<S3Client> client_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<FileSystem>> MakeS3FileSystem() {
  SKEP_ASSIGN_OR_RETURN(std::unique_ptr<S3Client> client, S3Client::Make());
  return std::make_unique<ObjectFileSystem>(std::make_unique<S3Store>(std::move(client)));
}

}  // namespace skep::fs::remote
