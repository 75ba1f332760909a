#pragma once

// S3's operations on objects. `operation` names the object and describes any error.

#include <span>
#include <string>

#include "storage/fs/file_system.h"
#include "storage/remote/s3_client.h"
#include "storage/remote/s3_reply.h"

namespace skep::fs::remote {

struct S3Object {
  FileInfo info;
  S3Fields encryption;  // the headers that give a copy the same KMS key; none without one
};

// NOT_FOUND if there is no object with exactly this key.
absl::StatusOr<S3Object> HeadS3Object(S3Client& client, const Operation& operation);

// An error unless the object exists and has this size.
absl::Status ConfirmS3Object(S3Client& client, const Operation& operation, int64_t size);

enum class S3Scope {
  kFirstKey,  // at least one entry, if there is any
  kChildren,
  kTree,  // all keys, and no common prefixes
};

// What starts with `prefix` in the bucket of `operation`.
absl::StatusOr<S3Listing> ListS3Objects(S3Client& client,
                                        const Operation& operation,
                                        const std::string& prefix,
                                        S3Scope scope);

// Copies at most 5 GB on the server, and confirms the result. The copy is encrypted as the settings
// say, or else with the source's KMS key.
absl::Status CopyS3Object(S3Client& client, const std::string& from, const Operation& operation);

// Deletes objects in the bucket of `operation`.
absl::Status DeleteS3Objects(S3Client& client,
                             const Operation& operation,
                             std::span<const S3Listing::Object> objects);

}  // namespace skep::fs::remote
