#include "storage/format/orc/encoding/block_compressor.h"

#include <libdeflate.h>
#include <snappy.h>
#include <zstd.h>

#include <algorithm>
#include <memory>

#include <isa-l/igzip_lib.h>
#include <lz4.h>

#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::orc {

namespace {

// Measured on ACID rows: what a level more gains in size, one less gains in time several times
// over.
constexpr int kZlibLevel = 1;
constexpr int kZstdLevel = 1;

void AppendHeader(size_t length, bool stored, std::string* out) {
  const auto word = static_cast<uint32_t>(length << 1 | (stored ? 1 : 0));
  const char bytes[kChunkHeaderBytes] = {static_cast<char>(word & 0xff),
                                         static_cast<char>(word >> 8 & 0xff),
                                         static_cast<char>(word >> 16 & 0xff)};
  out->append(bytes, kChunkHeaderBytes);
}

// ISA-L takes a third of libdeflate's time for about the same size, except on small blocks.
constexpr size_t kMinIsalBlock = 32 << 10;

// Returns 0 if the result does not fit in `room`.
size_t DeflateWithIsal(std::string_view block, Window window, char* out, size_t room) {
  struct Workspace {
    isal_zstream stream;
    uint8_t level_buffer[ISAL_DEF_LVL2_DEFAULT];
  };
  thread_local const auto workspace = std::make_unique<Workspace>();
  isal_zstream& stream = workspace->stream;
  isal_deflate_stateless_init(&stream);
  stream.level = window == Window::kShort ? 1 : 2;
  if (window == Window::kShort) stream.hist_bits = 9;
  stream.level_buf = workspace->level_buffer;
  stream.level_buf_size = sizeof(workspace->level_buffer);
  stream.next_in = reinterpret_cast<uint8_t*>(const_cast<char*>(block.data()));  // only read
  stream.avail_in = static_cast<uint32_t>(block.size());
  stream.next_out = reinterpret_cast<uint8_t*>(out);
  stream.avail_out = static_cast<uint32_t>(room);
  stream.end_of_stream = 1;
  return isal_deflate_stateless(&stream) == COMP_OK ? stream.total_out : 0;
}

// The other codecs likewise return 0 if the result does not fit in `room`.
absl::StatusOr<size_t> Deflate(std::string_view block, Window window, char* out, size_t room) {
  if (block.size() >= kMinIsalBlock) return DeflateWithIsal(block, window, out, room);
  thread_local const std::unique_ptr<libdeflate_compressor, void (*)(libdeflate_compressor*)>
      context(libdeflate_alloc_compressor(kZlibLevel), libdeflate_free_compressor);
  if (context == nullptr) return MakeError(ErrorReason::kInternal, "libdeflate cannot start");
  return libdeflate_deflate_compress(context.get(), block.data(), block.size(), out, room);
}

absl::StatusOr<size_t> CompressWithZstd(std::string_view block, char* out, size_t room) {
  thread_local const std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context(ZSTD_createCCtx(),
                                                                                ZSTD_freeCCtx);
  if (context == nullptr) return MakeError(ErrorReason::kInternal, "zstd cannot start");
  const size_t length =
      ZSTD_compressCCtx(context.get(), out, room, block.data(), block.size(), kZstdLevel);
  return ZSTD_isError(length) != 0 ? 0 : length;  // the one error that can be: no room
}

char* Scratch(size_t size) {
  thread_local std::unique_ptr<char[]> scratch;
  thread_local size_t capacity = 0;
  if (capacity < size) {
    scratch = std::make_unique_for_overwrite<char[]>(size);
    capacity = size;
  }
  return scratch.get();
}

}  // namespace

absl::StatusOr<std::string_view> BlockCompressor::Compress(std::string_view block,
                                                           Window window) const {
  if (compression_ == Compression::kNone) return std::string_view();
  char* const out = Scratch(snappy::MaxCompressedLength(block.size()));
  // A body that is not shorter is of no use, so that is all the room the codecs get.
  const size_t room = block.size() - 1;
  size_t length = 0;
  if (compression_ == Compression::kZlib) {
    SKEP_ASSIGN_OR_RETURN(length, Deflate(block, window, out, room));
  } else if (compression_ == Compression::kZstd) {
    SKEP_ASSIGN_OR_RETURN(length, CompressWithZstd(block, out, room));
  } else if (compression_ == Compression::kSnappy) {
    snappy::RawCompress(block.data(), block.size(), out, &length);
  } else if (compression_ == Compression::kLz4) {
    length = static_cast<size_t>(LZ4_compress_default(
        block.data(), out, static_cast<int>(block.size()), static_cast<int>(room)));
  } else {
    return MakeError(
        ErrorReason::kNotSupported, "lzo compression is not supported", {{"what", "lzo"}});
  }
  return std::string_view(out, length <= room ? length : 0);
}

bool BlockCompressor::HasShortWindow(size_t size) const {
  return compression_ == Compression::kZlib && size >= kMinIsalBlock;
}

absl::Status BlockCompressor::Append(std::string_view block,
                                     std::string* out,
                                     Window window) const {
  SKEP_ASSIGN_OR_RETURN(const std::string_view body, Compress(block, window));
  if (body.empty()) {
    AppendStored(block, out);
  } else {
    AppendHeader(body.size(), /*stored=*/false, out);
    out->append(body);
  }
  return absl::OkStatus();
}

void BlockCompressor::AppendStored(std::string_view block, std::string* out) const {
  if (compression_ != Compression::kNone) AppendHeader(block.size(), /*stored=*/true, out);
  out->append(block);
}

}  // namespace skep::orc
