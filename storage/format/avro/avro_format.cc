#include "storage/format/avro/avro_format.h"

#include <algorithm>
#include <utility>

#include <absl/base/call_once.h>
#include <absl/strings/ascii.h>
#include <arrow/record_batch.h>

#include "storage/base/status_macros.h"
#include "storage/format/arrow_files.h"
#include "storage/format/avro/container.h"
#include "storage/format/avro/records.h"
#include "storage/format/avro/table_schema.h"
#include "storage/format/file_errors.h"
#include "storage/format/value_text.h"
#include "storage/model/hive/field_names.h"

namespace skep::format {
namespace {

// The first field of `wanted`, at any depth, that `stored` lacks; empty if there is none.
std::string FirstMissingField(const HiveType& stored, const HiveType& wanted) {
  for (size_t i = 0; stored.kind == wanted.kind && i < wanted.children.size(); ++i) {
    const std::optional<size_t> place =
        wanted.kind == TypeKind::kStruct ? FindFieldName(stored.field_names, wanted.field_names[i])
                                         : i;
    if (!place) return wanted.field_names[i];
    if (*place >= stored.children.size()) continue;
    std::string missing = FirstMissingField(stored.children[*place], wanted.children[i]);
    if (!missing.empty()) return missing;
  }
  return "";
}

class AvroReader final : public RowReader {
 public:
  // `declared` is the table's own schema, or null. It must outlive the reader.
  AvroReader(AvroBlockReader blocks,
             AvroSchema schema,
             const AvroType* declared,
             const std::vector<Column>& table_columns,
             StoredTime time)
      : blocks_(std::move(blocks)),
        schema_(std::move(schema)),
        reading_(ResolveAvroRecord(*schema_.root, declared, table_columns)),
        time_(std::move(time)) {
    for (size_t i = 0; i < reading_.children.size(); ++i)
      columns_.push_back({AsciiLower(reading_.type.field_names[i]), reading_.type.children[i]});
  }

  const std::vector<Column>& columns() const override { return columns_; }
  FileTraits traits() const override {
    const std::string zone = blocks_.Metadata(kWriterZoneKey);
    return {.zone = zone,
            .legacy_zone = IsLegacyZone(zone, blocks_.Metadata(kLegacyZoneKey)),
            .hybrid_dates = time_.hybrid,
            .hybrid_timestamps = time_.hybrid};
  }

  absl::Status Start(const std::vector<std::string>& names) override {
    std::vector<Column> selected;
    for (size_t i = 0; i < columns_.size(); ++i) {
      reading_.children[i].field.reset();
      if (std::ranges::count(names, columns_[i].name) == 0) continue;
      reading_.children[i].field = selected.size();
      selected.push_back(columns_[i]);
    }
    rows_ = BatchBuilder(selected);
    return absl::OkStatus();
  }

  absl::StatusOr<BatchPtr> Next() override {
    constexpr size_t kBatchBytes = 8 << 20;
    int64_t rows = 0;
    for (size_t size = 0; (rows < kReadBatchRows && size < kBatchBytes) || rows == 0;) {
      SKEP_ASSIGN_OR_RETURN(std::optional<AvroBlock> block, blocks_.Next());
      if (!block) break;
      SKEP_ASSIGN_OR_RETURN(block->bytes, blocks_.Decompress(std::move(block->bytes)));
      SKEP_RETURN_IF_ERROR(DecodeAvroRecords(blocks_.path(), *block, reading_, time_, rows_));
      rows += block->records;
      size += block->bytes.size();
    }
    return rows == 0 ? nullptr : rows_.Finish(rows);
  }

 private:
  AvroBlockReader blocks_;
  const AvroSchema schema_;
  AvroReading reading_;
  const StoredTime time_;
  std::vector<Column> columns_;
  BatchBuilder rows_{std::vector<Column>()};
};

class AvroWriter final : public RowWriter {
 public:
  AvroWriter(AvroBlockWriter blocks, AvroSchema schema, std::vector<Column> columns)
      : blocks_(std::move(blocks)), schema_(std::move(schema)), columns_(std::move(columns)) {}

