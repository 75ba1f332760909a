#pragma once

#include <string>

#include <absl/status/statusor.h>

#include "proto/hive/hive_types.h"
#include "storage/model/rows.h"

namespace skep::hive {

// Fills name, kind, format, location, schema, properties and create_time. What Hive keeps in the
// storage descriptor becomes properties (storage_properties.h), and a "file:" location a path.
//
// Errors: kNotSupported for views, storage handlers, list bucketing and full ACID in a format other
// than ORC; kTableNotTransactional for a managed table that is not transactional; kInvalidRequest
// for a bad name or type.
absl::StatusOr<TableRow> FromThrift(const Table& table);

// Removes Hive's statistics and DDL time, which Skep's writes would not keep up to date.
void EraseStatistics(Properties* properties);

// A path becomes a "file:" URI.
std::string LocationUri(const std::string& location);

Table ToThrift(const TableRow& table);

// The partition's name, "k1=v1/k2=v2". Errors: kInvalidRequest unless it has one value for each of
// the table's partition columns.
absl::StatusOr<std::string> PartitionNameOf(const TableRow& table, const Partition& partition);

// The partition of that name, in its directory under the table. Errors: those of ParsePartition.
absl::StatusOr<Partition> ToThrift(const TableRow& table, const std::string& partition);

}  // namespace skep::hive
