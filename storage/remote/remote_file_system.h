#pragma once

#include "storage/fs/file_system.h"

namespace skep::fs::remote {

// The base of the filesystems behind UriFileSystem, which gives them only normalized URIs.
class RemoteFileSystem : public FileSystem {
 public:
  // The server makes a change durable before it answers.
  absl::Status SyncDirectory(const std::string&) final { return absl::OkStatus(); }
  absl::StatusOr<std::string> Canonical(const std::string& path) final { return path; }
};

}  // namespace skep::fs::remote
