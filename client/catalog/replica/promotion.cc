#include <algorithm>
#include <utility>

#include "client/catalog/replica/replication.h"
#include "client/catalog/replica/staging_area.h"
#include "client/session/definitions.h"
#include "client/session/session_impl.h"
#include "client/table/warehouse_check.h"
#include "storage/base/status_macros.h"
#include "storage/base/transformed.h"
#include "storage/model/errors.h"
#include "storage/model/properties/ownership.h"
#include "storage/table/fenced_file_system.h"

namespace skep::client {
namespace {

absl::StatusOr<std::vector<TableInfo>> ChosenReplicas(Session& session, const TableChoice& choice) {
  SKEP_ASSIGN_OR_RETURN(std::vector<TableInfo> tables, ListReadableTablesAndViews(session));
  std::erase_if(tables, [&](const TableInfo& table) {
    return !choice.Contains(table.name) || !Ownership(table).is_replica();
  });
  const auto text = choice.FindUnmatched(Transformed(tables, &TableInfo::name));
  if (!text) return tables;
  return MakeError(ErrorReason::kNoSuchTable,
                   *text +
                       " names no replica on this server; it may be promoted already, or "
                       "else give the replica's server with --endpoint",
                   {{"table", *text}});
}

// A replica that has a replica at its own source is the copy that a failback has made.
absl::Status CheckNotFailingBack(Session& session, const TableInfo& replica) {
  const uint64_t store = SourceOfReplica(replica).value_or(ReplicaSource()).store;
  SKEP_ASSIGN_OR_RETURN(const auto sources,
                        GetAttachedValues(session, replica.name, ReplicaAttachmentKey(store)));
  if (sources.empty()) return absl::OkStatus();
  return MakeError(ErrorReason::kOperationNotAllowed,
                   "the failback of " + replica.name.ToString() + " is unfinished, so " +
                       sources[0] +
                       " may have later writes; run `skepctl failback` again, or if that server is "
                       "lost, add --abandon-failback",
                   {{"table", replica.name.ToString()}, {"operation", "promote"}});
}

// Their write ids will be given out again. They go to the trash, because after a restore they may
// be the last copy of writes that were committed.
absl::Status RemoveUncommitted(TransactionCore& txn,
                               fs::FileSystem& fs,
                               const TableInfo& replica,
                               const ValidIds& ids,
                               Timestamp now) {
  const auto remove = [&](const std::string& partition, const std::string& name) {
    return TrashAborted(fs, PartitionDirectory(replica.location, partition), name, now);
  };
  SKEP_RETURN_IF_ERROR(ForEachUncommitted(txn, fs, replica, &ids, nullptr, remove));
  return fs.RemoveTree(fs::JoinPath(replica.location, StagingArea::kDirectory));
}

absl::Status ClearUp(Session& session,
                     fs::FileSystem& fs,
                     Transaction& txn,
                     const std::vector<const TableInfo*>& tables) {
  SKEP_ASSIGN_OR_RETURN(const auto write_ids, ReadWriteIds(session, txn.id(), tables));
  table::FencedFileSystem fenced(fs, [&] { return txn.core()->CheckLease(); });
  for (const TableInfo* table : tables) {
    SKEP_RETURN_IF_ERROR(CheckWarehouse(session, fs, {table->location}));
    SKEP_RETURN_IF_ERROR(RemoveUncommitted(
        *txn.core(), fenced, *table, write_ids.at(table->id).ids, session.impl().clock().Now()));
  }
  return absl::OkStatus();
}

absl::Status CheckPromotable(Session& session,
                             const TableInfo& replica,
                             const ReplicationOptions& options) {
  if (Ownership(replica).is_followed()) {
    return MakeError(ErrorReason::kOperationNotAllowed,
                     replica.name.ToString() + " follows a table in Hive; run `skepctl promote '" +
                         replica.name.database + ".*' --metastore " +
                         replica.properties.at(kFollowedMetastoreProperty) + "`",
                     {{"table", replica.name.ToString()}, {"operation", "promote"}});
  }
  return options.is_failback ? absl::OkStatus() : CheckNotFailingBack(session, replica);
}

}  // namespace

absl::StatusOr<std::vector<TableInfo>> PromoteReplicas(Session& session,
                                                       fs::FileSystem& fs,
                                                       const ReplicationOptions& options) {
  SKEP_ASSIGN_OR_RETURN(const auto txn,
                        BeginReplication(session, options.tables, options.lock, options.on_wait));
  SKEP_ASSIGN_OR_RETURN(auto replicas, ChosenReplicas(session, options.tables));
  std::vector<TableName> names;
  std::vector<const TableInfo*> tables;
  std::vector<v1::ReplicaChange> changes;
  for (const TableInfo& replica : replicas) {
    SKEP_RETURN_IF_ERROR(CheckPromotable(session, replica, options));
    names.push_back(replica.name);
    if (IsTransactional(replica.kind)) tables.push_back(&replica);
    changes.emplace_back().set_kind(v1::ReplicaChange::KIND_PROMOTE);
    changes.back().set_table_id(replica.id.value());
  }
  ReplicaCommitter committer(session, *txn);
  SKEP_RETURN_IF_ERROR(committer.Probe());
  if (options.dry_run) return replicas;
  SKEP_RETURN_IF_ERROR(LockTables(*txn, names, LockMode::kExclWrite, options.lock));
  SKEP_RETURN_IF_ERROR(ClearUp(session, fs, *txn, tables));
  SKEP_RETURN_IF_ERROR(committer.Commit(std::move(changes)));
  return replicas;
}

}  // namespace skep::client
