#include "client/table/partition_links.h"

#include <optional>

#include "storage/base/status_macros.h"
#include "storage/fs/location.h"
#include "storage/table/inspect/table_links.h"

namespace skep::client {

absl::Status CheckPartitionLinks(TransactionCore& core,
                                 fs::FileSystem& fs,
                                 const TableInfo& table,
                                 const std::vector<std::string>& partitions) {
  if (fs::IsUri(table.location)) return absl::OkStatus();
  std::optional<table::TableLinks> links;
  for (const std::string& partition : partitions) {
    const std::string top = partition.empty() ? fs::ParentPath(table.location) : table.location;
    if (!table::HasLinkBelow(fs, top, PartitionDirectory(table.location, partition))) continue;
    if (!links) {
      SKEP_ASSIGN_OR_RETURN(const auto locations, core.ListTableLocations());
      links.emplace(fs, locations);
    }
    SKEP_RETURN_IF_ERROR(links->Check(table.name, table.location, partition));
  }
  return absl::OkStatus();
}

}  // namespace skep::client
