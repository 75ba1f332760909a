#include "client/metastore/hive_snapshot.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "client/metastore/all_write_ids.h"
#include "client/metastore/fence.h"
#include "client/metastore/table_import.h"
#include "proto/hive/cloudera.h"
#include "proto/hive/partition_codec.h"
#include "proto/wire/table_wire.h"
#include "storage/acid/obsolete.h"
#include "storage/base/crc32c.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/remedy.h"
#include "storage/table/record/recorded_files.h"
#include "storage/table/sources.h"

namespace skep::client {
namespace {

absl::Status ChangedDuringRound(const TableName& table, const char* how) {
  return MakeError(ErrorReason::kSnapshotTooOld,
                   fmt::format("Hive has {} {} during the round; try again", how, table.ToString()),
                   {{"table", table.ToString()}});
}

absl::Status WasPromoted(const std::string& sign, TableKind kind) {
  return absl::FailedPreconditionError(
      sign + ". If Skep's store is from before the promotion, drop the followed table, and use " +
      (IsTransactional(kind) ? "`skepctl register table`" : "CREATE EXTERNAL TABLE"));
}

bool HasOutput(const hive::CompactionEntry& entry) {
  return entry.state == hive::kStateReady || entry.state == hive::kStateSucceeded;
}

struct SelectedFiles {
  HiveFiles files;
  bool has_fresh_output = false;  // of Hive 3's compactor, beside its inputs
};

bool HasFreshOutput(const acid::Listing& listing) {
  std::multimap<int64_t, const acid::AcidDir*> by_last_write;
  for (const acid::AcidDir& dir : listing.dirs) by_last_write.emplace(dir.name.max_write_id, &dir);
  return std::ranges::any_of(listing.dirs, [&](const acid::AcidDir& dir) {
    const bool is_base = dir.name.kind == acid::DirKind::kBase;
    return (is_base ? dir.IsCompactedBase() : !dir.name.statement) &&
           dir.name.visibility.is_none() &&
           std::any_of(
               is_base ? by_last_write.begin() : by_last_write.lower_bound(dir.name.min_write_id),
               by_last_write.lower_bound(dir.name.max_write_id),
               [&](const auto& other) { return acid::Covers(dir.name, other.second->name); });
  });
}

absl::StatusOr<SelectedFiles> SelectFiles(fs::FileSystem& fs,
                                          const std::string& directory,
                                          const HiveTable& table,
                                          const TxnSnapshot& txns) {
  const absl::StatusOr<acid::Listing> listing = table::ListDirectory(fs, directory);
  // As in Hive, a partition without a directory has no rows.
  if (absl::IsNotFound(listing.status()) && absl::IsNotFound(fs.Stat(directory).status()))
    return SelectedFiles();
  SKEP_RETURN_IF_ERROR(listing.status());
  for (const acid::AcidDir& dir : listing->dirs) {
    if (table.fence.empty() || dir.name.max_write_id <= table.write_ids.ids.high) continue;
    return WasPromoted(Printable(fs::JoinPath(directory, dir.name.name)) +
                           " was written after Hive's table was fenced",
                       table.catalog.row.kind);
  }
  SKEP_ASSIGN_OR_RETURN(const acid::Selection selection,
                        acid::SelectDirectories(*listing, table.write_ids, {txns}));
  HiveFiles files;
  SKEP_ASSIGN_OR_RETURN(
      files.sizes,
      table::ListDataFiles(fs, directory, selection, table.catalog.row.kind, &files.times));
  return SelectedFiles{std::move(files), HasFreshOutput(*listing)};
}

}  // namespace

absl::StatusOr<FileSizes> SelectedSizes(fs::FileSystem& fs,
                                        const std::string& directory,
                                        const HiveTable& table,
                                        const TxnSnapshot& txns) {
  SKEP_ASSIGN_OR_RETURN(SelectedFiles selected, SelectFiles(fs, directory, table, txns));
  return std::move(selected.files.sizes);
}

absl::StatusOr<bool> IsHive3(hive::MetastoreClient& metastore) {
  SKEP_ASSIGN_OR_RETURN(const std::string version, metastore.Version());
  return version.starts_with("3.") && !hive::IsCdp(version);
}

TableName TableOf(const hive::CompactionEntry& entry) {
  return {AsciiLower(entry.dbname), AsciiLower(entry.tablename)};
}

bool IsUnfinished(const hive::CompactionEntry& entry) {
  return entry.state == hive::kStateInitiated || entry.state == hive::kStateWorking ||
         entry.state == hive::kStateReady;
}

std::string HiveTable::FindLateWrite() const {
  const ValidIds& ids = write_ids.ids;
  const int64_t first = fenced_write_id.value_or(ids.high) + 1;
  if (first > ids.high) return "";
  IdSet late;
  late.AddRange(first, ids.high);
  const std::string start =
      fmt::format("Hive has given out write ids from {} on since the promotion", first);
  if (const IdSet open = IdSet::Of(ids.open).Intersect(late); !open.empty()) {
    return fmt::format(
        "{}, and write {} is still open; stop that client, or abort its transaction in Hive, and "
        "then run this again",
        start,
        FormatRanges(open));
  }
  const IdSet aborted = ids.aborted.Intersect(late);
  const IdSet committed = late.Without(aborted);
  return fmt::format("{}; stop that client, and take over what it has committed with `{}{}{}`",
                     start,
                     RepairCommand(name_in_skep),
                     committed.empty() ? "" : " --committed " + FormatRanges(committed),
                     aborted.empty() ? "" : " --aborted " + FormatRanges(aborted));
}

bool HiveSnapshot::IsUnfollowable(const absl::Status& error) {
  switch (ReasonOf(error)) {
    case ErrorReason::kNotSupported:
    case ErrorReason::kInvalidRequest:
    case ErrorReason::kLocationNotAllowed:
    case ErrorReason::kOperationNotAllowed:
    case ErrorReason::kMalformedDirectory:
    case ErrorReason::kLegacyLayout:
      return true;
    default:
      return false;
  }
}

absl::StatusOr<HiveTable> HiveSnapshot::ReadTable(const hive::Table& source) {
  HiveTable table{.identity = fmt::format("{}/{}", source.id, source.createTime),
                  .fence = OwnerOfFence(source),
                  .fenced_write_id = WriteIdOfFence(source),
                  .fenced_table = TableOfFence(source),
                  .is_sealed = IsSealed(source)};
  SKEP_ASSIGN_OR_RETURN(table.catalog, DefinitionToImport(source));
  TableRow& row = table.catalog.row;
  table.name_in_skep = row.name;
  if (IsTransactional(row.kind)) {
    SKEP_ASSIGN_OR_RETURN(row.location, fs::NormalizeLocation(row.location));
  }
  // The server would refuse the whole round.
  v1::Table sent;
  wire::ToProto(row, &sent);
  SKEP_RETURN_IF_ERROR(wire::FromProto(sent).status());
  if (!row.schema.partition_columns.empty()) {
    SKEP_ASSIGN_OR_RETURN(table.partition_names, metastore_.ListPartitionNames(row.name));
    std::ranges::sort(table.partition_names);
  }
  // Hive 3 truncates a table without a write id, but changes its parameters.
  table.digest = table.catalog.attachment().value + JoinText(table.partition_names, "\n");
  for (const auto& [key, value] : source.parameters)
    table.digest += fmt::format("{}={}\n", key, value);
  for (const Column& column : AllColumns(row.schema))
    table.digest += column.name + " " + column.type.ToString() + " " + column.comment + "\n";
  return table;
}

absl::Status HiveSnapshot::ReadWriteIds() {
  SKEP_ASSIGN_OR_RETURN(txns_, metastore_.GetTxns());
  std::vector<TableName> names;
  for (const auto& [name, table] : tables_) {
    if (IsTransactional(table.catalog.row.kind)) names.push_back(name);
  }
  SKEP_ASSIGN_OR_RETURN(auto lists, metastore_.GetWriteIds(names, txns_));
  for (WriteIdSnapshot& list : lists) {
    HiveTable& table = tables_.at(list.table);
    if (!list.ids.IsValid(list.ids.high)) {
      SKEP_RETURN_IF_ERROR(poll_());
      SKEP_ASSIGN_OR_RETURN(list, GetAllWriteIds(metastore_, table.catalog.row.name, txns_));
    }
    table.write_ids = std::move(list);
    table.digest += FormatWriteIdList(table.write_ids);
  }
  return absl::OkStatus();
}

absl::Status HiveSnapshot::ReadDatabase(const std::string& database, const TableChoice& choice) {
  SKEP_ASSIGN_OR_RETURN(std::vector<TableName> names, metastore_.ListTables(database));
  std::erase_if(names, [&](const TableName& name) { return !choice.Contains(name); });
  SKEP_ASSIGN_OR_RETURN(const std::vector<hive::Table> sources, metastore_.GetTables(names));
  if (sources.size() != names.size())
    return ChangedDuringRound({database, "*"}, "dropped or renamed one of");
  for (const hive::Table& source : sources) {
    SKEP_RETURN_IF_ERROR(poll_());
    const TableName name{database, AsciiLower(source.tableName)};
    absl::StatusOr<HiveTable> table = ReadTable(source);
    if (table.ok()) {
      tables_.emplace(name, *std::move(table));
    } else if (IsUnfollowable(table.status())) {
      skipped_.emplace(name, MessageOf(table.status()));
    } else if (ReasonOf(metastore_.GetTable(name).status()) == ErrorReason::kNoSuchTable) {
      return ChangedDuringRound(name, "dropped or renamed");
    } else {
      return table.status();
    }
  }
  return absl::OkStatus();
}

absl::Status HiveSnapshot::Take(const TableChoice& choice) {
  for (const std::string& database : choice.Databases())
    SKEP_RETURN_IF_ERROR(ReadDatabase(database, choice));
  SKEP_ASSIGN_OR_RETURN(const auto compactions, metastore_.AllCompactions());
  SKEP_RETURN_IF_ERROR(ReadWriteIds());
  for (const hive::CompactionEntry& entry : compactions) {
    const auto table = tables_.find(TableOf(entry));
    if (table != tables_.end() && IsUnfinished(entry) &&
        IsTransactional(table->second.catalog.row.kind))
      unfinished_.push_back(entry);
    // Hive 4 marks a compaction as finished before it commits the transaction.
    if (table == tables_.end() || !HasOutput(entry) ||
        (entry.txnId > 0 && (entry.txnId > txns_.ids->high || txns_.ids->IsOpen(entry.txnId))))
      continue;
    compactions_.insert(entry.id);
    // Without the transaction, only its cleaning shows for certain that it has committed.
    table->second.digest += fmt::format(" {}{}", entry.id, entry.txnId > 0 ? "" : entry.state);
  }
  for (auto& [name, table] : tables_) table.digest = fmt::format("{:08x}", Crc32c(table.digest));
  return absl::OkStatus();
}

std::map<std::string, int64_t> HiveSnapshot::WriteIdsToHold() const {
  std::map<std::string, int64_t> lowest;
  for (const auto& [name, table] : tables_) {
    if (IsTransactional(table.catalog.row.kind) && !table.is_sealed) lowest[name.ToString()] = 1;
  }
  // One write id stands for all partitions, so those that are still to come have the last word.
  for (const bool is_seen : {true, false}) {
    for (const hive::CompactionEntry& entry : unfinished_) {
      if (compactions_.contains(entry.id) != is_seen) continue;
      const ValidIds& ids = tables_.at(TableOf(entry)).write_ids.ids;
      const int64_t highest =
          entry.hightestTxnId > 0 ? entry.hightestTxnId : std::min(ids.high, ids.MinOpen() - 1);
      int64_t& held = lowest[TableOf(entry).ToString()];
      held = is_seen ? std::max(held, highest + 1) : std::min(held, std::max<int64_t>(highest, 1));
    }
  }
  return lowest;
}

absl::StatusOr<HivePartitions> HiveSnapshot::ReadPartitions(const HiveTable& table) {
  const TableRow& row = table.catalog.row;
  if (table.is_sealed) {
    return WasPromoted(fmt::format("Hive no longer has the {} of {}",
                                   IsTransactional(row.kind) ? "write ids" : "directories",
                                   row.name.ToString()),
                       row.kind);
  }
  HivePartitions all;
  if (row.schema.partition_columns.empty()) {
    if (IsTransactional(row.kind)) all.storage[""];
    return all;
  }
  hive::PartitionCodec codec(table.catalog, [](const std::string&) { return std::string(); });
  const auto add = [&](const hive::Partition& source) -> absl::Status {
    Attachments fields;
    SKEP_ASSIGN_OR_RETURN(StoredPartition partition, codec.ToCatalog(source, fields));
    std::string& location = partition.storage.location;
    if (!location.empty()) {
      SKEP_ASSIGN_OR_RETURN(location, fs::NormalizeExternalLocation(location));
    }
    if (Place(location) == PartitionDirectory(row.location, partition.name)) location.clear();
    all.digest += Crc32c(partition.name + location + fields.back().value);
    all.storage.emplace(std::move(partition.name), std::move(partition.storage));
    return poll_();
  };
  absl::Status read = metastore_.ForEachPartition(row.name, add);
  if (read.ok()) return all;
  SKEP_RETURN_IF_ERROR(CheckUnaltered(table));  // a rename moves the partitions
  return read;
}

absl::StatusOr<std::map<std::string, HiveFiles>> HiveSnapshot::ListDirectories(
    fs::FileSystem& fs, const HiveTable& table, const std::vector<std::string>& names) {
  const TableRow& row = table.catalog.row;
  // An unmounted warehouse must not look empty. On an object store an empty table has no directory,
  // and elsewhere one that was never written may have lost it.
  if (const absl::Status found = fs.Stat(row.location).status();
      !found.ok() && !(absl::IsNotFound(found) && (!fs.RenamesAtomically(row.location) ||
                                                   (table.write_ids.ids.high == 0 &&
                                                    fs.Stat(fs::ParentPath(row.location)).ok())))) {
    SKEP_RETURN_IF_ERROR(CheckUnaltered(table));  // a rename moves the directory
    return MakeError(ErrorReason::kStorageUnreadable,
                     fmt::format("{} cannot be read ({}); mount Hive's warehouse on this host",
                                 row.name.ToString(),
                                 MessageOf(found)),
                     {{"path", row.location}});
  }
  constexpr size_t kBatch = 100;
  std::map<std::string, HiveFiles> all;
  for (size_t first = 0; first < names.size(); first += kBatch) {
    SKEP_RETURN_IF_ERROR(poll_());
    std::vector<SelectedFiles> files(std::min(kBatch, names.size() - first));
    SKEP_RETURN_IF_ERROR(
        ParallelFor(fs::RequestLimit(row.location), files.size(), [&](size_t i) -> absl::Status {
          const std::string directory = PartitionDirectory(row.location, names[first + i]);
          SKEP_ASSIGN_OR_RETURN(files[i], SelectFiles(fs, directory, table, txns_));
          return absl::OkStatus();
        }));
    for (size_t i = 0; i < files.size(); ++i) {
      all[names[first + i]] = std::move(files[i].files);
      if (files[i].has_fresh_output) fresh_outputs_.emplace(row.name, names[first + i]);
    }
  }
  return all;
}

absl::Status HiveSnapshot::CheckUnaltered(const HiveTable& table) {
  const TableRow& row = table.catalog.row;
  const absl::StatusOr<hive::Table> source = metastore_.GetTable(row.name);
  const absl::StatusOr<HiveTable> now = source.ok() ? ReadTable(*source) : source.status();
  if (!now.ok() && ReasonOf(now.status()) != ErrorReason::kNoSuchTable) return now.status();
  if (!now.ok() || now->identity != table.identity || now->catalog.row.location != row.location ||
      now->catalog.row.schema != row.schema ||
      !std::ranges::includes(now->partition_names, table.partition_names))
    return ChangedDuringRound(row.name, "altered");
  return absl::OkStatus();
}

absl::StatusOr<std::map<std::string, HiveFiles>> HiveSnapshot::ListFiles(
    fs::FileSystem& fs, const HiveTable& table, const HivePartitions& partitions) {
  auto files = ListDirectories(
      fs, table, Transformed(partitions.storage, [](const auto& one) { return one.first; }));
  SKEP_RETURN_IF_ERROR(CheckUnaltered(table));
  // The cleaner may remove a directory while it is listed.
  if (absl::IsNotFound(files.status()))
    return ChangedDuringRound(table.catalog.row.name, "removed files of");
  return files;
}

absl::Status HiveSnapshot::CheckNotBeingTruncated(const TableName& table) {
  SKEP_ASSIGN_OR_RETURN(const auto locks, metastore_.LocksIn(table.database));
  for (const hive::ShowLocksResponseElement& lock : locks) {
    if (lock.tablename == table.table && lock.type == hive::LockType::EXCLUSIVE &&
        lock.state == hive::LockState::ACQUIRED)
      return ChangedDuringRound(table, "truncated");
  }
  return absl::OkStatus();
}

absl::Status HiveSnapshot::CheckNotCleaned(const std::set<TableName>& tables) {
  if (tables.empty()) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const auto compactions, metastore_.AllCompactions());
  for (const hive::CompactionEntry& entry : compactions) {
    if (HasOutput(entry) && !compactions_.contains(entry.id) && tables.contains(TableOf(entry)))
      return ChangedDuringRound(TableOf(entry), "compacted");
    // Hive 3 renames a delta and its delete delta into place one after the other.
    if (entry.state == hive::kStateWorking &&
        fresh_outputs_.contains({TableOf(entry), entry.partitionname}))
      return ChangedDuringRound(TableOf(entry), "been compacting");
  }
  return absl::OkStatus();
}

}  // namespace skep::client
