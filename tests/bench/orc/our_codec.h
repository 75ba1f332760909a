#pragma once

// Our codec as the ORC programs call it: one file in memory, read or written from end to end.

#include <cstdint>
#include <cstring>
#include <string>
#include <vector>

#include "storage/base/check.h"
#include "storage/format/orc/read/reader.h"
#include "tests/bench/orc/counting_fs.h"

namespace skep::bench {

inline constexpr uint64_t kBlock = 256 << 10;  // of the codecs, for all writers

// A view: what is measured copies what it reads, as from a file in the cache.
class MemoryFile final : public fs::RandomAccessFile {
 public:
  explicit MemoryFile(const std::string& bytes) : bytes_(bytes) {}
  int64_t size() const override { return static_cast<int64_t>(bytes_.size()); }
  const std::string& path() const override { return path_; }
  absl::Status ReadAt(int64_t offset, int64_t length, void* out) const override {
    SKEP_CHECK(offset >= 0 && length <= size() - offset);
    std::memcpy(out, bytes_.data() + offset, static_cast<size_t>(length));
    return absl::OkStatus();
  }

 private:
  const std::string& bytes_;
  std::string path_ = "/in-memory";
};

// Returns the rows. Batches are recycled, also from call to call.
int64_t ReadByUs(const std::string& bytes, const orc::ReadOptions& options);

// Events of EventColumns(); the file is fs->bytes().
void WriteByUs(const std::vector<orc::Batch>& batches, orc::Compression codec, CountingFs* fs);

}  // namespace skep::bench
