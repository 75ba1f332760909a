// Which directories of dropped tables and partitions may be deleted.

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "server/state/impl.h"
#include "storage/base/text.h"
#include "storage/model/known_properties.h"

namespace skep::state {
namespace {

constexpr char kTrashAttachment[] = "skep.trash";  // on a dropped table

std::set<std::string> PartitionsBeingWritten(const State::Impl& s, TableId table) {
  std::set<std::string> partitions;
  for (const WriteIdRow& open : s.write_ids.OpenOf(table)) {
    for (const ComponentRow& component : s.txns.Find(open.txn)->components.Rows(open.txn)) {
      if (component.table != table) continue;
      partitions.insert(s.registry.DirectoryOf(table, component.partition));
    }
  }
  return partitions;
}

bool IsBeingCompacted(const State::Impl& s, TableId table, const std::string& partition) {
  return !std::ranges::all_of(s.queue.OfObject(table, partition),
                              [](const CompactionRow& row) { return IsTerminal(row.state); });
}

}  // namespace

void State::Impl::SchedulePurge(TableId id, bool trash, Unit& unit) {
  if (trash) attachments.Apply(id, {{"", kTrashAttachment, "true"}}, unit);
  registry.SchedulePurge(id, unit);
}

std::vector<PurgeTarget> State::PurgeTargets() const {
  const Impl& s = *impl_;
  const CommitSeq oldest = s.live.OldestOr(s.published);
  std::vector<PurgeTarget> targets;
  for (const auto& [id, row] : s.registry.dropped()) {
    if (!row.purge || row.dropped_seq > oldest || !s.CheckRootOf(row.location).ok()) continue;
    targets.push_back({id, row.name, row.location, "", row.dropped_seq});
    if (s.attachments.Find(id, "", kTrashAttachment).empty()) continue;
    const int64_t high = s.registry.RowOfDropped(id)->next_write_id.value() - 1;
    targets.back().trashed = {.table = row.name, .ids = {high, {}, s.write_ids.AbortedOf(id)}};
  }
  for (const auto& [name, id] : s.registry.names()) {
    const Registry::PartitionMap& dropped = s.registry.DroppedPartitions(id);
    if (dropped.empty() || s.suspended.contains(id)) continue;
    const TableRow& table = *s.registry.Find(id);
    if (ForbidsCleanup(table.properties) || !s.CheckRootOf(table.location).ok()) continue;
    const std::set<std::string> written = PartitionsBeingWritten(s, id);
    for (const auto& [partition, seq] : dropped) {
      if (seq > oldest || written.contains(partition) || IsBeingCompacted(s, id, partition))
        continue;
      targets.push_back({id, name, table.location, partition, seq});
    }
  }
  return targets;
}

int64_t State::PendingPurges() const {
  const Registry& registry = impl_->registry;
  int64_t count = std::ranges::count_if(registry.dropped(),
                                        [](const auto& entry) { return entry.second.purge; });
  for (const auto& [name, id] : registry.names())
    count += std::ssize(registry.DroppedPartitions(id));
  return count;
}

void State::FinishPurge(const PurgeTarget& target, Unit& unit) {
  Registry& registry = impl_->registry;
  if (target.partition.empty()) {
    if (registry.Dropped(target.table) != nullptr) registry.FinishPurge(target.table, unit);
    return;
  }
  if (registry.Find(target.table) == nullptr) return;
  const Registry::PartitionMap& dropped = registry.DroppedPartitions(target.table);
  const auto found = dropped.find(target.partition);
  if (found != dropped.end() && found->second == target.dropped_seq) {
    registry.ForgetPartition(target.table, target.partition, unit);
    impl_->files.ErasePartition(target.table, target.partition, unit);
    impl_->SetDamage(target.table, target.partition, absl::OkStatus());
  }
}

}  // namespace skep::state
