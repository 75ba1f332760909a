#pragma once

#include "storage/model/hive/hadoop_formats.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/properties/internal_keys.h"
#include "storage/model/table.h"

namespace skep::table {

// `table`, a TableRow or what extends one, with the format and properties that apply to the
// partition's files.
template <class Table>
Table AsStoredIn(Table table, const PartitionStorage& storage) {
  if (storage.format) {
    table.format = *storage.format;
    std::erase_if(table.properties, [](const auto& one) {
      return !IsInternalProperty(one.first) && one.first != kTimeZoneProperty &&
             one.first != kRcFileZoneProperty && one.first != kRcFileCalendarProperty;
    });
  }
  for (const auto& [key, value] : storage.properties) {
    if (RuleOfProperty(key).writer == PropertyWriter::kAnybody) table.properties[key] = value;
  }
  return table;
}

}  // namespace skep::table
