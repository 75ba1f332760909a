#pragma once

// Minimum and maximum of texts in unsigned byte order, and the bounds that statistics may hold.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/format/orc/orc.pb.h"

namespace skep::orc {

inline constexpr size_t kMaxTextBound = 1024;

// What goes into statistics of a text that is too long or no UTF-8, which some readers would change
// to something else: the longest beginning that is whole characters, in at most 1024 bytes.
std::string_view LowerTextBound(std::string_view text);
// The successor of that beginning: its last character that has one, plus one. nullopt: none has.
std::optional<std::string> UpperTextBound(std::string_view text);

// Sets minimum and maximum; nothing where there is no upper bound. What is only a bound stands in
// the field for bounds as well, never alone: Hive 3 does not know that field, takes a column
// without a minimum for all null, and skips its rows (SG-4).
void SetTextBounds(std::string_view minimum,
                   std::string_view maximum,
                   proto::StringStatistics* out);

// Collects. Thread-compatible.
class TextRange {
 public:
  void Add(std::string_view text) {
    total_ += static_cast<int64_t>(text.size());
    const Prefix prefix = PrefixOf(text);
    if (prefix < low_prefix_ || (prefix == low_prefix_ && (!any_ || text < low_)))
      SetLow(text, prefix);
    if (prefix > high_prefix_ || (prefix == high_prefix_ && (!any_ || text > high_)))
      SetHigh(text, prefix);
    any_ = true;
  }
  // Adjacent texts, as in an Arrow array.
  void Add(const char* bytes, const int32_t* offsets, int64_t count);
  // A text that has been added before.
  void AddRepeat(size_t length) { total_ += static_cast<int64_t>(length); }
  void Take(proto::ColumnStatistics* out);  // starts anew

 private:
  using Prefix = unsigned __int128;

  // The first sixteen bytes as a number that compares like them: texts of a column often begin
  // alike.
  static Prefix PrefixOf(std::string_view text) {
    return static_cast<Prefix>(WordAt(text, 0)) << 64 | WordAt(text, 8);
  }
  // Eight bytes, zeros for those behind the end.
  static uint64_t WordAt(std::string_view text, size_t at) {
    uint64_t word = 0;
    if (text.size() <= at) return 0;
    const size_t left = text.size() - at;
    if (text.size() >= sizeof(word)) {
      const size_t missing = left < sizeof(word) ? sizeof(word) - left : 0;
      __builtin_memcpy(&word, text.data() + at - missing, sizeof(word));
      return __builtin_bswap64(word) << (8 * missing);
    }
    for (const char byte : text) word = word << 8 | static_cast<uint8_t>(byte);
    return word << (8 * (sizeof(word) - left));
  }
  void SetLow(std::string_view text, Prefix prefix) {
    low_ = text;
    low_prefix_ = prefix;
  }
  void SetHigh(std::string_view text, Prefix prefix) {
    high_ = text;
    high_prefix_ = prefix;
  }

  bool any_ = false;
  std::string low_, high_;
  Prefix low_prefix_ = ~Prefix{0}, high_prefix_ = 0;
  int64_t total_ = 0;
};

}  // namespace skep::orc
