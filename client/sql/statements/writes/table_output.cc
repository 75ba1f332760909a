#include "client/sql/statements/writes/table_output.h"

#include <algorithm>
#include <chrono>
#include <random>
#include <utility>

#include <fmt/format.h>

#include "client/catalog/partitions.h"
#include "client/session/definitions.h"
#include "client/sql/constraint_evaluator.h"
#include "client/table/place_check.h"
#include "client/table/table_partitions.h"
#include "client/table/warehouse_check.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/fs/location.h"
#include "storage/fs/permissions.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/place.h"
#include "storage/model/properties/known_properties.h"
#include "storage/model/values/partition_value.h"
#include "storage/table/inspect/unread_files.h"
#include "storage/table/inspect/unregistered_tables.h"
#include "storage/table/partition_walk.h"
#include "storage/table/sources.h"

namespace skep::sql {
namespace {

absl::Status MayNotWrite(const client::TableInfo& table,
                         const std::string& why,
                         ErrorMetadata metadata = {}) {
  metadata.insert({{"table", table.name.ToString()}, {"operation", "write"}});
  return MakeError(ErrorReason::kOperationNotAllowed,
                   (table.name.table.empty() ? table.location : table.name.ToString()) +
                       " cannot be written: " + why,
                   std::move(metadata));
}

// The statement's snapshot may be from before its wait for the lock, and no commit checks the files
// of an external table.
absl::Status CheckLayoutIsCurrent(const Context& context, const client::TableInfo& table) {
  if (table.temporary || table.name.table.empty()) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const auto now, context.session().GetTable(table.name));
  if (const std::string why = client::DescribeUnfinished(now.properties); !why.empty())
    return MayNotWrite(table, "it " + why);
  if (Bucketing{now.bucket_columns, now.bucket_count} == table.schema.bucketing &&
      PropertyIgnoreCase(now.properties, kSortedByProperty) ==
          PropertyIgnoreCase(table.properties, kSortedByProperty))
    return absl::OkStatus();
  return MakeError(ErrorReason::kSnapshotTooOld,
                   table.name.ToString() + " has got other buckets; run the statement again",
                   {{"table", table.name.ToString()}});
}

absl::Status TellServer(const Context& context,
                        const client::TableInfo& table,
                        const std::vector<StoredPartition>& added,
                        const std::vector<Delivery>& deliveries,
                        bool replace) {
  using Kind = client::FileChange::Kind;
  std::vector<client::FileChange> changes;
  if (HasCatalogPartitions(table.properties) && !table.temporary) {
    SKEP_RETURN_IF_ERROR(client::ChangePartitions(context.session(), table.name, added));
  } else if (table.partitioned()) {
    for (const StoredPartition& one : added) changes.push_back({Kind::kAdd, one.name});
  }
  for (const auto& [directory, partition, files] : deliveries) {
    if (replace || !files.empty())
      changes.push_back({replace ? Kind::kOverwrite : Kind::kInsert, partition, files});
  }
  Announce(context, table, changes);
  return absl::OkStatus();
}

absl::Status CheckMayAddFiles(const Context& context, const client::TableInfo& table) {
  fs::FileSystem& fs = context.environment.fs;
  if (HasOwnLayout(fs, table))
    return MayNotWrite(table, "Iceberg, Delta, Hudi or Spark lays out its files; use that engine");
  SKEP_RETURN_IF_ERROR(client::AwaitUnfinishedWrites(fs, context.environment.clock, table));
  return table::UnregisteredTables(fs).CheckMayReplace(table, table.location);
}

// Returns whether the directory that is written is that of a table.
absl::StatusOr<bool> CheckDirectory(const Context& context, const client::TableInfo& table) {
  SKEP_RETURN_IF_ERROR(CheckLayoutIsCurrent(context, table));
  if (!table.name.table.empty()) {
    SKEP_RETURN_IF_ERROR(CheckMayAddFiles(context, table));
    return true;
  }
  SKEP_ASSIGN_OR_RETURN(const auto readers, CheckMayReplace(context, table, {table.location}));
  return !readers.empty();
}

}  // namespace

