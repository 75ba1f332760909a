#pragma once

// Avro schemas and Hive types, mapped as Hive's AvroSerDe maps them.

#include <cstdint>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/model/hive_type.h"

namespace skep::format {

// A Hive type with what else is needed to decode it.
struct AvroType {
  HiveType hive;
  int64_t micros_per_unit = 1;  // of a timestamp
  bool local = false;           // a timestamp that is not shifted to UTC
  std::vector<AvroType> children;
};

// Returns the struct that the file's records map to. Errors: kCorruptFile; kNotSupported for
// recursive types and for unions other than a type with null.
absl::StatusOr<AvroType> ParseAvroSchema(const std::string& path, const std::string& json);

// Every value is the union ["null", T]. The columns must not contain unions or maps with keys other
// than strings.
std::string FormatAvroSchema(const std::vector<Column>& columns);

}  // namespace skep::format
