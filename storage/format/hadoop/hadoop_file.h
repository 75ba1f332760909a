#pragma once

// What SequenceFile and RCFile share: the header, the sync markers and the codec.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "storage/format/hadoop/codec.h"
#include "storage/fs/file_system.h"

namespace skep::format {

// A reader ends its batch when it has taken this much, so that no array reaches 2 GiB.
inline constexpr int64_t kHadoopBatchBytes = 64 << 20;

// Reads a file from front to back. The first error stays in `status`, and later reads return 0 or
// nothing. Thread-compatible.
class HadoopFile {
 public:
  static constexpr int64_t kMaxPartBytes = 1 << 30;

  enum class Kind { kSequenceFile, kRcFile };
  struct Header {
    std::string value_class;  // of a SequenceFile
    bool in_blocks = false;
    std::optional<int64_t> columns;  // of an RCFile
  };

  // Errors: NOT_FOUND; kCorruptFile, also for another kind; kNotSupported for a version or codec.
  static absl::StatusOr<HadoopFile> Open(fs::FileSystem& fs, const std::string& path, Kind kind);

  const std::string& path() const { return file_->path(); }
  const Header& header() const { return header_; }
  const absl::Status& status() const { return status_; }
  bool at_end() const { return position_ == file_->size() || !status_.ok(); }

  // Sets kCorruptFile, with the position.
  void Fail(std::string_view problem);

  // A view is valid until the next read.
  std::string_view Read(int64_t size);
  std::string_view ReadString() { return Read(ReadVInt()); }
  int32_t ReadInt();
  int64_t ReadVInt();
  void Skip(int64_t size);
  // Passes over a sync marker if one comes next.
  bool TrySync();

  // Returns `stored` if the file is not compressed, and otherwise a view of `buffer`. Fails unless
  // the result has `size` bytes, if that is known.
  std::string_view Decompress(std::string_view stored,
                              std::optional<int64_t> size,
                              std::string* buffer);

 private:
  absl::Status ReadHeader(Kind kind);
  bool Has(int64_t size);
  // The next `size` bytes, or fewer at the end of the file.
  std::string_view Peek(int64_t size);

  std::unique_ptr<fs::RandomAccessFile> file_;
  Header header_;
  HadoopCodec codec_;
  std::string sync_;
  absl::Status status_;
  int64_t position_ = 0;
  std::string buffer_;
  int64_t buffer_position_ = 0;
};

}  // namespace skep::format
