#include "server/monitor/delta_census.h"

#include <algorithm>
#include <optional>

#include "server/duties/blocking_call.h"
#include "server/state/catalog/catalog.h"
#include "storage/acid/names.h"

namespace skep::monitor {

void DeltaCensus::Pass() {
  ++pass_;
  const auto changes =
      duties::BlockingRead(port_, [since = seen_](const state::State& state, auto now) {
        return std::pair(state.catalog().ChangedSince(since), state.Summary(now).seq);
      });
  if (!changes.ok()) return;
  for (const auto& [table, partition] : changes->first) {
    if (!Count({table, partition})) return;
  }
  seen_ = changes->second;
  std::vector<Key> keys;
  for (bool settled = false; !settled;) {
    keys = LeadingKeys();
    settled = true;
    for (const Key& key : keys) {
      if (entries_.at(key).pass == pass_) continue;
      settled = false;
      if (!Count(key)) return;
    }
  }
  const std::lock_guard lock(mutex_);
  leaders_.clear();
  for (const Key& key : keys) leaders_.push_back(entries_.at(key).found);
}

bool DeltaCensus::Count(const Key& key) {
  if (cancelled_) return false;
  const auto table = duties::BlockingRead(
      port_, [id = key.first](const state::State& state, state::Now) -> std::optional<TableRow> {
        absl::StatusOr<state::TableView> view = state.catalog().View(id);
        if (!view.ok()) return std::nullopt;
        return std::move(view->table);
      });
  if (!table.ok()) return false;
  entries_.erase(key);
  const std::optional<TableRow>& row = *table;
  if (!row) return true;
  const int64_t deltas = std::ranges::count_if(
      fs_.List(PartitionDirectory(row->location, key.second)).value_or(std::vector<fs::DirEntry>()),
      [](const fs::DirEntry& entry) {
        return acid::DirKindOf(entry.name).value_or(acid::DirKind::kBase) != acid::DirKind::kBase;
      });
  if (deltas > 0) entries_[key] = {{row->name, key.second, deltas}, pass_};
  return true;
}

std::vector<DeltaCensus::Key> DeltaCensus::LeadingKeys() const {
  std::vector<std::pair<int64_t, const Key*>> ranked;
  ranked.reserve(entries_.size());
  for (const auto& [key, entry] : entries_) ranked.emplace_back(entry.found.deltas, &key);
  std::ranges::stable_sort(ranked, std::greater(), [](const auto& one) { return one.first; });
  std::vector<Key> keys;
  for (size_t i = 0; i < std::min(ranked.size(), kLeaders); ++i) keys.push_back(*ranked[i].second);
  return keys;
}

std::vector<PartitionDeltas> DeltaCensus::Leaders() const {
  const std::lock_guard lock(mutex_);
  return leaders_;
}

}  // namespace skep::monitor
