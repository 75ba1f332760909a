// What a transaction sees: tables, partitions, lists. Answers belong to its snapshot and are kept.
#include <algorithm>
#include <iterator>
#include <utility>

#include <absl/cleanup/cleanup.h>

#include "client/session/partition_storage.h"
#include "client/session/remote_transaction.h"
#include "client/session/table_wire.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/file_wire.h"
#include "proto/wire/root_wire.h"
#include "proto/wire/snapshot_wire.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

constexpr int kPageSize = 1'000;
// Beyond that many the answer with all lists would cost more than pins that a restart spread.
constexpr size_t kTablesNamedAtOnce = 16;

bool HasCommitsBeyond(const ValidIds& later, const ValidIds& earlier) {
  for (int64_t id = earlier.high + 1; id <= later.high; ++id) {
    if (later.IsValid(id)) return true;
  }
  return std::ranges::any_of(earlier.open, [&](int64_t id) { return later.IsValid(id); });
}

v1::GetFilesRequest FilesRequest(TableId table, const std::vector<std::string>& partitions) {
  v1::GetFilesRequest request;
  request.set_table_id(table.value());
  for (const std::string& partition : partitions) request.add_partitions(partition);
  return request;
}

}  // namespace

absl::StatusOr<TableInfo> RemoteTransaction::GetTable(const TableName& name) {
  SKEP_RETURN_IF_ERROR(CheckOpen());
  {
    absl::MutexLock lock(&mutex_);
    if (auto known = tables_.find(name); known != tables_.end()) return known->second;
  }
  SKEP_ASSIGN_OR_RETURN(v1::GetTableResponse answer, Call(RequestForTable(name, id())));
  SKEP_ASSIGN_OR_RETURN(TableInfo table, TableInfoFromProto(answer.table()));
  absl::MutexLock lock(&mutex_);
  tables_[name] = table;
  return table;
}

absl::StatusOr<std::vector<std::string>> RemoteTransaction::ListPartitions(const TableName& name) {
  SKEP_ASSIGN_OR_RETURN(std::vector<std::string> own, ListPartitionsAsOf(name, id()));
  absl::MutexLock lock(&mutex_);
  if (foreign_partitions_.empty()) return own;
  std::vector<std::string> all;
  std::ranges::set_union(own, foreign_partitions_, std::back_inserter(all));
  return all;
}

absl::StatusOr<std::vector<std::string>> RemoteTransaction::ListCommittedPartitions(
    const TableName& name) {
  auto partitions = ListPartitionsAsOf(name, TxnId(0));
  // A table that this transaction creates has none.
  if (ReasonOf(partitions.status()) == ErrorReason::kNoSuchTable) return std::vector<std::string>();
  return partitions;
}

