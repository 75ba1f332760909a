#pragma once

// Table properties that describe a table's files. Hive keeps some of these in the storage
// descriptor instead.

#include <string_view>

#include "storage/model/table.h"

namespace skep {

inline constexpr std::string_view kSerdeProperty = "serialization.lib";
inline constexpr std::string_view kInputFormatProperty = "file.inputformat";
inline constexpr std::string_view kBucketingVersionProperty = "bucketing_version";
// The columns of SORTED BY, separated by commas.
inline constexpr std::string_view kSortedByProperty = "skep.sorted.by";
// "name" or "position": how the columns of a file are matched with the table's.
inline constexpr std::string_view kColumnMatchingProperty = "skep.column.matching";

inline constexpr std::string_view kJsonSerde = "org.apache.hadoop.hive.serde2.JsonSerDe";

// Hive sets the second property itself if the sort columns begin with the bucket columns.
inline bool IsSorted(const Properties& properties) {
  return !PropertyIgnoreCase(properties, kSortedByProperty).empty() ||
         !PropertyIgnoreCase(properties, "SORTBUCKETCOLSPREFIX").empty();
}

inline bool IsJsonSerde(std::string_view name) {
  return name == kJsonSerde || name == "org.apache.hive.hcatalog.data.JsonSerDe";
}

}  // namespace skep
