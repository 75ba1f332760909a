// The formats of Java's Formatter, in the locale en_US.

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <string_view>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/sql/kernels/kernels.h"
#include "client/sql/translate/conversions.h"
#include "storage/base/text.h"
#include "storage/base/utf8.h"
#include "storage/format/value_text.h"

namespace skep::sql::kernels {
namespace {

// %[position$][flags][width][.precision]conversion
struct Specifier {
  std::optional<size_t> position = {};
  std::string_view flags = {};
  size_t width = 0;
  std::optional<size_t> precision = {};
  char conversion = 0;

  bool Has(char flag) const { return flags.find(flag) != std::string_view::npos; }
};

// `rest` begins after the percent sign.
Specifier TakeSpecifier(std::string_view& rest) {
  const auto take = [&](size_t size) {
    const std::string_view taken = rest.substr(0, size);
    rest.remove_prefix(taken.size());
    return taken;
  };
  const auto digits = [&] {
    return std::min({rest.find_first_not_of("0123456789"), rest.size(), size_t{4}});
  };
  const auto number = [&] { return static_cast<size_t>(ParseInt64(take(digits())).value_or(0)); };
  Specifier specifier;
  if (digits() > 0 && rest.substr(digits()).starts_with('$')) {
    specifier.position = number();
    take(1);
  }
  specifier.flags = take(rest.find_first_not_of("-+ 0,("));
  specifier.width = number();
  if (rest.starts_with('.')) {
    take(1);
    specifier.precision = number();
  }
  if (!rest.empty()) specifier.conversion = take(1)[0];
  return specifier;
}

// Java rounds the shortest decimal form of a number, half up. The first digit is worth
// 10 ^ `exponent`.
struct Digits {
  std::string digits;
  int64_t exponent = 0;

