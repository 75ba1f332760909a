#include "storage/model/hive/hive_value.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <string>

#include <absl/strings/charconv.h>

#include "storage/base/text.h"

namespace skep {
namespace {

constexpr std::string_view kDecimalDigits = "0123456789";
constexpr int32_t kMaxDigits = 38;
constexpr auto kPowersOfTen = [] {
  std::array<__int128, kMaxDigits + 1> powers = {1};
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
  return powers;
}();

template <class Number>
std::optional<Number> ParseWhole(std::string_view text, Strictness strictness) {
  if (strictness != Strictness::kPlain && text.starts_with('+') && !text.starts_with("+-"))
    text.remove_prefix(1);
  Number value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

std::string_view WithoutBlanks(std::string_view text, Strictness strictness) {
  return strictness == Strictness::kPlain ? text : TrimBlanks(text);
}

// "2024-1-5 7:03:00" becomes "2024-01-05 07:03:00".
std::string PadSingleDigits(std::string_view text) {
  std::string padded;
  const size_t fraction = text.find('.');
  const auto is_digit = [&](size_t i) {
    return i < text.size() && kDecimalDigits.find(text[i]) != std::string_view::npos;
  };
  for (size_t i = 0; i < text.size(); ++i) {
    if (i > 0 && i < fraction && is_digit(i) && !is_digit(i - 1) && !is_digit(i + 1)) padded += '0';
    padded += text[i];
  }
  return padded;
}

// `digits` has no sign and no exponent.
std::optional<ScaledNumber> ScaleDigits(std::string_view digits, int64_t scale) {
  if (digits.empty() || digits == ".") return std::nullopt;
  const size_t point = std::min(digits.find('.'), digits.size());
  int64_t wanted = static_cast<int64_t>(point) + scale;  // digits still to take
  ScaledNumber number;
  int taken = 0;
  for (size_t i = 0; i < digits.size() || wanted > 0; ++i) {
    if (i == point) continue;
    const int digit = i < digits.size() ? digits[i] - '0' : 0;
    if (digit < 0 || digit > 9) return std::nullopt;
    if (wanted > 0) {
      if ((number.magnitude != 0 || digit != 0) && ++taken > kMaxDigits) return std::nullopt;
      number.magnitude = number.magnitude * 10 + digit;
    } else {
      number.inexact |= digit != 0;
      number.half |= wanted == 0 && digit >= 5;
    }
    --wanted;
  }
  return number;
}

// ScaleDigits for the usual number, which fits 64 bits and loses no digit; nullopt for any other.
std::optional<uint64_t> ScaleFewDigits(std::string_view digits, int32_t scale) {
  constexpr int64_t kDigitsOf64Bits = 19;
  if (digits.empty() || digits == "." || std::ssize(digits) + scale > kDigitsOf64Bits)
    return std::nullopt;
  uint64_t magnitude = 0;
  int64_t fraction = -1;  // digits after the point
  for (size_t i = 0; i < digits.size(); ++i) {
    if (const unsigned digit = digits[i] - '0'; digit <= 9) {
      magnitude = magnitude * 10 + digit;
    } else if (digits[i] == '.' && fraction < 0) {
      fraction = static_cast<int64_t>(digits.size() - i - 1);
    } else {
      return std::nullopt;
    }
  }
  const int64_t missing = scale - std::max<int64_t>(fraction, 0);
  if (missing < 0) return std::nullopt;
  return magnitude * static_cast<uint64_t>(kPowersOfTen[missing]);
}

// As Java's Double.parseDouble.
template <class Number>
std::optional<Number> ParseJavaFloating(std::string_view text) {
  const Number sign = text.starts_with('-') ? -1 : 1;
  if (text.starts_with('-') || text.starts_with('+')) text.remove_prefix(1);
  if (text == "NaN") return NAN;
  if (text == "Infinity") return sign * INFINITY;
  if (text.find_first_of(".0123456789") != 0) return std::nullopt;
  if (std::string_view("dDfF").find(text.back()) != std::string_view::npos) text.remove_suffix(1);
  if (text.substr(1, 1).find_first_of("xX") == 0 &&
      text.find_first_of("pP") == std::string_view::npos)
    return std::nullopt;
  Number value{};
  const auto [end, error] = absl::from_chars(text.data(), text.data() + text.size(), value);
  if (end != text.data() + text.size()) return std::nullopt;
  return sign * (error == std::errc::result_out_of_range && value > 1 ? INFINITY : value);
}

// Removes a date such as "24-1-5" from the start of `text`, and returns it at its full width.
std::string TakeDate(std::string_view& text) {
  std::string date;
  for (const size_t width : {4, 2, 2}) {
    if (!date.empty()) {
      if (!text.starts_with('-')) return "";
      text.remove_prefix(1);
      date += '-';
    }
    const std::string_view digits = text.substr(0, text.find_first_not_of(kDecimalDigits));
    if (digits.empty() || digits.size() > width) return "";
    date.append(width - digits.size(), '0').append(digits);
    text.remove_prefix(digits.size());
  }
  return date;
}

// Hive's own form, whose fields may be short, or ISO 8601 without a zone.
std::optional<WallTime> ParseHiveTimestamp(std::string_view text) {
  std::string_view time = text;
  while (time.starts_with('0')) time.remove_prefix(1);
  const std::string date = TakeDate(time);
  if (date.empty()) return std::nullopt;
  if (time.starts_with(' ')) return ParseTimestamp(date + PadSingleDigits(time));
  if (!text.starts_with(date) || time.find_first_of("Tt") != 0) return std::nullopt;
  time.remove_prefix(1);
  if (time.size() == std::string_view("00:00:00.").size() && time.ends_with('.'))
    time.remove_suffix(1);
  const bool lacks_seconds = time.size() == std::string_view("00:00").size();
  return ParseTimestamp(date + " " + std::string(time) + (lacks_seconds ? ":00" : ""));
}

}  // namespace

std::string_view TrimAsJava(std::string_view text) {
  const auto is_blank = [](unsigned char c) { return c <= ' '; };
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  return text;
}

std::optional<bool> ParseBooleanValue(std::string_view text) {
  if (AsciiEqualsIgnoreCase(text, "true")) return true;
  if (AsciiEqualsIgnoreCase(text, "false")) return false;
  return std::nullopt;
}

std::optional<int64_t> ParseIntegerValue(std::string_view text, Strictness strictness) {
  const std::optional<int64_t> plain = ParseWhole<int64_t>(text, strictness);
  if (plain || strictness == Strictness::kPlain) return plain;
  if (strictness == Strictness::kAsHive) {
    const size_t point = text.find('.');
    if (point == std::string_view::npos ||
        text.find_first_not_of(kDecimalDigits, point + 1) != std::string_view::npos)
      return std::nullopt;
    const std::string_view whole = text.substr(0, point);
    if ((whole.empty() || whole == "-" || whole == "+") && point + 1 < text.size()) return 0;
    return ParseWhole<int64_t>(whole, strictness);
  }
  const std::optional<__int128> whole = ParseDecimalValue(text, kMaxDigits, 0, strictness);
  if (!whole || *whole < INT64_MIN || *whole > INT64_MAX) return std::nullopt;
  return static_cast<int64_t>(*whole);
}

template <class Number>
std::optional<Number> ParseFloatingValue(std::string_view text, Strictness strictness) {
  if (strictness == Strictness::kAsHive) return ParseJavaFloating<Number>(TrimAsJava(text));
  return ParseWhole<Number>(WithoutBlanks(text, strictness), strictness);
}
template std::optional<float> ParseFloatingValue(std::string_view, Strictness);
template std::optional<double> ParseFloatingValue(std::string_view, Strictness);

std::optional<WallTime> ParseTimestampValue(std::string_view text, Strictness strictness) {
  if (strictness == Strictness::kAsHive && text.find(':') == std::string_view::npos)
    return std::nullopt;  // a date alone
  const bool plain = strictness == Strictness::kPlain;
  if (plain && TrimBlanks(text) != text) return std::nullopt;
  const std::optional<WallTime> time = ParseTimestamp(text);
  if (time || plain) return time;
  return strictness == Strictness::kAsHive ? ParseHiveTimestamp(TrimAsJava(text))
                                           : ParseTimestamp(PadSingleDigits(TrimBlanks(text)));
}

std::optional<int32_t> ParseDateValue(std::string_view text, Strictness strictness) {
  if (strictness == Strictness::kPlain)
    return TrimBlanks(text) == text ? ParseDate(text) : std::nullopt;
  if (strictness == Strictness::kAsHive) {
    text = TrimAsJava(text);
    return ParseDate(TakeDate(text));
  }
  const std::optional<WallTime> time = ParseTimestampValue(text, strictness);
  if (!time) return std::nullopt;
  const bool midnight = time->us % kMicrosPerDay == 0 && time->sub == 0;
  if (!midnight) return std::nullopt;
  return static_cast<int32_t>(FloorDivide(time->us, kMicrosPerDay));
}

std::optional<ScaledNumber> ParseScaledNumber(std::string_view text,
                                              int32_t scale,
                                              Strictness strictness) {
  text = WithoutBlanks(text, strictness);
  const bool plain = strictness == Strictness::kPlain;
  const bool negative = text.starts_with('-');
  if (negative || (!plain && text.starts_with('+'))) text.remove_prefix(1);
  if (const std::optional<uint64_t> magnitude = ScaleFewDigits(text, scale))
    return ScaledNumber{.magnitude = *magnitude, .negative = negative};
  int64_t exponent = 0;
  if (const size_t e = text.find_first_of("eE"); !plain && e != std::string_view::npos) {
    const std::optional<int16_t> parsed = ParseWhole<int16_t>(text.substr(e + 1), strictness);
    constexpr int kMaxHiveExponent = 99;
    if (!parsed || (strictness == Strictness::kAsHive && std::abs(*parsed) > kMaxHiveExponent))
      return std::nullopt;
    exponent = *parsed;
    text = text.substr(0, e);
  }
  std::optional<ScaledNumber> number = ScaleDigits(text, exponent + scale);
  if (number) number->negative = negative;
  return number;
}

std::optional<__int128> ParseDecimalValue(std::string_view text,
                                          int32_t precision,
                                          int32_t scale,
                                          Strictness strictness) {
  std::optional<ScaledNumber> number = ParseScaledNumber(text, scale, strictness);
  if (!number || (number->inexact && strictness != Strictness::kAsHive)) return std::nullopt;
  if (number->half) ++number->magnitude;
  if (number->magnitude >= kPowersOfTen.at(std::clamp(precision, 0, kMaxDigits)))
    return std::nullopt;
  return number->truncated();
}

}  // namespace skep
