// The record of each table's files, and the partitions that were found to differ from it.

#include <set>
#include <string>
#include <vector>

#include "server/state/errors.h"
#include "server/state/impl.h"
#include "storage/model/errors.h"

namespace skep::state {

absl::StatusOr<FileRecord> State::RecordOf(TableId table, const std::string& partition) const {
  const Registry& registry = impl_->registry;
  const TableRow* row = registry.Find(table);
  if (row == nullptr) row = registry.RowOfDropped(table);
  if (row != nullptr) return impl_->files.Of(*row, partition);
  return MakeError(ErrorReason::kNoSuchTable,
                   "there is no table with id " + table.ToString() + "; it may have been dropped",
                   {{"table", table.ToString()}});
}

std::vector<std::string> State::StoredPartitions(TableId table) const {
  const TableRow* row = impl_->registry.Find(table);
  if (row == nullptr) return {};
  if (row->schema.partition_columns.empty()) return {""};
  std::vector<std::string> names;
  for (const auto& [name, seq] : impl_->registry.Partitions(table)) names.push_back(name);
  return names;
}

void State::UpdateRecord(const RecordUpdate& update, Unit& unit) {
  Impl& s = *impl_;
  if (s.registry.Find(update.table) == nullptr) return;
  if (!update.partition.empty() && !s.registry.HasPartition(update.table, update.partition)) return;
  for (const std::string& path : update.erase) {
    s.files.Erase(update.table, update.partition, path, unit);
  }
  s.files.Put(update.table, update.partition, update.put, unit);
  // Views and statistics are judged by write ids, so the change takes one.
  if (update.rows_changed) {
    s.SkipWriteIds(update.table, s.registry.Find(update.table)->next_write_id, unit);
    // Rows may be numbered differently now, so deletes that are under way must not commit.
    s.marks.Record(update.table, update.partition, WriteOp::kUpdate, unit.seq(), TxnId());
  }
  if (update.damage) s.SetDamage(update.table, update.partition, *update.damage);
}

CommitSeq State::LastRowChange(TableId table) const {
  return impl_->row_changes.Of(table).rows_changed_seq;
}

void State::BeginRecording(TableId table, Unit& unit) {
  Impl& s = *impl_;
  const TableRow* row = s.registry.Find(table);
  if (row == nullptr) return;
  if (!row->files_recorded) {
    s.files.AddUnrecorded({table, "", WriteId(0), WriteId(row->next_write_id.value() - 1)}, unit);
    s.registry.Change(table)->files_recorded = true;
  }
  s.files.BeginRecording(table);
}

void State::FinishRecording(TableId table, std::set<std::string> unseen, Unit& unit) {
  Impl& s = *impl_;
  if (s.registry.Find(table) == nullptr) return;
  std::erase_if(unseen, [&](const std::string& partition) {
    return !partition.empty() && !s.registry.HasPartition(table, partition);
  });
  s.files.FinishRecording(table, unseen, unit);
}

std::set<std::string> State::DamagedPartitions(TableId table) const {
  std::set<std::string> names;
  const auto& damaged = impl_->damaged;
  for (auto it = damaged.lower_bound({table, ""}); it != damaged.end(); ++it) {
    if (it->first.first != table) break;
    names.insert(it->first.second);
  }
  return names;
}

void State::Impl::SetDamage(TableId table, const std::string& partition, const absl::Status& why) {
  if (why.ok()) {
    damaged.erase({table, partition});
  } else {
    damaged[{table, partition}] = why;
  }
}

absl::Status State::Impl::CheckNotDamaged(TableId table) const {
  const auto first = damaged.lower_bound({table, ""});
  return first != damaged.end() && first->first.first == table ? first->second : absl::OkStatus();
}

}  // namespace skep::state