TableOutput::TableOutput(Context& context,
                         client::TableInfo table,
                         client::WriteKind kind,
                         std::optional<std::string> partition)
    : context_(context), table_(std::move(table)), kind_(kind), partition_(std::move(partition)) {}

TableOutput::~TableOutput() {
  statement_.reset();
  if (!staging_.empty() && !is_partly_done_)
    context_.environment.fs.RemoveTree(staging_).IgnoreError();
}

absl::StatusOr<std::unique_ptr<TableOutput>> TableOutput::Open(
    Context& context,
    const client::TableInfo& table,
    client::WriteKind kind,
    const std::optional<std::string>& partition,
    const std::vector<std::string>& read) {
  std::unique_ptr<TableOutput> output(new TableOutput(context, table, kind, partition));
  SKEP_ASSIGN_OR_RETURN(
      auto core, table.kind == TableKind::kExternal ? output->Stage(read) : context.CoreOf(table));
  SKEP_ASSIGN_OR_RETURN(output->statement_,
                        client::Statement::Open(
                            std::move(core),
                            output->staging_.empty() ? context.environment.fs : output->staging_fs_,
                            table.name,
                            kind,
                            {.memory = context.settings.memory.writer_bytes()}));
  if (table.outside_roots) {
    context.environment.warn(Printable(table.name.ToString() + " is written at " + table.location +
                                       ", outside warehouse.roots; see `skepctl doctor`"));
  }
  if (partition && kind == client::WriteKind::kOverwrite)
    SKEP_RETURN_IF_ERROR(output->statement_->Truncate(*partition));
  return output;
}

absl::StatusOr<std::shared_ptr<client::TransactionCore>> TableOutput::Stage(
    const std::vector<std::string>& read) {
  fs::FileSystem& fs = context_.environment.fs;
  if (context_.transactions.in_block())
    return MayNotWrite(table_,
                       "its files could not be rolled back; write it after COMMIT",
                       {{"needs", "autocommit"}});
  SKEP_RETURN_IF_ERROR(client::CheckWarehouse(context_.session(), fs, table_));
  SKEP_ASSIGN_OR_RETURN(const bool is_of_table, CheckDirectory(context_, table_));
  if (table::HasAcidDirectory(fs, table_.location, /*first_decides=*/true).value_or(false))
    return MayNotWrite(
        table_,
        Printable(table_.location) + " has the files of a transactional table; write that table");
  SKEP_RETURN_IF_ERROR(is_of_table ? fs.CreateDirectories(table_.location)
                                   : fs::CreateOutputDirectory(fs, table_.location, {}));
  SKEP_RETURN_IF_ERROR(FindExistingPartitions());
  const auto only = partition_ ? existing_.find(*partition_) : existing_.end();
  written_as_ = only == existing_.end() ? table_ : client::AsStoredIn(table_, only->second.storage);

  std::random_device random;
  staging_ = fs::JoinPath(
      table_.location,
      fmt::format("{}{:08x}{:08x}", client::kExternalStagingPrefix, random(), random()));
  // The files get their permissions here, and keep them when they are moved in.
  SKEP_RETURN_IF_ERROR(is_of_table ? fs::LimitAccess(fs, staging_, read)
                                   : fs::CreateOutputDirectory(fs, staging_, read));
  client::TableInfo stand_in = *written_as_;
  stand_in.kind = TableKind::kInsertOnly;
  stand_in.location = fs::JoinPath(staging_, client::kNewFilesDirectory);
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(stand_in.location));
  auto local = std::make_shared<client::PrivateTables>(OpenConstraintEvaluator);
  local->Add(std::move(stand_in));
  return local;
}

absl::Status TableOutput::LimitStagedPartition(const std::string& path, fs::PathUse use) const {
  const std::string top = fs::JoinPath(staging_, client::kNewFilesDirectory) + "/";
  const std::string staged = fs::ParentPath(path);
  if (use != fs::PathUse::kChange || !staged.starts_with(top)) return absl::OkStatus();
  const auto known = existing_.find(staged.substr(top.size()));
  const StoredPartition one =
      known == existing_.end() ? StoredPartition{staged.substr(top.size())} : known->second;
  if (std::ranges::count(one.name, '/') >= std::ssize(table_.schema.partition_columns))
    return absl::OkStatus();
  return fs::LimitAccess(context_.environment.fs,
                         staged,
                         {PartitionDirectory(table_.location, one.name, one.storage)});
}

