#pragma once

// The files of one statement in one partition (or unpartitioned table): a delta, a delete delta,
// both, or a base.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "storage/acid/names.h"
#include "storage/format/data_format.h"
#include "storage/format/orc/tail.h"
#include "storage/format/orc/write/writer.h"
#include "storage/fs/file_system.h"
#include "storage/model/hive_type.h"
#include "storage/model/ids.h"
#include "storage/table/row_sorter.h"
#include "storage/table/writer.h"

namespace arrow {
class RecordBatch;
}  // namespace arrow

namespace skep::table {

// Thread-compatible. The destructor removes what was written unless Keep was called.
class PartitionWriter {
 public:
  struct Spec {
    std::string directory;  // of the partition; made when the first file needs it
    std::vector<Column> columns;
    orc::WriterOptions orc;
    WriteId write_id;
    int32_t statement_id = 0;
    bool overwrite = false;  // write a base, even without rows
    // Set for an insert-only table; must outlive the writer.
    format::DataFormat* plain_format = nullptr;
    std::optional<WriteIdBatch> batch;
    const SortOrder* sort = nullptr;  // must outlive the writer
  };

  PartitionWriter(fs::FileSystem& fs, Spec spec);
  ~PartitionWriter();

  // An unbucketed table has as many buckets as a statement has writers: one here (P-7). The row in
  // the metadata of a value's error is an index into `rows`.
  absl::Status Insert(const std::shared_ptr<arrow::RecordBatch>& rows, int32_t bucket);
  // Copies a file in as it is. Not together with Insert.
  absl::Status Load(const std::string& source);
  absl::Status Delete(const RowIds& victims);
  // Data files, their directories and version files are durable; the partition's own directory is
  // not synced. Adds what was written to `summary`.
  absl::Status Close(WriteSummary* summary);
  void MarkDropped() { dropped_ = true; }
  // Moves the rows that wait to be sorted to temporary files.
  absl::Status Spill();

  // For a batch: makes the rows of the current write id durable and readable.
  absl::Status Flush(WriteSummary* summary);
  void SetWriteId(WriteId write_id) { spec_.write_id = write_id; }

  void Keep() { made_.clear(); }

 private:
  struct DataFile {
    std::unique_ptr<orc::AcidWriter> acid;
    std::unique_ptr<format::RowWriter> plain;
    orc::StreamingAcidWriter* streaming = nullptr;  // `acid`, in a batch
    std::string path;
    int64_t rows = 0;
    int64_t flushed_rows = 0;  // of earlier write ids
  };

  absl::Status CheckNotOverwritten();
  absl::Status MakeDataDirectory();
  absl::Status Append(const std::shared_ptr<arrow::RecordBatch>& rows, int32_t bucket);
  absl::Status OpenDataFile(int32_t bucket, DataFile* file);
  absl::Status CloseDataFile(DataFile& file, WriteSummary* summary);
  absl::StatusOr<std::string> MakeDirectory(acid::DirKind kind);
  absl::Status WriteDeletes(WriteSummary* summary);
  absl::Status WriteDeletesOfBucket(const std::string& directory,
                                    int32_t bucket,
                                    const std::vector<orc::AcidKey>& keys,
                                    WriteSummary* summary);
  absl::Status Seal(const std::string& directory);

  fs::FileSystem& fs_;
  Spec spec_;
  std::vector<std::string> made_;  // directories to remove unless they are kept
  std::string data_dir_;           // the delta or base
  std::map<int32_t, DataFile> inserts_;  // by bucket
  std::map<int32_t, RowSorter> sorters_;  // by bucket
  bool sealed_ = false;
  bool dropped_ = false;
  int32_t loaded_files_ = 0;
  std::vector<orc::AcidKey> victims_;
};

}  // namespace skep::table
