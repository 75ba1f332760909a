#pragma once

// Finds the parts of a JSON text without copying them. It accepts what Hive does: a string may hold
// control characters, and a backslash before any character.

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <string>
#include <string_view>

#include <absl/strings/ascii.h>

#include "storage/base/text.h"

namespace skep::sql::kernels {

class JsonScanner {
 public:
  // The byte after `text` must be readable, as in a std::string.
  explicit JsonScanner(std::string_view text) : at_(text.data()), end_(at_ + text.size()) {}

  // Passes the key, with its quotes, and the value of each member of an object to `visit`. The
  // elements of an array have empty keys. Returns the object or array, and ignores what follows it;
  // empty if it is invalid, or another value.
  template <class Visit>
  std::string_view TakeNested(Visit visit) {
    constexpr int kMaxDepth = 1000;
    SkipBlanks();
    const char* const start = at_;
    const bool is_object = Try('{');
    if ((!is_object && !Try('[')) || ++depth_ > kMaxDepth) return {};
    const char close = is_object ? '}' : ']';
    if (!Try(close)) {
      do {
        const std::string_view key = is_object ? TakeValue() : std::string_view();
        if (is_object && (!key.starts_with('"') || !Try(':'))) return {};
        const std::string_view value = TakeValue();
        if (value.empty()) return {};
        visit(key, value);
      } while (Try(','));
      if (!Try(close)) return {};
    }
    --depth_;
    return {start, at_};
  }

 private:
  void SkipBlanks() {
    while (*at_ <= ' ' && at_ < end_ &&
           (*at_ == ' ' || *at_ == '\n' || *at_ == '\t' || *at_ == '\r'))
      ++at_;
  }
  bool TryByte(char byte) {
    if (*at_ != byte) return false;
    ++at_;
    return true;
  }
  bool Try(char symbol) { return TryByte(symbol) || (SkipBlanks(), TryByte(symbol)); }
  bool TryWord(std::string_view word) {
    return std::string_view(at_, end_).starts_with(word) && (at_ += word.size(), true);
  }
  bool TryDigits() {
    const char* const start = at_;
    while (absl::ascii_isdigit(*at_)) ++at_;
    return at_ > start;
  }

  [[gnu::always_inline]] std::string_view TakeValue() {
    SkipBlanks();
    if (*at_ == '{' || *at_ == '[') return TakeNested([](auto, auto) {});
    const char* const start = at_;
    const bool valid = *at_ == '"'  ? TryString()
                       : *at_ > '9' ? TryWord("true") || TryWord("false") || TryWord("null")
                                    : TryNumber();
    return valid ? std::string_view(start, at_) : std::string_view();
  }

  bool TryString() {
    const char* const start = at_;
    const char* at = start + 1;
    int bits = 0;
    for (; at < end_ && *at != '"'; ++at) {
      if (*at == '\\') {
        if (++at == end_) return false;
        if (*at == 'u' && !(end_ - at > 4 && std::all_of(at + 1, at + 5, absl::ascii_isxdigit)))
          return false;
      }
      bits |= *at;
    }
    at_ = at + 1;
    return at < end_ && ((bits & 0x80) == 0 || IsValidUtf8({start, at}));
  }

  bool TryNumber() {
    constexpr ptrdiff_t kSurelyFiniteDigits = 300;
    const char* const start = at_;
    TryByte('-');
    if ((!TryByte('0') && !TryDigits()) || (TryByte('.') && !TryDigits())) return false;
    const bool has_exponent = TryByte('e') || TryByte('E');
    if (has_exponent && !TryByte('+')) TryByte('-');
    if (has_exponent && !TryDigits()) return false;
    return (!has_exponent && at_ - start < kSurelyFiniteDigits) ||
           std::isfinite(std::strtold(start, nullptr));
  }

  const char* at_;
  const char* const end_;
  int depth_ = 0;
};

}  // namespace skep::sql::kernels