absl::StatusOr<std::vector<std::string>> RemoteTransaction::ListPartitionsAsOf(
    const TableName& name, TxnId txn) {
  std::vector<std::string> partitions;
  v1::ListPartitionsRequest request;
  wire::ToProto(name, request.mutable_table());
  request.set_txn_id(txn.value());
  request.set_page_size(kPageSize);
  do {
    SKEP_ASSIGN_OR_RETURN(v1::ListPartitionsResponse page, Call(request));
    partitions.insert(partitions.end(), page.partitions().begin(), page.partitions().end());
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  std::sort(partitions.begin(), partitions.end());
  return partitions;
}

absl::StatusOr<std::vector<StoredPartition>> RemoteTransaction::ListPartitionStorage(
    const TableName& name) {
  return FetchPartitionStorage(*session_, name);
}

absl::StatusOr<std::map<TableName, std::string>> RemoteTransaction::ListTableLocations() {
  SKEP_ASSIGN_OR_RETURN(const auto answer, session_->List(v1::ListTablesRequest()));
  std::map<TableName, std::string> locations;
  for (const v1::Table& one : answer.tables()) {
    SKEP_ASSIGN_OR_RETURN(const TableInfo table, TableInfoFromProto(one));
    if (IsTransactional(table.kind)) locations.emplace(table.name, table.location);
  }
  return locations;
}

absl::Status RemoteTransaction::FetchLists(const std::set<TableName>& names) {
  v1::GetValidWriteIdsRequest request;
  request.set_txn_id(id().value());
  request.set_checks_files(true);
  std::vector<TableName> wanted;
  {
    absl::MutexLock lock(&mutex_);
    for (const TableName& name : names) {
      if (!lists_.contains(name)) wanted.push_back(name);
    }
    if (wanted.empty()) return absl::OkStatus();
    for (const TableName& name : wanted) wire::ToProto(name, request.add_tables());
    // Naming all held tables in one call ends the pins on all others that a restart of the server
    // set. Tables that another thread is asking for right now are named as well.
    named_.insert(wanted.begin(), wanted.end());
    request.set_names_all(named_.size() <= kTablesNamedAtOnce);
    for (const TableName& other : named_) {
      if (request.names_all() && !std::ranges::binary_search(wanted, other))
        wire::ToProto(other, request.add_tables());
    }
  }
  const ListCache::Named known = session_->lists().Name(request);
  SKEP_ASSIGN_OR_RETURN(v1::GetValidWriteIdsResponse answer, Call(std::move(request)));
  for (int i = 0; i < std::ssize(wanted); ++i) {
    if (i >= answer.lists_size())
      return MakeError(ErrorReason::kInternal,
                       "the server sent no list for " + wanted[i].ToString());
    SKEP_ASSIGN_OR_RETURN(WriteIdSnapshot list, session_->lists().Read(answer.lists(i), known));
    absl::MutexLock lock(&mutex_);
    lists_[wanted[i]] = std::move(list);
  }
  return absl::OkStatus();
}

absl::StatusOr<WriteIdSnapshot> RemoteTransaction::GetValidWriteIds(const TableName& name) {
  SKEP_RETURN_IF_ERROR(CheckOpen());
  while (true) {
    SKEP_RETURN_IF_ERROR(FetchLists({name}));
    absl::MutexLock lock(&mutex_);
    const auto found = lists_.find(name);
    if (found == lists_.end()) continue;  // another thread has refreshed the snapshot
    WriteIdSnapshot list = found->second;
    // Own ids are beside the list and may have come after it.
    if (const auto own = write_ids_.find(name); own != write_ids_.end())
      list.own = {own->second.value()};
    return list;
  }
}

absl::Status RemoteTransaction::PrepareToRead(const std::vector<TableName>& names) {
  SKEP_RETURN_IF_ERROR(CheckOpen());
  // Further ones are asked for when they are read.
  const std::set<TableName> tables(
      names.begin(), names.begin() + std::min(std::ssize(names), wire::kMaxTablesPerCall));
  // A record need not be newer than the pin. If the cleaner comes between them, the list is refused.
  std::map<TableId, std::function<absl::StatusOr<v1::GetFilesResponse>()>> records;
  for (const TableName& name : tables) {
    SKEP_ASSIGN_OR_RETURN(const TableInfo table, GetTable(name));
    if (table.partitioned() || records.size() == kTablesNamedAtOnce) continue;
    records[table.id] =
        session_->caller().Begin(FilesRequest(table.id, {""}), session_->CallDeadline());
  }
  SKEP_RETURN_IF_ERROR(FetchListsAndSnapshot(tables));
  std::map<TableId, v1::GetFilesResponse> files;
  for (const auto& [table, await] : records) {
    if (auto answer = await(); answer.ok()) files[table] = *std::move(answer);
  }
  absl::MutexLock lock(&mutex_);
  early_files_ = std::move(files);
  return absl::OkStatus();
}

absl::Status RemoteTransaction::FetchListsAndSnapshot(const std::set<TableName>& tables) {
  const auto has_snapshot = [this] {
    absl::MutexLock lock(&mutex_);
    return txns_.has_value();
  };
  if (has_snapshot()) return FetchLists(tables);
  v1::GetSnapshotRequest request;
  request.set_txn_id(id().value());
  const ListCache::Named known = session_->lists().Name(request);
  const auto await = session_->BeginWithNext(std::move(request));
  const absl::Status fetched = FetchLists(tables);
  const absl::StatusOr<v1::GetSnapshotResponse> answer = await();
  SKEP_RETURN_IF_ERROR(fetched);
  if (!answer.ok()) return Learn(answer.status());
  SKEP_ASSIGN_OR_RETURN(TxnSnapshot txns, session_->lists().Read(*answer, id(), known));
  absl::MutexLock lock(&mutex_);
  txns_ = std::move(txns);
  return absl::OkStatus();
}

absl::StatusOr<TxnSnapshot> RemoteTransaction::GetTxnSnapshot() {
  while (true) {
    SKEP_RETURN_IF_ERROR(CheckOpen());
    SKEP_RETURN_IF_ERROR(FetchListsAndSnapshot({}));
    absl::MutexLock lock(&mutex_);
    if (txns_.has_value()) return *txns_;  // unless another thread has refreshed the snapshot
  }
}

absl::StatusOr<std::vector<FileRecord>> RemoteTransaction::GetFiles(
    TableId table, const std::vector<std::string>& partitions) {
  absl::ReleasableMutexLock lock(&mutex_);
  auto early = early_files_.extract(table);
  lock.Release();
  SKEP_ASSIGN_OR_RETURN(const v1::GetFilesResponse answer,
                        early ? std::move(early.mapped()) : Call(FilesRequest(table, partitions)));
  std::vector<FileRecord> records;
  for (const v1::FileRecord& record : answer.records()) {
    SKEP_ASSIGN_OR_RETURN(records.emplace_back(), wire::FromProto(record));
  }
  return records;
}

void RemoteTransaction::RequireCurrentRows(const TableName& name) {
  absl::MutexLock lock(&mutex_);
  if (!covered_tables_.contains(name)) checked_tables_.insert(name);
}

absl::Status RemoteTransaction::CheckMissedWrites(const TableName& name,
                                                  Check when,
                                                  const Digest& digest) {
  {
    absl::MutexLock lock(&mutex_);
    if (notes_reads_ || is_read_only() || covered_tables_.contains(name) ||
        checked_tables_.contains(name) ||
        (when == Check::kAfterWait && !awaited_tables_.contains(name)))
      return absl::OkStatus();
  }
  SKEP_ASSIGN_OR_RETURN(const auto now, BeginIfChanged(name));
  if (now == nullptr) return absl::OkStatus();
  const absl::Cleanup end = [&] { now->Commit().IgnoreError(); };
  SKEP_RETURN_IF_ERROR(now->SeeWritesOf(*this, name));
  SKEP_ASSIGN_OR_RETURN(const uint64_t without, digest(nullptr));
  const absl::StatusOr<uint64_t> with = digest(now);
  if (absl::IsCancelled(with.status())) return with.status();
  if (with.ok() && *with == without) return absl::OkStatus();
  has_missed_rows_ = true;
  RequireCurrentRows(name);
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<RemoteTransaction>> RemoteTransaction::BeginIfChanged(
    const TableName& name) {
  SKEP_ASSIGN_OR_RETURN(const WriteIdSnapshot seen, GetValidWriteIds(name));
  SKEP_ASSIGN_OR_RETURN(auto now,
                        Begin(session_, {.mode = TransactionMode::kReadOnly, .reads = {name}}));
  const absl::StatusOr<WriteIdSnapshot> all = now->GetValidWriteIds(name);
  if (all.ok() && HasCommitsBeyond(all->ids, seen.ids)) return now;
  now->Commit().IgnoreError();  // it has only read
  SKEP_RETURN_IF_ERROR(all.status());
  return nullptr;
}

absl::Status RemoteTransaction::SeeWritesOf(RemoteTransaction& writer, const TableName& name) {
  SKEP_ASSIGN_OR_RETURN(const WriteIdSnapshot theirs, writer.GetValidWriteIds(name));
  if (theirs.own.empty()) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(std::vector<std::string> partitions, writer.ListPartitions(name));
  absl::MutexLock lock(&mutex_);
  foreign_partitions_ = std::move(partitions);
  write_ids_[name] = WriteId(theirs.own.front());
  std::erase(lists_.at(name).ids.open, theirs.own.front());
  return absl::OkStatus();
}

absl::Status RemoteTransaction::NoteRead(const TableInfo& table,
                                         const std::vector<std::string>& partitions) {
  constexpr size_t kMaxPartitionsRead = 1'000;
  if (!notes_reads_) {
    absl::MutexLock lock(&mutex_);
    const bool checked =
        checked_tables_.contains(table.name) || checked_tables_.contains({table.name.database, ""});
    if (!checked || !IsTransactional(table.kind)) return absl::OkStatus();
  }
  if (!IsTransactional(table.kind)) {
    return MakeError(ErrorReason::kTableNotTransactional,
                     "a serializable transaction cannot tell whether the external table " +
                         table.name.ToString() + " changes; copy its rows to a table first",
                     {{"table", table.name.ToString()}});
  }
  SKEP_RETURN_IF_ERROR(GetValidWriteIds(table.name).status());  // the snapshot can no longer move
  absl::MutexLock lock(&mutex_);
  const auto [entry, is_new] = reads_.try_emplace(table.id);
  std::set<std::string>& read = entry->second;
  if (is_new || !read.empty()) read.insert(partitions.begin(), partitions.end());
  if (partitions.empty() || read.size() > kMaxPartitionsRead) read.clear();
  return absl::OkStatus();
}

absl::StatusOr<std::string> RemoteTransaction::GetUser() {
  v1::GetTransactionRequest request;
  request.set_txn_id(id().value());
  SKEP_ASSIGN_OR_RETURN(const v1::GetTransactionResponse answer, Call(std::move(request)));
  return answer.transaction().user();
}

absl::StatusOr<std::vector<RootMarker>> RemoteTransaction::ListRootMarkers() {
  SKEP_ASSIGN_OR_RETURN(const auto status, Call(v1::GetStatusRequest()));
  std::vector<RootMarker> markers;
  for (const auto& root : status.roots()) markers.push_back(wire::FromProto(root.marker()));
  return markers;
}

absl::Status RemoteTransaction::ReportDamage(const TableName& table,
                                             const std::string& partition,
                                             const std::string& suspect) {
  v1::CheckFilesRequest request;
  wire::ToProto(table, request.mutable_table());
  request.set_partition(partition);
  request.set_as_reader(true);
  if (!suspect.empty()) request.add_suspect_files(suspect);
  const absl::Status status = Call(std::move(request)).status();
  return ReasonOf(status) == ErrorReason::kTableAheadOfStore ? status : absl::OkStatus();
}

}  // namespace skep::client