  absl::Status Append(const BatchPtr& rows) override {
    constexpr size_t kBlockBytes = 64 << 10;
    for (int64_t row = 0; row < rows->num_rows(); ++row) {
      SKEP_RETURN_IF_ERROR(EncodeAvroRecord(*rows, row, columns_, *schema_.root, &pending_.bytes));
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
  const AvroSchema schema_;
  const std::vector<Column> columns_;
  AvroBlock pending_;
};

bool HasNonStringKey(const HiveType& type) {
  return (type.kind == TypeKind::kMap && type.children[0].kind != TypeKind::kString) ||
         std::ranges::any_of(type.children, HasNonStringKey);
}

bool IsAvroName(std::string_view name) {
  return !name.empty() && !absl::ascii_isdigit(name[0]) &&
         std::ranges::all_of(name, [](char c) { return absl::ascii_isalnum(c) || c == '_'; });
}

bool HasAvroNames(const HiveType& type) {
  return std::ranges::all_of(type.field_names, IsAvroName) &&
         std::ranges::all_of(type.children, HasAvroNames);
}

absl::StatusOr<std::string> SchemaForColumns(const std::string& path,
                                             const std::vector<Column>& columns) {
  SKEP_RETURN_IF_ERROR(
      RefuseColumnKinds(columns, {TypeKind::kUnion, TypeKind::kTimestampLocalTz}, "Avro"));
  for (const Column& column : columns) {
    if (HasNonStringKey(column.type))
      return UnsupportedFile(path, "column `" + column.name + "`: Avro map keys must be strings");
    if (!IsAvroName(column.name) || !HasAvroNames(column.type))
      return UnsupportedFile(path,
                             "column `" + column.name +
                                 "`: a name in Avro has letters, digits and underscores, and no "
                                 "digit first; rename it");
  }
  return FormatAvroSchema(columns);
}

// Avro's calendar is the Gregorian one. Hive's is not unless the file says so, and nor is Spark
// 2's.
bool HasHybridCalendar(const AvroBlockReader& file, const Properties& properties) {
  if (file.metadata().contains("writer.proleptic"))
    return file.Metadata("writer.proleptic") != "true";
  return PropertyIgnoreCase(properties, "avro.proleptic.gregorian.default") != "true" ||
         file.metadata().contains(kWriterZoneKey) ||
         file.metadata().contains("org.apache.spark.legacyDateTime") ||
         file.Metadata("org.apache.spark.version").starts_with("2.");
}

class AvroFormat final : public DataFormat {
 public:
  AvroFormat(fs::FileSystem& fs, Properties properties)
      : fs_(fs), properties_(std::move(properties)) {}

  absl::StatusOr<std::unique_ptr<RowReader>> OpenReader(
      const std::string& path, const std::vector<Column>& table_columns) override {
    SKEP_ASSIGN_OR_RETURN(AvroBlockReader blocks, AvroBlockReader::Open(fs_, path));
    SKEP_ASSIGN_OR_RETURN(AvroSchema schema, ParseAvroSchema(path, blocks.Metadata("avro.schema")));
    StoredTime time{.hybrid = HasHybridCalendar(blocks, properties_)};
    SKEP_ASSIGN_OR_RETURN(
        time.zone,
        ZoneOfFile(blocks.Metadata(kWriterZoneKey), blocks.Metadata(kLegacyZoneKey), properties_));
    const absl::StatusOr<AvroSchema>& declared = OwnSchema(path);
    if (absl::IsUnavailable(declared.status())) return declared.status();
    auto reader = std::make_unique<AvroReader>(std::move(blocks),
                                               std::move(schema),
                                               declared.ok() ? declared->root : nullptr,
                                               table_columns,
                                               std::move(time));
    if (declared.ok()) return reader;
    const std::string missing =
        FirstMissingField(StructOfColumns(reader->columns()), StructOfColumns(table_columns));
    if (missing.empty()) return reader;
    return Annotate(declared.status(),
                    Printable(path + " lacks `" + missing +
                              "`, so it needs the aliases and defaults of the table's schema"));
  }

  absl::StatusOr<std::unique_ptr<RowWriter>> CreateWriter(
      const std::string& path, const std::vector<Column>& columns) override {
    SKEP_ASSIGN_OR_RETURN(const std::string json, SchemaToWrite(path, columns));
    SKEP_ASSIGN_OR_RETURN(AvroSchema schema, ParseAvroSchema(path, json));
    const AvroMetadata metadata = {{"avro.schema", json},
                                   {"avro.codec", "snappy"},
                                   {kWriterZoneKey, "UTC"},
                                   {"writer.proleptic", "true"},
                                   {kLegacyZoneKey, "false"}};
    SKEP_ASSIGN_OR_RETURN(AvroBlockWriter blocks, AvroBlockWriter::Create(fs_, path, metadata));
    return std::make_unique<AvroWriter>(std::move(blocks), std::move(schema), columns);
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
  const absl::StatusOr<AvroSchema>& OwnSchema(const std::string& path) {
    absl::call_once(loaded_, [&] {
      if (HasOwnAvroSchema(properties_)) own_schema_ = LoadAvroSchema(fs_, properties_, path);
    });
    return own_schema_;
  }

  absl::StatusOr<std::string> SchemaToWrite(const std::string& path,
                                            const std::vector<Column>& columns) {
    if (!HasOwnAvroSchema(properties_)) return SchemaForColumns(path, columns);
    SKEP_RETURN_IF_ERROR(OwnSchema(path).status());
    SKEP_ASSIGN_OR_RETURN(const std::vector<Column> defined, ColumnsOfAvroSchema(*own_schema_));
    if (SameTypeIgnoreCase(StructOfColumns(defined), StructOfColumns(columns)))
      return own_schema_->json;
    return UnsupportedFile(path,
                           "the table's columns differ from its Avro schema, which gives " +
                               StructOfColumns(defined).ToString() +
                               "; alter one to match the other");
  }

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
  const Properties properties_;
  absl::once_flag loaded_;
  absl::StatusOr<AvroSchema> own_schema_ = AvroSchema();
};

}  // namespace

std::unique_ptr<DataFormat> MakeAvroFormat(fs::FileSystem& fs, const Properties& properties) {
  return std::make_unique<AvroFormat>(fs, properties);
}

}  // namespace skep::format
