#pragma once

// Helpers for reading and showing the values of settings.

#include <cstdint>
#include <string>
#include <string_view>

#include "storage/base/edit_distance.h"
#include "storage/base/quantities.h"

namespace skep::daemon {

// The known name that `text` is nearest to, if it is near at all; else empty.
template <class Names>
std::string NearestName(std::string_view text, const Names& names) {
  std::string nearest;
  int64_t best = static_cast<int64_t>(text.size()) / 3 + 1;
  for (const auto& name : names) {
    const int64_t distance = EditDistance<std::string_view>(text, name);
    if (distance <= best) {
      best = distance - 1;
      nearest = std::string(name);
    }
  }
  return nearest;
}

// A URL or a connection string with asterisks in place of its passwords, keys and signatures.
std::string WithoutPassword(std::string_view text);
// The same for each part of a list or a sentence.
std::string PartsWithoutPassword(std::string_view text, char separator);

}  // namespace skep::daemon
