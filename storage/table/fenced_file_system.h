#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "storage/fs/forwarding_file_system.h"

namespace skep::table {

// A writer's view of the filesystem. Once its transaction is lost it can create, write or remove
// nothing, because the paths may belong to another table by then. What it leaves behind has an
// aborted write id and is removed by the server.
//
// A call that was under way when the process stalled still takes effect. That is harmless, since a
// location never gets a write id twice and readers refuse files that no commit listed.
class FencedFileSystem : public fs::ForwardingFileSystem {
 public:
  // `check` is asked before each change, on any thread, and its error is returned instead. `base`
  // must outlive this, and this its files.
  FencedFileSystem(fs::FileSystem& base, std::function<absl::Status()> check)
      : ForwardingFileSystem(base), check_(std::move(check)) {}

  absl::StatusOr<std::unique_ptr<fs::WritableFile>> Create(const std::string& path) override;

 private:
  absl::Status CheckUse(const std::string& /*path*/, fs::PathUse use) override {
    return use == fs::PathUse::kChange ? check_() : absl::OkStatus();
  }

  const std::function<absl::Status()> check_;
};

}  // namespace skep::table
