#pragma once

// The writing half of the chunk framing (CF-1, CF-3): blocks become chunks, with the codecs'
// contexts kept between them for each thread.

#include <cstddef>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "storage/format/orc/tail.h"

namespace skep::orc {

// How far back repeats are sought. Where distant ones are mere chance, as among numbers, a short
// window gives a smaller block in less time.
enum class Window { kFull, kShort };

// Thread-safe. Compression::kLzo is kNotSupported.
class BlockCompressor {
 public:
  explicit BlockCompressor(Compression compression) : compression_(compression) {}
  BlockCompressor(const BlockCompressor&) = delete;
  BlockCompressor& operator=(const BlockCompressor&) = delete;

  Compression compression() const { return compression_; }

  // Appends `block` (not empty, below 8 MiB) as one chunk: stored where it does not shrink. Without
  // compression there are no chunks: the bytes alone.
  absl::Status Append(std::string_view block,
                      std::string* out,
                      Window window = Window::kFull) const;
  // Whether the window matters for a block of this size.
  bool HasShortWindow(size_t size) const;
  // As a stored chunk, whether it would shrink or not.
  void AppendStored(std::string_view block, std::string* out) const;

 private:
  // Empty unless it is shorter than the block. Valid until this thread's next call.
  absl::StatusOr<std::string_view> Compress(std::string_view block, Window window) const;

  const Compression compression_;
};

}  // namespace skep::orc
