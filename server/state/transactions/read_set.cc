#include "server/state/transactions/read_set.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "server/state/errors.h"
#include "storage/base/status_macros.h"

namespace skep::state {
namespace {

absl::Status NotSerializable(const TxnFacts& txn,
                             const TableName& table,
                             const std::string& partition,
                             const std::string& how,
                             TxnId winner = {}) {
  return MakeError(
      ErrorReason::kWriteConflict,
      fmt::format(
          "transaction {} has a conflict and is aborted: it has read {}, which {} after its "
          "snapshot; run it again as a new transaction. To wait for other writers instead, begin "
          "it with a change of that table, or in Python with txn.lock(table)",
          txn.id.value(),
          ObjectName(table, partition),
          how),
      {{"txnId", txn.id.ToString()},
       {"table", table.ToString()},
       {"partition", partition},
       {"winnerTxnId", winner.ToString()}});
}

// An empty `partition` is the whole table.
absl::Status CheckUnchanged(const Registry& registry,
                            const WriteMarks& marks,
                            const TxnFacts& txn,
                            const TableRow& table,
                            const std::string& partition) {
  const NewestWrites newest = marks.Newest(table.id, partition);
  for (const NewestWrite& write : {newest.overwrite, newest.update, newest.insert}) {
    if (write.seq <= txn.snapshot_seq) continue;
    const std::string how =
        write.txn.is_none() ? "was changed" : "transaction " + write.txn.ToString() + " changed";
    return NotSerializable(txn, table.name, partition, how, write.txn);
  }
  // Adding a partition leaves no mark.
  const Registry::PartitionMap& all = registry.Partitions(table.id);
  const auto [first, last] =
      partition.empty() ? std::pair(all.begin(), all.end()) : all.equal_range(partition);
  const auto is_new = [&](const auto& one) { return one.second > txn.snapshot_seq; };
  if (std::none_of(first, last, is_new)) return absl::OkStatus();
  return NotSerializable(
      txn, table.name, partition, partition.empty() ? "got a partition" : "was added");
}

}  // namespace

absl::StatusOr<std::vector<TableReads>> CanonicalReads(const Registry& registry,
                                                       const std::vector<TableReads>& reads) {
  std::vector<TableReads> canonical;
  for (const TableReads& read : reads) {
    const TableRow* table = registry.Find(read.table);
    if (table == nullptr) table = registry.RowOfDropped(read.table);
    if (table == nullptr)
      return InvalidField("read_set", "there is no table with id " + read.table.ToString());
    if (!IsTransactional(table->kind)) return NotTransactional(table->name, "check the reads of");
    std::vector<std::string>& names = canonical.emplace_back(TableReads{read.table}).partitions;
    for (const std::string& partition : read.partitions) {
      SKEP_ASSIGN_OR_RETURN(const std::string name, CanonicalPartition(*table, partition));
      names.push_back(name);
      std::ranges::move(registry.OtherSpellings(read.table, name), std::back_inserter(names));
    }
    if (names.empty()) names.emplace_back();
  }
  return canonical;
}

bool HasChanged(const Registry& registry,
                const WriteMarks& marks,
                const TxnFacts& txn,
                TableId table,
                const std::string& partition) {
  const TableRow* row = registry.Find(table);
  return row != nullptr && !CheckUnchanged(registry, marks, txn, *row, partition).ok();
}

absl::Status CheckReadsUnchanged(const Registry& registry,
                                 const WriteMarks& marks,
                                 const TxnFacts& txn,
                                 const std::vector<TableReads>& reads) {
  for (const TableReads& read : reads) {
    if (const DroppedTableRow* dropped = registry.Dropped(read.table))
      return NotSerializable(txn, dropped->name, "", "was dropped");
    for (const std::string& partition : read.partitions) {
      SKEP_RETURN_IF_ERROR(
          CheckUnchanged(registry, marks, txn, *registry.Find(read.table), partition));
    }
  }
  return absl::OkStatus();
}

}  // namespace skep::state
