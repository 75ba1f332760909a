#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "storage/base/text.h"
#include "storage/model/hive/hadoop_formats.h"
#include "storage/model/hive/storage_properties.h"

namespace skep {

inline constexpr char kForceMatchingProperty[] = "skep.column.matching.force";

// These decide which lines of a text file are rows, and where their fields end.
inline constexpr std::string_view kDelimiterProperties[] = {kSerdeProperty,
                                                            "serialization.format",
                                                            "field.delim",
                                                            "collection.delim",
                                                            "colelction.delim",
                                                            "mapkey.delim",
                                                            "escape.delim",
                                                            "separatorchar",
                                                            "quotechar",
                                                            "escapechar",
                                                            "skip.header.line.count",
                                                            "skip.footer.line.count"};

inline bool ChangesDelimiters(FileFormat format,
                              const Properties& before,
                              const Properties& after) {
  const bool is_text =
      format == FileFormat::kText || HadoopFormatOf(format, before) != HadoopFormat::kNone ||
      (format == FileFormat::kOther && IsOtherText(PropertyIgnoreCase(before, kInputFormatProperty),
                                                   PropertyIgnoreCase(before, kSerdeProperty)));
  return is_text && std::ranges::any_of(kDelimiterProperties, [&](std::string_view key) {
           return PropertyIgnoreCase(before, key) != PropertyIgnoreCase(after, key);
         });
}

// Whether the property has a say in how fields are found and matched with columns or rows are put
// into buckets, or forces a change of that.
inline bool IsMatchingProperty(const std::string& key) {
  const std::string name = AsciiLower(key);
  return name == kColumnMatchingProperty || name == kForceMatchingProperty ||
         name == kBucketingVersionProperty || name == "parquet.column.index.access" ||
         name == "orc.force.positional.evolution" ||
         std::ranges::count(kDelimiterProperties, name) > 0;
}

}  // namespace skep
