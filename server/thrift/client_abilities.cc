#include "server/thrift/client_abilities.h"

#include <algorithm>
#include <string_view>

namespace skep::thrift {

void ClientAbilities::Declare(const hive::ClientCapabilities& client,
                              const std::vector<std::string>& processor) {
  const auto names = [&](std::string_view prefix) {
    return std::ranges::any_of(processor,
                               [&](const std::string& one) { return one.starts_with(prefix); });
  };
  // The library of Hive 3 and later sends the first list, and the engine around it may send the
  // second.
  const bool both =
      processor.empty() || names("MANAGE_RAW_METADATA")
          ? std::ranges::count(client.values, hive::ClientCapability::INSERT_ONLY_TABLES) > 0
          : names("CONNECTOR");
  declared_ = true;
  full_acid_ |= both || names("HIVEFULLACID");
  insert_only_ |= both || names("HIVEMANAGEDINSERT");
}

bool ClientAbilities::MayLocate(TableKind kind) const {
  return !declared_ || !IsTransactional(kind) || (HasRowIds(kind) ? full_acid_ : insert_only_);
}

}  // namespace skep::thrift
