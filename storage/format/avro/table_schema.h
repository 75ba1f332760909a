#pragma once

// The schema that defines an Avro table: its property avro.schema.literal or avro.schema.url.

#include <string>
#include <vector>

#include "storage/format/avro/schema.h"
#include "storage/fs/file_system.h"
#include "storage/model/table.h"

namespace skep::format {

bool HasOwnAvroSchema(const Properties& properties);

// The file that has the schema; empty if it is a literal. `location` is any path of the table: a
// URL that names no NameNode means the same HDFS.
std::string AvroSchemaFile(const Properties& properties, const std::string& location);

// Errors of both: kInvalidRequest naming the property; UNAVAILABLE.
absl::StatusOr<AvroSchema> LoadAvroSchema(fs::FileSystem& fs,
                                          const Properties& properties,
                                          const std::string& location);
absl::StatusOr<std::vector<Column>> LoadAvroColumns(fs::FileSystem& fs,
                                                    const Properties& properties,
                                                    const std::string& location);

}  // namespace skep::format
