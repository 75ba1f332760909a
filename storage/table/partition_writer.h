#pragma once

// The files of one statement in one partition (or unpartitioned table): a delta, a delete delta,
// both, or a base.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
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
#include "storage/table/rows/row_id_set.h"
#include "storage/table/writer.h"

namespace arrow {
class RecordBatch;
}  // namespace arrow

namespace skep::table {

// Thread-compatible. The destructor removes what was written unless Keep was called.
class PartitionWriter {
 public:
  // The arguments must outlive the writer, which always uses the target's current write id.
  // `plain_format` is set for an insert-only table. `directory` is the partition's; it is made when
  // the first file needs it.
  PartitionWriter(fs::FileSystem& fs,
                  const WriteTarget& target,
                  const orc::WriterOptions& orc,
                  format::DataFormat* plain_format,
                  std::string directory);
  ~PartitionWriter();

  const std::string& directory() const { return directory_; }
  // Makes the delta or base unless it is there, and returns its path.
  absl::StatusOr<std::string> DataDirectory();

  // The row in the metadata of a value's error is an index into `rows`.
  absl::Status Insert(const std::shared_ptr<arrow::RecordBatch>& rows, int32_t bucket);
  // Writes the only data file of an ACID delta or base. It does not use the statement's memory
  // budget, so several writers may do this at once.
  absl::Status WriteOnlyFile(const std::shared_ptr<arrow::RecordBatch>& rows,
                             WriteSummary* summary);
  bool IsOpen(int32_t bucket) const { return inserts_.contains(bucket); }
  // Completes the open file of `bucket`, which can take no more rows then.
  absl::Status CloseBucket(int32_t bucket, WriteSummary* summary);
  absl::Status CloseBuckets(WriteSummary* summary);
  // Copies a file in as it is. Not together with Insert.
  absl::Status Load(const std::string& source);
  // Has Close move the file in. Not together with Insert or Load.
  void Adopt(StagedFile file);
  absl::Status Delete(const RowIds& victims);
  // Completes the data files, and adds what was written to `summary`. After CloseBuckets it no
  // longer uses the statement's memory budget, so several writers may close at once.
  absl::Status Close(WriteSummary* summary);
  // After Close: syncs their directories, but not the partition's own, and writes version files.
  absl::Status SealDirectories();
  void MarkDropped() { dropped_ = true; }

  // For a batch: makes the rows so far durable and readable.
  absl::Status Flush(WriteSummary* summary);

  void Keep() { made_.clear(); }
  // The files that were completed or flushed since the last call.
  FileSizes TakeWritten() { return std::exchange(written_, {}); }

 private:
  struct DataFile {
    std::unique_ptr<orc::AcidWriter> acid;
    std::unique_ptr<format::RowWriter> plain;
    orc::StreamingAcidWriter* streaming = nullptr;  // `acid`, in a batch
    std::string path;
    int64_t rows = 0;
    int64_t flushed_rows = 0;
    WriteId write_id;  // of the last row
    int64_t next_row_id = 0;
  };

  absl::Status CheckNotOverwritten();
  absl::Status OpenDataFile(int32_t bucket, DataFile* file);
  absl::StatusOr<std::string> MakeDirectory(acid::DirKind kind, int32_t statement_id);
  absl::Status MoveAdopted(WriteSummary* summary);
  absl::Status WriteDeletes(WriteSummary* summary);
  absl::Status WriteDeletesOfBucket(const std::string& directory,
                                    int32_t bucket,
                                    const RowIdSet& victims,
                                    WriteSummary* summary);
  absl::Status Seal(const std::string& directory);
  void NoteWritten(const std::string& path, int64_t size);

  fs::FileSystem& fs_;
  const WriteTarget& target_;
  const orc::WriterOptions& orc_;
  format::DataFormat* const plain_format_;
  const std::string directory_;
  std::vector<std::string> made_;        // directories to remove unless they are kept
  std::vector<std::string> unsealed_;    // directories that lack only their version file
  std::string data_dir_;                 // the delta or base
  std::map<int32_t, DataFile> inserts_;  // the open files, by bucket
  bool has_inserts_ = false;
  bool uses_budget_ = true;
  bool sealed_ = false;
  bool dropped_ = false;
  int32_t loaded_files_ = 0;
  std::map<int32_t, std::vector<StagedFile>> adopted_;  // by the statement id of their delta
  std::map<int32_t, RowIdSet> victims_;                 // by bucket
  std::optional<orc::AcidKey> deleted_twice_;
  FileSizes written_;
};

}  // namespace skep::table
