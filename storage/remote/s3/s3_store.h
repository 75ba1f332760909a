#pragma once

#include <memory>

#include "storage/fs/file_system.h"

namespace skep::fs::remote {

// Serves every bucket. Takes its settings from the AWS_* variables and files. Not thread-safe.
absl::StatusOr<std::unique_ptr<FileSystem>> MakeS3FileSystem();

}  // namespace skep::fs::remote
