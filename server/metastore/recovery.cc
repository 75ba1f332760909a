#include "server/metastore/recovery.h"

#include <string_view>

#include <fmt/format.h>

#include "server/duties/table_facts.h"
#include "server/metastore/requests.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::metastore {
namespace {

constexpr std::string_view kWorkerLost = "the worker was lost";

bool IsAbandoned(const hive::CompactionEntry& entry, const TxnSnapshot& txns, Timestamp cutoff) {
  if (entry.start >= cutoff.time_since_epoch().count()) return false;
  // Hive compacts Iceberg tables without a transaction.
  if (entry.txnId == 0) return entry.workerid.starts_with(kNamePrefix);
  return !txns.ids->IsOpen(entry.txnId);
}

// The compaction itself may be what kills its workers.
absl::StatusOr<bool> WasLostBefore(hive::MetastoreClient& client,
                                   const hive::CompactionEntry& entry) {
  SKEP_ASSIGN_OR_RETURN(const auto history, client.CompactionsOf({entry.dbname, entry.tablename}));
  bool lost = false;
  for (const hive::CompactionEntry& other : history) {
    if (other.id >= entry.id || other.partitionname != entry.partitionname) continue;
    lost = other.errorMessage.starts_with(kWorkerLost);
  }
  return lost;
}

absl::Status Release(hive::MetastoreClient& client, const hive::CompactionEntry& entry) {
  SKEP_ASSIGN_OR_RETURN(const bool lost_before, WasLostBefore(client, entry));
  // It may have been published before the transactions were listed.
  SKEP_ASSIGN_OR_RETURN(const auto now, client.FindCompaction(entry.id));
  if (now != entry) return absl::OkStatus();
  // A rebalance's number of buckets cannot be read back.
  const bool again = !lost_before && entry.type != hive::CompactionType::REBALANCE;
  const std::string message =
      fmt::format("{} ({}); {}",
                  kWorkerLost,
                  entry.workerid,
                  again ? "queued again" : "check its log and request again");
  if (entry.txnId != 0) SKEP_RETURN_IF_ERROR(client.Abort(TxnId(entry.txnId)));
  SKEP_RETURN_IF_ERROR(client.MarkFailed(InfoOf(entry), message));
  Log(LogLevel::kWarn,
      "compaction.failed",
      {{"compaction_id", entry.id},
       {"table", ObjectName({entry.dbname, entry.tablename}, entry.partitionname)},
       {"reason", message}});
  return again ? Enqueue(client, InfoOf(entry), entry.initiatorId, kWorkerLost) : absl::OkStatus();
}

}  // namespace

absl::Status ReleaseLostEntries(hive::MetastoreClient& client,
                                const std::string& worker,
                                Timestamp cutoff) {
  SKEP_ASSIGN_OR_RETURN(const auto working, client.CompactionsIn(hive::kStateWorking));
  if (working.empty()) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const TxnSnapshot txns, client.GetTxns());
  for (const hive::CompactionEntry& entry : working) {
    if (entry.workerid != worker && !IsAbandoned(entry, txns, cutoff)) continue;
    absl::Status status = Release(client, entry);
    if (absl::IsUnavailable(status)) return status;
    if (status.ok()) continue;
    // One entry that cannot be released must not stop the worker.
    Log(LogLevel::kWarn,
        "compaction.not_released",
        {{"compaction_id", entry.id}, {"error", MessageOf(status)}});
  }
  return absl::OkStatus();
}

}  // namespace skep::metastore
