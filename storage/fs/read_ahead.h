#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "storage/fs/file_system.h"

namespace skep::fs {

struct ByteRange {
  int64_t begin = 0;
  int64_t end = 0;
};

// Returns a view of a remote file that fetches `ranges` in the background, several at once. Each
// range is expected to be read from front to back. Ranges that lie close together share a request.
// The view holds at most 32 MiB, and passes any other read on to `file`, which must outlive it.
// Thread-compatible.
std::unique_ptr<RandomAccessFile> ReadAhead(const RandomAccessFile& file,
                                            std::vector<ByteRange> ranges);

}  // namespace skep::fs
