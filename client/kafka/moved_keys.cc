#include "client/kafka/moved_keys.h"

#include <functional>
#include <string_view>

#include <fmt/format.h>

#include "storage/format/value_text.h"

namespace skep::kafka {

std::optional<std::string> MovedKeys::Watch(std::span<const Message> messages) {
  if (slots_.empty()) return std::nullopt;
  for (const Message& message : messages) {
    if (!message.key) continue;
    const size_t hash = std::hash<std::string_view>()(*message.key);
    Slot& slot = slots_[hash % slots_.size()];
    if (slot.hash != hash || slot.partition < 0) slot = {hash, message.id.partition};
    if (slot.partition == message.id.partition) continue;
    std::string warning = fmt::format(
        "the key {} is in partitions {} and {}, between which Kafka keeps no order. Messages that "
        "wait together are taken in the order of their times; if those are wrong, have such rows "
        "sent again",
        format::QuotedValue(*message.key),
        slot.partition,
        message.id.partition);
    slots_.clear();
    return warning;
  }
  return std::nullopt;
}

}  // namespace skep::kafka
