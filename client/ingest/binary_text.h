#pragma once

// Binary values as other programs spell them in text. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "skep/ingest.h"

namespace skep::ingest {

// Returns nullopt if `text` is not in that encoding. kDetect is taken as kText.
//   kHex      00ff41, PostgreSQL's \x00ff41, MySQL's 0x00FF41, Spark's [00 FF 41]
//   kEscaped  DuckDB's \x00\xFFA, pandas' b'\x00\xffA'
std::optional<std::string> DecodeBinary(std::string_view text, BinaryEncoding encoding);

// True if `text` is also valid in one of the encodings, and has other bytes there.
bool LooksEncoded(std::string_view text);

}  // namespace skep::ingest
