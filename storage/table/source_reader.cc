#include <algorithm>
#include <numeric>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/table/file_facts.h"
#include "storage/table/source_errors.h"
#include "storage/table/sources.h"

namespace skep::table {
namespace {

// Rows of an original or raw file, given the identities that O-2 and O-6 say they have.
void GiveIdentities(const SourceFile::Synthetic& synthetic, orc::Batch* batch) {
  const size_t rows = static_cast<size_t>(batch->length);
  batch->operation.assign(rows, kInsertOperation);
  batch->original_write_id.assign(rows, synthetic.write_id);
  batch->current_write_id.assign(rows, synthetic.write_id);
  batch->bucket.assign(rows, synthetic.bucket_property);
  batch->row_id.resize(rows);
  std::iota(batch->row_id.begin(), batch->row_id.end(), synthetic.first_row_id + batch->first_row);
}

class CheckedReader final : public SourceReader {
 public:
  CheckedReader(SourceFile file, std::unique_ptr<orc::Reader> reader)
      : file_(std::move(file)), reader_(std::move(reader)) {}

  // Events are checked before anybody chooses among them.
  absl::Status Start(orc::ReadOptions options) {
    as_runs_ = options.acid_runs;
    if (options.select && !file_.synthetic) {
      checks_in_select_ = true;
      options.select = [this, choose = std::move(options.select)](
                           const orc::Batch& keys, std::vector<orc::RowRange>* wanted) {
        SKEP_RETURN_IF_ERROR(CheckEvents(keys));
        return choose(keys, wanted);
      };
    }
    SKEP_ASSIGN_OR_RETURN(stream_, reader_->Read(options));
    return absl::OkStatus();
  }

  const std::shared_ptr<orc::Reader>& file() const override { return reader_; }
  const orc::ReadCounters& counters() const override { return stream_->counters(); }

  absl::StatusOr<std::unique_ptr<orc::Batch>> Next() override {
    SKEP_ASSIGN_OR_RETURN(std::unique_ptr<orc::Batch> batch, stream_->Next());
    if (batch == nullptr) return batch;
    if (file_.synthetic && as_runs_) {
      batch->runs = {{.length = batch->length,
                      .operation = kInsertOperation,
                      .original_write_id = file_.synthetic->write_id,
                      .bucket = file_.synthetic->bucket_property,
                      .row_id = file_.synthetic->first_row_id + batch->first_row,
                      .row_id_step = 1,
                      .current_write_id = file_.synthetic->write_id}};
    } else if (file_.synthetic) {
      GiveIdentities(*file_.synthetic, batch.get());
    } else if (!checks_in_select_) {
      SKEP_RETURN_IF_ERROR(CheckEvents(*batch));
    }
    return batch;
  }

 private:
  absl::Status CheckEvents(const orc::Batch& batch) {
    if (as_runs_) return CheckRuns(batch);
    const auto length = static_cast<size_t>(batch.length);
    for (size_t i = 0; i < length; ++i) {
      const int32_t operation = batch.operation[i];
      const orc::AcidKey key{batch.original_write_id[i], batch.bucket[i], batch.row_id[i]};
      const int64_t row = batch.first_row + static_cast<int64_t>(i);
      SKEP_RETURN_IF_ERROR(CheckEvent(operation, key, batch.current_write_id[i], row));
      // The common case: like the event before, with a higher row id.
      while (i + 1 < length && batch.row_id[i + 1] > batch.row_id[i] &&
             batch.operation[i + 1] == operation && batch.bucket[i + 1] == key.bucket &&
             batch.original_write_id[i + 1] == key.original_write_id)
        ++i;
      last_.row_id = batch.row_id[i];
      last_current_ = batch.current_write_id[i];
    }
    return absl::OkStatus();
  }

  absl::Status CheckRuns(const orc::Batch& batch) {
    int64_t row = batch.first_row;
    for (const orc::AcidRun& run : batch.runs) {
      // Consecutive row ids are in order if the first and the last one are.
      const int64_t stride = run.row_id_step == 1 ? std::max<int64_t>(1, run.length - 1) : 1;
      for (int64_t i = 0; i < run.length; i += stride)
        SKEP_RETURN_IF_ERROR(
            CheckEvent(run.operation, run.KeyAt(i), run.current_write_id, row + i));
      row += run.length;
    }
    return absl::OkStatus();
  }