  explicit Digits(double magnitude) {
    const std::string shortest = fmt::format("{}", magnitude);
    const size_t e = std::min(shortest.find('e'), shortest.size());
    digits = shortest.substr(0, e);
    exponent = static_cast<int64_t>(std::min(digits.find('.'), e)) - 1 +
               (e < shortest.size() ? std::stoi(shortest.substr(e + 1)) : 0);
    std::erase(digits, '.');
    for (; digits.size() > 1 && digits[0] == '0'; --exponent) digits.erase(0, 1);
  }
  // Keeps the digits down to that of 10 ^ `last`.
  void Round(int64_t last) {
    const int64_t kept = exponent - last + 1;
    if (kept >= std::ssize(digits)) return;
    const bool up = kept >= 0 && digits[kept] >= '5';
    digits.resize(std::max<int64_t>(kept, 0));
    if (!up) return;
    while (digits.ends_with('9')) digits.pop_back();
    if (!digits.empty()) {
      ++digits.back();
    } else {
      digits = "1";
      ++exponent;
    }
  }
  std::string Between(int64_t first, int64_t last) const {
    std::string text;
    for (int64_t at = exponent - first; at <= exponent - last; ++at)
      text += at >= 0 && at < std::ssize(digits) ? digits[at] : '0';
    return text;
  }
};

std::string MagnitudeText(const Specifier& specifier, double magnitude) {
  const auto places = static_cast<int64_t>(specifier.precision.value_or(6));
  const std::string point = places > 0 ? "." : "";
  Digits number(magnitude);
  if (specifier.conversion == 'f') {
    number.Round(-places);
    return number.Between(std::max<int64_t>(number.exponent, 0), 0) + point +
           number.Between(-1, -places);
  }
  number.Round(number.exponent - places);
  const int64_t top = number.exponent;
  return fmt::format(
      "{}{}{}e{:+03}", number.Between(top, top), point, number.Between(top - 1, top - places), top);
}

std::string WithSign(const Specifier& specifier,
                     bool negative,
                     std::string digits,
                     bool pads = true) {
  if (specifier.Has(',') && pads) digits = WithThousands(std::move(digits));
  const bool bracket = negative && specifier.Has('(');
  const std::string before = bracket              ? "("
                             : negative           ? "-"
                             : specifier.Has('+') ? "+"
                             : specifier.Has(' ') ? " "
                                                  : "";
  if (bracket) digits += ')';
  const size_t length = before.size() + digits.size();
  const size_t zeros =
      pads && specifier.Has('0') && specifier.width > length ? specifier.width - length : 0;
  return before + std::string(zeros, '0') + digits;
}

std::optional<std::string> NumberText(const Specifier& specifier,
                                      const Scalar& value,
                                      const HiveType& type) {
  const char conversion = absl::ascii_tolower(specifier.conversion);
  if (IsFloating(type) && (specifier.conversion == 'f' || conversion == 'e')) {
    if (std::isnan(value.real)) return "NaN";
    const bool finite = std::isfinite(value.real);
    return WithSign(specifier,
                    std::signbit(value.real),
                    finite ? MagnitudeText(specifier, std::abs(value.real)) : "Infinity",
                    finite);
  }
  if (!IsInteger(type) || specifier.precision) return std::nullopt;
  const Int128 integer = value.integer;
  if (specifier.conversion == 'd')
    return WithSign(specifier, integer < 0, fmt::format("{}", integer < 0 ? -integer : integer));
  if (conversion == 'c' && integer >= 0 && integer < 128)
    return std::string(1, static_cast<char>(integer));
  if (conversion != 'x' && specifier.conversion != 'o') return std::nullopt;
  const auto pattern = static_cast<uint64_t>(integer & ((Int128{1} << IntegerBits(type)) - 1));
  return WithSign(specifier,
                  false,
                  conversion == 'x' ? fmt::format("{:x}", pattern) : fmt::format("{:o}", pattern));
}

// `value` is null for NULL. nullopt if the conversion does not take the type.
std::optional<std::string> ValueText(const Specifier& specifier,
                                     const Scalar* value,
                                     const HiveType& type) {
  const char conversion = absl::ascii_tolower(specifier.conversion);
  const bool boolean = type.kind == TypeKind::kBoolean;
  std::string text;
  if (conversion == 'b' || (boolean && conversion == 's' && value != nullptr)) {
    text = value == nullptr || (boolean && value->integer == 0) ? "false" : "true";
  } else if (value == nullptr) {
    text = "null";
  } else if (conversion == 's') {
    text = ScalarText(*value, type);
  } else {
    return NumberText(specifier, *value, type);
  }
  if (specifier.precision) text = CharacterPrefix(text, static_cast<int64_t>(*specifier.precision));
  return text;
}

std::string Justified(const Specifier& specifier, std::string text) {
  if (absl::ascii_isupper(specifier.conversion)) absl::AsciiStrToUpper(&text);
  const size_t length = CharacterCount(text);
  const std::string padding(specifier.width - std::min(specifier.width, length), ' ');
  return specifier.Has('-') ? text + padding : padding + text;
}

}  // namespace

std::string WithThousands(std::string number) {
  const size_t first = number.starts_with('-') ? 1 : 0;
  for (size_t at = std::min(number.find('.'), number.size()); at > first + 3;)
    number.insert(at -= 3, 1, ',');
  return number;
}

Kernel Printf(const std::vector<HiveType>& types) {
  return [types](Arguments arguments, Scalar* result) {
    std::string text;
    std::string_view rest = arguments[0].text;
    for (size_t next = 1, percent = 0; (percent = rest.find('%')) != std::string_view::npos;) {
      text += rest.substr(0, percent);
      const std::string_view from = rest.substr(percent);
      rest.remove_prefix(percent + 1);
      const Specifier specifier = TakeSpecifier(rest);
      const auto shown = [&] {
        return format::QuotedValue(from.substr(0, from.size() - rest.size()));
      };
      if (specifier.conversion == '%' || specifier.conversion == 'n') {
        text += Justified(specifier, specifier.conversion == 'n' ? "\n" : "%");
        continue;
      }
      if (std::string_view("sSbBcCdoxXfeE").find(specifier.conversion) == std::string_view::npos)
        return Error("printf does not support " + shown() + "; it has s, b, c, d, o, x, f and e",
                     result);
      const size_t position = specifier.position ? *specifier.position : next++;
      if (position < 1 || position > types.size())
        return Error("printf has no argument for " + shown(), result);
      const HiveType& type = types[position - 1];
      const bool null = arguments[2 * position - 1].integer != 0;
      const auto value = ValueText(specifier, null ? nullptr : &arguments[2 * position], type);
      if (!value)
        return Error("printf cannot print this " + type.ToString() + " with " + shown(), result);
      if (specifier.conversion == 'S' && !std::ranges::all_of(*value, absl::ascii_isascii))
        return Error("printf takes only ASCII for " + shown() + "; use upper", result);
      text += Justified(specifier, *value);
    }
    return Text(text.append(rest), result);
  };
}

}  // namespace skep::sql::kernels
