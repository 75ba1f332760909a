#include "client/table/row_locks.h"

#include <optional>

#include <absl/hash/hash.h>

#include "client/table/snapshot_scan.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"
#include "storage/remote/uri_file_system.h"

namespace skep::client {

absl::StatusOr<std::unique_ptr<Transaction>> BeginInPartitions(Session& session,
                                                               BeginOptions options) {
  using enum TransactionCore::PartitionLocks;
  options.single_statement = true;
  auto txn = session.Begin(options);
  LockTarget first = options.locks.front();
  if (first.partition.empty()) return txn;
  if (txn.ok()) {
    (*txn)->core()->LockByPartition({first.database, first.table},
                                    first.mode == LockMode::kExclWrite ? kForChanges : kForAppends);
  } else if (ReasonOf(txn.status()) == ErrorReason::kInvalidRequest) {
    first.partition.clear();
    options.locks = {first};
    txn = session.Begin(options);
  }
  return txn;
}

uint64_t HashOfRowId(int64_t write_id, int64_t bucket, int64_t row) {
  return absl::HashOf(write_id, bucket, row);
}

absl::Status CheckMissedRows(const std::shared_ptr<TransactionCore>& core,
                             const TableName& table,
                             const std::vector<Condition>& where) {
  const auto digest =
      [&](const std::shared_ptr<TransactionCore>& other) -> absl::StatusOr<uint64_t> {
    fs::UriFileSystem files;
    SKEP_ASSIGN_OR_RETURN(
        const auto scan,
        SnapshotScan::Open(
            other ? other : core, files, table, {.where = where, .no_columns = true}));
    for (uint64_t sum = 0; true;) {
      SKEP_ASSIGN_OR_RETURN(const std::optional<SnapshotBatch> next, scan->Next());
      if (!next) return sum;
      const table::ScanBatch& rows = *next->batch;
      for (size_t i = 0; i < rows.row_id.size(); ++i)
        sum += HashOfRowId(rows.write_id[i], rows.bucket[i], rows.row_id[i]);
    }
  };
  SKEP_ASSIGN_OR_RETURN(const TableInfo info, core->GetTable(table));
  if (!HasRowIds(info.kind)) return absl::OkStatus();  // the statement is refused
  return core->CheckMissedWrites(table, TransactionCore::Check::kAfterWait, digest);
}

}  // namespace skep::client