absl::StatusOr<Delivery> TableOutput::DeliveryOf(const std::string& staged,
                                                 std::vector<StoredPartition>* added) const {
  const auto known = existing_.find(staged);
  const StoredPartition partition =
      known == existing_.end() ? StoredPartition{staged} : known->second;
  Delivery delivery{PartitionDirectory(table_.location, partition.name, partition.storage),
                    partition.name};
  if (known == existing_.end()) added->push_back(partition);
  const std::string from =
      PartitionDirectory(fs::JoinPath(staging_, client::kNewFilesDirectory), staged);
  if (absl::IsNotFound(context_.environment.fs.Stat(from).status())) return delivery;
  SKEP_ASSIGN_OR_RETURN(const auto files, table::ListVisibleFiles(context_.environment.fs, from));
  for (const std::string& file : files) {
    const std::string path = fs::JoinPath(from, file);
    SKEP_ASSIGN_OR_RETURN(const auto info, context_.environment.fs.Stat(path));
    if (info.size > 0) delivery.files.push_back(path);  // an empty base has an empty file
  }
  const client::TableInfo as = client::AsStoredIn(table_, partition.storage);
  if (!delivery.files.empty() && written_as_ &&
      (as.format != written_as_->format || as.properties != written_as_->properties))
    return MayNotWrite(
        table_, Printable(staged) + " has a format of its own; name it in the PARTITION clause");
  return delivery;
}

absl::Status TableOutput::CheckHasNoFiles(const std::string& partition) const {
  const std::string directory = PartitionDirectory(table_.location, partition);
  const absl::StatusOr<fs::FileInfo> info = context_.environment.fs.Stat(directory);
  if (absl::IsNotFound(info.status()) || (info.ok() && info->kind != fs::EntryKind::kDirectory))
    return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const auto files,
                        table::ListVisibleFiles(context_.environment.fs, directory));
  if (files.empty()) return absl::OkStatus();
  // Another insert adds the partition just after it has moved its files in.
  SKEP_ASSIGN_OR_RETURN(const auto core, context_.CoreOf(table_));
  for (int attempt = 0; attempt < 10; ++attempt) {
    SKEP_ASSIGN_OR_RETURN(const auto listed, core->ListCommittedPartitions(table_.name));
    if (std::ranges::count(listed, partition) > 0) return absl::OkStatus();
    context_.environment.clock.SleepFor(std::chrono::milliseconds(200));
  }
  return MayNotWrite(
      table_,
      Printable("the new partition would also get the rows of the files in " + directory) +
          "; keep them with ALTER TABLE ADD PARTITION, or use INSERT OVERWRITE");
}

