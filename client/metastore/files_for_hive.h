#pragma once

#include <map>
#include <string>
#include <utility>

#include <absl/status/statusor.h>

#include "client/metastore/cutover.h"
#include "storage/acid/selection.h"

namespace skep::client {

// Brings the directories of transactional tables into a form in which Hive reads the same rows.
//
// Hive soon forgets an aborted write that it is told of, and would then read its rows. So those
// directories go to the trash. A partition is compacted only if a stream's file has aborted rows
// among others, or if Hive would not accept the transaction in the name of a compaction's output.
// Thread-compatible.
class FilesForHive {
 public:
  // `cutover` must outlive this.
  explicit FilesForHive(Cutover& cutover) : c_(cutover) {}

  // Finds what Prepare would refuse, and changes nothing. A dry run also hears what it would do.
  absl::Status Check(const TableName& name, Obstacles& obstacles);
  // For a dry run, after Check of a transactional table: names what the real run would wait for.
  absl::Status WarnOfWaits(const TableInfo& table);
  // Makes Hive's transaction counter pass the names that Check and Prepare have seen. No table
  // needs to be locked, and it may take a second for each step.
  absl::Status RaiseTxnCounter();

  // These return what must happen before the next call, or nothing if the table is ready. Only the
  // second needs the table's writers to be locked out.
  absl::StatusOr<std::string> FindCompaction(const TableName& table);
  absl::StatusOr<std::string> Prepare(const TableName& name);

 private:
  absl::StatusOr<std::string> Visit(const TableName& name);
  absl::StatusOr<std::string> PreparePartitions(TransactionCore& core);
  absl::StatusOr<std::string> PreparePartition(const std::string& partition);
  absl::Status CheckPartition(const std::string& partition, bool is_live, const FileRecord& record);
  bool MayBeUnderWay(const acid::AcidDirName& dir);
  absl::Status RemoveAborted(const std::string& directory, const acid::Selection& selection);
  acid::Visibility::Answer JudgeInHive(TxnId compaction);
  absl::StatusOr<std::string> Compact(const std::string& partition,
                                      const std::string& why,
                                      bool renames);
  bool only_checks() const { return obstacles_ != nullptr; }

  Cutover& c_;
  std::map<std::pair<TableId, std::string>, CompactionId> requested_;  // by partition
  TxnId awaited_txn_;  // which Hive's counter must reach
  // These are for the table that is being prepared.
  Obstacles* obstacles_ = nullptr;
  TableInfo table_;
  WriteIdSnapshot write_ids_;
  acid::Visibility visibility_;
  bool is_hive3_ = false;
  TxnSnapshot hive_txns_;
  bool would_compact_ = false;
  std::string awaited_in_hive_;
};

}  // namespace skep::client
