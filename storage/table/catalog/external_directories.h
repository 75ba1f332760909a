#pragma once

// Removing and moving the directories of external tables, for SQL and for Hive's protocol.

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>

#include "storage/fs/file_system.h"
#include "storage/model/rows.h"

namespace skep::table {

// What the catalog has apart from the table or partition in question.
struct DirectoryUsers {
  // Whether another table, or a partition with a location of its own, lies in or around this.
  std::function<bool(const std::string& directory)> has_location;
  // Whether the table has a partition without such a location that has this name or lies below it.
  std::function<bool(const std::string& name)> has_partition;
};

// Why the directory of a partition, or with the empty name of the table, may not be removed,
// emptied or moved. Empty if it may. Pure.
std::string_view ObstacleToRemoving(const TableRow& table,
                                    const StoredPartition& partition,
                                    const DirectoryUsers& users);

// The partitions whose files do not go with the table's directory. Pure.
std::vector<StoredPartition> PartitionsElsewhere(const TableRow& table,
                                                 std::vector<StoredPartition> partitions);

// Creates the parent of `to`, which must not exist itself, and syncs both parents.
absl::Status RenameDurably(fs::FileSystem& fs, const std::string& from, const std::string& to);

// Those between `directory` and the table. MSCK REPAIR fails on one that has no partition below it.
void RemoveEmptyParents(fs::FileSystem& fs, const TableRow& table, const std::string& directory);

}  // namespace skep::table
