#pragma once

#include <cstdint>
#include <string>

namespace skep {

// What identifies the storage behind a warehouse root: the file ROOT/.skep-warehouse/ID.GENERATION.
// The generation grows after writes, so an older copy of the root has a lower one.
struct RootMarker {
  std::string root;
  std::string id;  // random, for each store and root; empty: the root has no marker
  int64_t generation = 0;
  friend bool operator==(const RootMarker&, const RootMarker&) = default;
};

}  // namespace skep
