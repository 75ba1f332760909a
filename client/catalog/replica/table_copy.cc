#include "client/catalog/replica/table_copy.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <utility>

#include "client/session/session_impl.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/catalog_wire.h"
#include "proto/wire/file_wire.h"
#include "proto/wire/snapshot_wire.h"
#include "proto/wire/table_wire.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/fs/permissions.h"
#include "storage/table/placeholder_base.h"

namespace skep::client {
namespace {

// One empty name for a table without partitions.
absl::StatusOr<std::vector<std::string>> PartitionsToCopy(Transaction& txn,
                                                          const TableInfo& table) {
  if (!table.partitioned()) return std::vector<std::string>(1);
  return txn.core()->ListPartitions(table.name);
}

// What Hive's clients keep of a table, such as its SerDe.
absl::StatusOr<std::map<std::string, std::string>> ReadHiveAttachments(Session& session,
                                                                       const TableName& name) {
  v1::GetAttachmentsRequest request;
  wire::ToProto(name, request.mutable_owner());
  request.set_prefix("hive.");
  SKEP_ASSIGN_OR_RETURN(const auto response, session.impl().Call(std::move(request)));
  std::map<std::string, std::string> attachments;
  for (const v1::Attachment& one : response.attachments()) {
    if (!one.key().starts_with(kColumnStatisticsAttachment)) attachments[one.key()] = one.value();
  }
  return attachments;
}

}  // namespace

TableCopy::TableCopy(const Context& context,
                     const TableInfo& source,
                     std::optional<Replica> replica,
                     std::string location)
    : context_(context),
      source_(source),
      replica_(std::move(replica)),
      location_(std::move(location)),
      staging_(context.fs, location_, context.poll),
      report_{source.name} {}

ReplicaSource TableCopy::replica_source() const {
  return {context_.snapshot.store, source_.id, context_.snapshot.txn->id()};
}

absl::Status TableCopy::PlanPartitions() {
  const SourceSnapshot& snapshot = context_.snapshot;
  const PartitionPlanner planner(context_.fs,
                                 {source_,
                                  snapshot.write_ids.at(source_.id),
                                  snapshot.txns,
                                  replica_ ? replica_->write_ids : WriteIdSnapshot(),
                                  context_.txn.id()});
  SKEP_ASSIGN_OR_RETURN(std::vector<std::string> names, PartitionsToCopy(*snapshot.txn, source_));
  SKEP_ASSIGN_OR_RETURN(const auto wanted,
                        ReadFileRecords(*snapshot.txn->core(), source_.id, names));
  std::vector<std::string> known;
  std::vector<FileRecord> present(names.size());
  if (replica_) {
    SKEP_ASSIGN_OR_RETURN(known, PartitionsToCopy(context_.txn, replica_->table));
    std::vector<std::string> dropped;
    std::ranges::set_difference(known, names, std::back_inserter(dropped));
    names.insert(names.end(), dropped.begin(), dropped.end());
    SKEP_ASSIGN_OR_RETURN(present,
                          ReadFileRecords(*context_.txn.core(), replica_->table.id, names));
  }
  plans_.resize(names.size());
  SKEP_RETURN_IF_ERROR(ParallelFor(kManySyncs, names.size(), [&](size_t i) -> absl::Status {
    SKEP_RETURN_IF_ERROR(context_.poll());
    SKEP_ASSIGN_OR_RETURN(
        plans_[i],
        i < wanted.size() ? planner.Plan(wanted[i], present[i]) : planner.PlanDrop(present[i]));
    return absl::OkStatus();
  }));
  std::erase_if(plans_, [&](const PartitionPlan& plan) {
    return plan.directories.empty() && !plan.dropped &&
           std::ranges::binary_search(known, plan.partition);
  });
  return absl::OkStatus();
}

absl::Status TableCopy::Plan() {
  const SourceSnapshot& snapshot = context_.snapshot;
  if (replica_) redefines_ = snapshot.Definition(source_) != snapshot.Definition(replica_->table);
  changes_ = redefines_;
  if (IsTransactional(source_.kind)) {
    SKEP_RETURN_IF_ERROR(PlanPartitions());
    SKEP_ASSIGN_OR_RETURN(const auto claim, StagingArea::FindClaim(context_.fs, location_));
    was_interrupted_ = claim.has_value();
    const ValidIds& ids = snapshot.write_ids.at(source_.id).ids;
    changes_ = !replica_ || redefines_ || !plans_.empty() ||
               ids.high != replica_->write_ids.ids.high || ids.open != replica_->write_ids.ids.open;
  }
  using enum ReplicatedTable::Outcome;
  report_.outcome = !replica_ ? kCreated : changes_ ? kUpdated : kUnchanged;
  for (const PartitionPlan& plan : plans_) {
    for (const PlannedDirectory& dir : plan.directories) {
      report_.copied_files += std::ssize(dir.files);
      for (const auto& [path, size] : dir.files) report_.copied_bytes += size;
    }
  }
  return absl::OkStatus();
}

bool TableCopy::excludes_readers() const {
  if (!replica_) return false;
  const TableInfo& table = replica_->table;
  // Trino does not wait for the commit of an output.
  const auto has_output = [](const PartitionPlan& plan) {
    return std::ranges::any_of(plan.directories, &PlannedDirectory::is_output);
  };
  return table.name != source_.name || table.schema != source_.schema ||
         (table.trino.outputs_are_read_early() && std::ranges::any_of(plans_, has_output));
}

absl::Status TableCopy::Fill(const std::string& similar) {
  if (IsTransactional(source_.kind))
    SKEP_RETURN_IF_ERROR(fs::LimitAccess(context_.fs, location_, {source_.location}));
  if (plans_.empty() && !was_interrupted_ && (replica_ || !IsTransactional(source_.kind)))
    return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(staging_.Claim(replica_source()));
  // What was never committed would be read as soon as its write id is. Without a claim there is
  // none, except after a restore, where it is in partitions that change.
  std::vector<std::string> changing;
  for (const PartitionPlan& plan : plans_) changing.push_back(plan.partition);
  TableInfo table = replica_ ? replica_->table : source_;
  table.location = location_;
  if (replica_ || was_interrupted_) {
    SKEP_RETURN_IF_ERROR(ForEachUncommitted(*context_.txn.core(),
                                            context_.fs,
                                            table,
                                            replica_ ? &replica_->write_ids.ids : nullptr,
                                            was_interrupted_ ? nullptr : &changing,
                                            std::bind_front(&StagingArea::Withdraw, &staging_)));
  }
  SKEP_RETURN_IF_ERROR(staging_.LimitAccess(source_, plans_));
  SKEP_ASSIGN_OR_RETURN(const StagingArea::Totals copied, staging_.Fill(source_, similar, plans_));
  report_.copied_files = copied.files;
  report_.copied_bytes = copied.bytes;
  return absl::OkStatus();
}

absl::Status TableCopy::Install() {
  if (!staging_.is_claimed()) return absl::OkStatus();
  const auto is_base = [](const PlannedDirectory& dir) {
    return acid::DirKindOf(dir.name) == acid::DirKind::kBase;
  };
  for (const PartitionPlan& plan : plans_) {
    if (!replica_ || !replica_->table.trino.enabled) break;
    if (std::ranges::none_of(plan.directories, is_base)) continue;
    SKEP_RETURN_IF_ERROR(
        table::PrepareFirstBase(context_.fs, PartitionDirectory(location_, plan.partition)));
  }
  return staging_.Install(source_, plans_);
}

absl::Status TableCopy::AddAttachments(v1::ReplicaChange& change) const {
  SKEP_ASSIGN_OR_RETURN(auto wanted, ReadHiveAttachments(context_.source_session, source_.name));
  if (replica_) {
    SKEP_ASSIGN_OR_RETURN(const auto present,
                          ReadHiveAttachments(context_.target_session, replica_->table.name));
    for (const auto& [key, value] : present) {
      if (wanted[key] == value) wanted.erase(key);
    }
  }
  Attachments changes;
  for (const auto& [key, value] : wanted) changes.push_back({"", key, value});
  wire::ToProto(changes, change.mutable_attachments());
  return absl::OkStatus();
}

absl::StatusOr<v1::ReplicaChange> TableCopy::Change() const {
  v1::ReplicaChange change;
  change.set_kind(v1::ReplicaChange::KIND_UPDATE);
  if (replica_) change.set_table_id(replica_->table.id.value());
  TableRow definition = context_.snapshot.Definition(source_);
  definition.location = location_;
  definition.properties[kReplicaProperty] = replica_source().ToString();
  if (const int64_t run = context_.snapshot.run; run != 0)
    definition.properties[kReplicaRunProperty] = std::to_string(run);
  wire::ToProto(definition, change.mutable_definition());
  if (redefines_) SKEP_RETURN_IF_ERROR(AddAttachments(change));
  if (IsTransactional(source_.kind))
    wire::ToProto(context_.snapshot.write_ids.at(source_.id).ids, change.mutable_write_ids());
  for (const PartitionPlan& plan : plans_) {
    v1::ReplicaChange::Partition& partition = *change.add_partitions();
    partition.set_name(plan.partition);
    const FileRecord record = plan.Record();
    wire::ToProto(record.files, record.checksums, partition.mutable_files());
    partition.set_replaced_up_to(plan.replaced_up_to.value());
    partition.set_dropped(plan.dropped);
    if (plan.mixes_writes && replica_ && replica_->table.trino.outputs_are_read_early())
      change.set_outdates_snapshots(true);
  }
  return change;
}

void TableCopy::Release(fs::FileSystem& unfenced) const {
  if (staging_.is_claimed()) staging_.Release(unfenced);
}

}  // namespace skep::client
