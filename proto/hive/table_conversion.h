#pragma once

#include <string>
#include <string_view>
#include <vector>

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

// Errors: kInvalidRequest for a type.
absl::StatusOr<std::vector<Column>> ColumnsOf(const std::vector<FieldSchema>& fields);
std::vector<FieldSchema> FieldsOf(const std::vector<Column>& columns);
std::vector<Order> SortColumnsOf(const Properties& properties);
// Whether Hive keeps this property among the parameters of the SerDe.
bool IsSerdeParameter(std::string_view key);
int32_t SecondsOf(Timestamp time);

// A path becomes a "file:" URI.
std::string LocationUri(const std::string& location);

Table ToThrift(const TableRow& table);

// The partition's name, "k1=v1/k2=v2". Errors: kInvalidRequest unless it has one value for each of
// the table's partition columns.
absl::StatusOr<std::string> PartitionNameOf(const TableRow& table,
                                            const std::vector<std::string>& values);

// The inverse. Errors: those of ParsePartition.
absl::StatusOr<std::vector<std::string>> PartitionValuesOf(const std::string& partition);

// Gives `sd` the table's input and output formats and its SerDe.
void SetFormatOf(const TableRow& table, StorageDescriptor& sd);

}  // namespace skep::hive
