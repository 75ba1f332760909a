#pragma once

// S3's operations on objects. `operation` names the object and describes any error.

#include <span>
#include <string>

#include "storage/fs/file_system.h"
#include "storage/remote/key_scan.h"
#include "storage/remote/s3/s3_client.h"
#include "storage/remote/s3/s3_reply.h"

namespace skep::fs::remote {

struct S3Object {
  ObjectInfo info;
  HttpFields encryption;  // the headers that give a copy the same KMS key; none without one
};

// NOT_FOUND if there is no object with exactly this key.
absl::StatusOr<S3Object> HeadS3Object(S3Client& client, const Operation& operation);

// An error unless the object exists and has this size.
absl::Status ConfirmS3Object(S3Client& client, const Operation& operation, int64_t size);

// What starts with `prefix` in the bucket of `operation`. If there is a `visit`, it gets the
// objects instead, as in ScanKeys.
absl::StatusOr<ObjectListing> ListS3Objects(S3Client& client,
                                            const Operation& operation,
                                            const std::string& prefix,
                                            ListScope scope,
                                            const std::string& after = "",
                                            const KeyVisit& visit = nullptr);

// Copies at most 5 GB on the server, and confirms the result. The copy is encrypted as the settings
// say, or else with the source's KMS key.
absl::Status CopyS3Object(S3Client& client, const std::string& from, const Operation& operation);

// Deletes objects in the bucket of `operation`.
absl::Status DeleteS3Objects(S3Client& client,
                             const Operation& operation,
                             std::span<const ObjectListing::Object> objects);

}  // namespace skep::fs::remote
