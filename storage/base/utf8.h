#pragma once

#include <cstdint>
#include <string>

namespace skep {

// `code` is at most U+10FFFF. A surrogate gives bytes that are not valid UTF-8.
inline void AppendUtf8(uint32_t code, std::string* out) {
  constexpr uint32_t kLeadingBits[] = {0, 0xC0, 0xE0, 0xF0};
  int continuations = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out->push_back(static_cast<char>(kLeadingBits[continuations] | code >> 6 * continuations));
  while (continuations-- > 0)
    out->push_back(static_cast<char>(0x80 | (code >> 6 * continuations & 0x3F)));
}

}  // namespace skep
