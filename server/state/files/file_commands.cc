// The record of each table's files, and the partitions that were found to differ from it.

#include <set>
#include <string>
#include <vector>

#include "server/state/impl.h"
#include "storage/model/errors.h"
#include "storage/model/history/encoding.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/remedy.h"

namespace skep::state {
namespace {

// The inputs of an undone compaction keep their checksums. New ones would vouch for any damage.
FileChecksums FormerChecksums(const State::Impl& s, const RecordUpdate& update) {
  FileChecksums checksums;
  if (update.undone.empty() && !update.restores_inputs) return checksums;
  DecodeRecordedFiles(s.history.ReplacedSince(update.table, update.partition, Timestamp()),
                      [&](const std::string& path, const RecordedFile& file) {
                        const auto put = update.put.find(path);
                        const auto checksum = file.known_checksum();
                        if (checksum && put != update.put.end() && put->second == file.size &&
                            s.files.Find({update.table, update.partition, path, {}}) == nullptr)
                          checksums[path] = *checksum;
                      });
  return checksums;
}

}  // namespace

absl::StatusOr<FileRecord> Files::RecordOf(TableId table, const std::string& partition) const {
  const Registry& registry = impl_->registry;
  const TableRow* row = registry.Find(table);
  if (row == nullptr) row = registry.RowOfDropped(table);
  if (row == nullptr) {
    return MakeError(ErrorReason::kNoSuchTable,
                     "there is no table with id " + table.ToString() + "; it may have been dropped",
                     {{"table", table.ToString()}});
  }
  FileRecord record = impl_->files.Of(*row, partition);
  if (registry.Find(table) == nullptr || !Ownership(*row).may_write()) return record;
  record.next_write_id = row->next_write_id;
  record.left_out = LeftOutWriteIds(*row);
  return record;
}

const RecordedFiles& Files::FilesOf(TableId table, const std::string& partition) const {
  return impl_->files.FilesOf(table, partition);
}

std::vector<std::string> Files::StoredPartitions(TableId table) const {
  const TableRow* row = impl_->registry.Find(table);
  if (row == nullptr) return {};
  if (row->schema.partition_columns.empty()) return {""};
  std::vector<std::string> names;
  for (const auto& [name, seq] : impl_->registry.Partitions(table)) names.push_back(name);
  return names;
}

bool Files::HasStoredPartition(TableId table, const std::string& name) const {
  return impl_->registry.HasPartition(table, name);
}

void Files::UpdateRecord(const RecordUpdate& update, Now now, Unit& unit, const std::string& user) {
  Impl& s = *impl_;
  if (s.registry.Find(update.table) == nullptr) return;
  if (!update.partition.empty() && !s.registry.HasPartition(update.table, update.partition)) return;
  RecordedFiles replaced;
  for (const std::string& path : update.erase) {
    const RecordedFile* const file = s.files.Find({update.table, update.partition, path, {}});
    if (file != nullptr && !update.undone.contains(path)) replaced.emplace(path, *file);
    s.files.Erase(update.table, update.partition, path, unit);
  }
  s.history.AddReplaced(update.table, update.partition, replaced, unit.seq(), unit.effects());
  s.files.Put(update.table, update.partition, update.put, unit, FormerChecksums(s, update));
  // Views and statistics are judged by write ids, so the change takes one.
  if (update.rows_changed) {
    s.SkipWriteIds(update.table, s.registry.Find(update.table)->next_write_id, unit);
    s.RestartHistory(update.table, now, unit, user);
    // Rows may be numbered differently now, so deletes that are under way must not commit.
    s.marks.Record(update.table, update.partition, WriteOp::kUpdate, unit.seq(), TxnId());
  }
  if (update.damage) return s.SetDamage(update.table, update.partition, *update.damage);
  if (s.damaged.contains({update.table, update.partition})) {
    s.RefreshDamage(update.table, update.partition);
  }
}

std::vector<DuePartition> Files::DuePartitions(TableId table, const ScrubCutoff& cutoff) const {
  return impl_->files.DuePartitions(table, cutoff);
}

std::vector<FileRow> Files::DueFiles(TableId table,
                                     const std::string& partition,
                                     const ScrubCutoff& cutoff) const {
  return impl_->files.DueFiles(table, partition, cutoff);
}

std::vector<FileRow> Files::OutputFiles(TableId table, const std::string& partition) const {
  std::vector<FileRow> rows;
  std::string_view output;  // its entry precedes its files
  for (const auto& [path, file] : impl_->files.FilesOf(table, partition)) {
    if (path.ends_with('/')) {
      output = file.size > 0 ? std::string_view(path) : std::string_view();
    } else if (!output.empty() && path.starts_with(output)) {
      rows.push_back({table, partition, path, file});
    }
  }
  return rows;
}

bool Files::NoteFileCheck(const FileCheck& check, Now now, Unit& unit, const std::string& user) {
  Impl& s = *impl_;
  FileRow row = check.before;
  const RecordedFile* const known = s.files.Find(row);
  if (known == nullptr || s.registry.Find(row.table) == nullptr || known->size != row.file.size ||
      known->checksum != row.file.checksum) {
    return false;
  }
  if (check.skipped) {
    row.file = *known;
    row.file.checked_at = now.wall;
    s.files.Put(row, unit);
    return true;
  }
  if (!check.checksum) {
    if (row.file.damaged && !known->damaged) return false;  // found intact meanwhile
    s.SetDamagedFile(std::move(row), now, unit);
    return true;
  }
  const bool was_damaged = known->damaged;
  row.file = {row.file.size, *check.checksum, now.wall};
  s.files.Put(row, unit);
  if (was_damaged) {
    UpdateRecord({.table = row.table, .partition = row.partition, .rows_changed = check.accepted},
                 now,
                 unit,
                 user);
  }
  return true;
}

CommitSeq Files::LastRowChange(TableId table) const {
  return impl_->row_changes.Of(table).rows_changed_seq;
}

void Files::BeginRecording(TableId table, Unit& unit) {
  Impl& s = *impl_;
  const TableRow* row = s.registry.Find(table);
  if (row == nullptr) return;
  if (!row->files_recorded) {
    s.files.AddUnrecorded({table, "", WriteId(0), WriteId(row->next_write_id.value() - 1)}, unit);
    s.registry.Change(table)->files_recorded = true;
  }
  s.files.BeginRecording(table);
}

void Files::FinishRecording(TableId table, std::set<std::string> unseen, Unit& unit) {
  Impl& s = *impl_;
  if (s.registry.Find(table) == nullptr) return;
  std::erase_if(unseen, [&](const std::string& partition) {
    return !partition.empty() && !s.registry.HasPartition(table, partition);
  });
  s.files.FinishRecording(table, unseen, unit);
}

std::set<std::string> Files::DamagedPartitions(TableId table) const {
  std::set<std::string> names;
  const auto& damaged = impl_->damaged;
  for (auto it = damaged.lower_bound({table, ""}); it != damaged.end(); ++it) {
    if (it->first.first != table) break;
    names.insert(it->first.second);
  }
  return names;
}

void State::Impl::SetDamage(TableId table, const std::string& partition, const absl::Status& why) {
  const TableRow* const row = registry.Find(table);
  if (!why.ok()) {
    damaged[{table, partition}] = why;
  } else if (const std::string* path = row ? files.FindDamaged(table, partition) : nullptr) {
    damaged[{table, partition}] =
        WithRemedy(ChecksumMismatch(PartitionDirectory(row->location, partition) + "/" + *path),
                   RepairCommand(row->name, partition));
  } else {
    damaged.erase({table, partition});
  }
}

void State::Impl::RefreshDamage(TableId table, const std::string& partition) {
  const auto known = damaged.find({table, partition});
  if (known == damaged.end() || IsChecksumMismatch(known->second)) {
    SetDamage(table, partition, absl::OkStatus());
  }
}

void State::Impl::SetDamagedFile(FileRow row, Now now, Unit& unit) {
  const RecordedFile* const known = files.Find(row);
  if (known == nullptr || row.path.ends_with('/')) return;
  row.file = {known->size, known->checksum, now.wall, /*damaged=*/true};
  files.Put(row, unit);
  RefreshDamage(row.table, row.partition);
}

absl::Status State::Impl::CheckNotDamaged(TableId table) const {
  const auto first = damaged.lower_bound({table, ""});
  return first != damaged.end() && first->first.first == table ? first->second : absl::OkStatus();
}

}  // namespace skep::state
