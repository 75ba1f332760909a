#include "storage/format/hadoop/codec.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include <arrow/result.h>
#include <arrow/util/compression.h>

#include "storage/format/hadoop/writable_input.h"
#include "storage/format/stream_decompressor.h"
#include "storage/format/text/text_blocks.h"

namespace skep::format {
namespace {

// Arrow's gzip takes zlib's frame too.
constexpr std::pair<std::string_view, std::string_view> kStreamCodecs[] = {
    {".DefaultCodec", "gzip"},
    {".DeflateCodec", "gzip"},
    {".GzipCodec", "gzip"},
    {".BZip2Codec", "bzip2"},
    {".ZStandardCodec", "zstd"}};
constexpr std::pair<std::string_view, orc::Compression> kBlockCodecs[] = {
    {".SnappyCodec", orc::Compression::kSnappy},
    {".Lz4Codec", orc::Compression::kLz4},
    {".LzoCodec", orc::Compression::kLzo}};

bool DecompressStreams(arrow::util::Decompressor& decompressor,
                       std::string_view stored,
                       size_t limit,
                       std::string* plain) {
  size_t size = 0;
  while (!stored.empty()) {
    if (!decompressor.Reset().ok()) return false;
    do {
      if (size == plain->size()) plain->resize(std::min(limit + 1, 2 * size + 4096));
      const auto step = decompressor.Decompress(std::ssize(stored),
                                                reinterpret_cast<const uint8_t*>(stored.data()),
                                                static_cast<int64_t>(plain->size() - size),
                                                reinterpret_cast<uint8_t*>(plain->data() + size));
      if (!step.ok() || step->bytes_read + step->bytes_written == 0) return false;
      stored.remove_prefix(step->bytes_read);
      size += step->bytes_written;
      if (size > limit) return false;
    } while (!decompressor.IsFinished());
  }
  plain->resize(size);
  return true;
}

bool DecompressBlocks(orc::Compression codec,
                      std::string_view stored,
                      size_t limit,
                      std::string* plain) {
  plain->clear();
  WritableInput input(stored);
  while (!input.rest().empty()) {
    const size_t end = plain->size() + input.Unsigned(4);
    if (end > limit) return false;
    while (plain->size() < end) {
      if (!AppendHadoopChunk(codec, input.Bytes(input.Int()), end - plain->size(), plain))
        return false;
    }
  }
  return input.ok();
}

}  // namespace

HadoopCodec MakeHadoopCodec(std::string_view class_name) {
  for (const auto& [suffix, name] : kStreamCodecs) {
    if (!class_name.ends_with(suffix)) continue;
    const auto decompressor = MakeStreamDecompressor(name).value_or(nullptr);
    if (decompressor == nullptr) break;
    return [decompressor](std::string_view stored, size_t limit, std::string* plain) {
      return DecompressStreams(*decompressor, stored, limit, plain);
    };
  }
  for (const auto& [suffix, codec] : kBlockCodecs) {
    if (class_name.ends_with(suffix)) return std::bind_front(DecompressBlocks, codec);
  }
  return nullptr;
}

}  // namespace skep::format
