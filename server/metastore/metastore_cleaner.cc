#include "server/metastore/metastore_cleaner.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "proto/hive/cloudera.h"
#include "server/duties/table_facts.h"
#include "server/metastore/directory_cleaning.h"
#include "server/metastore/requests.h"
#include "storage/base/backoff.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::metastore {
namespace {

absl::Status CheckNoOtherCleaner(hive::MetastoreClient& client) {
  // Not every release of CDP has the fields and the kind of entry that this cleaner relies on.
  SKEP_ASSIGN_OR_RETURN(const std::string version, client.Version());
  if (hive::IsCdp(version)) {
    return MakeError(ErrorReason::kNotSupported,
                     "CDP runs its own cleaner, which Skep cannot stand in for; leave that on, and "
                     "start the worker without --cleaner");
  }
  SKEP_ASSIGN_OR_RETURN(const std::string other,
                        client.ConfigValue("metastore.compactor.cleaner.on", "false"));
  if (AsciiEqualsIgnoreCase(other, "true")) {
    return MakeError(ErrorReason::kOperationNotAllowed,
                     "the metastore runs its own cleaner; set metastore.compactor.cleaner.on to "
                     "false there, or start the worker without --cleaner");
  }
  return absl::OkStatus();
}

}  // namespace

MetastoreCleaner::MetastoreCleaner(Options options,
                                   const hive::ConnectionOptions& connection,
                                   Clock& clock,
                                   fs::FileSystem& fs)
    : options_(options), clock_(clock), fs_(fs), client_(connection) {}

absl::Status MetastoreCleaner::RunPass(const StopCheck& check_stop) {
  SKEP_RETURN_IF_ERROR(CheckNoOtherCleaner(client_));
  SKEP_ASSIGN_OR_RETURN(const auto ready, client_.CompactionsIn(hive::kStateReady));
  std::erase_if(pending_, [&](const auto& pending) {
    return !std::ranges::binary_search(ready, pending.first, {}, &hive::CompactionEntry::id);
  });
  TxnSnapshot txns;
  if (!ready.empty()) {
    SKEP_ASSIGN_OR_RETURN(txns, client_.GetTxns());
  }
  for (const hive::CompactionEntry& entry : ready) {
    // No worker ran this one: it stands for a soft delete, whose location Thrift does not show.
    if (entry.start == 0 || entry.txnId == 0) continue;
    Pending& pending = pending_[entry.id];
    if (clock_.MonoNow() < pending.next_attempt) continue;
    absl::Status status = CleanEntry(entry, pending, txns, check_stop);
    if (absl::IsUnavailable(status)) return status;
    SKEP_RETURN_IF_ERROR(check_stop());
    if (!status.ok()) SKEP_RETURN_IF_ERROR(RecordFailure(entry, pending, status));
  }
  if (clock_.MonoNow() < next_sweep_) return absl::OkStatus();
  next_sweep_ = clock_.MonoNow() + options_.sweep_interval;
  return SweepAborts(check_stop);
}

absl::StatusOr<Target> MetastoreCleaner::FindCleanable(const TableName& name,
                                                       const std::string& partition) {
  SKEP_ASSIGN_OR_RETURN(Target target, FindTarget(client_, name, partition));
  if (target.HasFlag("no_cleanup")) {
    return MakeError(ErrorReason::kNotSupported, "not cleaned, because NO_CLEANUP is true");
  }
  SKEP_ASSIGN_OR_RETURN(const hive::Database database, client_.GetDatabase(name.database));
  if (!PropertyIgnoreCase(database.parameters, "repl.source.for").empty()) {
    return MakeError(ErrorReason::kNotSupported,
                     "not cleaned, because replicas may still need the files (repl.source.for); "
                     "use Hive's cleaner");
  }
  return target;
}

absl::StatusOr<compact::AbortedScope> MetastoreCleaner::CurrentLists(const TableName& name) {
  compact::AbortedScope scope;
  SKEP_ASSIGN_OR_RETURN(scope.visibility.txns, client_.GetTxns());
  SKEP_ASSIGN_OR_RETURN(scope.write_ids, client_.GetWriteIds(name, scope.visibility.txns));
  return scope;
}

