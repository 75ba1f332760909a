#include "storage/table/catalog/external_directories.h"

#include "storage/base/status_macros.h"
#include "storage/fs/permissions.h"
#include "storage/model/place.h"

namespace skep::table {

std::string_view ObstacleToRemoving(const TableRow& table,
                                    const StoredPartition& partition,
                                    const DirectoryUsers& users) {
  const std::string directory =
      PartitionDirectory(table.location, partition.name, partition.storage);
  if (!partition.name.empty() && HasPathPrefix(table.location, directory))
    return "it holds the whole table";
  if (users.has_location(directory)) return "another table or partition uses it";
  if (partition.storage.location.empty() || !HasPathPrefix(directory, table.location)) return "";
  // A location below the table may be in or around the usual place of another partition.
  const std::string name = directory.substr(table.location.size() + 1);
  size_t end = 0;
  for (size_t i = 0; i < table.schema.partition_columns.size() && end != name.npos; ++i)
    end = name.find('/', end + 1);
  return users.has_partition(name.substr(0, end)) ? "another partition uses it" : "";
}

std::vector<StoredPartition> PartitionsElsewhere(const TableRow& table,
                                                 std::vector<StoredPartition> partitions) {
  std::erase_if(partitions, [&](const StoredPartition& one) {
    return one.storage.location.empty() || HasPathPrefix(one.storage.location, table.location);
  });
  return partitions;
}

absl::Status RenameDurably(fs::FileSystem& fs, const std::string& from, const std::string& to) {
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(fs::ParentPath(to)));
  SKEP_RETURN_IF_ERROR(fs::RenameKeepingAccess(fs, from, to));
  SKEP_RETURN_IF_ERROR(fs.SyncDirectory(fs::ParentPath(to)));
  return fs.SyncDirectory(fs::ParentPath(from));
}

void RemoveEmptyParents(fs::FileSystem& fs, const TableRow& table, const std::string& directory) {
  std::string parent = fs::ParentPath(directory);
  while (parent != table.location && HasPathPrefix(parent, table.location) &&
         fs.RemoveEmptyDirectory(parent).ok())
    parent = fs::ParentPath(parent);
}

}  // namespace skep::table
