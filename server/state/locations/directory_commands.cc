// Who uses a directory, and moving a table to another one.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "server/state/errors.h"
#include "server/state/impl.h"
#include "storage/base/status_macros.h"
#include "storage/model/properties/known_properties.h"

namespace skep::state {

bool Locations::AwaitsDroppedTable(const std::string& location) const {
  return std::ranges::any_of(impl_->registry.dropped(), [&](const auto& entry) {
    return impl_->registry.Overlap(location, entry.second.location);
  });
}

std::vector<DroppedTableRow> Locations::AwaitingPurge() const {
  std::vector<DroppedTableRow> rows;
  for (const auto& [id, row] : impl_->registry.dropped()) {
    if (row.purge && !row.rests_in_trash()) rows.push_back(row);
  }
  return rows;
}

int Locations::UsersOf(const std::string& directory) const {
  return impl_->registry.UsersOf(directory);
}

WriteId Locations::FirstWriteIdAt(const std::string& location) const {
  return impl_->retired.FirstWriteIdAt(location);
}

bool Locations::IsRetired(const std::string& location) const {
  return impl_->retired.Contains(location);
}

IdSet Locations::AbortedWriteIdsAt(const std::string& location) const {
  return impl_->retired.AbortedAt(impl_->registry.PlacesOf(location));
}

absl::Status Locations::BeginMove(TableId table, const std::string& target, Unit& unit) {
  Impl& s = *impl_;
  const TableRow* const found = s.registry.Find(table);
  if (found == nullptr) return absl::NotFoundError("the table was dropped");
  SKEP_RETURN_IF_ERROR(s.CheckNotSuspended(table));
  if (ForbidsCleanup(found->properties))
    return TableMayNot(found->name, "move", "it has NO_CLEANUP=true");
  if (s.registry.UsersOf(found->location, table) > 0)
    return TableMayNot(found->name, "move", "other tables or partitions use its directory");
  SKEP_RETURN_IF_ERROR(impl_->parts.catalog.CheckFree({}, target));
  TableRow row = *found;
  row.moving_to = target;
  s.registry.Relocate(std::move(row), unit);
  return absl::OkStatus();
}

void Locations::FinishMove(TableId table, bool moved, Unit& unit) {
  Impl& s = *impl_;
  const TableRow* const found = s.registry.Find(table);
  if (found == nullptr || found->moving_to.empty()) return;
  TableRow row = *found;
  if (moved) {
    s.retired.Retire(row, s.write_ids.AbortedOf(table), unit);
    // Spark spells a partition's directory with the capitals of its column.
    auto partitions = s.registry.Storage(table);
    for (auto& [name, storage] : partitions) {
      if (!IsInside(storage.location, row.location)) continue;
      storage.location.replace(0, row.location.size(), row.moving_to);
      s.registry.SetStorage(table, name, std::move(storage), unit);
    }
    row.location = row.moving_to;
  }
  row.moving_to.clear();
  s.registry.Relocate(std::move(row), unit);
}

std::vector<TableRow> Locations::MovingTables() const {
  std::vector<TableRow> moving;
  for (const auto& [name, id] : impl_->registry.names()) {
    const TableRow& row = *impl_->registry.Find(id);
    if (!row.moving_to.empty()) moving.push_back(row);
  }
  return moving;
}

}  // namespace skep::state
