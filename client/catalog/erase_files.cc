#include "client/catalog/erase_files.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "client/catalog/awaited.h"
#include "client/catalog/replica/staging_area.h"
#include "client/session/session_impl.h"
#include "client/session/transaction_core.h"
#include "client/table/snapshot_scan.h"
#include "client/table/warehouse_check.h"
#include "proto/wire/base_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/remedy.h"
#include "storage/table/partition_walk.h"
#include "storage/trash/set_aside.h"
#include "storage/trash/trash.h"

namespace skep::client {
namespace {

using Listed = v1::ListDirectoriesResponse;

class FileEraser {
 public:
  FileEraser(Session& session, fs::FileSystem& fs, TableName name, const ErasureWait& wait)
      : session_(session), fs_(fs), name_(std::move(name)), wait_(wait) {}

  absl::StatusOr<ErasedFiles> Run() {
    SKEP_RETURN_IF_ERROR(AwaitWriters());
    SKEP_RETURN_IF_ERROR(RewriteAndClean());
    // What could not be cleaned may need the trash for its repair.
    if (!result_.remaining.empty()) return std::move(result_);
    SKEP_RETURN_IF_ERROR(EmptyTrash());
    SKEP_RETURN_IF_ERROR(FindUnreadFiles());
    const std::string staging = fs::JoinPath(table_.location, StagingArea::kDirectory);
    if (!fs::ListOrEmpty(fs_, staging).value_or(std::vector<fs::DirEntry>(1)).empty())
      kept_by_source_.insert(staging);
    for (const std::string& path : kept_by_source_)
      result_.remaining.push_back(path +
                                  ": the table is a replica; erase the rows at its source, "
                                  "and replicate");
    return std::move(result_);
  }

 private:
  struct Attempts {
    CompactionId last;
    int count = 0;
  };

  template <class Request>
  Request AboutTable() const {
    Request request;
    wire::ToProto(name_, request.mutable_table());
    return request;
  }

  // No compaction passes an open write id.
  absl::Status AwaitWriters() {
    for (bool first = true;; first = false) {
      SKEP_ASSIGN_OR_RETURN(const auto txn, session_.Begin({.mode = TransactionMode::kReadOnly}));
      SKEP_ASSIGN_OR_RETURN(table_, txn->core()->GetTable(name_));
      SKEP_ASSIGN_OR_RETURN(WriteIdSnapshot now, txn->core()->GetValidWriteIds(name_));
      SKEP_RETURN_IF_ERROR(txn->Commit());
      began_ = txn->id();
      if (!first) now.ids.CutAt(ids_.high);
      ids_ = std::move(now.ids);
      if (ids_.open.empty() || Ownership(table_).is_replica()) return absl::OkStatus();
      SKEP_ASSIGN_OR_RETURN(const std::string writers, DescribeWriters(session_, name_));
      SKEP_RETURN_IF_ERROR(wait_(writers.empty() ? "the writers of " + name_.ToString() : writers));
    }
  }

  std::string PathOf(const Listed::Directory& dir) const {
    return fs::JoinPath(PartitionDirectory(table_.location, dir.partition()), dir.name());
  }

  // Later writes do not count, so that a busy table comes to an end.
  bool MustGo(const Listed::Directory& dir) const {
    const auto name = acid::ParseDirName(dir.name()).value_or(std::nullopt);
    if (!name) return dir.role() == Listed::ROLE_OBSOLETE && dir.bytes() > 0;
    if (name->min_write_id > ids_.high) return false;
    if (dir.role() != Listed::ROLE_LIVE || name->kind == acid::DirKind::kDeleteDelta) return true;
    return acid::IsStreamingDelta(*name) &&
           ids_.aborted.CountWithin(name->min_write_id, name->max_write_id) > 0 &&
           !fs_.Stat(fs::JoinPath(PathOf(dir), acid::kManifestFile)).ok();
  }

  // As Compact, for a replica, whose compactions come from its source.
  absl::StatusOr<std::string> CheckCleaningOfReplica(const std::string& partition) {
    constexpr int kMostAttempts = 4;  // the cleaner may have finished after the listing
    SKEP_ASSIGN_OR_RETURN(const auto cleaner,
                          session_.impl().Call(AboutTable<v1::ExplainCleanerRequest>()));
    for (const auto& entry : cleaner.entries()) {
      if (entry.compaction().partition() == partition) return entry.compaction().error_message();
    }
    return ++attempts_[partition].count < kMostAttempts
               ? ""
               : "no cleaning is due; compact the source, and replicate";
  }

