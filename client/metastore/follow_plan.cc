#include "client/metastore/follow_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "client/catalog/table_survey.h"
#include "client/session/partition_storage.h"
#include "client/session/session_impl.h"
#include "proto/wire/catalog_wire.h"
#include "proto/wire/file_wire.h"
#include "proto/wire/snapshot_wire.h"
#include "proto/wire/table_wire.h"
#include "skep/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/properties/ownership.h"
#include "storage/table/record/recorded_files.h"

namespace skep::client {
namespace {

using FollowOutcome = ReplicatedTable::Outcome;
using FilesByPartition = std::map<std::string, HiveFiles>;

constexpr char kPromotedReason[] = "it has been promoted";
constexpr char kPromotedAndGoneReason[] =
    "it was promoted, and then dropped or renamed; remove what is left of it with DROP VIEW in "
    "Hive";

void AddDroppedPartition(const std::string& name, v1::ReplicaChange& change) {
  v1::ReplicaChange::Partition& partition = *change.add_partitions();
  partition.set_name(name);
  partition.set_dropped(true);
}

bool LosesFile(const HiveFiles& before, const HiveFiles& now) {
  const auto is_gone = [&](const auto& file) { return !now.sizes.contains(file.first); };
  return std::ranges::any_of(before.sizes, is_gone) ||
         !std::ranges::includes(now.times, before.times);
}

class FollowPlanner {
 public:
  explicit FollowPlanner(const FollowContext& context) : context_(context) {}

  absl::StatusOr<FollowPlan> Make(const TableChoice& choice) && {
    SKEP_RETURN_IF_ERROR(FindOwnTables(choice));
    for (const auto& [name, why] : context_.hive.skipped()) Skip(name, why);
    for (const auto& [name, table] : context_.hive.tables()) {
      const absl::Status planned = PlanTable(table);
      if (planned.ok()) continue;
      if (!HiveSnapshot::IsUnfollowable(planned)) SKEP_RETURN_IF_ERROR(Suspend(name, planned));
      Skip(name, MessageOf(planned));
    }
    // Then the fault is more likely this host's than a table's.
    if (!follows_files_ && faults_.size() >= (context_.hive.tables().size() == 1 ? 1 : 2))
      return faults_.front();
    for (const auto& [name, table] : own_) {
      if (!Ownership(table).is_followed() || kept_.contains(table.id)) continue;
      plan_.changes.emplace_back().set_kind(v1::ReplicaChange::KIND_DROP);
      plan_.changes.back().set_table_id(table.id.value());
      if (std::ranges::count(plan_.report, name, &ReplicatedTable::name) == 0)
        plan_.report.push_back({name, FollowOutcome::kDropped});
    }
    std::ranges::sort(plan_.report, {}, &ReplicatedTable::name);
    SKEP_RETURN_IF_ERROR(context_.hive.CheckNotCleaned(listed_));
    return std::move(plan_);
  }

 private:
  absl::Status FindOwnTables(const TableChoice& choice) {
    SKEP_ASSIGN_OR_RETURN(own_, ListChosen(context_.session, choice));
    std::vector<const TableInfo*> replicas;
    for (const auto& [name, table] : own_) {
      if (IsTransactional(table.kind) && Ownership(table).is_followed() &&
          !table.properties.contains(kFollowErrorProperty))
        replicas.push_back(&table);
    }
    SKEP_ASSIGN_OR_RETURN(write_ids_, ReadWriteIds(context_.session, context_.txn.id(), replicas));
    return absl::OkStatus();
  }

  void Skip(const TableName& name, const std::string& why) {
    plan_.report.push_back({.name = name, .outcome = FollowOutcome::kSkipped, .reason = why});
  }

