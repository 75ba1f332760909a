#pragma once

// Table properties that describe a table's files. Hive keeps some of these in the storage
// descriptor instead.

#include <set>
#include <string>
#include <string_view>

#include "storage/base/text.h"
#include "storage/model/properties/internal_keys.h"
#include "storage/model/table.h"

namespace skep {

inline constexpr std::string_view kSerdeProperty = "serialization.lib";
inline constexpr std::string_view kInputFormatProperty = "file.inputformat";
inline constexpr std::string_view kBucketingVersionProperty = "bucketing_version";
// The columns of SORTED BY, separated by commas. Each may be followed by " DESC".
inline constexpr std::string_view kSortedByProperty = "skep.sorted.by";
// "name" or "position": how the columns of a file are matched with the table's.
inline constexpr std::string_view kColumnMatchingProperty = "skep.column.matching";
// The time zone of the site's Hive, for what depends on it without recording it.
inline constexpr std::string_view kTimeZoneProperty = "skep.timezone.default";
// While it is true, no transaction gets a new write id of the table.
inline constexpr std::string_view kReadOnlyProperty = "skep.read.only";
// An external table with this owns its files.
inline constexpr char kPurgeProperty[] = "external.table.purge";

inline constexpr std::string_view kJsonSerde = "org.apache.hadoop.hive.serde2.JsonSerDe";

// Hive sets the second property itself if the sort columns begin with the bucket columns.
inline bool IsSorted(const Properties& properties) {
  return !PropertyIgnoreCase(properties, kSortedByProperty).empty() ||
         !PropertyIgnoreCase(properties, "SORTBUCKETCOLSPREFIX").empty();
}

// Whether files that are in the order of `known` are also in that of `claimed`.
inline bool ImpliesOrder(const Properties& known, const Properties& claimed) {
  const std::string order = PropertyIgnoreCase(claimed, kSortedByProperty);
  return order.empty() ||
         (PropertyIgnoreCase(known, kSortedByProperty) + ",").starts_with(order + ",");
}

inline std::set<std::string> DroppedColumnsOf(const Properties& properties) {
  const std::string text = PropertyIgnoreCase(properties, kDroppedColumnsProperty);
  std::set<std::string> names;
  for (const std::string_view name : SplitText(text, ',')) {
    if (!name.empty()) names.emplace(name);
  }
  return names;
}

inline bool IsTrue(const Properties& properties, std::string_view key) {
  return AsciiEqualsIgnoreCase(PropertyIgnoreCase(properties, key), "true");
}

inline bool IsJsonSerde(std::string_view name) {
  return name == kJsonSerde || name == "org.apache.hive.hcatalog.data.JsonSerDe";
}

inline bool IsCsvSerde(std::string_view name) { return name.ends_with(".OpenCSVSerde"); }
inline bool IsMultiDelimitSerde(std::string_view name) {
  return name.ends_with(".MultiDelimitSerDe");
}

// Text with one of those two SerDes has FileFormat::kOther. Released clients would take kText for
// LazySimpleSerDe's, and misread it.
inline bool IsOtherText(std::string_view input_format, std::string_view serde) {
  return (IsCsvSerde(serde) || IsMultiDelimitSerde(serde)) &&
         (input_format.empty() || input_format.ends_with(".TextInputFormat") ||
          AsciiEqualsIgnoreCase(input_format, "TEXTFILE"));
}

}  // namespace skep
