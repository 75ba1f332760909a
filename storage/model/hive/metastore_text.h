#pragma once

// The types and parameters of a table, as Hive's metastore keeps them.

#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "storage/model/hive_type.h"
#include "storage/model/table.h"

namespace skep {

// A metastore does not quote the names of struct fields, although they may hold '$' or spaces.
inline absl::StatusOr<HiveType> ParseMetastoreType(const std::string& text) {
  absl::StatusOr<HiveType> type = ParseHiveType(text);
  if (type.ok()) return type;
  std::string quoted;
  std::string_view rest = text;
  for (size_t colon = rest.find(':'); colon != std::string_view::npos; colon = rest.find(':')) {
    const size_t name = rest.find_last_of("<,", colon) + 1;
    quoted.append(rest.substr(0, name)).append("`").append(rest.substr(name, colon - name));
    quoted.append("`:");
    rest.remove_prefix(colon + 1);
  }
  absl::StatusOr<HiveType> retried = ParseHiveType(quoted.append(rest));
  return retried.ok() ? retried : type;
}

// Removes Hive's statistics and DDL time, which Skep's writes would not keep up to date.
inline void EraseStatistics(Properties* properties) {
  for (const char* key : {"COLUMN_STATS_ACCURATE",
                          "STATS_GENERATED_VIA_STATS_TASK",
                          "numFiles",
                          "numFilesErasureCoded",
                          "numPartitions",
                          "numRows",
                          "rawDataSize",
                          "totalSize",
                          "transient_lastDdlTime"}) {
    properties->erase(key);
  }
}

}  // namespace skep
