#include "client/catalog/replica/replica_catalog.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <span>
#include <utility>

#include "client/catalog/replica/staging_area.h"
#include "client/session/definitions.h"
#include "client/session/readable_tables.h"
#include "client/session/session_impl.h"
#include "client/session/table_wire.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/snapshot_wire.h"
#include "storage/base/status_macros.h"
#include "storage/model/attachment_keys.h"
#include "storage/model/errors.h"
#include "storage/model/properties/replica_source.h"
#include "storage/table/partition_walk.h"
#include "storage/trash/trash.h"

namespace skep::client {

bool TableChoice::Contains(const TableName& name) const {
  return std::ranges::any_of(names, [&](const TableName& one) {
    return one.database == name.database && (one.table.empty() || one.table == name.table);
  });
}

std::set<std::string> TableChoice::Databases() const {
  std::set<std::string> databases;
  for (const TableName& name : names) databases.insert(name.database);
  return databases;
}

std::optional<std::string> TableChoice::FindUnmatched(const std::vector<TableName>& tables) const {
  for (const TableName& name : names) {
    const TableChoice one{{name}};
    if (std::ranges::none_of(tables, [&](const TableName& table) { return one.Contains(table); }))
      return name.table.empty() ? name.database + ".*" : name.ToString();
  }
  return std::nullopt;
}

absl::StatusOr<std::vector<TableInfo>> ListTablesAndViews(Session& session,
                                                          const std::string& database) {
  v1::ListTablesRequest request;
  request.set_database(database);
  request.set_page_size(wire::kMaxPageSize);
  request.set_with_views(true);
  SKEP_ASSIGN_OR_RETURN(const auto listed, session.impl().List(std::move(request)));
  std::vector<TableInfo> tables;
  for (const v1::Table& table : listed.tables()) {
    SKEP_ASSIGN_OR_RETURN(tables.emplace_back(), TableInfoFromProto(table));
  }
  return tables;
}

absl::StatusOr<std::vector<TableInfo>> ListReadableTablesAndViews(Session& session) {
  return ListReadable(session,
                      [&](const std::string& name) { return ListTablesAndViews(session, name); });
}

absl::StatusOr<std::optional<Promotion>> ReadPromotion(Session& session, const TableName& table) {
  SKEP_ASSIGN_OR_RETURN(const auto noted, GetAttachedValues(session, table, kPromotionAttachment));
  return Promotion::Parse(noted.empty() ? "" : noted[0]);
}

absl::StatusOr<bool> HasFormerSource(Session& session, const TableName& table) {
  SKEP_ASSIGN_OR_RETURN(const std::optional<Promotion> promotion, ReadPromotion(session, table));
  if (!promotion) return false;
  const std::string key = ReplicaAttachmentKey(promotion->source.store);
  SKEP_ASSIGN_OR_RETURN(const auto replicas, GetAttachedValues(session, table, key));
  return replicas.empty();
}

absl::StatusOr<std::unique_ptr<Transaction>> BeginReplication(
    Session& session,
    const TableChoice& choice,
    const LockOptions& lock,
    const std::function<void(const std::string&)>& on_wait) {
  // Short, because the lock of a process that is killed holds up the next one for this long.
  constexpr std::chrono::milliseconds kLongestLease(15'000);
  constexpr size_t kLongestName = 128;
  SKEP_ASSIGN_OR_RETURN(const auto status, session.impl().Call(v1::GetStatusRequest()));
  SKEP_ASSIGN_OR_RETURN(const auto lease, wire::FromProto(status.txn_timeout(), "txn_timeout"));
  BeginOptions at_once{.lease = std::min(lease, kLongestLease), .lock_options = {.wait = {}}};
  for (const std::string& database : choice.Databases()) {
    const std::string name = (kReplicationLockPrefix + database).substr(0, kLongestName);
    at_once.locks.push_back({name, "", "", LockMode::kExclusive});
  }
  at_once.single_statement = true;  // it changes no row by its id
  BeginOptions waiting = at_once;
  waiting.lock_options = lock;
  while (true) {
    auto txn = session.Begin(at_once);
    if (!absl::IsDeadlineExceeded(txn.status())) return txn;
    on_wait("another replication or promotion, or the lease of one that was killed (" +
            MessageOf(txn.status()) + ")");
    // One that has waited may be older than the last holder, whose outputs would then prevail.
    SKEP_ASSIGN_OR_RETURN(const auto turn, session.Begin(waiting));
    SKEP_RETURN_IF_ERROR(turn->Commit());
  }
}

absl::Status LockTables(Transaction& txn,
                        const std::vector<TableName>& names,
                        LockMode mode,
                        const LockOptions& lock) {
  std::vector<LockTarget> targets;
  for (const TableName& name : names) {
    targets.push_back({name.database, name.table, "", mode});
    if (std::ssize(targets) == wire::kMaxTablesPerCall || &name == &names.back())
      SKEP_RETURN_IF_ERROR(txn.Lock(std::exchange(targets, {}), lock).status());
  }
  return absl::OkStatus();
}

absl::StatusOr<std::map<TableId, WriteIdSnapshot>> ReadWriteIds(
    Session& session, TxnId txn, const std::vector<const TableInfo*>& tables) {
  std::map<TableId, WriteIdSnapshot> lists;
  std::span<const TableInfo* const> rest = tables;
  do {
    const auto some = rest.first(std::min<size_t>(rest.size(), wire::kMaxTablesPerCall));
    rest = rest.subspan(some.size());
    v1::GetValidWriteIdsRequest request;
    request.set_txn_id(txn.value());
    request.set_checks_files(true);
    request.set_names_all(rest.empty());
    for (const TableInfo* table : some) wire::ToProto(table->name, request.add_tables());
    SKEP_ASSIGN_OR_RETURN(const auto response, session.impl().Call(std::move(request)));
    for (const v1::WriteIdList& list : response.lists()) {
      SKEP_ASSIGN_OR_RETURN(lists[TableId(list.table_id())], wire::FromProto(list));
    }
  } while (!rest.empty());
  for (const TableInfo* table : tables) {
    if (lists.contains(table->id)) continue;
    return MakeError(ErrorReason::kSnapshotTooOld,
                     table->name.ToString() + " was replaced after the snapshot; try again",
                     {{"table", table->name.ToString()}});
  }
  return lists;
}

absl::StatusOr<std::vector<FileRecord>> ReadFileRecords(
    TransactionCore& txn, TableId table, const std::vector<std::string>& partitions) {
  constexpr size_t kPartitionsPerCall = 1000;
  std::vector<FileRecord> records;
  while (records.size() < partitions.size()) {
    const auto rest = std::span(partitions).subspan(records.size());
    const auto asked = rest.first(std::min(rest.size(), kPartitionsPerCall));
    SKEP_ASSIGN_OR_RETURN(auto some, txn.GetFiles(table, {asked.begin(), asked.end()}));
    std::ranges::move(some, std::back_inserter(records));
  }
  return records;
}

absl::Status ForEachUncommitted(
    TransactionCore& txn,
    fs::FileSystem& fs,
    const TableRow& replica,
    const ValidIds* ids,
    const std::vector<std::string>* partitions,
    const std::function<absl::Status(const std::string&, const std::string&)>& visit) {
  std::vector<std::string> all;
  if (partitions == nullptr) {
    SKEP_ASSIGN_OR_RETURN(all,
                          table::ListPartitionDirectories(fs,
                                                          replica.location,
                                                          replica.schema.partition_columns,
                                                          /*skip_others=*/true));
    partitions = &all;
  }
  std::vector<FileRecord> records(partitions->size());
  if (ids != nullptr) {
    SKEP_ASSIGN_OR_RETURN(records, ReadFileRecords(txn, replica.id, *partitions));
  }
  for (size_t i = 0; i < records.size(); ++i) {
    const std::string& partition = (*partitions)[i];
    SKEP_ASSIGN_OR_RETURN(
        const auto names,
        FindUncommitted(fs, PartitionDirectory(replica.location, partition), records[i], ids));
    for (const std::string& name : names) SKEP_RETURN_IF_ERROR(visit(partition, name));
  }
  return absl::OkStatus();
}

absl::Status TrashAborted(fs::FileSystem& fs,
                          const std::string& dir,
                          const std::string& name,
                          Timestamp now) {
  const trash::TrashBatch batch{now, trash::TrashReason::kAborted};
  const absl::Status moved = trash::MoveToTrash(fs, dir, name, batch);
  if (absl::IsNotFound(moved)) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(moved);
  SKEP_RETURN_IF_ERROR(fs.SyncDirectory(batch.PathIn(dir)));
  return fs.SyncDirectory(dir);
}

void NoteRound(Session& target, uint64_t source_store, const TableChoice& tables, MonoTime began) {
  v1::NoteReplicaRoundRequest request;
  request.set_source_store(source_store);
  for (const TableName& name : tables.names) wire::ToProto(name, request.add_tables());
  request.set_age_ms((target.impl().clock().MonoNow() - began) / std::chrono::milliseconds(1));
  target.impl().Call(std::move(request)).IgnoreError();
}

absl::Status ReplicaCommitter::Send(v1::CommitReplicasRequest request, bool more) {
  request.set_txn_id(txn_.id().value());
  request.set_part(next_part_++);
  request.set_more(more);
  return session_.impl().Call(std::move(request)).status();
}

absl::Status ReplicaCommitter::Commit(std::vector<v1::ReplicaChange> changes) {
  constexpr size_t kPartBytes = 512 << 10;
  v1::CommitReplicasRequest request;
  size_t bytes = 0;
  const auto send_if_full = [&]() -> absl::Status {
    if (bytes < kPartBytes) return absl::OkStatus();
    bytes = 0;
    return Send(std::exchange(request, {}), /*more=*/true);
  };
  for (v1::ReplicaChange& change : changes) {
    auto partitions = std::exchange(*change.mutable_partitions(), {});
    SKEP_RETURN_IF_ERROR(send_if_full());
    bytes += change.ByteSizeLong();
    *request.add_changes() = std::move(change);
    for (v1::ReplicaChange::Partition& partition : partitions) {
      SKEP_RETURN_IF_ERROR(send_if_full());
      if (request.changes().empty())
        request.add_changes()->set_kind(v1::ReplicaChange::KIND_MORE_PARTITIONS);
      bytes += partition.ByteSizeLong();
      *request.mutable_changes()->rbegin()->add_partitions() = std::move(partition);
    }
  }
  SKEP_RETURN_IF_ERROR(Send(std::move(request), /*more=*/false));
  txn_.Commit().IgnoreError();  // only lets the handle know
  return absl::OkStatus();
}

}  // namespace skep::client
