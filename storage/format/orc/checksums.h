#pragma once

// The checksums inside Skep's own files. ORC has none. All are CRC-32C, and each is covered by the
// next:
//
//   each 16 KiB of each stream        in the gap behind its stripe, 4 bytes each, little-endian
//   a stripe's footer and that gap    in the stripe's entry in the file's footer
//   metadata, footer and postscript   in the postscript
//
// The footer also has the checksum of all bytes before the metadata, so the tail alone tells the
// checksum of the whole file.
//
// Other readers find stripes by their offsets and skip unknown protobuf fields. Tools that copy
// stripes and user metadata into another file carry none of this along, so none can become stale.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skep::orc {

inline constexpr uint64_t kChecksumBlock = 16 << 10;

// The tail's checksum covers all but the file's last bytes: its own field, the magic, and the
// length of the postscript.
inline constexpr uint64_t kBytesBehindTailChecksum = 15;

constexpr uint64_t ChecksumBlocksOf(uint64_t stream_length) {
  return (stream_length + kChecksumBlock - 1) / kChecksumBlock;
}

// Computes the checksums of a stripe's streams, in the order of the file.
class StreamChecksummer {
 public:
  void Add(std::string_view bytes);
  void EndStream();
  // As they are stored behind the stripe.
  const std::string& encoded() const { return encoded_; }
  // Of all streams that have ended.
  uint32_t total() const { return total_; }

 private:
  std::string encoded_;
  uint32_t total_ = 0;
  uint32_t checksum_ = 0;  // of the current block
  uint64_t block_bytes_ = 0;
};

// Ignores an incomplete entry at the end.
std::vector<uint32_t> DecodeChecksums(std::string_view encoded);

// `bytes` are whole blocks of a stream from offset `at`, and `checksums` those of all its blocks.
// Returns the offset of the first block that differs, or -1.
int64_t FindDamagedBlock(std::span<const uint32_t> checksums, uint64_t at, std::string_view bytes);

}  // namespace skep::orc