absl::Status MetastoreCleaner::CleanEntry(const hive::CompactionEntry& entry,
                                          Pending& pending,
                                          const TxnSnapshot& txns,
                                          const StopCheck& check_stop) {
  if (txns.ids->IsOpen(entry.txnId)) return absl::OkStatus();
  const bool aborted = txns.ids->IsAborted(entry.txnId);
  // The metastore does not record it for a rebalance.
  if (pending.last_reader == 0) {
    pending.last_reader = entry.nextTxnId > 0 ? entry.nextTxnId : txns.ids->high;
  }
  if (!aborted && txns.ids->MinOpen() <= pending.last_reader) return absl::OkStatus();  // CL-5

  const TableName name{entry.dbname, entry.tablename};
  SKEP_ASSIGN_OR_RETURN(const Target target, FindCleanable(name, entry.partitionname));
  SKEP_ASSIGN_OR_RETURN(const compact::AbortedScope now, CurrentLists(name));
  const int64_t highest = entry.hightestTxnId;
  int64_t forget = 0;
  if (target.IsPartitionedTable()) {
    SKEP_ASSIGN_OR_RETURN(forget,
                          CleanAbortedWrites(client_, fs_, target, now, highest, check_stop));
  } else {
    compact::CleanRequest request{
        .directory = target.directory, .kind = target.table.kind, .aborted = now};
    if (!aborted) {
      // What later compactions replaced is left for their own entries.
      request.obsolete = {now.write_ids, now.visibility, WriteId(highest)};
      request.obsolete->visibility.txns.CutAt(TxnId(entry.txnId));
    }
    request.before_removal = [&](const acid::Removal&) { return check_stop(); };
    request.format = target.table.format;
    request.poll = check_stop;
    SKEP_ASSIGN_OR_RETURN(forget, CleanDirectory(fs_, request, highest));
  }
  hive::CompactionInfoStruct info = InfoOf(entry);
  if (aborted) return client_.MarkFailed(info, "its transaction was aborted before the commit");
  info.__set_highestWriteId(forget);
  SKEP_RETURN_IF_ERROR(client_.MarkCleaned(info));
  Log(LogLevel::kInfo,
      "clean.done",
      {{"compaction_id", entry.id}, {"table", ObjectName(name, entry.partitionname)}});
  return absl::OkStatus();
}

absl::Status MetastoreCleaner::RecordFailure(const hive::CompactionEntry& entry,
                                             Pending& pending,
                                             const absl::Status& error) {
  Log(LogLevel::kWarn,
      "clean.failed",
      {{"compaction_id", entry.id},
       {"table", ObjectName({entry.dbname, entry.tablename}, entry.partitionname)},
       {"error", MessageOf(error)}});
  pending.next_attempt =
      clock_.MonoNow() + Backoff(pending.failures++, options_.retry, 16 * options_.retry);
  if (ReasonOf(error) == ErrorReason::kNotSupported) {
    return client_.MarkRefused(InfoOf(entry), MessageOf(error));
  }
  if (pending.failures <= options_.max_retries) return absl::OkStatus();
  return client_.MarkFailed(InfoOf(entry), "cleaning failed: " + MessageOf(error));
}

absl::Status MetastoreCleaner::SweepAborts(const StopCheck& check_stop) {
  std::set<TableName> seen;
  SKEP_RETURN_IF_ERROR(ForEachWrittenTable(
      client_, check_stop, "clean.skipped", [&](const WriteIdSnapshot& write_ids) {
        if (write_ids.ids.aborted.empty()) return absl::OkStatus();
        seen.insert(write_ids.table);
        const Sighting now{clock_.MonoNow(), write_ids.ForCompactor().ids.high};
        Sighting& first = aborts_.try_emplace(write_ids.table, now).first->second;
        if (now.time < first.time + options_.aborted_retention) return absl::OkStatus();
        // The smaller id, in case the table was dropped and created again.
        const int64_t resolved = std::min(std::exchange(first, now).resolved, now.resolved);
        return CleanAborts(write_ids.table, resolved, check_stop);
      }));
  std::erase_if(aborts_, [&](const auto& table) { return !seen.contains(table.first); });
  return absl::OkStatus();
}

absl::Status MetastoreCleaner::CleanAborts(const TableName& name,
                                           int64_t resolved,
                                           const StopCheck& check_stop) {
  SKEP_ASSIGN_OR_RETURN(const Target table, FindCleanable(name, ""));
  SKEP_ASSIGN_OR_RETURN(const compact::AbortedScope now, CurrentLists(name));
  SKEP_ASSIGN_OR_RETURN(const int64_t forget,
                        CleanAbortedWrites(client_, fs_, table, now, resolved, check_stop));
  if (forget == 0) return absl::OkStatus();
  return client_.ForgetAbortedWrites(name, forget);
}

}  // namespace skep::metastore