  // Returns why the partition cannot be rewritten, or nothing while there is hope.
  absl::StatusOr<std::string> Compact(const std::string& partition) {
    using State = CompactionStatus::State;
    constexpr int kMostAttempts = 4;  // the first may be someone else's, and minor
    if (Ownership(table_).is_replica()) return CheckCleaningOfReplica(partition);
    Attempts& attempts = attempts_[partition];
    if (!attempts.last.is_none()) {
      const auto status = session_.GetCompaction(attempts.last);
      if (ReasonOf(status.status()) != ErrorReason::kNoSuchCompaction) {
        SKEP_RETURN_IF_ERROR(status.status());
        if (!status->decided()) return "";
        // The cleaner tries again only after minutes.
        if (status->state == State::kReadyForCleaning) return status->error;
        if (attempts.count >= kMostAttempts)
          return status->error.empty()
                     ? "no compaction replaces it; run `" + RepairCommand(name_, partition) + "`"
                     : status->error;
      }
    }
    SKEP_ASSIGN_OR_RETURN(
        const EnqueuedCompaction enqueued,
        session_.EnqueueCompaction(
            {.table = name_, .partition = partition, .kind = CompactionKind::kMajor}));
    attempts = {enqueued.id, attempts.count + 1};
    return "";
  }

  absl::Status RewriteAndClean() {
    std::set<std::string> seen;
    while (true) {
      SKEP_ASSIGN_OR_RETURN(const Listed listed,
                            session_.impl().Call(AboutTable<v1::ListDirectoriesRequest>()));
      std::map<std::string, std::string> obstacles;  // by partition
      std::set<std::string> present;
      bool waits = false;
      result_.remaining.clear();
      kept_by_source_.clear();
      for (const Listed::Directory& dir : listed.directories()) {
        present.insert(PathOf(dir));
        if (!MustGo(dir)) continue;
        if (Ownership(table_).is_replica() && dir.role() != Listed::ROLE_ABORTED &&
            dir.role() != Listed::ROLE_OBSOLETE) {
          kept_by_source_.insert(PathOf(dir));
          continue;
        }
        // The sweeper removes aborted directories by itself.
        if (dir.role() != Listed::ROLE_ABORTED && !obstacles.contains(dir.partition())) {
          SKEP_ASSIGN_OR_RETURN(obstacles[dir.partition()], Compact(dir.partition()));
        }
        const auto obstacle = obstacles.find(dir.partition());
        if (obstacle == obstacles.end() || obstacle->second.empty()) {
          waits = true;
        } else {
          result_.remaining.push_back(PathOf(dir) + ": " + obstacle->second);
        }
      }
      if (seen.empty()) seen = present;
      if (!waits) {
        if (result_.remaining.empty())
          std::ranges::set_difference(seen, present, std::back_inserter(result_.removed));
        return absl::OkStatus();
      }
      SKEP_ASSIGN_OR_RETURN(const std::string what, DescribeCleaning(session_, name_));
      SKEP_RETURN_IF_ERROR(wait_(what));
    }
  }

  bool IsAbandoned(const std::string& name) const {
    if (const auto owner = acid::ParseCompactorTempDirName(name)) return *owner < began_;
    const auto dir = acid::ParseDirName(name).value_or(std::nullopt);
    return dir && dir->kind == acid::DirKind::kDelta &&
           ids_.RangeAborted(dir->min_write_id, dir->max_write_id) == RangeAnswer::kAll;
  }

  // The batches that are due, and the directories of writes and compactions that were aborted
  // before the erasure. The sweeper removes both, also from partitions that were never committed.
  absl::StatusOr<std::vector<std::string>> ListHidden(const trash::TrashFilter& is_due) {
    std::vector<std::string> paths;
    const auto visit = [&](const table::WalkedDirectory& dir) -> absl::Status {
      if (dir.level > 0 && absl::IsNotFound(dir.entries.status())) return absl::OkStatus();
      SKEP_RETURN_IF_ERROR(dir.entries.status());
      for (const fs::DirEntry& entry : *dir.entries) {
        if (IsAbandoned(entry.name)) paths.push_back(fs::JoinPath(dir.path, entry.name));
      }
      if (std::ranges::count(*dir.entries, acid::kTrashDir, &fs::DirEntry::name) == 0)
        return absl::OkStatus();
      if (fs_.Stat(trash::SetAsideRoot(dir.path)).ok())
        set_aside_.insert(trash::SetAsideRoot(dir.path));
      SKEP_ASSIGN_OR_RETURN(const auto batches, trash::ListTrash(fs_, dir.path));
      for (const trash::TrashBatch& batch : batches) {
        if (is_due(batch)) paths.push_back(batch.PathIn(dir.path));
      }
      return absl::OkStatus();
    };
    SKEP_RETURN_IF_ERROR(CheckWarehouse(session_, fs_, {table_.location}));
    SKEP_RETURN_IF_ERROR(
        table::WalkPartitions(fs_, table_.location, table_.schema.partition_columns.size(), visit));
    return paths;
  }

