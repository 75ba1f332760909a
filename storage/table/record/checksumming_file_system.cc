#include "storage/table/record/checksumming_file_system.h"

#include <utility>

#include "storage/acid/names.h"
#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"

namespace skep::table {
namespace {

class ChecksummedFile final : public fs::WritableFile {
 public:
  ChecksummedFile(ChecksummingFileSystem& owner,
                  std::string path,
                  std::unique_ptr<fs::WritableFile> file)
      : owner_(owner), path_(std::move(path)), file_(std::move(file)) {}

  absl::Status Append(std::string_view bytes) override {
    checksum_ = Crc32c(bytes, checksum_);
    return file_->Append(bytes);
  }
  int64_t size() const override { return file_->size(); }
  absl::Status Sync() override { return Synced(file_->Sync()); }
  void KeepUnclosed() override { file_->KeepUnclosed(); }
  absl::Status Close() override { return Synced(file_->Close()); }

 private:
  absl::Status Synced(absl::Status status) {
    if (status.ok()) owner_.Note(path_, {size(), checksum_});
    return status;
  }

  ChecksummingFileSystem& owner_;
  const std::string path_;
  const std::unique_ptr<fs::WritableFile> file_;
  uint32_t checksum_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<fs::WritableFile>> ChecksummingFileSystem::Create(
    const std::string& path) {
  SKEP_ASSIGN_OR_RETURN(auto file, ForwardingFileSystem::Create(path));
  if (fs::BaseName(path) == acid::kAcidVersionFile) return file;
  return std::make_unique<ChecksummedFile>(*this, path, std::move(file));
}

absl::Status ChecksummingFileSystem::RenameNoReplace(const std::string& from,
                                                     const std::string& to) {
  SKEP_RETURN_IF_ERROR(ForwardingFileSystem::RenameNoReplace(from, to));
  const absl::MutexLock lock(&mutex_);
  if (const auto moved = synced_.extract(from)) synced_[to] = moved.mapped();
  return absl::OkStatus();
}

void ChecksummingFileSystem::Note(const std::string& path, const fs::ExpectedContents& contents) {
  const absl::MutexLock lock(&mutex_);
  synced_[path] = contents;
}

FileChecksums ChecksummingFileSystem::ChecksumsOf(const std::string& dir,
                                                  const FileSizes& files) const {
  FileChecksums checksums;
  const absl::MutexLock lock(&mutex_);
  for (const auto& [path, size] : files) {
    const auto file = synced_.find(fs::JoinPath(dir, path));
    if (file != synced_.end() && file->second.size == size) checksums[path] = file->second.checksum;
  }
  return checksums;
}

}  // namespace skep::table
