#include "storage/format/avro/avro_format.h"

#include <algorithm>
#include <utility>

#include <arrow/record_batch.h>

#include "storage/base/status_macros.h"
#include "storage/format/arrow_files.h"
#include "storage/format/avro/container.h"
#include "storage/format/avro/record.h"
#include "storage/format/file_errors.h"
#include "storage/format/value_text.h"

namespace skep::format {
namespace {

class AvroReader final : public RowReader {
 public:
  AvroReader(AvroBlockReader blocks, std::unique_ptr<AvroRecord> record, StoredTime time)
      : blocks_(std::move(blocks)),
        record_(std::move(record)),
        time_(std::move(time)),
        rows_(record_->columns()) {}

  const std::vector<Column>& columns() const override { return record_->columns(); }
  absl::Status Start(const std::vector<std::string>&) override { return absl::OkStatus(); }

  absl::StatusOr<BatchPtr> Next() override {
    constexpr size_t kBatchBytes = 8 << 20;
    int64_t rows = 0;
    for (size_t size = 0; (rows < kReadBatchRows && size < kBatchBytes) || rows == 0;) {
      SKEP_ASSIGN_OR_RETURN(std::optional<AvroBlock> block, blocks_.Next());
      if (!block) break;
      SKEP_ASSIGN_OR_RETURN(const std::string bytes, blocks_.Decompress(std::move(block->bytes)));
      SKEP_RETURN_IF_ERROR(record_->Decode(bytes, block->records, time_, rows_));
      rows += block->records;
      size += bytes.size();
    }
    return rows == 0 ? nullptr : rows_.Finish(rows);
  }

 private:
  AvroBlockReader blocks_;
  const std::unique_ptr<AvroRecord> record_;
  const StoredTime time_;
  BatchBuilder rows_;
};

class AvroWriter final : public RowWriter {
 public:
  AvroWriter(AvroBlockWriter blocks,
             std::unique_ptr<AvroRecord> record,
             std::vector<Column> columns)
      : blocks_(std::move(blocks)), record_(std::move(record)), columns_(std::move(columns)) {}

  absl::Status Append(const BatchPtr& rows) override {
    constexpr size_t kBlockBytes = 64 << 10;
    for (int64_t row = 0; row < rows->num_rows(); ++row) {
      SKEP_RETURN_IF_ERROR(record_->Encode(*rows, columns_, row, &pending_.bytes));
      ++pending_.records;
      if (pending_.bytes.size() >= kBlockBytes) SKEP_RETURN_IF_ERROR(WriteBlock());
    }
    return absl::OkStatus();
  }

  absl::Status Close() override {
    if (pending_.records > 0) SKEP_RETURN_IF_ERROR(WriteBlock());
    return blocks_.Close();
  }

 private:
  absl::Status WriteBlock() {
    pending_.bytes = CompressAvroSnappy(pending_.bytes);
    return blocks_.Append(std::exchange(pending_, {}));
  }

  AvroBlockWriter blocks_;
  const std::unique_ptr<AvroRecord> record_;
  const std::vector<Column> columns_;
  AvroBlock pending_;
};

bool HasNonStringKey(const HiveType& type) {
  return (type.kind == TypeKind::kMap && type.children[0].kind != TypeKind::kString) ||
         std::ranges::any_of(type.children, HasNonStringKey);
}

class AvroFormat final : public DataFormat {
 public:
  AvroFormat(fs::FileSystem& fs, const Properties& properties)
      : fs_(fs), has_own_schema_(HasOwnAvroSchema(properties)) {}

  absl::StatusOr<std::unique_ptr<RowReader>> OpenReader(const std::string& path,
                                                        const std::vector<Column>&) override {
    SKEP_ASSIGN_OR_RETURN(AvroBlockReader blocks, AvroBlockReader::Open(fs_, path));
    SKEP_ASSIGN_OR_RETURN(auto record, AvroRecord::Make(path, blocks.Metadata("avro.schema")));
    StoredTime time{.hybrid = blocks.Metadata("writer.proleptic") != "true"};
    SKEP_ASSIGN_OR_RETURN(time.zone, orc::WriterZone::Load(blocks.Metadata("writer.time.zone")));
    return std::make_unique<AvroReader>(std::move(blocks), std::move(record), std::move(time));
  }

