#include "storage/table/record/input_fingerprint.h"

#include <fmt/format.h>

#include "storage/base/crc32c.h"

namespace skep::table {

int64_t InputFingerprint(const FileSizes& inputs) {
  uint32_t checksum = 0;
  for (const auto& [path, size] : inputs) {
    if (size > 0) checksum = Crc32c(fmt::format("{} {}\n", size, path), checksum);
  }
  return int64_t{checksum} + 1;
}

}  // namespace skep::table
