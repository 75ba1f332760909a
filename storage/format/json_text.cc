#include "storage/format/json_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "storage/base/utf8.h"

namespace skep::format {

namespace {

constexpr std::string_view kReplacement = "\xEF\xBF\xBD";

void AppendControl(uint8_t byte, std::string* out) {
  constexpr std::string_view kHex = "0123456789abcdef";
  switch (byte) {
    case '\n':
      *out += "\\n";
      return;
    case '\r':
      *out += "\\r";
      return;
    case '\t':
      *out += "\\t";
      return;
    default:
      *out += "\\u00";
      out->push_back(kHex[byte >> 4]);
      out->push_back(kHex[byte & 15]);
  }
}

template <class T>
void AppendFloating(T value, std::string* out) {
  if (std::isnan(value)) {
    *out += "\"NaN\"";
    return;
  }
  if (std::isinf(value)) {
    *out += value > 0 ? "\"Infinity\"" : "\"-Infinity\"";
    return;
  }
  std::array<char, 64> text;
  const auto end = std::to_chars(text.data(), text.data() + text.size(), value).ptr;
  const std::string_view digits(text.data(), static_cast<size_t>(end - text.data()));
  *out += digits;
  if (digits.find_first_of(".e") == std::string_view::npos) *out += ".0";
}

}  // namespace

void AppendJsonString(std::string_view text, std::string* out) {
  out->push_back('"');
  while (!text.empty()) {
    const auto byte = static_cast<uint8_t>(text[0]);
    size_t used = 1;
    if (byte == '"' || byte == '\\') {
      out->push_back('\\');
      out->push_back(text[0]);
    } else if (byte < 0x20 || byte == 0x7F) {
      AppendControl(byte, out);
    } else if (byte < 0x80) {
      const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
      used = std::ranges::find_if_not(text, is_plain) - text.begin();
      *out += text.substr(0, used);
    } else if (const size_t valid = FirstCharacter(text).bytes; valid > 0) {
      *out += text.substr(0, valid);
      used = valid;
    } else {
      *out += kReplacement;
    }
    text.remove_prefix(used);
  }
  out->push_back('"');
}

void AppendJsonFloat(float value, std::string* out) { AppendFloating(value, out); }
void AppendJsonDouble(double value, std::string* out) { AppendFloating(value, out); }

void AppendDecimal(std::string_view digits, int32_t scale, Places places, std::string* out) {
  if (digits.starts_with('-')) {
    out->push_back('-');
    digits.remove_prefix(1);
  }
  const size_t whole = digits.size() - std::min<size_t>(digits.size(), scale);
  out->append(whole > 0 ? digits.substr(0, whole) : "0");
  std::string_view fraction = digits.substr(whole);
  const size_t zeros = scale - fraction.size();
  if (places == Places::kNeeded) fraction = fraction.substr(0, fraction.find_last_not_of('0') + 1);
  if (fraction.empty()) return;
  out->push_back('.');
  out->append(zeros, '0').append(fraction);
}

std::string DecimalText(std::string_view digits, int32_t scale, Places places) {
  std::string text;
  AppendDecimal(digits, scale, places, &text);
  return text;
}

}  // namespace skep::format
