// parse_url, which splits a text as java.net.URL does: leniently, and without decoding.

#include <algorithm>
#include <optional>
#include <utility>

#include "client/sql/kernels/kernels.h"
#include "storage/base/text.h"

namespace skep::sql::kernels {
namespace {

struct UrlParts {
  std::optional<std::string_view> protocol, authority, user, host = "", file, path, query, ref;
};

// Removes `separator` and what follows from `text`, and returns the latter.
std::optional<std::string_view> CutTail(std::string_view& text, char separator) {
  const size_t at = text.find(separator);
  if (at == std::string_view::npos) return std::nullopt;
  return std::exchange(text, text.substr(0, at)).substr(at + 1);
}

bool AddAuthority(std::string_view authority, UrlParts& parts) {
  parts.authority = authority;
  if (const size_t at = authority.find('@'); at != std::string_view::npos) {
    if (at != authority.rfind('@')) return true;
    parts.user = authority.substr(0, at);
    authority.remove_prefix(at + 1);
  }
  const size_t bracket = authority.starts_with('[') ? authority.find(']') : 0;
  if (bracket == std::string_view::npos) return false;
  const size_t colon = std::min(authority.find(':', bracket), authority.size());
  parts.host = authority.substr(0, colon);
  if (colon + 1 >= authority.size()) return true;
  const int64_t port = ParseInt64(authority.substr(colon + 1)).value_or(INT64_MAX);
  return port >= -1 && port <= INT32_MAX;
}

std::optional<UrlParts> SplitUrl(std::string_view url) {
  constexpr std::string_view kProtocols[] = {"http", "https", "ftp", "file"};
  url = TrimBlanks(url);
  const size_t colon = url.find(':');
  const auto* const protocol = std::ranges::find(kProtocols, AsciiLower(url.substr(0, colon)));
  if (colon == std::string_view::npos || protocol == std::end(kProtocols)) return std::nullopt;
  url.remove_prefix(colon + 1);
  UrlParts parts{.protocol = *protocol, .ref = CutTail(url, '#')};
  const char* const end = url.end();
  parts.query = CutTail(url, '?');
  if (url.starts_with("//") && !url.starts_with("////")) {
    const size_t path = std::min(url.find('/', 2), url.size());
    if (!AddAuthority(url.substr(2, path - 2), parts)) return std::nullopt;
    url.remove_prefix(path);
  }
  parts.path = url;
  parts.file.emplace(url.begin(), end);
  return parts;
}

}  // namespace

Computed ParseUrl(Arguments arguments, Scalar* result) {
  const std::optional<UrlParts> parts = SplitUrl(arguments[0].text);
  if (!parts) return Computed::kNull;
  const std::string_view name = arguments[1].text;
  const auto part = name == "HOST"        ? parts->host
                    : name == "PATH"      ? parts->path
                    : name == "QUERY"     ? parts->query
                    : name == "REF"       ? parts->ref
                    : name == "PROTOCOL"  ? parts->protocol
                    : name == "FILE"      ? parts->file
                    : name == "AUTHORITY" ? parts->authority
                    : name == "USERINFO"  ? parts->user
                                          : std::nullopt;
  if (!part) return Computed::kNull;
  if (arguments.size() == 2) return Text(std::string(*part), result);
  const std::string prefix = arguments[2].text + "=";
  for (const std::string_view pair : SplitText(*part, '&')) {
    if (name == "QUERY" && pair.starts_with(prefix))
      return Text(std::string(pair.substr(prefix.size())), result);
  }
  return Computed::kNull;
}

}  // namespace skep::sql::kernels
