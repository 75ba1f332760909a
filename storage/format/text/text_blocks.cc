#include "storage/format/text/text_blocks.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include <arrow/buffer.h>
#include <arrow/io/compressed.h>
#include <arrow/util/compression.h>

#include "storage/base/status_macros.h"
#include "storage/format/arrow_files.h"
#include "storage/format/file_errors.h"
#include "storage/format/orc/encoding/decompress.h"

namespace skep::format {
namespace {

constexpr std::pair<std::string_view, arrow::Compression::type> kStreamSuffixes[] = {
    {".gz", arrow::Compression::GZIP},
    {".deflate", arrow::Compression::GZIP},
    {".bz2", arrow::Compression::BZ2},
    {".zst", arrow::Compression::ZSTD}};
constexpr std::pair<std::string_view, orc::Compression> kBlockSuffixes[] = {
    {".snappy", orc::Compression::kSnappy},
    {".lz4", orc::Compression::kLz4},
    {".lzo_deflate", orc::Compression::kLzo}};

template <class Codec, size_t kCount>
std::optional<Codec> CodecOf(const std::string& path,
                             const std::pair<std::string_view, Codec> (&suffixes)[kCount]) {
  for (const auto& [suffix, codec] : suffixes) {
    if (AsciiLower(path).ends_with(suffix)) return codec;
  }
  return std::nullopt;
}

bool IsLzopName(const std::string& path) { return AsciiLower(path).ends_with(".lzo"); }

// Hadoop's framing. A block is its length when decompressed, and then chunks, each after its own
// length.
class HadoopBlocks {
 public:
  HadoopBlocks(std::shared_ptr<fs::RandomAccessFile> file, orc::Compression codec)
      : file_(std::move(file)), codec_(codec) {}

  absl::StatusOr<std::string> operator()() {
    while (left_in_block_ == 0) {
      if (position_ == file_->size()) return "";
      SKEP_ASSIGN_OR_RETURN(left_in_block_, ReadLength());
    }
    SKEP_ASSIGN_OR_RETURN(const size_t length, ReadLength());
    SKEP_ASSIGN_OR_RETURN(const std::string chunk, Read(length));
    std::string text;
    if (!AppendHadoopChunk(codec_, chunk, std::min(left_in_block_, kMaxChunkBytes), &text))
      return Unreadable();
    left_in_block_ -= text.size();
    understood_ = true;
    return text;
  }

 private:
  static constexpr size_t kMaxChunkBytes = 256 << 20;

  absl::Status Unreadable() const {
    if (understood_)
      return DamagedFile(file_->path(),
                         "truncated or damaged at byte " + std::to_string(position_));
    return UnsupportedFile(file_->path(),
                           "does not begin with a block in Hadoop's format, as its suffix says; if "
                           "another tool compressed it, decompress it with that");
  }
  absl::StatusOr<std::string> Read(size_t length) {
    if (length > kMaxChunkBytes || std::cmp_greater(length, file_->size() - position_))
      return Unreadable();
    std::string bytes(length, '\0');
    SKEP_RETURN_IF_ERROR(file_->ReadAt(position_, std::ssize(bytes), bytes.data()));
    position_ += std::ssize(bytes);
    return bytes;
  }
  absl::StatusOr<size_t> ReadLength() {
    SKEP_ASSIGN_OR_RETURN(const std::string bytes, Read(4));
    size_t length = 0;
    for (const unsigned char byte : bytes) length = length << 8 | byte;
    return length;
  }

  std::shared_ptr<fs::RandomAccessFile> file_;
  orc::Compression codec_;
  int64_t position_ = 0;
  size_t left_in_block_ = 0;
  bool understood_ = false;
};

}  // namespace

bool AppendHadoopChunk(orc::Compression codec,
                       std::string_view chunk,
                       size_t limit,
                       std::string* out) {
  constexpr size_t kBestRatio = 256;  // of any of the three codecs
  const size_t start = out->size();
  const size_t room =
      orc::MostDecompressed(codec, chunk, std::min(limit, chunk.size() * kBestRatio));
  out->resize(start + room);
  auto* const bytes = reinterpret_cast<uint8_t*>(out->data() + start);
  out->resize(start + orc::Decompress(codec, chunk, bytes, room).value_or(0));
  return out->size() > start;
}

bool HasCodecSuffix(const std::string& path) {
  return CodecOf(path, kStreamSuffixes) || CodecOf(path, kBlockSuffixes) || IsLzopName(path);
}

absl::StatusOr<TextBlocks> OpenTextBlocks(fs::FileSystem& fs, const std::string& path) {
  if (IsLzopName(path))
    return UnsupportedFile(path, "lzop's format is not supported; run `lzop -dU` on it");
  if (const auto codec = CodecOf(path, kBlockSuffixes)) {
    SKEP_ASSIGN_OR_RETURN(auto file, fs.OpenForRead(path));
    return TextBlocks(HadoopBlocks(std::move(file), *codec));
  }
  SKEP_ASSIGN_OR_RETURN(std::shared_ptr<arrow::io::InputStream> input, OpenArrowFile(fs, path));
  std::shared_ptr<arrow::util::Codec> codec;  // must outlive the stream
  if (const auto type = CodecOf(path, kStreamSuffixes)) {
    SKEP_ASSIGN_OR_RETURN(codec, FileStatus(path, arrow::util::Codec::Create(*type)));
    SKEP_ASSIGN_OR_RETURN(
        input, FileStatus(path, arrow::io::CompressedInputStream::Make(codec.get(), input)));
  }
  return TextBlocks([path, codec, input]() -> absl::StatusOr<std::string> {
    constexpr int64_t kBlockBytes = 1 << 20;
    SKEP_ASSIGN_OR_RETURN(const auto block, FileStatus(path, input->Read(kBlockBytes)));
    return block->ToString();
  });
}

}  // namespace skep::format
