#pragma once

// The writing half of the chunk framing (CF-1, CF-3): blocks become chunks, with the codecs'
// contexts kept between them.

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include <absl/status/status.h>

#include "storage/format/orc/tail.h"

namespace skep::orc {

// How far back repeats are sought. Where distant ones are mere chance, as among numbers, a short
// window gives a smaller block in less time.
enum class Window { kFull, kShort };

// Confined to one thread. Compression::kLzo is kNotSupported.
class BlockCompressor {
 public:
  explicit BlockCompressor(Compression compression);
  ~BlockCompressor();
  BlockCompressor(const BlockCompressor&) = delete;
  BlockCompressor& operator=(const BlockCompressor&) = delete;

  Compression compression() const { return compression_; }

  // Appends `block` (not empty, below 8 MiB) as one chunk: stored where it does not shrink. Without
  // compression there are no chunks: the bytes alone.
  absl::Status Append(std::string_view block, std::string* out, Window window = Window::kFull);
  // Whether the window matters for a block of this size.
  bool HasShortWindow(size_t size) const;
  // As a stored chunk, whether it would shrink or not.
  void AppendStored(std::string_view block, std::string* out) const;

 private:
  struct Contexts;
  // The length of the body in scratch_; 0 where it is not shorter than the block.
  absl::StatusOr<size_t> Compress(std::string_view block, Window window);

  const Compression compression_;
  std::unique_ptr<Contexts> contexts_;  // made with the first block
  std::unique_ptr<char[]> scratch_;
  size_t scratch_size_ = 0;
};

}  // namespace skep::orc
