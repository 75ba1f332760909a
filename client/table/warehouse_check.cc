#include "client/table/warehouse_check.h"

#include <algorithm>

#include <fmt/format.h>

#include "client/session/readable_tables.h"
#include "client/session/session_impl.h"
#include "proto/wire/root_wire.h"
#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/fs/root_markers.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

struct DirectoryOwner {
  TableName table;
  std::string location;
  bool is_dropped = false;
};

absl::StatusOr<std::vector<DirectoryOwner>> ListOwners(Session& session,
                                                       const std::string& database) {
  v1::ListTablesRequest request;
  request.set_database(database);
  request.set_with_dropped(true);
  SKEP_ASSIGN_OR_RETURN(const auto listed, session.impl().List(request));
  std::vector<DirectoryOwner> owners;
  const auto add = [&](const v1::Table& table, bool is_dropped) {
    owners.push_back(
        {{table.name().database(), table.name().table()}, table.location(), is_dropped});
  };
  for (const v1::Table& table : listed.dropped()) add(table, true);
  for (const v1::Table& table : listed.tables()) {
    if (table.kind() != v1::TABLE_KIND_EXTERNAL) add(table, false);
  }
  return owners;
}

}  // namespace

absl::Status CheckWarehouse(Session& session,
                            fs::FileSystem& fs,
                            const std::vector<std::string>& paths) {
  if (paths.empty()) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const auto status, session.impl().Call(v1::GetStatusRequest()));
  for (const v1::GetStatusResponse::Root& root : status.roots()) {
    const RootMarker marker = wire::FromProto(root.marker());
    const auto is_inside = [&](const std::string& path) { return fs::IsInside(marker.root, path); };
    if (std::ranges::none_of(paths, is_inside)) continue;
    if (marker.id.empty() && !root.problem().empty())
      return MakeError(ErrorReason::kStorageUnreadable,
                       "on the server, " + root.problem(),
                       MetadataOf(fs::UnrecognizedRoot(marker.root, "")));
    SKEP_RETURN_IF_ERROR(fs::CheckRootMarker(fs, marker));
  }
  return absl::OkStatus();
}

absl::Status CheckWarehouse(Session& session,
                            fs::FileSystem& fs,
                            const TableInfo& table,
                            std::vector<std::string> directories) {
  const RootMarker& marker = table.root_marker;
  SKEP_RETURN_IF_ERROR(fs::CheckRootMarker(fs, marker));
  directories.push_back(table.location);
  if (!marker.id.empty()) {
    std::erase_if(directories,
                  [&](const std::string& path) { return fs::IsInside(marker.root, path); });
  }
  return CheckWarehouse(session, fs, directories);
}

absl::Status CheckRootsOfPartitions(TransactionCore& core,
                                    fs::FileSystem& fs,
                                    const std::vector<StoredPartition>& partitions) {
  const auto has_location = [](const StoredPartition& one) {
    return !one.storage.location.empty();
  };
  if (std::ranges::none_of(partitions, has_location)) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const std::vector<RootMarker> markers, core.ListRootMarkers());
  for (const RootMarker& marker : markers) {
    const auto is_inside = [&](const StoredPartition& one) {
      return has_location(one) && fs::IsInside(marker.root, one.storage.location);
    };
    if (std::ranges::any_of(partitions, is_inside))
      SKEP_RETURN_IF_ERROR(fs::CheckRootMarker(fs, marker));
  }
  return absl::OkStatus();
}

absl::Status CheckOutsideTables(Session& session,
                                fs::FileSystem& fs,
                                const std::string& directory,
                                const std::string& advice) {
  const auto refuse = [&](const std::string& where) {
    return MakeError(ErrorReason::kLocationNotAllowed,
                     fmt::format("{} is in {}; {}", Printable(directory), where, advice),
                     {{"path", directory}});
  };
  const std::string place = fs::ResolvedPlace(fs, directory);
  if (place.find(fmt::format("/{}/", acid::kTrashDir)) != std::string::npos)
    return refuse("the trash, which expires");
  const auto list = [&](const std::string& database) { return ListOwners(session, database); };
  SKEP_ASSIGN_OR_RETURN(const std::vector<DirectoryOwner> owners, ListReadable(session, list));
  for (const auto& [table, location, is_dropped] : owners) {
    const std::string top = fs::ResolvedPlace(fs, location);
    if (!DirectoryHolds(top, place)) continue;
    const std::string where = "the directory of " + table.ToString();
    if (is_dropped)
      return refuse(where + ", which was dropped and will be removed with all that it holds");
    // Readers skip what has a hidden name.
    if (std::ranges::none_of(SplitText(std::string_view(place).substr(top.size()), '/'),
                             acid::IsHiddenName))
      return refuse(where + ", whose readers would take the files for its own");
  }
  return absl::OkStatus();
}

}  // namespace skep::client
