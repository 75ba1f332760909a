// How alike two words look or sound.

#include <algorithm>
#include <vector>

#include <absl/strings/ascii.h>

#include "client/sql/kernels/kernels.h"
#include "storage/base/edit_distance.h"
#include "storage/base/utf8.h"

namespace skep::sql::kernels {
namespace {

std::vector<std::string_view> CharactersOf(std::string_view text) {
  std::vector<std::string_view> characters;
  while (!text.empty())
    text.remove_prefix(characters.emplace_back(CharacterPrefix(text, 1)).size());
  return characters;
}

}  // namespace

Computed Levenshtein(Arguments arguments, Scalar* result) {
  const std::string &a = arguments[0].text, &b = arguments[1].text;
  const bool ascii =
      std::ranges::all_of(a, absl::ascii_isascii) && std::ranges::all_of(b, absl::ascii_isascii);
  return Integer(ascii ? EditDistance(a, b) : EditDistance(CharactersOf(a), CharactersOf(b)),
                 result);
}

// H and W do not separate equal digits, but vowels do.
Computed Soundex(Arguments arguments, Scalar* result) {
  constexpr std::string_view kSoundexDigits = "01230120022455012623010202";
  std::string code;
  char previous = 0;
  for (const char letter : absl::AsciiStrToUpper(arguments[0].text)) {
    if (absl::ascii_isascii(letter) && !absl::ascii_isalpha(letter)) continue;
    if (code.size() == 4 || (!code.empty() && (letter == 'H' || letter == 'W'))) continue;
    if (!absl::ascii_isalpha(letter)) return Computed::kNull;
    const char digit = kSoundexDigits[letter - 'A'];
    if (code.empty() || (digit != '0' && digit != previous)) code += code.empty() ? letter : digit;
    previous = digit;
  }
  if (!code.empty()) code.resize(4, '0');
  return Text(std::move(code), result);
}

}  // namespace skep::sql::kernels
