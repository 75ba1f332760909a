#pragma once

#include <memory>

#include "storage/fs/file_system.h"
#include "storage/remote/key_scan.h"

namespace skep::fs::remote {

// Serves every bucket. Takes its settings from the AWS_* variables and files. Not thread-safe.
absl::StatusOr<std::unique_ptr<FileSystem>> MakeS3FileSystem();

// ScanKeys for a filesystem that MakeS3FileSystem has returned.
absl::Status ScanS3Keys(FileSystem& s3,
                        const std::string& dir,
                        const std::string& after,
                        const KeyVisit& visit);

}  // namespace skep::fs::remote
