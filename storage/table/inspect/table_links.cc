#include "storage/table/inspect/table_links.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/table.h"

namespace skep::table {
namespace {

std::string CommonAncestor(std::string path, const std::string& other) {
  while (!HasPathPrefix(other, path) && path != fs::ParentPath(path)) path = fs::ParentPath(path);
  return path;
}

absl::Status LinksTo(const TableName& table, const std::string& dir, const std::string& owner) {
  return MakeError(ErrorReason::kLocationNotAllowed,
                   fmt::format("{} links to the files of {}, so {} cannot be used; remove the link",
                               Printable(dir),
                               owner,
                               table.ToString()),
                   {{"path", dir}});
}

}  // namespace

absl::StatusOr<std::string> ResolveLinks(fs::FileSystem& fs, const std::string& path) {
  absl::StatusOr<std::string> resolved = fs.Canonical(path);
  if (!absl::IsNotFound(resolved.status()) || path == fs::ParentPath(path)) return resolved;
  resolved = ResolveLinks(fs, fs::ParentPath(path));
  return resolved.ok() ? fs::JoinPath(*resolved, fs::BaseName(path)) : resolved;
}

bool HasLinkBelow(fs::FileSystem& fs, const std::string& top, const std::string& path) {
  if (path == top) return false;
  const std::string rest = path.substr(top.ends_with('/') ? top.size() : top.size() + 1);
  return ResolveLinks(fs, path).value_or(path) !=
         fs::JoinPath(ResolveLinks(fs, top).value_or(top), rest);
}

TableLinks::TableLinks(fs::FileSystem& fs, const std::map<TableName, std::string>& locations)
    : fs_(fs) {
  for (const auto& [name, location] : locations) {
    if (!fs::IsUri(location))
      tables_.emplace(ResolveLinks(fs, location).value_or(location), Table{name, location});
  }
}

absl::Status TableLinks::Check(const TableName& table,
                               const std::string& location,
                               const std::string& partition) const {
  const std::string dir = PartitionDirectory(location, partition);
  const std::string target = ResolveLinks(fs_, dir).value_or(dir);
  std::vector<decltype(tables_)::const_iterator> overlapping;
  for (std::string up = target; up != fs::ParentPath(up); up = fs::ParentPath(up)) {
    for (auto [it, end] = tables_.equal_range(up); it != end; ++it) overlapping.push_back(it);
  }
  for (auto it = tables_.lower_bound(target + "/");
       it != tables_.end() && HasPathPrefix(it->first, target);
       ++it)
    overlapping.push_back(it);
  for (const auto& found : overlapping) {
    const auto& [home, other] = *found;
    if (other.name != table) {
      // Without a link of its own, this is the table that the other one links to.
      if (HasLinkBelow(fs_, CommonAncestor(other.location, dir), dir))
        return LinksTo(table, dir, other.name.ToString());
    } else if (target != PartitionDirectory(home, partition) && HasPathPrefix(target, home)) {
      const std::string inside = target.substr(std::min(target.size(), home.size() + 1));
      if (inside.empty() || inside.find('=') < inside.find('/'))
        return LinksTo(table, dir, Printable(ObjectName(table, inside)));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckPartitionLinks(fs::FileSystem& fs,
                                 const TableName& table,
                                 const std::string& location,
                                 const std::vector<std::string>& partitions,
                                 const std::function<absl::StatusOr<TableLocations>()>& list) {
  if (fs::IsUri(location)) return absl::OkStatus();
  std::optional<TableLinks> links;
  const std::string home = ResolveLinks(fs, location).value_or(location);
  for (const std::string& partition : partitions) {
    const std::string dir = PartitionDirectory(location, partition);
    if (partition.empty()
            ? !HasLinkBelow(fs, fs::ParentPath(location), location)
            : ResolveLinks(fs, dir).value_or(dir) == PartitionDirectory(home, partition))
      continue;
    if (!links) {
      SKEP_ASSIGN_OR_RETURN(const auto locations, list());
      links.emplace(fs, locations);
    }
    SKEP_RETURN_IF_ERROR(links->Check(table, location, partition));
  }
  return absl::OkStatus();
}

}  // namespace skep::table
