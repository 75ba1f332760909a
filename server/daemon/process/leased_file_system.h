#pragma once

#include <string>

#include "storage/meta/lease.h"
#include "storage/table/fenced_file_system.h"

namespace skep::daemon {

// The warehouse for a daemon that can be deposed. It changes nothing once the lease has ended, and
// no removal or renaming outlasts the lease. Both arguments must outlive it.
class LeasedFileSystem final : public table::FencedFileSystem {
 public:
  LeasedFileSystem(fs::FileSystem& base, meta::Lease& lease)
      : FencedFileSystem(base, [&lease] { return lease.Check(); }), lease_(lease) {}

  absl::Status RenameNoReplace(const std::string& from, const std::string& to) override {
    return lease_.Protect([&] { return FencedFileSystem::RenameNoReplace(from, to); });
  }
  absl::Status CopyObject(const std::string& from, const std::string& to) override {
    return lease_.Protect([&] { return FencedFileSystem::CopyObject(from, to); });
  }
  absl::Status RemoveFile(const std::string& path) override {
    return lease_.Protect([&] { return FencedFileSystem::RemoveFile(path); });
  }
  absl::Status RemoveTree(const std::string& path) override {
    return lease_.Protect([&] { return FencedFileSystem::RemoveTree(path); });
  }
  absl::Status RemoveEmptyDirectory(const std::string& dir) override {
    return lease_.Protect([&] { return FencedFileSystem::RemoveEmptyDirectory(dir); });
  }

 private:
  meta::Lease& lease_;
};

}  // namespace skep::daemon
