#pragma once

#include "storage/base/status_macros.h"
#include "storage/fs/forwarding_file_system.h"

namespace skep::fs {

// Reads and writes files in steps, and announces each one to a function, which may block to slow
// them down. Thread-safe.
class MeteredFileSystem final : public ForwardingFileSystem {
 public:
  // `charge` gets at most `step` bytes, on any thread. `base` must outlive this, and this its
  // files.
  MeteredFileSystem(FileSystem& base, int64_t step, std::function<void(int64_t)> charge)
      : ForwardingFileSystem(base), step_(step), charge_(std::move(charge)) {}

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(const std::string& path) override {
    SKEP_ASSIGN_OR_RETURN(auto file, ForwardingFileSystem::OpenForRead(path));
    return std::make_unique<Reader>(*this, std::move(file));
  }
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(const std::string& path) override {
    SKEP_ASSIGN_OR_RETURN(auto file, ForwardingFileSystem::Create(path));
    return std::make_unique<Writer>(*this, std::move(file));
  }

 private:
  using Transfer = std::function<absl::Status(int64_t at, int64_t bytes)>;

  absl::Status InSteps(int64_t length, const Transfer& transfer) const {
    for (int64_t at = 0; at < length; at += step_) {
      charge_(std::min(step_, length - at));
      SKEP_RETURN_IF_ERROR(transfer(at, std::min(step_, length - at)));
    }
    return absl::OkStatus();
  }

  struct Reader final : RandomAccessFile {
    Reader(const MeteredFileSystem& fs, std::unique_ptr<RandomAccessFile> file)
        : fs(fs), file(std::move(file)) {}
    int64_t size() const override { return file->size(); }
    const std::string& path() const override { return file->path(); }
    std::string version() const override { return file->version(); }
    absl::Status ReadAt(int64_t offset, int64_t length, void* out) const override {
      if (length <= 0) return file->ReadAt(offset, length, out);
      return fs.InSteps(length, [&](int64_t at, int64_t bytes) {
        return file->ReadAt(offset + at, bytes, static_cast<char*>(out) + at);
      });
    }
    const MeteredFileSystem& fs;
    const std::unique_ptr<RandomAccessFile> file;
  };

  struct Writer final : WritableFile {
    Writer(const MeteredFileSystem& fs, std::unique_ptr<WritableFile> file)
        : fs(fs), file(std::move(file)) {}
    absl::Status Append(std::string_view data) override {
      return fs.InSteps(std::ssize(data), [&](int64_t at, int64_t bytes) {
        return file->Append(data.substr(at, bytes));
      });
    }
    int64_t size() const override { return file->size(); }
    absl::Status Sync() override { return file->Sync(); }
    void KeepUnclosed() override { file->KeepUnclosed(); }
    absl::Status Close() override { return file->Close(); }
    const MeteredFileSystem& fs;
    const std::unique_ptr<WritableFile> file;
  };

  const int64_t step_;
  const std::function<void(int64_t)> charge_;
};

}  // namespace skep::fs
