#include "client/ingest/binary_text.h"

#include <charconv>
#include <cstdint>

#include <absl/strings/escaping.h>

namespace skep::ingest {
namespace {

// Of the first two characters.
std::optional<char> HexByte(std::string_view text) {
  uint8_t byte = 0;
  if (text.size() < 2 ||
      std::from_chars(text.data(), text.data() + 2, byte, 16).ptr != text.data() + 2)
    return std::nullopt;
  return static_cast<char>(byte);
}

bool IsBracketed(std::string_view text) { return text.starts_with('[') && text.ends_with(']'); }

bool IsPythonBytes(std::string_view text) {
  return text.size() >= 3 && (text.starts_with("b'") || text.starts_with("b\"")) &&
         text.back() == text[1];
}

std::optional<std::string> DecodeHexBytes(std::string_view text) {
  const bool spaced = IsBracketed(text);
  if (spaced) {
    text = text.substr(1, text.size() - 2);
  } else if (text.starts_with("\\x") || text.starts_with("0x")) {
    text.remove_prefix(2);
  }
  std::string bytes;
  while (!text.empty()) {
    const std::optional<char> byte = HexByte(text);
    if (!byte) return std::nullopt;
    bytes += *byte;
    text.remove_prefix(2);
    if (spaced && text.starts_with(' ')) text.remove_prefix(1);
  }
  return bytes;
}

std::optional<std::string> DecodeEscapedBytes(std::string_view text) {
  if (IsPythonBytes(text)) text = text.substr(2, text.size() - 3);
  std::string bytes;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '\\') {
      bytes += text[at];
      continue;
    }
    if (++at == text.size()) return std::nullopt;
    if (const size_t index = std::string_view("\\'nrt").find(text[at]);
        index != std::string_view::npos) {
      bytes += "\\'\n\r\t"[index];
      continue;
    }
    const std::optional<char> byte = HexByte(text.substr(at + 1));
    if (text[at] != 'x' || !byte) return std::nullopt;
    bytes += *byte;
    at += 2;
  }
  return bytes;
}

}  // namespace

std::optional<std::string> DecodeBinary(std::string_view text, BinaryEncoding encoding) {
  if (encoding == BinaryEncoding::kHex) return DecodeHexBytes(text);
  if (encoding == BinaryEncoding::kEscaped) return DecodeEscapedBytes(text);
  if (encoding != BinaryEncoding::kBase64) return std::string(text);
  std::string bytes;
  if (!absl::Base64Unescape({text.data(), text.size()}, &bytes)) return std::nullopt;
  return bytes;
}

bool LooksEncoded(std::string_view text) {
  if ((text.starts_with("\\x") || IsBracketed(text)) && DecodeHexBytes(text)) return true;
  if ((text.find("\\x") != std::string_view::npos || IsPythonBytes(text)) &&
      DecodeEscapedBytes(text))
    return true;
  if (text.empty() || text.find(' ') != std::string_view::npos) return false;
  return DecodeHexBytes(text) ||
         (text.size() % 4 == 0 && DecodeBinary(text, BinaryEncoding::kBase64));
}

}  // namespace skep::ingest
