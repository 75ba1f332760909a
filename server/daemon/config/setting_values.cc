#include "server/daemon/config/setting_values.h"

#include <algorithm>
#include <vector>

#include "storage/base/text.h"
#include "storage/model/names.h"

namespace skep::daemon {
namespace {

bool NamesSecret(std::string_view parameter) {
  const std::string name = AsciiLower(UnescapePathComponent(std::string(parameter)));
  if (name == "sslkey" || name.find('/') != std::string::npos) return false;  // paths
  constexpr std::string_view kEndings[] = {
      "password", "pwd", "secret", "key", "token", "sig", "signature"};
  return std::ranges::any_of(kEndings, [&](std::string_view end) { return name.ends_with(end); });
}

}  // namespace

std::string WithoutPassword(std::string_view text) {
  // Both kinds are found in the original, because either may contain what looks like the other.
  std::vector<bool> hidden(text.size());
  const auto hide = [&](size_t from, size_t to) {
    for (size_t i = from; i < std::min(to, text.size()); ++i) hidden[i] = true;
  };
  const size_t user = text.find("//");
  const size_t colon = text.find(':', user == text.npos ? 0 : user);
  const size_t host = text.rfind('@');
  // Neither unix:/run/a@b nor sales:reader:@analysts has a password.
  if (host != text.npos && colon < host &&
      (user != text.npos || (text[colon + 1] != '/' && text[host - 1] != ':')))
    hide(colon + 1, host);
  for (size_t at = text.find('='); at != text.npos; at = text.find('=', at + 1)) {
    const std::string_view before = text.substr(0, text.find_last_not_of("= ", at) + 1);
    const size_t start = before.find_last_of("?&; ") + 1;
    // Outside a URL, a value may be quoted, so its end is not known.
    if (NamesSecret(before.substr(start)))
      hide(at + 1, user == text.npos ? text.npos : text.find('&', at));
  }
  std::string shown;
  for (size_t i = 0; i < text.size(); ++i) {
    if (!hidden[i]) shown += text[i];
    if (hidden[i] && (i == 0 || !hidden[i - 1])) shown += "***";
  }
  return shown;
}

std::string PartsWithoutPassword(std::string_view text, char separator) {
  return JoinText(SplitText(text, separator), std::string(1, separator), WithoutPassword);
}

}  // namespace skep::daemon
