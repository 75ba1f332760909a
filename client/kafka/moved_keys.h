#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "client/kafka/message.h"

namespace skep::kafka {

// Notices that a topic has a key in several partitions, so that a merge depends on the producers'
// clocks. It remembers a bounded sample of keys, which suffices because they move in large numbers.
// Thread-compatible.
class MovedKeys {
 public:
  // Returns a warning for the first such key, and never again.
  std::optional<std::string> Watch(std::span<const Message> messages);

 private:
  struct Slot {
    size_t hash = 0;
    int32_t partition = -1;
  };

  std::vector<Slot> slots_ = std::vector<Slot>(1 << 14);  // empty after the warning
};

}  // namespace skep::kafka