  absl::Status EmptyTrash() {
    SKEP_RETURN_IF_ERROR(AwaitSweeper({}));  // which moves aborted writes to the trash
    const auto take = [this](const trash::TrashBatch& batch) {
      batch_times_.insert(batch.time);
      return true;
    };
    SKEP_ASSIGN_OR_RETURN(const auto batches, ListHidden(take));
    constexpr int kMostTimes = 20'000;
    auto request = AboutTable<v1::EraseHistoryRequest>();
    for (const Timestamp time : batch_times_) {
      if (request.batch_times_size() < kMostTimes) wire::ToProto(time, request.add_batch_times());
    }
    SKEP_ASSIGN_OR_RETURN(const auto erasure, session_.impl().Call(std::move(request)));
    result_.removed.insert(result_.removed.end(), batches.begin(), batches.end());
    return AwaitSweeper(erasure);
  }

  // The daemon keeps the trash of a damaged partition, which may have the last good copy.
  absl::Status CheckNotDamaged(const std::string& waiting) {
    const std::string above =
        waiting.substr(0, waiting.find(acid::kTrashDir)).substr(table_.location.size() + 1);
    const std::string partition = fs::ParentPath(above + "x");
    auto request = AboutTable<v1::CheckFilesRequest>();
    request.add_partitions(partition);
    const auto found = session_.impl().Call(std::move(request));
    if (!found.ok() || found->problems().empty()) return absl::OkStatus();
    return MakeError(
        ErrorReason::kCorruptFile,
        found->problems(0).message() + ", and then erase again",
        {{"path", found->problems(0).path()}, {kRemedyKey, RepairCommand(name_, partition)}});
  }

  absl::Status AwaitSweeper(const v1::EraseHistoryResponse& erasure) {
    const auto is_due = [&](const trash::TrashBatch& batch) {
      return batch.time <= wire::FromProto(erasure.erase_time()) ||
             batch_times_.contains(batch.time);
    };
    while (true) {
      SKEP_ASSIGN_OR_RETURN(const auto left, ListHidden(is_due));
      if (left.empty()) return absl::OkStatus();
      SKEP_RETURN_IF_ERROR(CheckNotDamaged(left.back()));
      std::vector<std::string> readers;
      for (const int64_t id : erasure.reader_txn_ids()) {
        v1::GetTransactionRequest request;
        request.set_txn_id(id);
        const auto found = session_.impl().Call(std::move(request));
        if (found.ok() && found->transaction().state() == v1::TRANSACTION_STATE_OPEN)
          readers.push_back(DescribeHolder(found->transaction()));
      }
      SKEP_RETURN_IF_ERROR(wait_(readers.empty() ? "the daemon to delete " +
                                                       Printable(left.back()) + " in its next sweep"
                                                 : "the readers of " + name_.ToString() + ": " +
                                                       JoinText(readers, ", ", std::identity())));
    }
  }

  absl::Status FindUnreadFiles() {
    for (const std::string& path : set_aside_)
      result_.remaining.push_back(
          Printable(path) + ": these files were set aside; delete them if they may hold such rows");
    SKEP_ASSIGN_OR_RETURN(const auto txn, session_.Begin({.mode = TransactionMode::kReadOnly}));
    // Ingesting the file, as a reader is advised, could undo the erasure.
    const auto note = [this](const table::UnreadFile& file) {
      result_.remaining.push_back(Printable(file.path) + " is not read: it " + file.reason +
                                  "; delete it if it may hold such rows");
    };
    SKEP_ASSIGN_OR_RETURN(const auto scan,
                          SnapshotScan::Open(txn->core(), fs_, name_, {.on_stray = note}));
    if (scan->table().id != table_.id || scan->table().location != table_.location)
      result_.remaining.push_back(table_.location + ": the table was replaced or moved meanwhile");
    SKEP_RETURN_IF_ERROR(
        scan->ForEachPartition([&](const std::string& partition, const table::Scan& files) {
          const auto is_empty = [](const table::ScanPiece& piece) {
            return piece.file.tail && piece.file.tail->rows == 0;
          };
          if (!partition.empty() && std::ranges::all_of(files.pieces(), is_empty))
            result_.empty_partitions.push_back(partition);
          return absl::OkStatus();
        }));
    return txn->Commit();
  }

  Session& session_;
  fs::FileSystem& fs_;
  const TableName name_;
  const ErasureWait& wait_;
  TableInfo table_;
  TxnId began_;
  ValidIds ids_;                                     // up to the last write before the erasure
  std::map<std::string, Attempts> attempts_;         // by partition
  std::set<std::string> kept_by_source_;             // directories of a replica
  std::set<Timestamp, std::greater<>> batch_times_;  // in the trash before the erasure
  std::set<std::string> set_aside_;
  ErasedFiles result_;
};

}  // namespace

absl::StatusOr<ErasedFiles> EraseDeletedRows(Session& session,
                                             fs::FileSystem& fs,
                                             const TableName& name,
                                             const ErasureWait& wait) {
  return FileEraser(session, fs, name, wait).Run();
}

}  // namespace skep::client
