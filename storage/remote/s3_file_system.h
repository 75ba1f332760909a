#pragma once

#include <memory>

#include "storage/fs/file_system.h"

namespace skep::fs::remote {

// S3, for normalized URIs of any bucket. A directory is a key prefix, or an empty object whose key
// ends with a slash, and has no modification time. A name is checked before it is written, so two
// concurrent writers can both succeed. Errors: those of S3Client::Make.
absl::StatusOr<std::unique_ptr<FileSystem>> MakeS3FileSystem();

}  // namespace skep::fs::remote
