#include "storage/format/hadoop/hadoop_file.h"

#include <algorithm>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/file_errors.h"
#include "storage/format/hadoop/writable_input.h"
#include "storage/format/value_text.h"

namespace skep::format {

absl::StatusOr<HadoopFile> HadoopFile::Open(fs::FileSystem& fs,
                                            const std::string& path,
                                            Kind kind) {
  HadoopFile file;
  SKEP_ASSIGN_OR_RETURN(file.file_, fs.OpenForRead(path));
  SKEP_RETURN_IF_ERROR(file.ReadHeader(kind));
  return file;
}

absl::Status HadoopFile::ReadHeader(Kind kind) {
  const auto other_format = [&] {
    return DamagedFile(path(),
                       fmt::format("does not begin as {} does; check the format in the DDL of the "
                                   "table or partition",
                                   kind == Kind::kRcFile ? "an RCFile" : "a SequenceFile"));
  };
  const std::string magic(Read(4));
  SKEP_RETURN_IF_ERROR(status_);
  // The first RCFiles had the header of a SequenceFile.
  const bool is_sequence = magic == "SEQ\6";
  if (magic.starts_with("SEQ") && magic[3] > 0 && magic[3] < 6)
    return UnsupportedFile(path(), "is a SequenceFile of a version before 6; use Hive");
  if (!is_sequence && magic != "RCF\1") return other_format();
  if (is_sequence) {
    ReadString();  // Hive ignores the keys
    header_.value_class = ReadString();
  }
  const bool compressed = Read(1) == "\1";
  header_.in_blocks = is_sequence && Read(1) == "\1";
  const std::string codec(compressed ? ReadString() : "");
  for (int32_t entries = ReadInt(); entries > 0 && status_.ok(); --entries) {
    const bool counts_columns = ReadString() == "hive.io.rcfile.column.number";
    const std::string_view value = ReadString();
    if (counts_columns) header_.columns = ParseInt64(value);
  }
  if (header_.in_blocks && !compressed) Fail("it has blocks but no codec");
  sync_ = "\xFF\xFF\xFF\xFF" + std::string(Read(16));
  SKEP_RETURN_IF_ERROR(status_);
  const bool is_rc = !is_sequence || header_.value_class.ends_with(".RCFile$ValueBuffer");
  if (is_rc != (kind == Kind::kRcFile)) return other_format();
  if (compressed) codec_ = MakeHadoopCodec(codec);
  if (!compressed || codec_) return absl::OkStatus();
  return UnsupportedFile(path(), "the codec " + QuotedValue(codec) + " is not supported; use Hive");
}

void HadoopFile::Fail(std::string_view problem) {
  if (!status_.ok()) return;
  status_ =
      DamagedFile(path(), fmt::format("truncated or damaged at byte {}: {}", position_, problem));
}

std::string_view HadoopFile::Peek(int64_t size) {
  constexpr int64_t kReadAheadBytes = 1 << 20;
  const int64_t left = file_->size() - position_;
  size = std::min(size, left);
  if (status_.ok() && position_ + size > buffer_position_ + std::ssize(buffer_)) {
    buffer_position_ = position_;
    buffer_.resize(std::clamp(kReadAheadBytes, size, left));
    status_ = file_->ReadAt(position_, std::ssize(buffer_), buffer_.data());
  }
  if (!status_.ok() || size == 0) return {};
  return {buffer_.data() + (position_ - buffer_position_), static_cast<size_t>(size)};
}

bool HadoopFile::Has(int64_t size) {
  if (size < 0 || size > file_->size() - position_)
    Fail(fmt::format("a part of {} bytes does not fit the file", size));
  return status_.ok();
}

std::string_view HadoopFile::Read(int64_t size) {
  if (!Has(size)) return {};
  if (size > kMaxPartBytes) {
    Fail("a part is longer than the limit of 1 GiB");
    return {};
  }
  const std::string_view bytes = Peek(size);
  position_ += std::ssize(bytes);
  return bytes;
}

void HadoopFile::Skip(int64_t size) {
  if (Has(size)) position_ += size;
}

int32_t HadoopFile::ReadInt() { return WritableInput(Read(4)).Int(); }

int64_t HadoopFile::ReadVInt() {
  const std::string_view bytes = Peek(WritableInput::kLongestVInt);
  WritableInput input(bytes);
  const int64_t value = input.VInt();
  if (!input.ok()) Fail("it ends within a number");
  position_ += std::ssize(bytes) - std::ssize(input.rest());
  return status_.ok() ? value : 0;
}

bool HadoopFile::TrySync() {
  if (WritableInput(Peek(4)).Int() != -1) return false;
  if (Read(std::ssize(sync_)) != sync_) Fail("a sync marker differs from the header's");
  return status_.ok();
}

std::string_view HadoopFile::Decompress(std::string_view stored,
                                        std::optional<int64_t> size,
                                        std::string* buffer) {
  const int64_t limit = std::clamp<int64_t>(size.value_or(kMaxPartBytes), 0, kMaxPartBytes);
  if (codec_ && status_.ok() && !codec_(stored, limit, buffer))
    Fail("a part cannot be decompressed, or is longer than the limit of 1 GiB");
  const std::string_view plain = codec_ ? *buffer : stored;
  if (size && std::ssize(plain) != *size) Fail("a part does not have its stated length");
  return status_.ok() ? plain : std::string_view();
}

}  // namespace skep::format
