#include "storage/format/orc/encoding/chunks.h"

#include <memory>

#include "storage/base/status_macros.h"
#include "storage/format/orc/encoding/decompress.h"
#include "storage/model/errors.h"

namespace skep::orc {

namespace {


struct ChunkHeader {
  size_t length = 0;
  bool stored = false;
};

ChunkHeader ParseHeader(std::string_view bytes) {
  const auto at = [&](size_t i) { return static_cast<uint32_t>(static_cast<uint8_t>(bytes[i])); };
  const uint32_t word = at(0) | at(1) << 8 | at(2) << 16;
  return {word >> 1, (word & 1) != 0};
}

absl::Status Truncated() {
  return MakeError(ErrorReason::kCorruptFile, "compressed section ends inside a chunk");
}

// Replaces `out`. Errors: kCorruptFile where the body is damaged or longer than `limit`.
absl::Status DecompressBlock(Compression compression,
                             std::string_view body,
                             size_t limit,
                             std::string* out) {
  // Mostly far more than is needed, so it is not zeroed.
  const size_t most = MostDecompressed(compression, body, limit);
  const auto buffer = std::make_unique_for_overwrite<uint8_t[]>(most);
  SKEP_ASSIGN_OR_RETURN(const size_t length, Decompress(compression, body, buffer.get(), most));
  out->assign(reinterpret_cast<const char*>(buffer.get()), length);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> DecodeSection(Compression compression,
                                          uint64_t block_size,
                                          std::string_view section,
                                          size_t limit) {
  std::string out;
  if (compression == Compression::kNone) {
    if (section.size() > limit) {
      return MakeError(ErrorReason::kCorruptFile, "section is longer than allowed");
    }
    return std::string(section);
  }
  std::string block;
  while (!section.empty()) {
    if (section.size() < kChunkHeaderBytes) return Truncated();
    const ChunkHeader header = ParseHeader(section);
    section.remove_prefix(kChunkHeaderBytes);
    if (header.length > section.size()) return Truncated();
    const std::string_view body = section.substr(0, header.length);
    section.remove_prefix(header.length);
    if (header.stored) {
      block.assign(body);
    } else {
      SKEP_RETURN_IF_ERROR(DecompressBlock(compression, body, block_size, &block));
    }
    if (out.size() + block.size() > limit) {
      return MakeError(ErrorReason::kCorruptFile, "section is longer than allowed");
    }
    out += block;
  }
  return out;
}

}  // namespace skep::orc
