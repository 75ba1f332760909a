#pragma once

#include <iconv.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>
#include <arrow/util/type_fwd.h>

#include "client/ingest/input_errors.h"
#include "storage/base/clock.h"
#include "storage/fs/unique_fd.h"

namespace skep::ingest {

// The longest row of a text input, without its line break.
inline constexpr size_t kMaxRowBytes = 64 << 20;

// A file or pipe as a buffer of UTF-8 text without a byte order mark. Compression is recognised by
// its signature. The text always ends with a line break. Thread-compatible.
class TextInput {
 public:
  // The path "-" is standard input. Errors: NOT_FOUND, kStorageUnreadable, kInvalidRequest.
  static absl::StatusOr<std::unique_ptr<TextInput>> Open(const std::string& path,
                                                         const std::string& encoding);
  // Behaves like a pipe that has brought `text` and stays open.
  static std::unique_ptr<TextInput> Stalled(std::string name, std::string_view text);
  // Another input with the same beginning. For a pipe, it has the complete lines of FillSample.
  absl::StatusOr<std::unique_ptr<TextInput>> Reread(const std::string& path, size_t bytes);
  ~TextInput();
  TextInput(const TextInput&) = delete;
  TextInput& operator=(const TextInput&) = delete;

  const std::string& name() const { return name_; }  // for messages
  // An uncompressed file, which can be opened again by its path.
  bool is_plain_file() const { return regular_ && decompressor_ == nullptr; }
  // Whether Reread has given all of it.
  bool is_rereadable() const { return regular_ || at_end_; }
  int64_t bytes_read() const { return bytes_read_; }

  // What has been read and not consumed, but no more than the longest row and its line break. It is
  // valid until the next Fill.
  std::string_view text() const {
    return std::string_view{buffer_}.substr(consumed_, kMaxRowBytes + 1);
  }
  void Consume(size_t bytes) { consumed_ += bytes; }
  bool at_end() const { return at_end_ && consumed_ + text().size() == buffer_.size(); }
  // If so, Fill adds nothing: unless the text has a complete row, its row is too long.
  bool full() const { return text().size() > kMaxRowBytes; }

  // Reads more. Returns false if nothing arrived within a tenth of a second.
  absl::StatusOr<bool> Fill();
  // Reads until there are `bytes` of text or the input ends. Once there are `lines` lines, a stream
  // is read only until it stalls or a second has passed since its first byte.
  absl::Status FillSample(size_t bytes, int64_t lines);
  // Reads until there are `bytes` of text, but does not wait. An error is kept for the next Fill.
  void FillAhead(size_t bytes);

 private:
  TextInput() = default;
  // Both return false if nothing arrived in time.
  absl::StatusOr<bool> AppendBlock(int milliseconds);
  absl::StatusOr<bool> ReadBlock(int milliseconds);
  absl::Status Decompress();
  absl::Status Decode();
  absl::Status Transcode();

  SystemClock clock_;  // since poll(2) waits in real time
  std::string name_;
  fs::UniqueFd fd_;
  bool regular_ = false;
  bool stream_ = false;
  MonoTime sample_deadline_ = MonoTime::max();
  bool at_end_ = false;
  int64_t bytes_read_ = 0;
  std::string raw_;                              // read, and not yet decompressed
  std::string encoded_;                          // decompressed, and not yet converted
  std::optional<std::string_view> compression_;  // once it is known; empty: none
  std::shared_ptr<arrow::util::Decompressor> decompressor_;
  bool more_to_decompress_ = false;  // without reading
  bool checked_mark_ = false;
  std::string encoding_;
  iconv_t converter_ = nullptr;
  std::string buffer_;
  size_t consumed_ = 0;
  absl::Status error_ahead_;
};

}  // namespace skep::ingest
