#include "client/ingest/text_input.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>

#include <arrow/util/compression.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/arrow_status.h"
#include "storage/format/stream_decompressor.h"
#include "storage/fs/posix/posix_error.h"

namespace skep::ingest {
namespace {

constexpr size_t kInputBlockBytes = 256 << 10;
constexpr int kPollMilliseconds = 100;
constexpr std::chrono::milliseconds kLongRowFillTime{500};
constexpr std::chrono::seconds kStreamSampleTime{1};

}  // namespace

absl::StatusOr<std::unique_ptr<TextInput>> TextInput::Open(const std::string& path,
                                                           const std::string& encoding) {
  std::unique_ptr<TextInput> input(new TextInput);
  const bool standard = path == "-";
  input->name_ = standard ? "standard input" : Printable(path);
  input->encoding_ = encoding;
  input->fd_ = fs::UniqueFd(standard ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY));
  struct stat status{};
  if (input->fd_.get() < 0 || ::fstat(input->fd_.get(), &status) != 0) {
    return fs::PosixError(errno, "open", path, fs::Access::kRead);
  }
  if (S_ISDIR(status.st_mode)) return InputError(input->name_, "is a directory; name its files");
  input->regular_ = !standard && S_ISREG(status.st_mode);
  input->stream_ = !S_ISREG(status.st_mode);
  return input;
}

std::unique_ptr<TextInput> TextInput::Stalled(std::string name, std::string_view text) {
  std::unique_ptr<TextInput> input(new TextInput);
  input->name_ = std::move(name);
  input->buffer_ = text;
  return input;
}

absl::StatusOr<std::unique_ptr<TextInput>> TextInput::Reread(const std::string& path,
                                                             size_t bytes) {
  if (regular_) return Open(path, encoding_);
  SKEP_RETURN_IF_ERROR(FillSample(1, 1));
  SKEP_RETURN_IF_ERROR(FillSample(bytes, TrimBlanks(text()).starts_with('{') ? 1 : 2));
  while (!at_end_ && !full() && text().find('\n') == std::string_view::npos)
    SKEP_RETURN_IF_ERROR(Fill().status());
  std::unique_ptr<TextInput> copy =
      Stalled(name_, full() ? text() : text().substr(0, text().find_last_of("\r\n") + 1));
  copy->at_end_ = true;
  return copy;
}

TextInput::~TextInput() {
  if (converter_ != nullptr) iconv_close(converter_);
}

absl::StatusOr<bool> TextInput::Fill() {
  SKEP_RETURN_IF_ERROR(error_ahead_);
  buffer_.erase(0, std::exchange(consumed_, 0));
  // The caller scans an incomplete row again after each call, so a long one has to double.
  const size_t wanted = buffer_.size() < kInputBlockBytes ? 0 : 2 * buffer_.size();
  const auto until = clock_.MonoNow() + kLongRowFillTime;
  bool any = false;
  while (!at_end_ && !full()) {
    SKEP_ASSIGN_OR_RETURN(const bool arrived, AppendBlock(kPollMilliseconds));
    if (!arrived) break;
    any = true;
    if (buffer_.size() >= wanted || clock_.MonoNow() >= until) break;
  }
  return any;
}

void TextInput::FillAhead(size_t bytes) {
  while (error_ahead_.ok() && !at_end_ && text().size() < bytes) {
    buffer_.erase(0, std::exchange(consumed_, 0));
    const size_t before = buffer_.size();
    const absl::StatusOr<bool> arrived = AppendBlock(0);
    if (!arrived.ok()) {
      error_ahead_ = arrived.status();
      buffer_.resize(before);
      at_end_ = false;
    }
    if (!arrived.value_or(false)) return;
  }
}

absl::StatusOr<bool> TextInput::AppendBlock(int milliseconds) {
  SKEP_ASSIGN_OR_RETURN(const bool arrived, ReadBlock(milliseconds));
  if (!arrived) return false;
  SKEP_RETURN_IF_ERROR(Decompress());
  SKEP_RETURN_IF_ERROR(Decode());
  if (at_end_ && !buffer_.empty() && !buffer_.ends_with('\n')) buffer_ += '\n';
  return true;
}

