#pragma once

// What S3, Azure's Blob service and Google Cloud Storage have in common: objects under keys, which
// appear whole. ObjectFileSystem makes directories of them.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "storage/fs/file_system.h"
#include "storage/remote/http_client.h"
#include "storage/remote/key_scan.h"
#include "storage/remote/object_listing.h"
#include "storage/remote/ranged_file.h"
#include "storage/remote/remote_error.h"
#include "storage/remote/upload.h"

namespace skep::fs::remote {

// Called just before a new object appears, and between long steps. Its error ends the work.
using Check = std::function<absl::Status()>;

// The key of a normalized URI; empty for a bucket.
std::string ObjectKey(std::string_view uri);

struct ObjectInfo : FileInfo {
  std::string version;  // its ETag or, on Google, its generation
};

// An operation's path names the bucket and, unless a key is given, the object. Thread-safe.
class ObjectStore {
 public:
  struct Traits {
    // Uploads and prepared copies fail with kAlreadyExists instead of replacing an object.
    bool exclusive_create = false;
    // A directory's marker has the directory's own key, without a slash at its end.
    bool bare_markers = false;
  };

  virtual ~ObjectStore() = default;
  virtual Traits traits() const = 0;

  // NOT_FOUND if no object has exactly this key, which is not empty. A marker is a directory.
  virtual absl::StatusOr<ObjectInfo> Head(const Operation& operation) = 0;
  // What starts with `prefix`.
  virtual absl::StatusOr<ObjectListing> List(const Operation& operation,
                                             const std::string& prefix,
                                             ListScope scope) = 0;
  // As the function of this name.
  virtual absl::Status ScanKeys(const std::string& dir,
                                const std::string& /*after*/,
                                const KeyVisit& /*visit*/) {
    return absl::UnimplementedError(dir + " is not on S3");
  }
  // Asks for the bytes from `offset` that fill `out`, and returns the reply if it is a success.
  virtual absl::StatusOr<HttpResponse> GetRange(const Operation& operation,
                                                int64_t offset,
                                                std::span<char> out) = 0;

  virtual absl::StatusOr<std::unique_ptr<Upload>> StartUpload(const std::string& path,
                                                              Check may_publish) = 0;
  // Copies on the server, and replaces the target.
  virtual absl::Status Copy(const std::string& from, int64_t size, const Operation& operation) = 0;
  // A copy that appears when the result is finished.
  virtual absl::StatusOr<std::unique_ptr<Upload>> StartCopy(const std::string& from,
                                                            const std::string& to,
                                                            Check may_publish,
                                                            const Check& poll) = 0;
  // Makes the directory exist even while it is empty.
  virtual absl::Status PutMarker(const Operation& operation) = 0;

  // An absent key is no error.
  virtual absl::Status Delete(const Operation& operation, const std::string& key) = 0;
  // By default with a few requests at once, and the markers last, in their order.
  virtual absl::Status DeleteAll(const Operation& operation,
                                 std::span<const ObjectListing::Object> objects);
  // Removes what killed writers have sent below `dir`, unless the service does that itself.
  virtual void AbortUploads(const std::string& /*dir*/) {}
};

// Reads that version of an object, and fails once it has been replaced. `get` is as GetRange.
std::unique_ptr<RandomAccessFile> OpenObject(
    const std::string& path,
    const ObjectInfo& info,
    std::function<absl::StatusOr<HttpResponse>(const Operation&, int64_t, std::span<char>)> get);

// No value for a malformed reply.
using ListedPage = absl::StatusOr<std::optional<ObjectListing>>;

// Joins the pages of a listing. `fetch` takes the token of a page, which is empty for the first.
// An absent prefix has an empty page, so NOT_FOUND from `fetch` is about the bucket.
absl::StatusOr<ObjectListing> ListPages(const Operation& operation,
                                        ListScope scope,
                                        const std::function<ListedPage(const std::string&)>& fetch);

// For a service that copies within a bucket without moving the bytes: Finish calls `copy`.
std::unique_ptr<Upload> DeferCopy(Check may_publish, std::function<absl::Status()> copy);

// A new value for kWriterIdName.
std::string MakeWriterId();

}  // namespace skep::fs::remote