  // For a fault that may pass. The replica stays, but refuses to show its old rows. Returns `fault`
  // if it is not the table's own.
  absl::Status Suspend(const TableName& name, const absl::Status& fault) {
    if (IsWorthANewTransaction(fault) || absl::IsUnavailable(fault) || absl::IsCancelled(fault) ||
        absl::IsDeadlineExceeded(fault))
      return fault;
    faults_.push_back(fault);
    context_.listed.erase(name);
    const auto own = own_.find(name);
    if (own == own_.end()) return absl::OkStatus();
    // Hive no longer knows where the partitions of a sealed table are.
    if (context_.hive.tables().at(name).is_sealed) kept_.insert(own->second.id);
    if (!IsTransactional(own->second.kind)) return absl::OkStatus();
    TableInfo row = own->second;
    kept_.insert(row.id);
    if (!write_ids_.contains(row.id)) return absl::OkStatus();  // it is suspended already
    row.properties.erase(kReplicaProperty);
    row.properties.erase(kDigestProperty);
    row.properties[kFollowErrorProperty] = MessageOf(fault);
    v1::ReplicaChange& change = plan_.changes.emplace_back();
    change.set_kind(v1::ReplicaChange::KIND_UPDATE);
    change.set_table_id(row.id.value());
    wire::ToProto(static_cast<const TableRow&>(row), change.mutable_definition());
    wire::ToProto(write_ids_.at(row.id).ids, change.mutable_write_ids());
    return absl::OkStatus();
  }

  // Otherwise Hive has replaced, moved or restored the table, and the replica is made anew.
  bool CanGoOn(const TableInfo& replica, const HiveTable& table) const {
    const TableRow& row = table.catalog.row;
    if (PropertyIgnoreCase(replica.properties, kIdentityProperty) != table.identity ||
        replica.location != row.location || replica.kind != row.kind ||
        replica.format != row.format ||
        replica.schema.partition_columns != row.schema.partition_columns)
      return false;
    if (!write_ids_.contains(replica.id)) return true;
    const ValidIds& had = write_ids_.at(replica.id).ids;
    const ValidIds& has = table.write_ids.ids;
    return has.high >= had.high && std::ranges::all_of(has.open, [&](int64_t id) {
             return id > had.high || had.IsOpen(id);
           });
  }

  absl::StatusOr<FilesByPartition> RecordedFiles(const TableInfo& replica) const {
    std::vector<std::string> names = {""};
    if (replica.partitioned()) {
      SKEP_ASSIGN_OR_RETURN(names, context_.session.ListPartitions(replica.name));
    }
    SKEP_ASSIGN_OR_RETURN(auto records, ReadFileRecords(*context_.txn.core(), replica.id, names));
    FilesByPartition files;
    for (size_t i = 0; i < names.size(); ++i)
      files[names[i]] = {std::move(records[i].files), std::move(records[i].times)};
    return files;
  }

  // Hive 3 may forget an abort although the write has left files, and then reads them.
  void NoteRevivedWrite(const TableInfo& replica,
                        const HiveTable& table,
                        const std::string& partition,
                        const HiveFiles& files,
                        v1::ReplicaChange& change) {
    const auto had = write_ids_.find(replica.id);
    if (had == write_ids_.end() || had->second.ids.aborted.empty()) return;
    for (const auto& [path, size] : files.sizes) {
      const auto dir = acid::ParseDirName(table::DirectoryOfFile(path)).value_or(std::nullopt);
      if (!dir || !dir->statement || !had->second.ids.IsAborted(dir->max_write_id) ||
          table.write_ids.ids.IsAborted(dir->max_write_id))
        continue;
      change.set_outdates_snapshots(true);
      warnings_[replica.name] =
          "Hive has forgotten that " +
          Printable(fs::JoinPath(PartitionDirectory(replica.location, partition), dir->name)) +
          " was aborted, so Hive and Skep now read its rows; correct them in Hive";
    }
  }

