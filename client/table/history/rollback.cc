#include "client/table/history/rollback.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <arrow/record_batch.h>
#include <fmt/format.h>

#include "client/session/table_alteration.h"
#include "client/table/history/past_table.h"
#include "client/table/scan_options.h"
#include "client/table/statement.h"
#include "storage/base/status_macros.h"
#include "storage/table/inspect/unread_files.h"

namespace skep::client {
namespace {

absl::StatusOr<std::vector<std::string>> PartitionsWrittenAfter(
    const std::shared_ptr<TransactionCore>& core, fs::FileSystem& fs, const PastVersion& past) {
  SKEP_ASSIGN_OR_RETURN(const VersionList later,
                        core->ListVersions(past.table.name, past.number + 1, INT64_MAX));
  std::vector<std::string> partitions;
  if (later.versions.empty()) return partitions;
  IdSet written, restored;  // the directories of the latter may be known only as compacted
  for (const CommittedVersion& version : later.versions) {
    for (const auto& [first, last] : version.write_ids.intervals()) {
      written.AddRange(first, last);
      if (version.op == VersionOp::kRestore) restored.AddRange(first, last);
    }
  }
  SKEP_ASSIGN_OR_RETURN(
      PastTable now,
      PastTable::Open(core, fs, past.table.name, later.versions.back().number, past.number));
  for (const std::string& partition : now.version().partitions) {
    SKEP_ASSIGN_OR_RETURN(const auto directories, now.DirectoriesOf(partition));
    const auto is_later = [&](const acid::AcidDir& dir) {
      return directories.IsOutput(dir)
                 ? restored.CountWithin(1, dir.name.max_write_id) > 0
                 : written.CountWithin(dir.name.min_write_id, dir.name.max_write_id) > 0;
    };
    if (!std::ranges::binary_search(past.partitions, partition) ||
        std::ranges::any_of(directories.dirs(), is_later))
      partitions.push_back(partition);
  }
  return partitions;
}

// Null if the table did not have the partition.
absl::StatusOr<std::unique_ptr<table::Scan>> OpenPastPartition(PastTable& past,
                                                               const TableInfo& table,
                                                               const std::string& partition) {
  if (!std::ranges::binary_search(past.version().partitions, partition)) return nullptr;
  SKEP_ASSIGN_OR_RETURN(const auto directories, past.DirectoriesOf(partition));
  SKEP_ASSIGN_OR_RETURN(table::ScanOptions options, ScanOptionsFor(table, {.row_ids = false}));
  SKEP_ASSIGN_OR_RETURN(auto scan,
                        past.OpenScan(directories, past.version().write_ids, std::move(options)));
  const auto& base = scan->selection().base;
  if (base && scan->selection().deltas.empty() &&
      table::IsDropMarker(*past.files(),
                          PartitionDirectory(table.location, partition),
                          {base->name.name, fs::EntryKind::kDirectory}))
    return nullptr;
  return scan;
}

absl::Status OverwriteFrom(table::Scan& scan,
                           Statement& statement,
                           const std::string& partition,
                           const fs::Poll& poll) {
  SKEP_RETURN_IF_ERROR(statement.Truncate(partition));
  while (true) {
    SKEP_RETURN_IF_ERROR(poll());
    SKEP_ASSIGN_OR_RETURN(const auto batch, scan.Next());
    if (batch == nullptr) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(statement.InsertInto(partition, *batch->rows));
  }
}

absl::Status ColumnsForbidRollback(const PastVersion& past) {
  return MakeError(
      ErrorReason::kOperationNotAllowed,
      fmt::format(
          "the columns or the file format of {1} have changed since version {0}, which has ({2}); "
          "choose the values with INSERT OVERWRITE TABLE "
          "{1} SELECT … FROM {1} FOR SYSTEM_VERSION AS OF {0}{3}",
          past.number,
          past.table.name.ToString(),
          ColumnsText(past.table.schema.columns),
          past.table.partitioned() ? ", and drop the partitions that had no rows then" : ""));
}

// Returns the ones that are to be dropped.
absl::StatusOr<std::vector<std::string>> OverwritePartitions(
    TransactionCore& core,
    PastTable& past,
    const std::vector<std::string>& partitions,
    Statement& statement,
    const fs::Poll& poll) {
  SKEP_ASSIGN_OR_RETURN(const TableInfo table, core.GetTable(past.version().table.name));
  SKEP_ASSIGN_OR_RETURN(const auto existing, core.ListPartitions(table.name));
  std::vector<std::string> dropped;
  for (const std::string& partition : partitions) {
    SKEP_ASSIGN_OR_RETURN(const auto scan, OpenPastPartition(past, table, partition));
    if (scan != nullptr) {
      SKEP_RETURN_IF_ERROR(OverwriteFrom(*scan, statement, partition, poll));
    } else if (std::ranges::binary_search(existing, partition)) {
      SKEP_RETURN_IF_ERROR(statement.MarkDropped(dropped.emplace_back(partition)));
    }
  }
  return dropped;
}

}  // namespace

absl::StatusOr<RolledBack> RollBackTable(Transaction& transaction,
                                         fs::FileSystem& fs,
                                         const TableName& name,
                                         const HistoryPoint& point,
                                         const fs::Poll& poll) {
  const std::shared_ptr<TransactionCore> core = transaction.core();
  SKEP_ASSIGN_OR_RETURN(PastTable past, PastTable::Open(core, fs, name, point));
  if (past.version().breaking_changes > 0) return ColumnsForbidRollback(past.version());
  SKEP_ASSIGN_OR_RETURN(const auto partitions, PartitionsWrittenAfter(core, fs, past.version()));
  if (partitions.empty()) return RolledBack{past.version().number};
  SKEP_ASSIGN_OR_RETURN(
      const auto statement,
      Statement::Open(core, fs, name, WriteKind::kOverwrite, {.rolls_back = true}));
  SKEP_ASSIGN_OR_RETURN(const auto dropped,
                        OverwritePartitions(*core, past, partitions, *statement, poll));
  SKEP_ASSIGN_OR_RETURN(const WriteResult result, statement->Finish());
  if (!dropped.empty()) transaction.AlterAtCommit({.table = name, .dropped_partitions = dropped});
  return RolledBack{past.version().number,
                    past.version().table.partitioned() ? std::ssize(result.partitions) : 1,
                    result.inserted};
}

}  // namespace skep::client
