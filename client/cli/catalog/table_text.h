#pragma once

#include <map>
#include <string>

#include "client/cli/output/reply.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::cli {

inline std::string KindWord(const v1::Table& table) {
  if (table.kind() == v1::TABLE_KIND_INSERT_ONLY) return "insert-only";
  return LowerWords(EnumWord(table.kind()));
}

// As --format names it.
inline std::string FormatWord(const v1::Table& table) {
  const auto serde = table.properties().find(std::string(kSerdeProperty));
  if (serde != table.properties().end() && serde->second == kJsonSerde) return "jsonl";
  return LowerWords(EnumWord(table.format()));
}

inline std::map<std::string, std::string> SortedProperties(const v1::Table& table) {
  return {table.properties().begin(), table.properties().end()};
}

}  // namespace skep::cli
