#pragma once

// How Hive names a table's file format and location.

#include <string>
#include <string_view>

#include "storage/model/hive/storage_properties.h"
#include "storage/model/table.h"

namespace skep {

// The last component of a class name decides, because packages moved between Hive releases.
inline FileFormat FormatOfClasses(std::string_view input_format, std::string_view serde) {
  if (input_format.ends_with(".OrcInputFormat")) return FileFormat::kOrc;
  if (input_format.ends_with(".MapredParquetInputFormat")) return FileFormat::kParquet;
  if (input_format.ends_with(".AvroContainerInputFormat")) return FileFormat::kAvro;
  const bool plain = serde.empty() || serde.ends_with(".LazySimpleSerDe") || IsJsonSerde(serde);
  if (input_format.ends_with(".TextInputFormat") && plain) return FileFormat::kText;
  return FileFormat::kOther;
}

// "file:/dir" and "file:///dir" become "/dir". Other locations are unchanged.
inline std::string PathOfLocation(std::string_view location) {
  if (location.starts_with("file:///")) {
    location.remove_prefix(7);
  } else if (location.starts_with("file:/") && !location.starts_with("file://")) {
    location.remove_prefix(5);
  }
  return std::string(location);
}

}  // namespace skep
