#pragma once

#include <string>

#include <absl/status/statusor.h>

#include "client/hive/metastore_client.h"
#include "storage/model/rows.h"

namespace skep::metastore {

// A table or one of its partitions.
struct Target {
  // For a partition: the table's columns and properties with the partition's format and buckets.
  TableRow table;
  std::string partition;  // empty: the table itself
  std::string directory;  // a partition's may be anywhere
  Properties partition_properties;

  bool IsPartitionedTable() const {
    return partition.empty() && !table.schema.partition_columns.empty();
  }
  // Whether the table or the partition sets this property to true.
  bool HasFlag(std::string_view key) const;
};

// `partition` may be null. Errors: kNotSupported for what is not a transactional table;
// kInvalidRequest for a definition that cannot be used.
absl::StatusOr<Target> MakeTarget(const hive::Table& table, const hive::Partition* partition);

// Errors: those of MakeTarget and the client; kNoSuchTable also for a missing partition.
absl::StatusOr<Target> FindTarget(hive::MetastoreClient& client,
                                  const TableName& table,
                                  const std::string& partition);

// Errors: kNotSupported, with the reason for refusing the request.
absl::Status CheckCompactable(const Target& target, const hive::CompactionInfoStruct& request);

}  // namespace skep::metastore
