#include <utility>

#include <arrow/api.h>
#include <arrow/util/byte_size.h>
#include <parquet/arrow/writer.h>

#include "storage/base/status_macros.h"
#include "storage/format/column_builder.h"
#include "storage/format/parquet/parquet_checksums.h"
#include "storage/format/parquet/parquet_files.h"
#include "storage/format/parquet/parquet_format.h"
#include "storage/format/stored_time.h"
#include "storage/format/value_text.h"
#include "storage/format/vocabulary.h"

namespace skep::format {
namespace {

class ParquetWriter final : public RowWriter {
 public:
  ParquetWriter(std::string path, std::unique_ptr<fs::WritableFile> file, orc::MemoryBudget* budget)
      : path_(std::move(path)),
        file_(std::make_shared<ParquetOutputFile>(std::move(file))),
        share_(budget, [this] { return WriteRowGroup(); }) {}
  // The library writes a footer when it is destroyed, which would make a part look like the whole.
  ~ParquetWriter() override { file_->ExpectFooter(); }

  absl::Status Open(const std::vector<Column>& columns, const ParquetOptions& options) {
    int96_timestamps_ = options.int96_timestamps;
    parquet::ArrowWriterProperties::Builder properties;
    if (int96_timestamps_) properties.enable_deprecated_int96_timestamps();
    const BatchPtr empty = BatchBuilder(columns).Finish(0);
    SKEP_ASSIGN_OR_RETURN(const BatchPtr stored, FromVocabulary(*empty, TimestampUnit::kMicro));
    SKEP_ASSIGN_OR_RETURN(
        writer_,
        FileStatus(
            path_,
            parquet::arrow::FileWriter::Open(
                *stored->schema(),
                arrow::default_memory_pool(),
                AsArrowStream(file_),
                parquet::WriterProperties::Builder().compression(options.compression)->build(),
                properties.build())));
    return FileStatus(
        path_,
        writer_->AddKeyValueMetadata(arrow::key_value_metadata(
            {kWriterZoneKey, kParquetProlepticKey, kLegacyZoneKey}, {"UTC", "true", "false"})));
  }

  absl::Status Append(const BatchPtr& rows) override {
    SKEP_ASSIGN_OR_RETURN(const BatchPtr stored, FromVocabulary(*rows, TimestampUnit::kMicro));
    for (int i = 0; int96_timestamps_ && i < stored->num_columns(); ++i) {
      if (ConvertValues<int64_t>(*stored->column_data(i), arrow::Type::TIMESTAMP, [](int64_t us) {
            return ConvertDayOf(us, ProlepticToHybrid);
          })) {
        continue;
      }
      return UnstorableValue(
          stored->column_name(i), 0, "Parquet timestamps skip 1582-10-05 to 1582-10-14");
    }
    pending_.push_back(
        arrow::RecordBatch::Make(stored->schema(), stored->num_rows(), stored->column_data()));
    pending_bytes_ += arrow::util::TotalBufferSize(*stored);
    return pending_bytes_ >= kRowGroupBytes ? WriteRowGroup() : share_.Hold(pending_bytes_);
  }

  absl::Status Close() override {
    SKEP_RETURN_IF_ERROR(WriteRowGroup());
    file_->ExpectFooter();
    SKEP_RETURN_IF_ERROR(FileStatus(path_, writer_->Close()));
    return file_->Close();
  }

 private:
  absl::Status WriteRowGroup() {
    share_.Release();
    pending_bytes_ = 0;
    if (pending_.empty()) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(
        const auto table,
        FileStatus(path_, arrow::Table::FromRecordBatches(std::exchange(pending_, {}))));
    return FileStatus(path_, writer_->WriteTable(*table));
  }

  const std::string path_;
  const std::shared_ptr<ParquetOutputFile> file_;  // shared with the writer's stream
  orc::MemoryBudget::Share share_;
  std::unique_ptr<parquet::arrow::FileWriter> writer_;
  bool int96_timestamps_ = true;
  arrow::RecordBatchVector pending_;
  int64_t pending_bytes_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<RowWriter>> CreateParquetWriter(fs::FileSystem& fs,
                                                               const std::string& path,
                                                               const std::vector<Column>& columns,
                                                               const ParquetOptions& options,
                                                               orc::MemoryBudget& budget) {
  SKEP_RETURN_IF_ERROR(RefuseColumnKinds(columns, {TypeKind::kUnion}, "Parquet"));
  if (options.int96_timestamps)  // which cannot say that they are instants
    SKEP_RETURN_IF_ERROR(RefuseColumnKinds(columns, {TypeKind::kTimestampLocalTz}, "Parquet"));
  SKEP_ASSIGN_OR_RETURN(auto file, fs.Create(path));
  auto writer = std::make_unique<ParquetWriter>(path, std::move(file), &budget);
  SKEP_RETURN_IF_ERROR(CatchParquet(path, [&] { return writer->Open(columns, options); }));
  return writer;
}

absl::StatusOr<std::unique_ptr<RowWriter>> CreateParquetExport(
    std::unique_ptr<fs::WritableFile> file,
    const std::string& name,
    const std::vector<Column>& columns) {
  auto writer = std::make_unique<ParquetWriter>(name, std::move(file), nullptr);
  SKEP_RETURN_IF_ERROR(
      CatchParquet(name, [&] { return writer->Open(columns, {.int96_timestamps = false}); }));
  return writer;
}

}  // namespace skep::format