  absl::Status AddFiles(const HiveTable& table,
                        const HivePartitions& partitions,
                        const TableInfo* replica,
                        v1::ReplicaChange& change) {
    SKEP_ASSIGN_OR_RETURN(const FilesByPartition found,
                          context_.hive.ListFiles(context_.fs, table, partitions));
    listed_.insert(table.catalog.row.name);
    SKEP_ASSIGN_OR_RETURN(FilesByPartition recorded,
                          replica != nullptr ? RecordedFiles(*replica) : FilesByPartition());
    bool empties = false;
    for (const auto& [name, files] : found) {
      if (replica != nullptr) NoteRevivedWrite(*replica, table, name, files, change);
      const auto known = recorded.extract(name);
      if (!known.empty() && known.mapped() == files) continue;
      empties |= !known.empty() && files.sizes.empty();
      v1::ReplicaChange::Partition& partition = *change.add_partitions();
      partition.set_name(name);
      wire::ToProto(files.sizes, {}, partition.mutable_files());
      wire::AddTimes(files.times, partition.mutable_files());
      if (!known.empty() && LosesFile(known.mapped(), files)) change.set_outdates_snapshots(true);
    }
    for (const auto& [name, files] : recorded) AddDroppedPartition(name, change);
    wire::ToProto(table.write_ids.ids, change.mutable_write_ids());
    return empties ? context_.hive.CheckNotBeingTruncated(table.catalog.row.name)
                   : absl::OkStatus();
  }

  absl::Status AddExternalPartitions(const HivePartitions& partitions,
                                     const TableInfo* replica,
                                     v1::ReplicaChange& change) const {
    std::map<std::string, PartitionStorage> had;
    if (replica != nullptr && replica->partitioned()) {
      SKEP_ASSIGN_OR_RETURN(had, ReadAllPartitions(context_.session, replica->name));
    }
    for (const auto& [name, storage] : partitions.storage) {
      const auto known = had.extract(name);
      if (!known.empty() && known.mapped() == storage) continue;
      v1::ReplicaChange::Partition& partition = *change.add_partitions();
      partition.set_name(name);
      wire::ToProto(StoredPartition{name, storage}, partition.mutable_storage());
    }
    for (const auto& [name, storage] : had) AddDroppedPartition(name, change);
    return absl::OkStatus();
  }

  absl::Status AddPartitions(const HiveTable& table,
                             const TableInfo* replica,
                             v1::ReplicaChange& change) {
    const TableRow& row = table.catalog.row;
    ListedTable& listed = context_.listed[row.name] = {table.digest};
    const absl::StatusOr<HivePartitions> partitions = context_.hive.ReadPartitions(table);
    absl::Status added = partitions.status();
    if (partitions.ok()) {
      listed.partitions = partitions->digest;
      added = IsTransactional(row.kind) ? AddFiles(table, *partitions, replica, change)
                                        : AddExternalPartitions(*partitions, replica, change);
    }
    if (!added.ok()) listed.refusal = MessageOf(added);
    return added;
  }

  // Empty if nothing speaks against a replica.
  std::string WhyNotFollowed(const HiveTable& table, const TableInfo* own) const {
    const bool has_replica = own != nullptr && Ownership(*own).is_followed();
    if (std::string late = table.FindLateWrite(); !late.empty() && !has_replica) return late;
    // Such a replica belongs to a promotion or failback that is unfinished.
    if (table.fence == context_.fence_name && !has_replica)
      return own != nullptr ? kPromotedReason : kPromotedAndGoneReason;
    if (table.fence != context_.fence_name && !table.fence.empty())
      return "it has moved to another Skep server";
    if (own != nullptr && !has_replica)
      return "Skep has a table of its own with this name; rename or drop that";
    const ListedTable& listed = context_.listed[table.catalog.row.name];
    // Only a partitioned table is too costly to try in every round.
    const bool stands =
        !has_replica && !table.partition_names.empty() && listed.digest == table.digest;
    return stands ? listed.refusal : "";
  }