  absl::Status CheckEvent(int32_t operation,
                          const orc::AcidKey& key,
                          int64_t current,
                          int64_t row) {
    SKEP_RETURN_IF_ERROR(CheckOperation(operation, row));
    if (!row_seen_ || key.bucket != last_.bucket) SKEP_RETURN_IF_ERROR(CheckBucket(key, row));
    // Equal keys only in what a minor compaction has merged, newest first (RW-8).
    const bool is_older = file_.holds_deletes() ? last_current_ >= current
                                                : file_.first_layout && last_current_ > current;
    const bool in_order = !row_seen_ || last_ < key || (last_ == key && is_older);
    if (!in_order) return CorruptError(file_.path, OrderMessage(key, row));
    last_ = key;
    last_current_ = current;
    row_seen_ = true;
    return absl::OkStatus();
  }

  absl::Status CheckOperation(int32_t operation, int64_t row) const {
    if (operation < kInsertOperation || operation > kDeleteOperation) {
      return CorruptError(file_.path,
                          fmt::format("row {} has the unknown operation {}", row, operation));
    }
    if (file_.holds_deletes()) {
      if (operation == kDeleteOperation) return absl::OkStatus();
      return CorruptError(file_.path,
                          fmt::format("row {} is an {} event in a delete delta",
                                      row,
                                      operation == kInsertOperation ? "insert" : "update"));
    }
    // Hive 2's major compaction keeps the last event of each row, which is then simply the row.
    const bool in_base = file_.dir && file_.dir->kind == acid::DirKind::kBase;
    if (file_.first_layout || operation <= (in_base ? kUpdateOperation : kInsertOperation))
      return absl::OkStatus();
    return CorruptError(
        file_.path,
        fmt::format("row {} has operation {}, which its footer does not count", row, operation));
  }

  absl::Status CheckBucket(const orc::AcidKey& key, int64_t row) const {
    if (file_.first_layout && file_.holds_deletes() && key.original_write_id == 0 &&
        key.bucket >= acid::kMaxBuckets) {
      return MalformedError(file_.path,
                            "deletes rows of original files as Hive 3 does, beside changes of Hive "
                            "2 that it did not see; move its directory out, upgrade the table, and "
                            "repeat that statement");
    }
    absl::StatusOr<acid::BucketProperty> decoded = acid::DecodeBucket(key.bucket);
    if (!decoded.ok()) {
      return Annotate(decoded.status(), fmt::format("{}, row {}", Printable(file_.path), row));
    }
    if (decoded->bucket == file_.bucket) return absl::OkStatus();
    return CorruptError(
        file_.path,
        fmt::format(
            "row {} is of bucket {}, in a file of bucket {}", row, decoded->bucket, file_.bucket));
  }

  std::string OrderMessage(const orc::AcidKey& key, int64_t row) const {
    return fmt::format(
        "row {} with row id ({},{},{}) follows ({},{},{}): rows of an ACID file ascend by row id",
        row,
        key.original_write_id,
        key.bucket,
        key.row_id,
        last_.original_write_id,
        last_.bucket,
        last_.row_id);
  }

  const SourceFile file_;
  const std::shared_ptr<orc::Reader> reader_;
  std::unique_ptr<orc::BatchStream> stream_;
  bool as_runs_ = false;
  bool checks_in_select_ = false;
  bool row_seen_ = false;
  orc::AcidKey last_;
  int64_t last_current_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<SourceReader>> OpenSource(fs::FileSystem& fs,
                                                         const SourceFile& file,
                                                         const orc::ReaderOptions& reader_options,
                                                         const orc::ReadOptions& read_options) {
  auto opened = fs.OpenForRead(file.path);
  SKEP_RETURN_IF_ERROR(GoneIfNotFound(opened.status(), file.path));
  orc::ReaderOptions options = reader_options;
  options.logical_length = file.logical_length;
  SKEP_ASSIGN_OR_RETURN(auto reader, orc::OpenReader(*std::move(opened), options));
  if (reader->is_acid() == file.synthetic.has_value()) {
    return CorruptError(file.path,
                        reader->is_acid() ? "holds ACID events where plain rows were expected: it "
                                            "was replaced while it was being read"
                                          : "lacks the six ACID columns");
  }
  auto checked = std::make_unique<CheckedReader>(file, std::move(reader));
  SKEP_RETURN_IF_ERROR(checked->Start(read_options));
  return checked;
}

}  // namespace skep::table
