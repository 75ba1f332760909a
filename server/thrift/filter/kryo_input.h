#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace skep::thrift::filter {

// Reads the numbers and strings of a Kryo stream. The first problem is kept, and all reads after
// it return zero or "". Thread-compatible; `bytes` must outlive it.
class KryoInput {
 public:
  explicit KryoInput(std::string_view bytes) : rest_(bytes) {}

  uint8_t Byte();
  bool Boolean();
  uint64_t LittleEndian(int bytes);
  uint64_t BigEndian(int bytes);
  uint64_t Unsigned();  // of variable length
  int64_t Signed();     // of variable length, with the sign in the lowest bit
  // A number of variable length whose first byte also has a flag.
  std::pair<bool, uint64_t> Flagged();
  std::string String();  // as UTF-8

  void Fail(std::string_view problem);
  bool ok() const { return problem_.empty(); }
  const std::string& problem() const { return problem_; }
  bool at_end() const { return rest_.empty(); }

 private:
  uint32_t Utf16Unit();

  std::string_view rest_;
  std::string problem_;
};

}  // namespace skep::thrift::filter
