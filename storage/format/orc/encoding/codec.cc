#include "storage/format/orc/encoding/codec.h"

#include <memory>

#include "storage/base/status_macros.h"
#include "storage/format/orc/encoding/decompress.h"

namespace skep::orc {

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

}  // namespace skep::orc
