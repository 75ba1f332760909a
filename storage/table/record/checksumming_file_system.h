#pragma once

#include <map>
#include <memory>
#include <string>

#include <absl/synchronization/mutex.h>

#include "storage/fs/checksum.h"
#include "storage/fs/forwarding_file_system.h"
#include "storage/model/file_record.h"

namespace skep::table {

// Takes the checksum of each file while it is written, whatever its format. Thread-safe. `base`
// must outlive this, and this its files.
class ChecksummingFileSystem final : public fs::ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;

  absl::StatusOr<std::unique_ptr<fs::WritableFile>> Create(const std::string& path) override;
  absl::Status RenameNoReplace(const std::string& from, const std::string& to) override;

  // Notes a file as it was synced, here or by another process.
  void Note(const std::string& path, const fs::ExpectedContents& contents);
  // The checksums of those of `files`, below `dir`, that were last synced at these sizes.
  FileChecksums ChecksumsOf(const std::string& dir, const FileSizes& files) const;

 private:
  mutable absl::Mutex mutex_;
  std::map<std::string, fs::ExpectedContents> synced_ ABSL_GUARDED_BY(mutex_);  // by path
};

}  // namespace skep::table
