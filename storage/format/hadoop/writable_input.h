#pragma once

// The numbers and strings of Hadoop's Writables.

#include <cstdint>
#include <string_view>

namespace skep::format {

// After the first read that does not fit the bytes, `ok` is false and all reads return 0 or
// nothing.
class WritableInput {
 public:
  static constexpr int64_t kLongestVInt = 9;

  explicit WritableInput(std::string_view bytes = {}) : rest_(bytes) {}

  bool ok() const { return ok_; }
  // Whether the reads took exactly all bytes.
  bool done() const { return ok_ && rest_.empty(); }
  std::string_view rest() const { return rest_; }
  void Fail() {
    ok_ = false;
    rest_ = {};
  }

  std::string_view Bytes(int64_t count) {
    if (static_cast<uint64_t>(count) > rest_.size()) {
      Fail();
      return {};
    }
    const std::string_view bytes(rest_.data(), count);
    rest_.remove_prefix(count);
    return bytes;
  }
  // A big-endian number of at most 8 bytes.
  uint64_t Unsigned(int64_t size) {
    uint64_t value = 0;
    for (const unsigned char byte : Bytes(size)) value = value << 8 | byte;
    return value;
  }
  int32_t Int() { return static_cast<int32_t>(Unsigned(4)); }
  // A first byte from -112 on is the value. A lower one gives the sign and the size of what
  // follows.
  int64_t VInt() {
    const auto byte = static_cast<int64_t>(Unsigned(1));
    const int64_t first = byte < 128 ? byte : byte - 256;
    if (first >= -112) return first;
    return static_cast<int64_t>(first >= -120 ? Unsigned(-112 - first) : ~Unsigned(-120 - first));
  }
  std::string_view String() { return Bytes(VInt()); }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace skep::format
