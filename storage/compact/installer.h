#pragma once

// How a compaction's outputs get their final names.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "storage/compact/job.h"
#include "storage/fs/file_system.h"

namespace skep::compact {

// Used in this order: CheckNaming, Begin, Create, Install, Tidy. After an error, Tidy and Withdraw
// clean up. Thread-compatible.
class Installer {
 public:
  // Outputs are built aside and renamed. On an object store they are built in place, or with
  // `aside` copied there. `fs` and `request` must outlive the installer.
  static std::unique_ptr<Installer> Choose(fs::FileSystem& fs,
                                           const CompactionRequest& request,
                                           bool aside = false);
  virtual ~Installer() = default;

  // Errors: kNotSupported if a reader could see an incomplete output.
  virtual absl::Status CheckNaming() const { return absl::OkStatus(); }

  // Removes what an earlier attempt left in the scratch directory.
  virtual absl::Status Begin(bool /*needs_scratch*/) { return fs_.RemoveTree(scratch_dir_); }
  const std::string& scratch_dir() const { return scratch_dir_; }
  virtual absl::Status Create(const std::string& output) {
    return fs_.CreateDirectories(BuildDir(output));
  }
  // Where the files of `output` are written.
  virtual std::string BuildDir(const std::string& output) const;
  // Makes `outputs` durable under their names, and drops the other ones that were created. Calls
  // `between` where a crash would leave only some of them.
  virtual absl::Status Install(const std::vector<std::string>& outputs,
                               const std::function<void()>& between,
                               const Action& poll) = 0;
  // These two leave what they cannot remove to the sweeper and the cleaner.
  void Tidy();
  void Withdraw();  // keeps the outputs that readers may have seen

 protected:
  Installer(fs::FileSystem& fs, const CompactionRequest& request);
  // Whether readers use an output before the compaction's transaction commits.
  bool IsLiveAtOnce() const {
    return !request_.waits_for_commit() && request_.output_directory.empty();
  }
  // Creates the output under its final name, and marks it as unfinished.
  absl::Status CreateInTarget(const std::string& output);
  std::string MarkerOf(const std::string& output) const;

  fs::FileSystem& fs_;
  const CompactionRequest& request_;
  const std::string target_dir_;
  const std::string scratch_dir_;
  bool uses_scratch_ = true;
  std::vector<std::string> in_target_;  // the outputs that exist under their final names

 private:
  void RemoveLeftover(const std::string& path);
};

}  // namespace skep::compact
