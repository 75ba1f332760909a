#pragma once

// Write ids and the record of files count for one partition of one table. So where a symbolic link
// gives two of them the same directory, cleaning one would remove the files of the other.

#include <map>
#include <string>

#include <absl/status/statusor.h>

#include "storage/fs/file_system.h"
#include "storage/model/names.h"

namespace skep::table {

// Resolves the links in as much of `path` as exists, and keeps the rest as it is.
absl::StatusOr<std::string> ResolveLinks(fs::FileSystem& fs, const std::string& path);

// Whether `path` goes through a link below its ancestor `top`.
bool HasLinkBelow(fs::FileSystem& fs, const std::string& top, const std::string& path);

// Where the local transactional tables really are.
class TableLinks {
 public:
  TableLinks(fs::FileSystem& fs, const std::map<TableName, std::string>& locations);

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

}  // namespace skep::table
