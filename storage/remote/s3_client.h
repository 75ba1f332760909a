#pragma once

// The connection to S3: Arrow's filesystem, and signed requests for what that does not offer.

#include <memory>
#include <string>

#include <absl/status/statusor.h>
#include <arrow/filesystem/s3fs.h>

#include "storage/remote/http_client.h"
#include "storage/remote/remote_error.h"

namespace skep::fs::remote {

// "BUCKET/KEY", as Arrow names the object of a normalized URI.
std::string ArrowPath(const std::string& uri);

// Translates one of Arrow's errors. OK stays OK.
absl::Status FromS3(const arrow::Status& status, const Operation& operation);

template <typename T>
absl::StatusOr<T> FromS3(arrow::Result<T> result, const Operation& operation) {
  if (!result.ok()) return FromS3(result.status(), operation);
  return std::move(result).ValueUnsafe();
}

// Thread-safe.
class S3Client {
 public:
  // Takes its settings from the AWS_* variables and files. Sends no request to S3. Not thread-safe.
  static absl::StatusOr<std::unique_ptr<S3Client>> Make();

  S3Client(std::shared_ptr<arrow::fs::S3FileSystem> arrow, int64_t max_attempts);

  arrow::fs::S3FileSystem& arrow() { return *arrow_; }

  // Deletes the empty object that stands for a directory, but nothing below it. Its parent stays.
  absl::Status DeleteDirectoryMarker(const std::string& dir);

  // Aborts the unfinished multipart uploads of `path` and below it. A failure is only logged,
  // because such uploads take space but are never read.
  void AbortUploads(const std::string& path, bool is_directory);

 private:
  // `target` is "BUCKET/KEY?QUERY", encoded and with the parameters in order. Returns the body.
  absl::StatusOr<std::string> Send(const Operation& operation,
                                   const std::string& method,
                                   const std::string& target);
  absl::Status TryAbortUploads(const std::string& path, bool is_directory);

  const std::shared_ptr<arrow::fs::S3FileSystem> arrow_;
  const int64_t max_attempts_;
  HttpClient http_;
};

}  // namespace skep::fs::remote
