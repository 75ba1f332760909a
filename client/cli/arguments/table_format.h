#pragma once

#include <string_view>

#include <absl/status/statusor.h>

#include "client/cli/arguments/usage.h"
#include "storage/base/text.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/table.h"

namespace skep::cli {

// A format as given on the command line. "jsonl" is a text table, whose SerDe goes to `properties`.
inline absl::StatusOr<FileFormat> ParseTableFormat(std::string_view name, Properties* properties) {
  if (AsciiEqualsIgnoreCase(name, "jsonl")) {
    properties->emplace(kSerdeProperty, kJsonSerde);
    return FileFormat::kText;
  }
  absl::StatusOr<FileFormat> format = ParseFileFormat(name);
  if (format.ok()) return format;
  return UsageError("'" + Printable(name) +
                    "' is not a table format; there are orc, parquet, avro, text and jsonl");
}

}  // namespace skep::cli
