#include "storage/format/orc/checksums.h"

#include "storage/base/crc32c.h"

namespace skep::orc {

void StreamChecksummer::Add(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, kChecksumBlock - block_bytes_);
    checksum_ = Crc32c(part, checksum_);
    block_bytes_ += part.size();
    bytes.remove_prefix(part.size());
    if (block_bytes_ == kChecksumBlock) EndStream();
  }
}

void StreamChecksummer::EndStream() {
  if (block_bytes_ == 0) return;
  for (int shift = 0; shift < 32; shift += 8) encoded_ += static_cast<char>(checksum_ >> shift);
  total_ = Crc32cCombine(total_, checksum_, block_bytes_);
  checksum_ = 0;
  block_bytes_ = 0;
}

std::vector<uint32_t> DecodeChecksums(std::string_view encoded) {
  std::vector<uint32_t> checksums(encoded.size() / sizeof(uint32_t));
  const auto* byte = reinterpret_cast<const uint8_t*>(encoded.data());
  for (uint32_t& checksum : checksums) {
    for (int shift = 0; shift < 32; shift += 8) checksum |= uint32_t{*byte++} << shift;
  }
  return checksums;
}

int64_t FindDamagedBlock(std::span<const uint32_t> checksums, uint64_t at, std::string_view bytes) {
  for (size_t done = 0; done < bytes.size(); done += kChecksumBlock) {
    if (Crc32c(bytes.substr(done, kChecksumBlock)) != checksums[(at + done) / kChecksumBlock]) {
      return static_cast<int64_t>(at + done);
    }
  }
  return -1;
}

}  // namespace skep::orc
