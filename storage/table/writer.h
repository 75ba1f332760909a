#pragma once

// Writes of one statement to a managed table: insert, overwrite, load, delete, and update as delete
// + insert under one statement id (Hive 3's form). Files get their final names; nothing is visible
// before the transaction commits, because readers ignore the write id until then (W-1).

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "storage/base/warnings.h"
#include "storage/format/data_format.h"
#include "storage/format/orc/write/writer.h"
#include "storage/fs/file_system.h"
#include "storage/fs/posix/sync_group.h"
#include "storage/model/file_record.h"
#include "storage/model/ids.h"
#include "storage/model/names.h"
#include "storage/model/table.h"
#include "storage/model/trino_mode.h"
#include "storage/table/record/checksumming_file_system.h"
#include "storage/table/rows/row_sorter.h"
#include "storage/table/staged_files.h"

namespace arrow {
class RecordBatch;
}  // namespace arrow

namespace skep::table {

// Consecutive write ids whose transactions append to the same files, one after another (T-1).
struct WriteIdBatch {
  WriteId first;
  WriteId last;
};

struct WriteTarget {
  TableName name;  // for messages
  std::string location;
  TableKind kind = TableKind::kFullAcid;
  FileFormat format = FileFormat::kOrc;
  TableSchema schema;
  Properties properties;
  WriteId write_id;
  int32_t statement_id = 0;  // 0…4095 (N-7)
  // Called with the partitions that are new to the statement before the first directory of theirs
  // is made, so that a dead writer's rest is found (W-10). Not for tables without partitions. May
  // be empty.
  std::function<absl::Status(const std::vector<std::string>&)> declare_partitions;
  // The table's partitions. Rows for p=1 go to p=01 if that is its directory.
  std::vector<std::string> partitions;
  // Each partition that the statement touches gets a base, which replaces its rows (W-8).
  bool overwrite = false;
  // A row that is deleted twice counts once. Otherwise that is an error (W-7).
  bool allows_repeated_deletes = false;
  // Only for inserts into an unsorted full-ACID table. It must have at least two ids.
  std::optional<WriteIdBatch> batch;
  // Trino reads the table, so timestamps are stored in a form that it reads, or refused.
  TrinoMode trino = {};
  // Rows that wait to be written are spilled to files once they take this much memory.
  int64_t sort_memory = 128 << 20;
  // The data files that are written as their rows arrive. In a batch each has a side file open too.
  int32_t max_open_files = 128;
  uint64_t file_memory = format::kWriteMemory;  // what they may buffer together
};

// Victims of a delete or update: row ids of one partition, in any order, each once.
struct RowIds {
  std::vector<int64_t> write_id;  // original write id
  std::vector<int32_t> bucket;    // bucket property
  std::vector<int64_t> row_id;
  size_t size() const { return write_id.size(); }
};

struct WriteSummary {
  int64_t inserted = 0;
  int64_t deleted = 0;
  int64_t files = 0;
  int64_t bytes = 0;
  std::vector<std::string>
      partitions;  // that got a file, canonical, in byte order; "" for the table itself
  std::map<std::string, FileSizes> written;        // by partition
  std::map<std::string, FileChecksums> checksums;  // likewise
};

class PartitionWriter;

// Each partition and bucket gets one data file, whatever the order of the rows. The first
// `max_open_files` of them stay open. The rows of the others, and all rows of a sorted table, wait
// in an external sort, and their files are written one after another at the end.
//
// Thread-compatible. Memory: a RowIdSet of the deletes, `file_memory`, `sort_memory`, and
// about a kilobyte per partition.
//
// Order of durability (W-14): data files and their directories, then `_orc_acid_version` and the
// directories above. Close returns only after all of it. Not closed, or closed with an error: what
// was written is removed as far as possible (W-12); what stays is an aborted directory.
class StatementWriter {
 public:
  // `fs` must outlive the writer. Creates nothing: a statement without rows leaves nothing (W-9).
  // Errors: kOperationNotAllowed (external table; the 4097th statement), kInvalidRequest (a
  // property of the format).
  static absl::StatusOr<std::unique_ptr<StatementWriter>> Open(fs::FileSystem& fs,
                                                               WriteTarget target);
  ~StatementWriter();

  // `rows`: the table's columns in order, in the vocabulary; in a partitioned table followed by the
  // partition columns, whose values choose the directory. Errors: kInvalidRequest (another schema),
  // kNotSupported (a type that the format, the bucket hash or the sort order lacks),
  // kValueOutOfRange (column and row of `rows`), kStorageUnwritable,
  // kAlreadyExists (the statement id was used before).
  absl::Status Insert(const std::shared_ptr<arrow::RecordBatch>& rows);
  // Into one given partition (canonical name), `rows` without partition columns. "" for the table
  // itself.
  absl::Status InsertInto(const std::string& partition,
                          const std::shared_ptr<arrow::RecordBatch>& rows);
  // Errors: kInvalidRequest for a row id that cannot be one; a row id named twice shows at Close
  // (W-7).
  absl::Status Delete(const std::string& partition, const RowIds& victims);
  // As Delete of the victims and InsertInto of as many new rows.
  absl::Status Update(const std::string& partition,
                      const RowIds& victims,
                      const std::shared_ptr<arrow::RecordBatch>& rows);

