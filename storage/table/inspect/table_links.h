#pragma once

// Write ids and the record of files count for one partition of one table. So where a symbolic link
// gives two of them the same directory, cleaning one would remove the files of the other.

#include <functional>
#include <map>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/fs/file_system.h"
#include "storage/model/names.h"

namespace skep::table {

// Resolves the links in as much of `path` as exists, and keeps the rest as it is.
absl::StatusOr<std::string> ResolveLinks(fs::FileSystem& fs, const std::string& path);

// Whether `path` goes through a link below its ancestor `top`.
bool HasLinkBelow(fs::FileSystem& fs, const std::string& top, const std::string& path);

using TableLocations = std::map<TableName, std::string>;

// Where the local transactional tables really are.
class TableLinks {
 public:
  TableLinks(fs::FileSystem& fs, const TableLocations& locations);

  // Refuses a partition, or with the empty name a table, that a link of its own puts in or around
  // another table or partition. Errors: kLocationNotAllowed.
  absl::Status Check(const TableName& table,
                     const std::string& location,
                     const std::string& partition) const;

 private:
  struct Table {
    TableName name;
    std::string location;
  };

  fs::FileSystem& fs_;
  std::multimap<std::string, Table> tables_;  // by resolved location
};

// TableLinks::Check for each partition. Calls `list` only if it meets a link.
absl::Status CheckPartitionLinks(fs::FileSystem& fs,
                                 const TableName& table,
                                 const std::string& location,
                                 const std::vector<std::string>& partitions,
                                 const std::function<absl::StatusOr<TableLocations>()>& list);

}  // namespace skep::table
