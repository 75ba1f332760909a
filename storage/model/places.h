#pragma once

// S3 and Azure have several schemes for one place. These functions take normalized locations.

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace skep {

// Whether `inner` is `outer` or lies inside it, by its text. An empty `outer` holds nothing.
bool DirectoryHolds(std::string_view outer, std::string_view inner);

// The same text for each spelling of a place. It is for comparing, and not for opening.
std::string CanonicalUri(const std::string& location);

// Whether one directory is or holds the other, in any spelling. An empty location is nowhere.
bool PlacesOverlap(const std::string& one, const std::string& other);

// Any of Azure's schemes will do. On S3 another scheme counts as outside, where nothing is deleted.
bool IsInRoot(const std::string& location, const std::string& root);

// If `location` is at or below `directory`, returns it as `directory` spells it.
std::optional<std::string> SpelledAsInside(const std::string& directory,
                                           const std::string& location);

// Gives a location below one of `roots` the scheme of that root. Any other is unchanged.
std::string WithSchemeOfRoot(std::span<const std::string> roots, const std::string& location);

}  // namespace skep
