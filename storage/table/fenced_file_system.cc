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

absl::StatusOr<std::unique_ptr<fs::WritableFile>> FencedFileSystem::Create(
    const std::string& path) {
  SKEP_ASSIGN_OR_RETURN(auto file, ForwardingFileSystem::Create(path));
  return std::make_unique<FencedFile>(std::move(file), check_);
}

}  // namespace skep::table
