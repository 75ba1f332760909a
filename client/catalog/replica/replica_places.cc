#include "client/catalog/replica/replica_places.h"

#include "client/catalog/default_place.h"
#include "client/catalog/replica/staging_area.h"
#include "client/table/warehouse_check.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"
#include "storage/model/numbered_location.h"

namespace skep::client {
namespace {

// The table's own name may be in use until the commit.
TableName StandInFor(const std::string& database) { return {database, "_new_replica"}; }

}  // namespace

ReplicaPlaces::ReplicaPlaces(Session& target,
                             fs::FileSystem& fs,
                             const SourceSnapshot& snapshot,
                             const std::vector<TableInfo>& tables)
    : target_(target), fs_(fs), snapshot_(snapshot) {
  for (const TableInfo& table : tables) used_.insert(table.location);
}

absl::StatusOr<bool> ReplicaPlaces::IsAllowed(const std::string& database,
                                              const std::string& location) {
  absl::Status status = CheckPlace(target_, StandInFor(database), location);
  if (status.ok() || ReasonOf(status) == ErrorReason::kLocationNotAllowed) return status.ok();
  return status;
}

absl::Status ReplicaPlaces::Survey(const std::string& database) {
  SKEP_ASSIGN_OR_RETURN(const std::string usual, DefaultLocationOf(target_, StandInFor(database)));
  SKEP_RETURN_IF_ERROR(CheckWarehouse(target_, fs_, {usual}));
  const std::string parent = fs::ParentPath(usual);
  SKEP_ASSIGN_OR_RETURN(const auto entries, fs::ListOrEmpty(fs_, parent));
  for (const fs::DirEntry& entry : entries) {
    const std::string location = fs::JoinPath(parent, entry.name);
    if (entry.kind != fs::EntryKind::kDirectory || used_.contains(location)) continue;
    // One that cannot be read is somebody else's.
    const auto claim = StagingArea::FindClaim(fs_, location).value_or(std::nullopt);
    if (!claim || claim->store != snapshot_.store) continue;
    SKEP_ASSIGN_OR_RETURN(const bool allowed, IsAllowed(database, location));
    if (allowed) begun_[claim->table] = location;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> ReplicaPlaces::PlaceOf(const TableRow& source) {
  constexpr int kMostNumbers = 1000;
  if (const auto begun = begun_.find(source.id); begun != begun_.end()) return begun->second;
  SKEP_ASSIGN_OR_RETURN(const std::string usual, DefaultLocationOf(target_, source.name));
  for (int number = 0; number <= kMostNumbers; ++number) {
    std::string location = NumberedLocation(usual, number);
    if (used_.contains(location)) continue;
    SKEP_ASSIGN_OR_RETURN(const auto entries, fs::ListOrEmpty(fs_, location));
    // A process that is killed before its claim leaves only the directory for it.
    const bool is_empty =
        entries.empty() || (entries.size() == 1 && entries[0].name == StagingArea::kDirectory &&
                            !StagingArea::FindClaim(fs_, location).value_or(ReplicaSource()));
    SKEP_ASSIGN_OR_RETURN(const bool allowed,
                          is_empty ? IsAllowed(source.name.database, location) : false);
    if (allowed) return location;
  }
  SKEP_RETURN_IF_ERROR(CheckPlace(target_, StandInFor(source.name.database), usual));
  return MakeError(ErrorReason::kLocationNotAllowed,
                   usual + " and its numbered alternatives are in use; remove those that are not",
                   {{"path", usual}});
}

absl::Status ReplicaPlaces::RemoveAbandoned() {
  for (const auto& [source, location] : begun_) {
    if (snapshot_.existing.contains(source)) continue;
    // The claim goes last, so that this can be repeated.
    SKEP_ASSIGN_OR_RETURN(const auto entries, fs_.List(location));
    for (const fs::DirEntry& entry : entries) {
      if (entry.name != StagingArea::kDirectory)
        SKEP_RETURN_IF_ERROR(fs_.RemoveTree(fs::JoinPath(location, entry.name)));
    }
    SKEP_RETURN_IF_ERROR(fs_.RemoveTree(location));
  }
  return absl::OkStatus();
}

}  // namespace skep::client
