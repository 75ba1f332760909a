#include "storage/model/place.h"

#include <algorithm>
#include <utility>

#include "storage/base/text.h"

namespace skep {
namespace {

std::string LocationKey(const std::string& location) {
  const size_t end = location.starts_with('/') ? location.npos : location.find("://");
  if (end == location.npos) return location;
  const std::string_view scheme = std::string_view(location).substr(0, end);
  if (scheme == "s3a" || scheme == "s3n") return "s3" + location.substr(end);
  const size_t path = std::min(location.find('/', end + 3), location.size());
  // A port does not choose the mount table.
  if (scheme == "viewfs")
    return location.substr(0, std::min(location.find(':', end + 1), path)) + location.substr(path);
  if (scheme != "abfs" && scheme != "abfss" && scheme != "wasb" && scheme != "wasbs")
    return location;
  std::string authority = AsciiLower(location.substr(end, path - end));
  if (const size_t service = authority.find(".blob."); service != authority.npos)
    authority.replace(service + 1, 4, "dfs");
  return "abfss" + authority + location.substr(path);
}

}  // namespace

Place::Place(std::string location, const AliasesOf& aliases_of)
    : spelling_(std::move(location)), keys_{LocationKey(spelling_)} {
  if (!aliases_of) return;
  for (const std::string& alias : aliases_of(key())) keys_.push_back(LocationKey(alias));
}

std::optional<std::string> Place::Below(const Place& outer) const {
  for (const std::string& own : keys_) {
    for (const std::string& top : outer.keys_) {
      if (HasPathPrefix(own, top))
        return own.substr(std::min(own.find_first_not_of('/', top.size()), own.size()));
    }
  }
  return std::nullopt;
}

std::string Place::SpelledAsIn(const Place& outer) const {
  const std::optional<std::string> path = Below(outer);
  if (!path) return spelling_;
  return outer.spelling_ + (path->empty() || outer.spelling_.ends_with('/') ? "" : "/") + *path;
}

bool HasPathPrefix(std::string_view path, std::string_view prefix) {
  if (path.empty() || prefix.empty()) return false;
  while (prefix.ends_with('/')) prefix.remove_suffix(1);
  return path.starts_with(prefix) && (path.size() == prefix.size() || path[prefix.size()] == '/');
}

bool IsInRoot(const std::string& location, const std::string& root) {
  const std::string key = LocationKey(location);
  return key.starts_with("abfss:") ? HasPathPrefix(key, LocationKey(root))
                                   : HasPathPrefix(location, root);
}

bool IsInRoots(const std::string& location, std::span<const std::string> roots) {
  return std::ranges::any_of(roots, std::bind_front(IsInRoot, location));
}

std::string WithSchemeOfRoot(std::span<const std::string> roots, const std::string& location) {
  if (std::ranges::any_of(roots, std::bind_front(HasPathPrefix, location))) return location;
  const Place place(location);
  for (const std::string& root : roots) {
    if (!place.Below(root).value_or("").empty()) return place.SpelledAsIn(root);
  }
  return location;
}

}  // namespace skep
