#include "client/table/partition_links.h"

#include "storage/table/inspect/table_links.h"

namespace skep::client {

absl::Status CheckPartitionLinks(TransactionCore& core,
                                 fs::FileSystem& fs,
                                 const TableInfo& table,
                                 const std::vector<std::string>& partitions) {
  return table::CheckPartitionLinks(
      fs, table.name, table.location, partitions, [&] { return core.ListTableLocations(); });
}

}  // namespace skep::client
