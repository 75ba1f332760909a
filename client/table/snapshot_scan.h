#pragma once

// A scan over the partitions of a table within a transaction: what TableReader and `skepctl read`
// share.

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/session/transaction_core.h"
#include "client/table/history/past_table.h"
#include "client/table/split.h"
#include "skep/rows.h"
#include "storage/format/predicate.h"
#include "storage/fs/file_system.h"
#include "storage/table/inspect/unread_files.h"
#include "storage/table/scan.h"
#include "storage/base/warnings.h"

namespace skep::client {

struct SnapshotScanOptions {
  std::string partition;             // canonical name; empty: all
  std::vector<std::string> columns;  // empty: all, partition columns last
  std::vector<Condition> where;
  int64_t batch_rows = 16'384;
  // Called for each file that is not read although it may hold rows.
  Warnings warn = {};
  bool row_ids = true;
  int64_t delete_memory = table::kDefaultDeleteMemory;
  std::shared_ptr<table::ScanCache> cache;
  // These four are as in table::ScanOptions.
  std::shared_ptr<table::LoadedDeletes> last_deletes;
  bool row_ids_as_runs = false;
  bool filter_rows = true;
  bool gather_rows = true;
  // They leave out partitions, stripes and rows where that saves work.
  std::vector<format::KeyFilter> key_filters;
  bool no_columns = false;  // an empty `columns` means none
  std::optional<HistoryPoint> as_of = {};
  bool may_copy = false;  // as in table::ScanOptions; implied unless the transaction is read-only
  // Takes the place of `warn` for files that are not read.
  std::function<void(const table::UnreadFile&)> on_stray = nullptr;
};

struct SnapshotBatch {
  std::unique_ptr<table::ScanBatch> batch;
  std::string partition;
};

// Thread-compatible. Rows come partition by partition in byte order of the names. The transaction's
// lease is checked after each listing and each open.
class SnapshotScan {
 public:
  // `fs` must outlive the scan. Errors: those of TableReader::Open.
  static absl::StatusOr<std::unique_ptr<SnapshotScan>> Open(std::shared_ptr<TransactionCore> core,
                                                            fs::FileSystem& fs,
                                                            const TableName& table,
                                                            const SnapshotScanOptions& options);

  // The partition, columns and conditions of `options` are ignored.
  static absl::StatusOr<std::unique_ptr<SnapshotScan>> OpenSplit(fs::FileSystem& fs,
                                                                 Split split,
                                                                 SnapshotScanOptions options);

  const TableInfo& table() const { return table_; }
  // Until the first of them is read, the caller may remove those that it does not need.
  std::vector<StoredPartition>& partitions() { return partitions_; }
  // During ForEachPartition: the one being visited.
  const StoredPartition& current() const { return partitions_[next_partition_]; }
  const WriteIdSnapshot& write_ids() const { return write_ids_; }
  int64_t numbering() const { return numbering_; }  // see TableReader::numbering
  const std::vector<Column>& columns() const { return columns_; }
  // nullopt at the end.
  absl::StatusOr<std::optional<SnapshotBatch>> Next();

  // Instead of Next: passes the opened scan of each partition that may match to `visit`.
  absl::Status ForEachPartition(
      const std::function<absl::Status(const std::string&, const table::Scan&)>& visit);
  // Instead of Next. The sizes are as in table::CutPiece.
  absl::StatusOr<std::vector<Split>> PlanSplits(int64_t split_bytes, int64_t min_row_bytes = 0);

 private:
  struct OpenedPartition {
    std::unique_ptr<fs::FileSystem> files;  // those of `scan`
    std::unique_ptr<table::Scan> scan;
    std::vector<table::UnreadFile> unread;
  };

  SnapshotScan(std::shared_ptr<TransactionCore> core, fs::FileSystem& fs)
      : core_(std::move(core)), fs_(fs) {}
  absl::Status Prepare(const TableName& name, const SnapshotScanOptions& options);
  // Whether the directory is another transaction's, or waits for the cleaner.
  bool IsExpectedOutside(const std::string& parent, const acid::AcidDirName& dir, bool is_dropped);
  absl::Status PreparePast(PastTable past, const SnapshotScanOptions& options);
  fs::FileSystem& files() const { return past_files_ != nullptr ? *past_files_ : fs_; }
  absl::Status Configure(const SnapshotScanOptions& options);
  absl::Status ChoosePartitions(const SnapshotScanOptions& options);
  absl::Status StartPartition();
  bool CanBeRepaired() const;
  // Tells the server, and adds the remedy.
  absl::Status ReportIfDamaged(const absl::Status& status, const std::string& partition) const;
  bool WantsStrays() const { return scan_options_.warn.is_heard() || on_stray_; }
  void WarnOf(const table::UnreadFile& file, const std::string& partition) const;
  absl::StatusOr<bool> MayMatch(const std::string& partition) const;
  absl::StatusOr<std::vector<size_t>> NextMatching(size_t count) const;
  absl::Status FetchRecords();
  absl::Status OpenAhead();
  // `next` is the next write id by the record of the partition.
  absl::Status ReportSuspects(const std::string& partition, WriteId next, const acid::Listing& suspects) const;
  absl::StatusOr<OpenedPartition> OpenPartition(const StoredPartition& partition,
                                                std::optional<FileRecord> record) const;

  const std::shared_ptr<TransactionCore> core_;  // null for a split
  fs::FileSystem& fs_;
  std::optional<PastTable> past_;
  std::shared_ptr<fs::FileSystem> past_files_;  // also for a split of the past
  TableInfo table_;
  WriteIdSnapshot write_ids_;
  int64_t issued_ = 0;  // the highest write id, when it was last asked for
  int64_t numbering_ = 0;
  acid::Visibility visibility_;
  table::ScanOptions scan_options_;
  std::vector<Condition> where_;
  std::vector<format::KeyFilter> partition_filters_;
  std::function<void(const table::UnreadFile&)> on_stray_;
  std::weak_ptr<TransactionCore> reports_to_;
  std::vector<Column> columns_;
  std::vector<StoredPartition> partitions_;
  std::vector<Split::Partition> planned_;  // of a split, one for each of `partitions_`
  size_t next_partition_ = 0;
  // The next partitions that may match, and the records of those after them. A record is unset if
  // the server keeps none.
  std::deque<absl::StatusOr<OpenedPartition>> opened_;
  std::deque<std::optional<FileRecord>> records_;
  std::unique_ptr<fs::FileSystem> opened_files_;  // outlives `scan_`
  std::unique_ptr<table::Scan> scan_;
};

}  // namespace skep::client
