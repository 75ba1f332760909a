#pragma once

// The numbers and strings of Avro's binary encoding.

#include <cstdint>
#include <string>
#include <string_view>

#include "storage/base/varint.h"

namespace skep::format {

inline void AppendAvroLong(int64_t value, std::string* out) { AppendVarint(Zigzag(value), out); }

inline void AppendAvroString(std::string_view text, std::string* out) {
  AppendAvroLong(std::ssize(text), out);
  *out += text;
}

template <class Floating>
void AppendAvroFloating(Floating value, std::string* out) {
  out->append(reinterpret_cast<const char*>(&value), sizeof(value));
}

// After the first read that does not fit the bytes, `ok` is false and all reads return 0 or
// nothing.
class AvroInput {
 public:
  explicit AvroInput(std::string_view bytes) : rest_(bytes) {}

  bool ok() const { return ok_; }
  size_t remaining() const { return rest_.size(); }
  void Fail() {
    ok_ = false;
    rest_ = {};
  }

  int64_t Long() {
    if (const std::optional<uint64_t> value = TakeVarint(&rest_)) return Unzigzag(*value);
    Fail();
    return 0;
  }
  // A union's branch or an enum's symbol. `count` is not 0.
  size_t Index(size_t count) {
    const auto index = static_cast<size_t>(Long());
    if (index >= count) Fail();
    return ok_ ? index : 0;
  }
  std::string_view Bytes(int64_t count) {
    if (static_cast<size_t>(count) > rest_.size()) Fail();
    const std::string_view bytes = rest_.substr(0, count);
    rest_.remove_prefix(bytes.size());
    return bytes;
  }
  std::string_view String() { return Bytes(Long()); }
  template <class Number>
  Number Fixed() {
    Number value = 0;
    Bytes(sizeof(value)).copy(reinterpret_cast<char*>(&value), sizeof(value));
    return value;
  }
  // The elements in the next run of an array or map; 0 at its end.
  uint64_t Run() {
    const int64_t count = Long();
    if (count < 0) Long();  // the run's size in bytes
    return count < 0 ? -static_cast<uint64_t>(count) : count;
  }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace skep::format
