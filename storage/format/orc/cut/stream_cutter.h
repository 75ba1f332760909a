#pragma once

// Moves an encoded stream from one file to another, without some of its values.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/orc/encoding/int_encoder.h"
#include "storage/format/orc/encoding/rle.h"
#include "storage/format/orc/read/reader.h"
#include "storage/format/orc/read/row_index.h"

namespace skep::orc {

// Ascending, and none is empty.
using KeptRanges = std::span<const RowRange>;

// Tells the output which chunk its bytes come from. Every byte that is read from `in` must be kept
// or dropped, in order. Both streams must have the same codec and outlive the cutter.
class StreamCutter {
 public:
  StreamCutter(ByteStream* in, OutStream* out) : in_(*in), out_(*out) { in_.LogChunks(&chunks_); }
  StreamCutter(const StreamCutter&) = delete;
  StreamCutter& operator=(const StreamCutter&) = delete;

  // Only before the first read.
  absl::Status Seek(PositionCursor& positions);
  void Keep(std::string_view bytes);
  void Drop(size_t count);

  // Reads past `count` values, which are in the window. Value `i` begins at `offset_of(i)`.
  template <class OffsetOf>
  void Cut(KeptRanges kept, int64_t count, const OffsetOf& offset_of) {
    size_t done = 0;
    for (const RowRange& range : kept) {
      const size_t begin = offset_of(range.begin);
      Drop(begin - done);
      done = offset_of(range.end);
      Keep({reinterpret_cast<const char*>(in_.data()) + begin, done - begin});
    }
    Drop(offset_of(count) - done);
    in_.Advance(offset_of(count));
  }

 private:
  ByteStream& in_;
  OutStream& out_;
  ChunkLog chunks_;    // empty without compression
  size_t offset_ = 0;  // in the first of them
};

// For integer runs of version 2. A run that loses nothing keeps its bytes.
class RunCutter {
 public:
  RunCutter(ByteStream in, Signedness signedness, IntEncoder* out);

  absl::Status Seek(PositionCursor& positions);
  // The next `count` values. They are valid until Cut.
  absl::StatusOr<std::span<const int64_t>> Read(int64_t count);
  // Passes on those of the values last read. A run is held back until its end has been cut.
  void Cut(KeptRanges kept);
  // Writes what is held back.
  void Flush();

 private:
  struct RunSize {
    int64_t values = 0;
    size_t bytes = 0;
  };

  void WriteChanged(RowRange run, std::string_view bytes, KeptRanges kept);

  IntDecoder in_;
  IntEncoder& out_;
  StreamCutter stream_;
  // The runs that have been read and not written.
  std::vector<RunSize> runs_;
  std::string bytes_;
  std::vector<int64_t> values_;
  // Positions in `values_`.
  int64_t cut_ = 0, read_ = 0, decoded_ = 0;
  std::vector<RowRange> kept_;
};

}  // namespace skep::orc