absl::Status TableOutput::FindExistingPartitions() {
  SKEP_ASSIGN_OR_RETURN(auto partitions, context_.MatchStoredPartitions(table_, {}));
  for (StoredPartition& one : partitions)
    existing_.emplace(NormalizePartitionName(one.name, table_.schema.partition_columns), one);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Delivery>> TableOutput::PlanDeliveries(
    std::vector<StoredPartition>* added) const {
  SKEP_ASSIGN_OR_RETURN(
      std::vector<std::string> staged,
      table::ListPartitionDirectories(context_.environment.fs,
                                      fs::JoinPath(staging_, client::kNewFilesDirectory),
                                      table_.schema.partition_columns));
  if (partition_ && staged.empty()) staged = {*partition_};
  std::vector<Delivery> deliveries;
  std::vector<std::string> directories;
  for (const std::string& partition : staged) {
    SKEP_ASSIGN_OR_RETURN(deliveries.emplace_back(), DeliveryOf(partition, added));
    directories.push_back(deliveries.back().directory);
    const bool may_replace_others = kind_ == client::WriteKind::kOverwrite &&
                                    existing_.contains(partition) &&
                                    !existing_.at(partition).storage.location.empty();
    for (const auto& [name, other] : existing_) {
      if (name == partition || (other.storage.location.empty() && !may_replace_others)) continue;
      const std::string place = PartitionDirectory(table_.location, other.name, other.storage);
      if (!HasPathPrefix(place, directories.back())) continue;
      return MayNotWrite(
          table_,
          Printable(directories.back() + " holds the files of " + other.name) +
              (existing_.contains(partition)
                   ? "; give one of the two partitions another directory with SET LOCATION"
                   : "; move them, or add the partition with a LOCATION"));
    }
  }
  SKEP_RETURN_IF_ERROR(
      client::CheckWarehouse(context_.session(), context_.environment.fs, table_, directories));
  // The server has judged the table's locations, but not where links in them lead today.
  fs::FileSystem& fs = context_.environment.fs;
  std::erase_if(directories, [&](const std::string& one) {
    return fs::IsUri(one) || fs::Locate(fs, one) == one;
  });
  SKEP_RETURN_IF_ERROR(client::CheckPlaces(
      context_.session(), fs, directories, {PlaceUse::kExternalTable, {}, "remove the link"}));
  return deliveries;
}

absl::Status TableOutput::Publish() {
  std::vector<StoredPartition> added;
  SKEP_ASSIGN_OR_RETURN(std::vector<Delivery> deliveries, PlanDeliveries(&added));
  if (kind_ == client::WriteKind::kOverwrite) {
    const auto directories = Transformed(deliveries, &Delivery::directory);
    SKEP_ASSIGN_OR_RETURN(const auto readers, CheckMayReplace(context_, table_, directories));
    for (const std::string& other : readers)
      context_.environment.warn("the rows of " + other + " change too: it has the same files");
  } else if (HasCatalogPartitions(table_.properties)) {
    for (const StoredPartition& one : added) SKEP_RETURN_IF_ERROR(CheckHasNoFiles(one.name));
  }
  context_.wrote_external = true;
  absl::Status status = RemoveOldFiles(deliveries);
  if (status.ok()) {
    status = Deliver(deliveries, added);
  } else {
    RestoreOldFiles().IgnoreError();  // if it fails, the write stays partly done
  }
  if (status.ok() || !is_partly_done_) return status;
  return Annotate(
      status,
      "the write is partly done, and the other old and new files are in " + staging_ +
          (table_.name.table.empty() ? "" : "; run MSCK REPAIR TABLE after this error"));
}

absl::Status TableOutput::Mark(const char* marker) {
  // A directory without a table cannot be repaired, but only written again.
  if (!table_.name.table.empty()) {
    SKEP_RETURN_IF_ERROR(
        fs::WriteSmallFile(context_.environment.fs, fs::JoinPath(staging_, marker), ""));
  }
  is_partly_done_ = true;
  return absl::OkStatus();
}

absl::Status TableOutput::Unmark() {
  if (!is_partly_done_) return absl::OkStatus();
  fs::FileSystem& fs = context_.environment.fs;
  // The first one alone would have a finished write undone.
  for (const char* marker : {client::kRemovingMarker, client::kAddingMarker}) {
    SKEP_RETURN_IF_ERROR(fs.RemoveFile(fs::JoinPath(staging_, marker)));
    SKEP_RETURN_IF_ERROR(fs.SyncDirectory(staging_));
  }
  is_partly_done_ = false;
  return absl::OkStatus();
}

absl::Status TableOutput::RemoveOldFiles(const std::vector<Delivery>& deliveries) {
  if (kind_ != client::WriteKind::kOverwrite) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(Mark(client::kRemovingMarker));
  for (const Delivery& one : deliveries) {
    const std::string aside =
        PartitionDirectory(fs::JoinPath(staging_, client::kOldFilesDirectory), one.partition);
    SKEP_RETURN_IF_ERROR(MoveOut(context_, one.directory, aside, table_.name.table.empty()));
  }
  return absl::OkStatus();
}

absl::Status TableOutput::RestoreOldFiles() {
  fs::FileSystem& fs = context_.environment.fs;
  const std::string old = fs::JoinPath(staging_, client::kOldFilesDirectory);
  if (absl::IsNotFound(fs.Stat(old).status())) return Unmark();
  const std::vector<Column>& keys = table_.schema.partition_columns;
  SKEP_ASSIGN_OR_RETURN(const auto names,
                        table::ListPartitionDirectories(fs, old, keys, /*skip_others=*/true));
  for (const std::string& name : names) {
    const auto known = existing_.find(NormalizePartitionName(name, keys));
    const auto storage = known == existing_.end() ? PartitionStorage() : known->second.storage;
    SKEP_RETURN_IF_ERROR(MoveBack(
        fs, PartitionDirectory(old, name), PartitionDirectory(table_.location, name, storage)));
  }
  return Unmark();
}

absl::Status TableOutput::Deliver(std::vector<Delivery>& deliveries,
                                  const std::vector<StoredPartition>& added) {
  fs::FileSystem& fs = context_.environment.fs;
  const bool replace = kind_ == client::WriteKind::kOverwrite;
  size_t files = 0;
  for (const Delivery& one : deliveries) files += one.files.size();
  // One file arrives whole or not at all.
  if (replace || files > 1) SKEP_RETURN_IF_ERROR(Mark(client::kAddingMarker));
  const auto has_moved = [this](const Delivery& one) {
    return !one.files.empty() && !HasPathPrefix(one.files.front(), staging_);
  };
  for (Delivery& one : deliveries) {
    absl::Status moved = MoveIn(fs, one);
    if (moved.ok()) continue;
    const bool is_refused = ReasonOf(moved) == ErrorReason::kStorageUnwritable;
    if (is_refused && !replace && std::ranges::none_of(deliveries, has_moved))
      Unmark().IgnoreError();  // nothing has changed
    return moved;
  }
  SKEP_RETURN_IF_ERROR(TellServer(context_, table_, added, deliveries, replace));
  return Unmark();
}

absl::Status TableOutput::Recover(Context& context,
                                  const client::TableInfo& table,
                                  const client::UnfinishedWrite& write) {
  fs::FileSystem& fs = context.environment.fs;
  TableOutput output(context, table, client::WriteKind::kInsert, std::nullopt);
  output.staging_ = write.staging;
  output.is_partly_done_ = true;
  SKEP_RETURN_IF_ERROR(output.FindExistingPartitions());
  std::vector<StoredPartition> added;
  SKEP_ASSIGN_OR_RETURN(std::vector<Delivery> deliveries, output.PlanDeliveries(&added));
  if (!write.is_adding) return output.RestoreOldFiles();
  for (Delivery& one : deliveries) {
    SKEP_RETURN_IF_ERROR(CheckNotHalfMoved(fs, one));
    SKEP_RETURN_IF_ERROR(MoveIn(fs, one));
  }
  const bool replaced = fs.Stat(fs::JoinPath(write.staging, client::kRemovingMarker)).ok();
  SKEP_RETURN_IF_ERROR(TellServer(context, table, added, deliveries, replaced));
  return output.Unmark();
}

absl::Status TableOutput::CreateEmptyPartition() {
  SKEP_ASSIGN_OR_RETURN(const auto core, context_.CoreOf(table_));
  SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> all, core->ListPartitions(table_.name));
  const auto is_it = [&](const std::string& name) {
    return NormalizePartitionName(name, table_.schema.partition_columns) == *partition_;
  };
  if (std::ranges::any_of(all, is_it)) return absl::OkStatus();
  return client::CreatePartitions(*core, context_.environment.fs, table_, {*partition_});
}

absl::StatusOr<client::WriteResult> TableOutput::Finish(
    const std::function<absl::Status()>& before_move) {
  SKEP_ASSIGN_OR_RETURN(client::WriteResult result, statement_->Finish());
  if (table_.kind == TableKind::kExternal) {
    if (before_move) SKEP_RETURN_IF_ERROR(before_move());
    SKEP_RETURN_IF_ERROR(Publish());
  } else if (partition_ && table_.partitioned() && result.partitions.empty()) {
    SKEP_RETURN_IF_ERROR(CreateEmptyPartition());
  }
  return result;
}

}  // namespace skep::sql