absl::StatusOr<bool> TextInput::ReadBlock(int milliseconds) {
  if (more_to_decompress_) return true;
  pollfd ready{fd_.get(), POLLIN, 0};
  if (fd_.get() < 0 || ::poll(&ready, 1, milliseconds) <= 0) return false;
  const size_t before = raw_.size();
  raw_.resize(before + kInputBlockBytes);
  const ssize_t count = ::read(fd_.get(), raw_.data() + before, kInputBlockBytes);
  raw_.resize(before + std::max<ssize_t>(count, 0));
  if (count < 0 && (errno == EINTR || errno == EAGAIN)) return false;
  if (count < 0) return fs::PosixError(errno, "read", name_, fs::Access::kRead);
  if (stream_ && bytes_read_ == 0) sample_deadline_ = clock_.MonoNow() + kStreamSampleTime;
  bytes_read_ += count;
  at_end_ = count == 0;
  return true;
}

absl::Status TextInput::FillSample(size_t bytes, int64_t lines) {
  while (!at_end_ && text().size() < bytes) {
    SKEP_ASSIGN_OR_RETURN(const bool arrived, Fill());
    const bool slow = !arrived || clock_.MonoNow() >= sample_deadline_;
    if (slow && std::ranges::count(text(), '\n') >= lines) break;
  }
  return absl::OkStatus();
}

absl::Status TextInput::Decompress() {
  if (!compression_) {
    compression_ = format::DetectCompression(raw_);
    if (!compression_ && !at_end_) return absl::OkStatus();
    if (!compression_.value_or("").empty()) {
      SKEP_ASSIGN_OR_RETURN(decompressor_, format::MakeStreamDecompressor(*compression_));
    }
  }
  if (decompressor_ == nullptr) {
    if (encoded_.empty()) encoded_.swap(raw_);
    encoded_ += raw_;
    raw_.clear();
    return absl::OkStatus();
  }
  std::vector<uint8_t> block(kInputBlockBytes);
  more_to_decompress_ |= !raw_.empty();
  // Data can expand a millionfold, so the rest waits once there is a block of output.
  while (more_to_decompress_ && encoded_.size() < kInputBlockBytes) {
    if (decompressor_->IsFinished())
      SKEP_RETURN_IF_ERROR(format::FromArrow(decompressor_->Reset()));
    const auto step = decompressor_->Decompress(std::ssize(raw_),
                                                reinterpret_cast<const uint8_t*>(raw_.data()),
                                                std::ssize(block),
                                                block.data());
    if (!step.ok())
      return InputError(
          name_,
          fmt::format("damaged {} data: {}", *compression_, TrimBlanks(step.status().message())));
    raw_.erase(0, step->bytes_read);
    encoded_.append(reinterpret_cast<const char*>(block.data()), step->bytes_written);
    const bool filled = step->bytes_written == std::ssize(block);
    more_to_decompress_ = !raw_.empty() || (filled && !decompressor_->IsFinished());
  }
  if (!at_end_ || decompressor_->IsFinished()) return absl::OkStatus();
  return InputError(name_, fmt::format("the {} data is truncated", *compression_));
}

absl::Status TextInput::Decode() {
  if (!checked_mark_) {
    const bool may_be_mark = encoded_.empty() || static_cast<uint8_t>(encoded_[0]) >= 0xEF;
    if (may_be_mark && encoded_.size() < 3 && !at_end_) return absl::OkStatus();
    checked_mark_ = true;
    if (encoded_.starts_with("\xEF\xBB\xBF")) {
      encoded_.erase(0, 3);
      encoding_.clear();
    } else if (encoded_.starts_with("\xFF\xFE") || encoded_.starts_with("\xFE\xFF")) {
      encoding_ = "UTF-16";
    }
    if (!encoding_.empty()) {
      iconv_t converter = iconv_open("UTF-8", encoding_.c_str());
      if (reinterpret_cast<intptr_t>(converter) == -1) {
        return InputError("--encoding " + Printable(encoding_), "unknown; `iconv -l` lists them");
      }
      converter_ = converter;
    }
  }
  if (converter_ != nullptr) return Transcode();
  buffer_ += encoded_;
  encoded_.clear();
  return absl::OkStatus();
}

absl::Status TextInput::Transcode() {
  std::string converted(encoded_.size() * 4, '\0');
  char* in = encoded_.data();
  char* out = converted.data();
  size_t in_left = encoded_.size();
  size_t out_left = converted.size();
  // EINVAL: the last character is not complete yet.
  if (iconv(converter_, &in, &in_left, &out, &out_left) == static_cast<size_t>(-1) &&
      (errno != EINVAL || at_end_)) {
    return InputError(name_,
                      "is not valid " + Printable(encoding_) + " near byte " +
                          std::to_string(bytes_read_ - in_left) + "; check --encoding");
  }
  buffer_.append(converted.data(), out);
  encoded_.erase(0, encoded_.size() - in_left);
  return absl::OkStatus();
}

}  // namespace skep::ingest
