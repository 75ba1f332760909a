#include "storage/model/hive/column_matching.h"

#include <string_view>

#include "storage/base/text.h"
#include "storage/model/hive/storage_properties.h"

namespace skep {

ColumnMatching ColumnMatchingOf(FileFormat format, const Properties& properties) {
  const auto is = [&](std::string_view key, std::string_view value) {
    return AsciiEqualsIgnoreCase(TrimBlanks(PropertyIgnoreCase(properties, key)), value);
  };
  if (is(kColumnMatchingProperty, "name")) return ColumnMatching::kName;
  if (is(kColumnMatchingProperty, "position")) return ColumnMatching::kPosition;
  if (format == FileFormat::kOrc) {
    return is("orc.force.positional.evolution", "true") ? ColumnMatching::kPosition
                                                        : ColumnMatching::kUnambiguous;
  }
  return format == FileFormat::kParquet && is("parquet.column.index.access", "true")
             ? ColumnMatching::kPosition
             : ColumnMatching::kName;
}

}  // namespace skep