  absl::StatusOr<std::unique_ptr<RowWriter>> CreateWriter(
      const std::string& path, const std::vector<Column>& columns) override {
    if (has_own_schema_) {
      return UnsupportedFile(
          path, "tables with avro.schema.literal or avro.schema.url take rows only by `load`");
    }
    SKEP_RETURN_IF_ERROR(
        RefuseColumnKinds(columns, {TypeKind::kUnion, TypeKind::kTimestampLocalTz}, "Avro"));
    if (const auto bad = std::ranges::find_if(columns, HasNonStringKey, &Column::type);
        bad != columns.end()) {
      return UnsupportedFile(path, "column `" + bad->name + "`: Avro map keys must be strings");
    }
    const std::string schema = FormatAvroSchema(columns);
    SKEP_ASSIGN_OR_RETURN(auto record, AvroRecord::Make(path, schema));
    const AvroMetadata metadata = {{"avro.schema", schema},
                                   {"avro.codec", "snappy"},
                                   {"writer.time.zone", "UTC"},
                                   {"writer.proleptic", "true"},
                                   {"writer.zone.conversion.legacy", "false"}};
    SKEP_ASSIGN_OR_RETURN(AvroBlockWriter blocks, AvroBlockWriter::Create(fs_, path, metadata));
    return std::make_unique<AvroWriter>(std::move(blocks), std::move(record), columns);
  }

  absl::StatusOr<std::string> MergeKey(const std::string& path) override {
    SKEP_ASSIGN_OR_RETURN(const std::string head, ReadFileHead(fs_, path));
    if (DetectFormat(head) != FileFormat::kAvro) return std::string();
    SKEP_ASSIGN_OR_RETURN(const AvroBlockReader blocks, AvroBlockReader::Open(fs_, path));
    std::string key;
    for (const auto& [name, value] : blocks.metadata()) {
      key.append(name).append("=").append(value).append("\n");
    }
    return key;
  }

  // Blocks are copied without being decompressed.
  absl::Status Merge(const std::vector<std::string>& inputs,
                     const std::string& output,
                     const Poll& poll) override {
    SKEP_ASSIGN_OR_RETURN(const AvroBlockReader first, AvroBlockReader::Open(fs_, inputs.front()));
    SKEP_ASSIGN_OR_RETURN(AvroBlockWriter writer,
                          AvroBlockWriter::Create(fs_, output, first.metadata()));
    int64_t records = 0;
    for (const std::string& path : inputs) {
      SKEP_RETURN_IF_ERROR(poll());
      SKEP_ASSIGN_OR_RETURN(const int64_t copied, ReadBlocks(path, &writer));
      records += copied;
    }
    SKEP_RETURN_IF_ERROR(writer.Close());
    SKEP_ASSIGN_OR_RETURN(const int64_t written, ReadBlocks(output, nullptr));
    return CheckMergedCount(output, records, written);
  }

 private:
  // Returns the number of records, and appends the blocks to `copy` unless it is null.
  absl::StatusOr<int64_t> ReadBlocks(const std::string& path, AvroBlockWriter* copy) {
    SKEP_ASSIGN_OR_RETURN(AvroBlockReader reader, AvroBlockReader::Open(fs_, path));
    int64_t records = 0;
    while (true) {
      SKEP_ASSIGN_OR_RETURN(const std::optional<AvroBlock> block, reader.Next());
      if (!block) return records;
      records += block->records;
      if (copy != nullptr) SKEP_RETURN_IF_ERROR(copy->Append(*block));
    }
  }

  fs::FileSystem& fs_;
  const bool has_own_schema_;
};

}  // namespace

std::unique_ptr<DataFormat> MakeAvroFormat(fs::FileSystem& fs, const Properties& properties) {
  return std::make_unique<AvroFormat>(fs, properties);
}

bool HasOwnAvroSchema(const Properties& properties) {
  return !PropertyIgnoreCase(properties, "avro.schema.literal").empty() ||
         !PropertyIgnoreCase(properties, "avro.schema.url").empty();
}

}  // namespace skep::format
