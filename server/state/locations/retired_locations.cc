#include "server/state/locations/retired_locations.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "storage/model/hive/storage_properties.h"
#include "storage/model/numbered_location.h"
#include "storage/model/places.h"

namespace skep::state {
namespace {

// Registering the same files again needs all that may still be on disk.
constexpr size_t kMaxRememberedIds = 100'000;
// Hive's lists name each aborted id, so a new table's must stay short.
constexpr size_t kMaxInheritedIds = 500;

std::vector<int64_t> NewestIds(const IdSet& ids, size_t limit) {
  std::vector<int64_t> newest;
  for (auto it = ids.intervals().rbegin(); it != ids.intervals().rend(); ++it) {
    for (int64_t id = it->last; id >= it->first && newest.size() < limit; --id) {
      newest.push_back(id);
    }
  }
  std::ranges::reverse(newest);
  return newest;
}

}  // namespace

void RetiredLocations::Retire(const TableRow& table, const IdSet& aborted, Unit& unit) {
  const bool owned_files = !table.location.empty() && IsTrue(table.properties, kPurgeProperty);
  if (table.next_write_id == WriteId(1) && !owned_files) return;
  Save({table.location, table.next_write_id, NewestIds(aborted, kMaxRememberedIds), unit.seq()},
       unit);
  if (rows_.size() <= kMaxLocations) return;
  const auto oldest =
      std::min_element(rows_.upper_bound(""), rows_.end(), [](const auto& a, const auto& b) {
        return a.second.retired_seq < b.second.retired_seq;
      });
  Save({"", oldest->second.next_write_id, {}, unit.seq()}, unit);
  unit.Add(EraseRetiredLocation{oldest->first});
  rows_.erase(oldest);
}

std::vector<const RetiredLocationRow*> RetiredLocations::Overlapping(
    const std::string& location) const {
  std::vector<const RetiredLocationRow*> found;
  const std::string below = location + "/";
  for (size_t end = 0; end < below.size(); ++end) {
    if (end > 0 && below[end] != '/') continue;
    if (const auto row = rows_.find(below.substr(0, end)); row != rows_.end())
      found.push_back(&row->second);
  }
  for (auto it = rows_.lower_bound(below); it != rows_.end() && it->first.starts_with(below); ++it)
    found.push_back(&it->second);
  return found;
}

WriteId RetiredLocations::FirstWriteIdAt(const std::string& location) const {
  WriteId first(1);
  for (const RetiredLocationRow* row : Overlapping(location))
    first = std::max(first, row->next_write_id);
  return first;
}

IdSet RetiredLocations::AbortedAt(const std::vector<std::string>& places) const {
  const RetiredLocationRow* newest = nullptr;
  for (const auto& [location, row] : rows_) {
    if (std::ranges::count(places, CanonicalUri(location)) == 0) continue;
    if (newest == nullptr || row.retired_seq > newest->retired_seq) newest = &row;
  }
  return newest == nullptr ? IdSet() : IdSet::Of(newest->aborted_write_ids);
}

std::vector<std::string> RetiredLocations::Namesakes(const std::string& location) const {
  const std::string usual = UsualLocation(location);
  std::vector<std::string> found;
  for (auto it = rows_.lower_bound(usual); it != rows_.end() && it->first.starts_with(usual);
       ++it) {
    if (UsualLocation(it->first) == usual) found.push_back(it->first);
  }
  return found;
}

IdSet RetiredLocations::Inherit(TableRow& table, Unit& unit) {
  const WriteId own_next = table.next_write_id;
  IdSet aborted;
  for (const RetiredLocationRow* row : Overlapping(table.location)) {
    table.next_write_id = std::max(table.next_write_id, row->next_write_id);
    for (const int64_t id : NewestIds(IdSet::Of(row->aborted_write_ids), kMaxInheritedIds)) {
      if (id >= own_next.value()) aborted.Add(id);
    }
  }
  if (own_next == WriteId(1)) table.first_write_id = table.next_write_id;
  if (rows_.erase(table.location) > 0) unit.Add(EraseRetiredLocation{table.location});
  return aborted;
}

void RetiredLocations::Save(RetiredLocationRow row, Unit& unit) {
  RetiredLocationRow& known = rows_[row.location];
  row.next_write_id = std::max(row.next_write_id, known.next_write_id);
  known = row;
  unit.Add(Put<RetiredLocationRow>{std::move(row)});
}

}  // namespace skep::state