  absl::Status PlanTable(const HiveTable& table) {
    const TableRow& row = table.catalog.row;
    const TableInfo* const own = own_.contains(row.name) ? &own_.at(row.name) : nullptr;
    if (const std::string why = WhyNotFollowed(table, own); !why.empty())
      return MakeError(ErrorReason::kOperationNotAllowed, why);
    const TableInfo* const replica = own != nullptr && CanGoOn(*own, table) ? own : nullptr;
    const bool looks_same =
        replica != nullptr &&
        PropertyIgnoreCase(replica->properties, kDigestProperty) == table.digest;
    v1::ReplicaChange change;
    if (!looks_same || context_.listed[row.name].digest != table.digest)
      SKEP_RETURN_IF_ERROR(AddPartitions(table, replica, change));
    if (replica != nullptr) kept_.insert(replica->id);
    follows_files_ |= IsTransactional(row.kind);
    if (looks_same && change.partitions().empty() && !change.outdates_snapshots()) {
      plan_.report.push_back({row.name, FollowOutcome::kUnchanged});
      return absl::OkStatus();
    }
    if (replica == nullptr) warnings_[row.name] = WhyRowsAreUnreadable(context_.fs, row);
    plan_.report.push_back(
        {.name = row.name,
         .outcome = replica != nullptr ? FollowOutcome::kUpdated : FollowOutcome::kCreated,
         .warning = warnings_[row.name]});
    change.set_kind(v1::ReplicaChange::KIND_UPDATE);
    if (replica != nullptr) change.set_table_id(replica->id.value());
    DescribeAsReplica(row, table, context_.address, change);
    wire::ToProto({table.catalog.attachment()}, change.mutable_attachments());
    plan_.changes.push_back(std::move(change));
    return absl::OkStatus();
  }

  const FollowContext& context_;
  FollowPlan plan_;
  std::map<TableName, TableInfo> own_;            // Skep's tables of the chosen names
  std::map<TableId, WriteIdSnapshot> write_ids_;  // of the transactional replicas that can be read
  std::set<TableId> kept_;
  std::set<TableName> listed_;
  std::map<TableName, std::string> warnings_;
  bool follows_files_ = false;  // of any transactional table
  std::vector<absl::Status> faults_;
};

}  // namespace

absl::StatusOr<FollowPlan> PlanToFollow(const FollowContext& context, const TableChoice& choice) {
  return FollowPlanner(context).Make(choice);
}

bool IsLeftBehind(const ReplicatedTable& table) {
  return table.outcome == FollowOutcome::kSkipped && table.reason != kPromotedReason &&
         table.reason != kPromotedAndGoneReason;
}

absl::StatusOr<std::map<TableName, TableInfo>> ListChosen(Session& session,
                                                          const TableChoice& choice) {
  std::map<TableName, TableInfo> chosen;
  for (const std::string& database : choice.Databases()) {
    SKEP_ASSIGN_OR_RETURN(auto tables, ListTablesAndViews(session, database));
    for (TableInfo& table : tables) {
      if (choice.Contains(table.name)) chosen.emplace(table.name, std::move(table));
    }
  }
  return chosen;
}

absl::StatusOr<std::map<std::string, PartitionStorage>> ReadAllPartitions(Session& session,
                                                                          const TableName& table) {
  std::map<std::string, PartitionStorage> all;
  SKEP_ASSIGN_OR_RETURN(const auto names, session.ListPartitions(table));
  SKEP_ASSIGN_OR_RETURN(const auto stored, FetchPartitionStorage(session.impl(), table));
  for (const std::string& name : names) all[name];
  for (const auto& [name, storage] : stored) all[name] = storage;
  return all;
}

void DescribeAsReplica(TableRow row,
                       const HiveTable& table,
                       const std::string& address,
                       v1::ReplicaChange& change) {
  row.properties.erase(kReplicaProperty);
  row.properties[kFollowedMetastoreProperty] = address;
  row.properties[kIdentityProperty] = table.identity;
  row.properties[kDigestProperty] = table.digest;
  wire::ToProto(row, change.mutable_definition());
}

}  // namespace skep::client
