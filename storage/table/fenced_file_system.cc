#include "storage/table/fenced_file_system.h"

#include "storage/base/status_macros.h"

namespace skep::table {
namespace {

class FencedFile final : public fs::WritableFile {
 public:
  FencedFile(std::unique_ptr<fs::WritableFile> file, const std::function<absl::Status()>& check)
      : file_(std::move(file)), check_(check) {}
  ~FencedFile() override {
    if (!closed_ && !check_().ok()) file_->KeepUnclosed();
  }
  FencedFile(const FencedFile&) = delete;
  FencedFile& operator=(const FencedFile&) = delete;

  absl::Status Append(std::string_view bytes) override {
    SKEP_RETURN_IF_ERROR(check_());
    return file_->Append(bytes);
  }
  absl::Status AppendFrom(const fs::RandomAccessFile& source,
                          int64_t offset,
                          int64_t length) override {
    SKEP_RETURN_IF_ERROR(check_());
    return file_->AppendFrom(source, offset, length);
  }
  int64_t size() const override { return file_->size(); }
  absl::Status Sync() override { return file_->Sync(); }
  void KeepUnclosed() override { file_->KeepUnclosed(); }
  // On an object store, this is what creates the file.
  absl::Status Close() override {
    SKEP_RETURN_IF_ERROR(check_());
    SKEP_RETURN_IF_ERROR(file_->Close());
    closed_ = true;
    return absl::OkStatus();
  }

 private:
  const std::unique_ptr<fs::WritableFile> file_;
  const std::function<absl::Status()>& check_;
  bool closed_ = false;
};

}  // namespace

absl::StatusOr<std::vector<fs::DirEntry>> FencedFileSystem::List(const std::string& dir) {
  return base_.List(dir);
}

absl::StatusOr<fs::FileInfo> FencedFileSystem::Stat(const std::string& path) {
  return base_.Stat(path);
}

absl::StatusOr<std::unique_ptr<fs::RandomAccessFile>> FencedFileSystem::OpenForRead(
    const std::string& path) {
  return base_.OpenForRead(path);
}

absl::StatusOr<std::unique_ptr<fs::WritableFile>> FencedFileSystem::Create(
    const std::string& path) {
  SKEP_RETURN_IF_ERROR(check_());
  SKEP_ASSIGN_OR_RETURN(std::unique_ptr<fs::WritableFile> file, base_.Create(path));
  return std::make_unique<FencedFile>(std::move(file), check_);
}

absl::Status FencedFileSystem::CreateDirectories(const std::string& dir) {
  SKEP_RETURN_IF_ERROR(check_());
  return base_.CreateDirectories(dir);
}

absl::Status FencedFileSystem::RenameNoReplace(const std::string& from, const std::string& to) {
  SKEP_RETURN_IF_ERROR(check_());
  return base_.RenameNoReplace(from, to);
}

absl::Status FencedFileSystem::RemoveFile(const std::string& path) {
  SKEP_RETURN_IF_ERROR(check_());
  return base_.RemoveFile(path);
}

absl::Status FencedFileSystem::RemoveTree(const std::string& path) {
  SKEP_RETURN_IF_ERROR(check_());
  return base_.RemoveTree(path);
}

absl::Status FencedFileSystem::CopyObject(const std::string& from, const std::string& to) {
  SKEP_RETURN_IF_ERROR(check_());
  return base_.CopyObject(from, to);
}

absl::Status FencedFileSystem::RemoveEmptyDirectory(const std::string& dir) {
  SKEP_RETURN_IF_ERROR(check_());
  return base_.RemoveEmptyDirectory(dir);
}

absl::StatusOr<std::string> FencedFileSystem::Owner(const std::string& path) {
  return base_.Owner(path);
}

absl::Status FencedFileSystem::SyncDirectory(const std::string& dir) {
  return base_.SyncDirectory(dir);
}

absl::StatusOr<std::string> FencedFileSystem::Canonical(const std::string& path) {
  return base_.Canonical(path);
}

}  // namespace skep::table
