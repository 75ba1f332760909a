#include "server/state/notifications/recorder.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "server/state/catalog/partition_commands.h"
#include "server/state/impl.h"

namespace skep::state {
namespace {

// A large commit comes in parts, which may divide a table.
void AddWritesOf(const CommittedEvent& commit, std::vector<Notification::Write>& writes) {
  for (const TableCommit& one : commit.tables) {
    if (writes.empty() || writes.back().table != one.table.id)
      writes.push_back({one.table.id, *one.table.name, one.write_id});
    std::vector<std::string>& partitions = writes.back().partitions;
    for (const PartitionWrite& write : one.writes) {
      if (partitions.empty() || partitions.back() != write.partition)
        partitions.push_back(write.partition);
    }
  }
}

Notification NotificationOf(const AbortedEvent& abort) {
  Notification result{.type = Notification::Type::kAbortTxn, .txns = {abort.txn}};
  for (const EventTable& table : abort.tables) result.writes.push_back({table.id, *table.name});
  return result;
}

Notification NotificationOf(const AllocatedEvent& allocated) {
  Notification result{.type = Notification::Type::kAllocateWriteIds, .name = *allocated.table.name};
  for (const auto& [txn, write_id] : allocated.ids) {
    result.txns.push_back(txn);
    result.write_ids.push_back(write_id);
  }
  return result;
}

}  // namespace

const TableRow* Recorder::FindVisible(TableId table) const {
  const TableRow* const row = s_.registry.Find(table);
  return row != nullptr && !row->uncommitted() ? row : nullptr;
}

std::string Recorder::ImageOf(const std::string& database) const {
  const std::optional<DatabaseRow> row = s_.FindDatabase(database);
  if (!row && database != "default") return "";  // engines always see that one
  return EncodeImage(
      DatabaseImage{row.value_or(DatabaseRow{.name = database}),
                    std::string(s_.attachments.Find(TableId(), database, kFieldsAttachment))});
}

std::string Recorder::ImageOf(TableId table) const {
  const TableRow* const row = FindVisible(table);
  if (row == nullptr) return "";
  return EncodeImage(
      TableImage{*row, std::string(s_.attachments.Find(table, "", kFieldsAttachment))});
}

PartitionImage Recorder::ImageOf(TableId table, const std::string& partition) const {
  if (partition.empty()) return {};
  return {partition,
          s_.registry.StorageOf(table, partition),
          std::string(s_.attachments.Find(table, partition, kFieldsAttachment))};
}

Recorder::WatchedTable& Recorder::WatchTable(TableId table) {
  const auto [entry, is_new] = tables_.try_emplace(table);
  if (const TableRow* const row = is_new ? FindVisible(table) : nullptr)
    entry->second = {row->name, ImageOf(table)};
  return entry->second;
}

void Recorder::Watch(TableId table, const std::string& scope) {
  if (!s_.notifications.enabled()) return;
  if (table.is_none()) {
    if (!databases_.contains(scope)) databases_[scope] = ImageOf(scope);
    return;
  }
  WatchedTable& watched = WatchTable(table);
  const TableRow* const row = FindVisible(table);
  if (scope.empty() || watched.image.empty() || row == nullptr) return;
  const auto [entry, is_new] = watched.partitions.try_emplace(scope);
  if (!is_new) return;
  // A directory counts as added when the catalog first hears of it.
  if (s_.registry.HasLivePartition(table, scope) ||
      (FindsPartitionsOnDisk(*row) &&
       !s_.attachments.Find(table, scope, kFieldsAttachment).empty()))
    entry->second = ImageOf(table, scope);
}

void Recorder::AddFileChanges(TableId table, const std::vector<FileChange>& changes) {
  if (!s_.notifications.enabled()) return;
  for (const FileChange& change : changes) {
    if (change.type >= Type::kInsert) {
      WatchTable(table).file_changes[change.type].push_back(change);
      continue;
    }
    Watch(table, change.partition);
    if (change.type != Type::kDropPartitions) continue;
    WatchTable(table).removed_directories.insert(change.partition);
  }
}

void Recorder::EndCommand(Timestamp now, Unit& unit) {
  if (!s_.notifications.enabled()) return;
  now_ = now;
  RecordCatalog(unit);
  RecordTransactions(unit);
  // A write batch without effects would never be sealed.
  if (unit.empty()) s_.notifications.Flush(unit.effects());
}

void Recorder::RecordCatalog(Unit& unit) {
  for (const auto& [name, before] : databases_) {
    const std::string after = ImageOf(name);
    if (after == before) continue;
    if (after.empty()) {
      Append({.type = Type::kDropDatabase, .name = {name}, .image = before}, unit);
    } else {
      const Type type = before.empty() ? Type::kCreateDatabase : Type::kAlterDatabase;
      Append({.type = type, .name = {name}, .image = after, .former_image = before}, unit);
    }
  }
  // Drops come first, because another table may have taken the name.
  for (const auto& [id, before] : tables_) {
    if (!before.image.empty() && FindVisible(id) == nullptr)
      Append({.type = Type::kDropTable, .name = before.name, .image = before.image}, unit);
  }
  for (auto& [id, before] : tables_) {
    if (const TableRow* const table = FindVisible(id)) RecordTable(*table, before, unit);
  }
  databases_.clear();
  tables_.clear();
}

void Recorder::RecordTable(const TableRow& table, WatchedTable& before, Unit& unit) {
  const std::string image = ImageOf(table.id);
  if (image != before.image) {
    const Type type = before.image.empty() ? Type::kCreateTable : Type::kAlterTable;
    Append({.type = type, .name = table.name, .image = image, .former_image = before.image}, unit);
  }
  if (before.image.empty()) {
    for (const auto& [name, created] : s_.registry.Partitions(table.id))
      before.partitions.try_emplace(name);
  }
  std::map<Type, std::vector<Notification::Partition>> changed;
  const bool on_disk = FindsPartitionsOnDisk(table);
  for (auto& [name, former] : before.partitions) {
    PartitionImage now = ImageOf(table.id, name);
    const bool exists = on_disk ? !before.removed_directories.contains(name)
                                : s_.registry.HasLivePartition(table.id, name);
    if (!exists) {
      if (former || on_disk) changed[Type::kDropPartitions].push_back({{name}});
    } else if (!former) {
      changed[Type::kAddPartitions].push_back({std::move(now)});
    } else if (*former != now) {
      changed[Type::kAlterPartition].push_back({std::move(now), *std::move(former)});
    }
  }
  for (auto& [type, changes] : before.file_changes) {
    for (FileChange& change : changes)
      changed[type].push_back({ImageOf(table.id, change.partition),
                               {},
                               std::move(change.files),
                               std::move(change.parameters)});
  }
  for (auto& [type, partitions] : changed) {
    RecordPartitions(
        table, {.type = type, .name = table.name, .image = image}, std::move(partitions), unit);
  }
}

void Recorder::RecordPartitions(const TableRow& table,
                                const Notification& common,
                                std::vector<Notification::Partition> partitions,
                                Unit& unit) {
  // Hive's message repeats the columns for each partition, and should stay within a few megabytes.
  const int64_t most =
      std::clamp<int64_t>(50'000 / (std::ssize(table.schema.columns) + 1), 1, 1000);
  for (auto next = partitions.begin(); next != partitions.end();) {
    const auto end = next + std::min(most, partitions.end() - next);
    Notification part = common;
    part.partitions.assign(std::move_iterator(std::exchange(next, end)), std::move_iterator(end));
    for (const Notification::Partition& one : part.partitions) {
      for (const PartitionImage* const image : {&one.image, &one.former}) {
        const std::string key = s_.options.attachment_named_by(image->fields);
        if (!key.empty() && !part.attachments.contains(key))
          part.attachments[key] = s_.attachments.Find(table.id, "", key);
      }
    }
    Append(std::move(part), unit);
  }
}

void Recorder::RecordTransactions(Unit& unit) {
  std::vector<Notification::Write> writes;
  std::vector<const CompactionRow*> published;
  for (const Event& event : unit.events().TakeNew()) {
    if (const auto* opened = std::get_if<OpenedEvent>(&event)) {
      Append({.type = Type::kOpenTxn, .txns = {opened->first, opened->last}}, unit);
    } else if (const auto* allocated = std::get_if<AllocatedEvent>(&event)) {
      Append(NotificationOf(*allocated), unit);
    } else if (const auto* abort = std::get_if<AbortedEvent>(&event)) {
      Append(NotificationOf(*abort), unit);
    } else if (const auto* commit = std::get_if<CommittedEvent>(&event)) {
      AddWritesOf(*commit, writes);
      if (commit->more) continue;
      Append({.type = Type::kCommitTxn, .txns = {commit->txn}, .writes = std::exchange(writes, {})},
             unit);
    } else if (const auto* compaction = std::get_if<CompactionEvent>(&event)) {
      const CompactionRow& row = *compaction->row;
      if (row.state == CompactionState::kReadyForCleaning && row.published_seq == unit.seq())
        published.push_back(&row);
    }
  }
  for (const CompactionRow* const row : published) {  // as in Hive, after their commits
    Append({.type = Type::kCommitCompaction,
            .name = *s_.EventTableOf(row->table).name,
            .txns = {row->txn},
            .compaction = row->id,
            .compaction_type = row->type,
            .partitions = {{.image = {row->partition}}}},
           unit);
  }
}

void Recorder::Append(Notification notification, Unit& unit) {
  notification.time = now_;
  s_.notifications.Append(notification, unit.effects());
}

}  // namespace skep::state
