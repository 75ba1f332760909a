#include "storage/model/places.h"

#include <algorithm>
#include <string_view>

#include "storage/base/text.h"

namespace skep {

bool DirectoryHolds(std::string_view outer, std::string_view inner) {
  return !outer.empty() && inner.starts_with(outer) &&
         (inner.size() == outer.size() || outer.ends_with('/') || inner[outer.size()] == '/');
}

std::string CanonicalUri(const std::string& location) {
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

bool PlacesOverlap(const std::string& one, const std::string& other) {
  const std::string a = CanonicalUri(one), b = CanonicalUri(other);
  return DirectoryHolds(a, b) || DirectoryHolds(b, a);
}

bool IsInRoot(const std::string& location, const std::string& root) {
  const std::string place = CanonicalUri(location);
  return place.starts_with("abfss:") ? DirectoryHolds(CanonicalUri(root), place)
                                     : DirectoryHolds(root, location);
}

std::optional<std::string> SpelledAsInside(const std::string& directory,
                                           const std::string& location) {
  const std::string top = CanonicalUri(directory), place = CanonicalUri(location);
  if (!DirectoryHolds(top, place)) return std::nullopt;
  return directory + place.substr(top.size());
}

std::string WithSchemeOfRoot(std::span<const std::string> roots, const std::string& location) {
  for (const std::string& root : roots) {
    if (DirectoryHolds(root, location)) return location;
  }
  for (const std::string& root : roots) {
    const std::optional<std::string> spelled = SpelledAsInside(root, location);
    if (spelled && *spelled != root) return *spelled;
  }
  return location;
}

}  // namespace skep