  // Has an overwrite replace the partition even if no row goes there.
  absl::Status Truncate(const std::string& partition);
  // Truncates the partition and marks its base as that of a dropped one.
  absl::Status MarkDropped(const std::string& partition);
  // Copies a file of the table's format into the partition and checks that it can be read. Errors:
  // kNotSupported (a bucketed table, columns that the table lacks), those of reading it and of
  // `check`. `warn` is that of ReadWholeFile.
  using RowCheck = std::function<absl::Status(const format::BatchPtr&)>;
  absl::Status Load(const std::string& partition,
                    const std::string& path,
                    const RowCheck& check = {},
                    const Warnings& warn = {});

  // Takes a file that another writer made with this write id. Close moves it into the partition.
  absl::Status Adopt(const std::string& partition, StagedFile file);

  // For a batch: makes the rows so far durable. They stay whatever happens next.
  absl::StatusOr<WriteSummary> Flush();
  // For a batch: the next rows belong to `write_id`.
  void SetWriteId(WriteId write_id);
  // The partitions of the current write id.
  const std::set<std::string>& touched() const { return touched_; }
  // Whether rows had to wait for their file. Flush closes those files, so a batch cannot go on.
  bool deferred_rows() const { return sorter_ != nullptr; }

  // Makes everything durable. After it, and after any error, only the destructor may follow.
  absl::StatusOr<WriteSummary> Close();

 private:
  // Numbers of the rows that go to each partition, by its canonical name.
  using Routes = std::map<std::string, std::vector<int64_t>>;

  StatementWriter(fs::FileSystem& fs, WriteTarget target, orc::WriterOptions options);
  // Adds the partition to the statement, and returns its index in `writers_`.
  size_t Touch(const std::string& partition);
  // Declares the partitions touched so far. Must precede the making of any directory.
  absl::Status Declare();
  std::string DirectoryOf(const std::string& partition) const;
  absl::Status CheckGivenPartition(const std::string& partition) const;
  // Leaves this thread's syncs to `syncs_`.
  fs::SyncGroup::Scope PostponeSyncs();
  absl::Status ForEachInParallel(size_t count, const std::function<absl::Status(size_t)>& work);
  absl::Status SyncParents();
  absl::StatusOr<Routes> Route(const arrow::RecordBatch& rows) const;
  // Touches the partitions. `buckets` has one for each row, or none if the table has no buckets.
  std::map<int64_t, std::vector<int64_t>> RowsByFile(const Routes& routes,
                                                     const std::vector<int32_t>& buckets);
  // `rows` has the table's columns.
  absl::Status WriteRows(const std::shared_ptr<arrow::RecordBatch>& rows, const Routes& routes);
  absl::StatusOr<std::vector<int32_t>> BucketsOf(const arrow::RecordBatch& rows) const;
  // Keeps `rows` for WriteDeferred. `files` has the file number of each.
  absl::Status Defer(const std::shared_ptr<arrow::RecordBatch>& rows,
                     const std::vector<int64_t>& files);
  absl::Status WriteDeferred(WriteSummary* summary);

  void TakeWritten(const std::string& partition, WriteSummary* summary);

  mutable ChecksummingFileSystem fs_;
  fs::SyncGroup syncs_;
  WriteTarget target_;
  // Of all partitions that the statement writes to; outlives their writers.
  orc::MemoryBudget budget_;
  const orc::WriterOptions options_;
  std::unique_ptr<format::DataFormat> format_;  // for files without ACID columns
  // Of a sorted table. An error refuses new rows, but not deletes.
  std::optional<absl::StatusOr<RowKeys>> sort_keys_;
  std::set<std::string> touched_;  // by the current write id
  std::set<std::string> unflushed_;
  std::vector<std::string> undeclared_;
  std::set<size_t> waiting_;  // of `writers_`, those with rows in `sorter_`
  size_t synced_partitions_ = 0;
  int64_t loaded_rows_ = 0;
  int32_t open_files_ = 0;
  std::vector<std::unique_ptr<PartitionWriter>> writers_;
  std::map<std::string, size_t> writer_index_;      // by directory name
  std::unique_ptr<RowSorter> sorter_;               // its files lie in a directory of `writers_`
  std::map<std::string, std::string> directories_;  // by their own and their normalized names
};

}  // namespace skep::table
