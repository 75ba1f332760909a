#include "storage/base/crc32c.h"

#include <string.h>

#include <algorithm>
#include <array>
#include <bit>

#if defined(SKEP_HAVE_ISAL)
#include <isa-l/crc.h>
#elif defined(__x86_64__)
#include <nmmintrin.h>
#endif

namespace skep {
namespace {

constexpr uint32_t kPolynomial = 0x82f63b78;  // reflected

using Tables = std::array<std::array<uint32_t, 256>, 8>;

// tables[k][b]: what byte b contributes when k bytes follow it in the same step of eight.
constexpr Tables MakeTables() {
  Tables tables{};
  for (uint32_t byte = 0; byte < 256; ++byte) {
    uint32_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? kPolynomial : 0);
    tables[0][byte] = crc;
  }
  for (size_t k = 1; k < tables.size(); ++k) {
    for (size_t byte = 0; byte < 256; ++byte) {
      const uint32_t before = tables[k - 1][byte];
      tables[k][byte] = (before >> 8) ^ tables[0][before & 0xff];
    }
  }
  return tables;
}

constexpr Tables kTables = MakeTables();

// The product of two polynomials modulo the CRC's. The highest bit stands for 1.
constexpr uint32_t Multiply(uint32_t a, uint32_t b) {
  uint32_t product = 0;
  for (; a != 0; a <<= 1) {
    product ^= b & (0 - (a >> 31));
    b = (b >> 1) ^ (kPolynomial & (0 - (b & 1)));
  }
  return product;
}

// [k]: the factor by which 2^k further bytes change a value.
constexpr std::array<uint32_t, 64> kShifts = [] {
  std::array<uint32_t, 64> shifts{uint32_t{1} << (31 - 8)};
  for (size_t k = 1; k < shifts.size(); ++k) shifts[k] = Multiply(shifts[k - 1], shifts[k - 1]);
  return shifts;
}();

uint32_t OneByte(uint32_t state, char byte) {
  return (state >> 8) ^ kTables[0][(state ^ static_cast<uint8_t>(byte)) & 0xff];
}

#if defined(SKEP_HAVE_ISAL)
uint32_t WithIsal(std::string_view bytes, uint32_t crc) {
  constexpr size_t kMostAtOnce = 1 << 30;  // the length is an int
  uint32_t state = ~crc;
  while (!bytes.empty()) {
    const size_t count = std::min(bytes.size(), kMostAtOnce);
    auto* const data = reinterpret_cast<unsigned char*>(const_cast<char*>(bytes.data()));
    state = crc32_iscsi(data, static_cast<int>(count), state);
    bytes.remove_prefix(count);
  }
  return ~state;
}
#elif defined(__x86_64__)
__attribute__((target("sse4.2"))) uint32_t WithInstruction(std::string_view bytes, uint32_t crc) {
  uint64_t state = ~crc;
  while (bytes.size() >= 8) {
    uint64_t word = 0;
    memcpy(&word, bytes.data(), 8);
    state = _mm_crc32_u64(state, word);
    bytes.remove_prefix(8);
  }
  auto narrow = static_cast<uint32_t>(state);
  for (const char byte : bytes) narrow = _mm_crc32_u8(narrow, static_cast<uint8_t>(byte));
  return ~narrow;
}
#endif

}  // namespace

uint32_t Crc32cCombine(uint32_t first, uint32_t second, uint64_t second_length) {
  for (; second_length != 0; second_length &= second_length - 1) {
    first = Multiply(kShifts[std::countr_zero(second_length)], first);
  }
  return first ^ second;
}

uint32_t Crc32cPortable(std::string_view bytes, uint32_t crc) {
  uint32_t state = ~crc;
  if constexpr (std::endian::native == std::endian::little) {
    while (bytes.size() >= 8) {
      uint64_t word = 0;
      memcpy(&word, bytes.data(), 8);
      word ^= state;
      state = 0;
      for (int k = 0; k < 8; ++k) state ^= kTables[7 - k][(word >> (8 * k)) & 0xff];
      bytes.remove_prefix(8);
    }
  }
  for (const char byte : bytes) state = OneByte(state, byte);
  return ~state;
}

uint32_t Crc32c(std::string_view bytes, uint32_t crc) {
#if defined(SKEP_HAVE_ISAL)
  return WithIsal(bytes, crc);
#elif defined(__x86_64__)
  static const bool has_instruction = __builtin_cpu_supports("sse4.2") != 0;
  return has_instruction ? WithInstruction(bytes, crc) : Crc32cPortable(bytes, crc);
#else
  return Crc32cPortable(bytes, crc);
#endif
}

}  // namespace skep
