#pragma once

#include "storage/fs/forwarding_file_system.h"

namespace skep::fs {

// The filesystem for tables: passes each call to the local filesystem, S3 or HDFS, by the scheme of
// the location (storage/fs/location.h). Instances are free to create, because connections belong to
// the process. Each reads its configuration when it is first used. Thread-safe.
//
// On S3 and HDFS a file cannot be synced before it is closed, and an open file is not readable
// after its removal. Canonical only rewrites the text of a URI and contacts no server.
class UriFileSystem final : public ForwardingFileSystem {
 public:
  UriFileSystem();

  absl::Status RemoveTree(const std::string& path) override;
  absl::StatusOr<std::string> Canonical(const std::string& path) override;

 private:
  absl::StatusOr<Route> RouteOf(const std::string& path) override;
};

}  // namespace skep::fs
