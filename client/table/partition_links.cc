#include "client/table/partition_links.h"

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

// Resolves the part of `path` that exists, and omits the rest.
absl::StatusOr<std::string> ResolveExisting(fs::FileSystem& fs, std::string path) {
  for (;; path = fs::ParentPath(path)) {
    absl::StatusOr<std::string> resolved = fs.Canonical(path);
    if (!absl::IsNotFound(resolved.status()) || path.size() <= 1) return resolved;
  }
}

}  // namespace

absl::Status CheckPartitionLinks(TransactionCore& core,
                                 fs::FileSystem& fs,
                                 const TableInfo& table,
                                 const std::vector<std::string>& partitions) {
  if (!table.partitioned() || fs::IsUri(table.location)) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const std::string home, fs.Canonical(table.location));
  for (const std::string& partition : partitions) {
    const std::string dir = PartitionDirectory(table.location, partition);
    SKEP_ASSIGN_OR_RETURN(const std::string target, ResolveExisting(fs, dir));
    if (fs::IsInside(home, target)) continue;
    SKEP_ASSIGN_OR_RETURN(const auto locations, core.ListTableLocations());
    for (const auto& [owner, location] : locations) {
      if (fs::IsUri(location) || !fs::IsInside(fs.Canonical(location).value_or(location), target))
        continue;
      return MakeError(ErrorReason::kLocationNotAllowed,
                       fmt::format("{} links to the files of {}; remove the link and write again",
                                   Printable(dir),
                                   owner.ToString()),
                       {{"path", dir}, {"table", owner.ToString()}});
    }
  }
  return absl::OkStatus();
}

}  // namespace skep::client
