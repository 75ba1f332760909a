#pragma once

// Varints, a word at a time.

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include <cstddef>
#include <cstdint>
#include <cstring>

namespace skep::orc {

// The ends of the values in so many bytes are found at once, so that no value waits for the end of
// the one before it.
inline constexpr size_t kVarintWindow = 64;

// Which of the next 64 bytes end a varint: bit i for byte i.
inline uint64_t VarintStops(const uint8_t* bytes) {
  uint64_t continued = 0;
#ifdef __SSE2__
  for (size_t i = 0; i < 4; ++i) {
    const __m128i part = _mm_loadu_si128(reinterpret_cast<const __m128i*>(bytes) + i);
    continued |= static_cast<uint64_t>(_mm_movemask_epi8(part)) << (16 * i);
  }
#else
  constexpr uint64_t kLowBits = 0x0101010101010101U;
  constexpr uint64_t kTogether = 0x0102040810204080U;  // moves bit 8i to bit 56 + i
  for (size_t i = 0; i < 8; ++i) {
    uint64_t word = 0;
    std::memcpy(&word, bytes + 8 * i, sizeof(word));
    continued |= ((word >> 7 & kLowBits) * kTogether >> 56) << (8 * i);
  }
#endif
  return ~continued;
}

// The low seven bits of each byte, put together.
inline uint64_t GatherVarint(uint64_t bytes) {
  bytes &= 0x7f7f7f7f7f7f7f7fU;
  bytes = (bytes & 0x007f007f007f007fU) | (bytes & 0x7f007f007f007f00U) >> 1;
  bytes = (bytes & 0x00003fff00003fffU) | (bytes & 0x3fff00003fff0000U) >> 2;
  return (bytes & 0x000000000fffffffU) | (bytes & 0x0fffffff00000000U) >> 4;
}

// The varint that `word` begins with. Sets the top bit of `unended` if it is longer than the word.
inline uint64_t VarintInWord(uint64_t word, uint64_t* unended) {
  const uint64_t stops = ~word & 0x8080808080808080U;
  *unended |= ~stops & (stops - 1);
  return GatherVarint(word & (stops ^ (stops - 1)));
}

}  // namespace skep::orc
