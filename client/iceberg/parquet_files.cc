#include "client/iceberg/parquet_files.h"

#include <algorithm>
#include <utility>

#include <arrow/api.h>
#include <arrow/util/byte_size.h>
#include <parquet/arrow/reader.h>
#include <parquet/arrow/writer.h>
#include <parquet/metadata.h>
#include <parquet/statistics.h>

#include "storage/base/status_macros.h"
#include "storage/format/parquet/parquet_files.h"

namespace skep::iceberg {
namespace {

using format::CatchParquet;
using format::FileStatus;

__int128 IntegerOf(const std::string& plain, parquet::Type::type stored) {
  const bool big_endian = stored == parquet::Type::FIXED_LEN_BYTE_ARRAY;
  const std::string bytes = big_endian ? plain : std::string(plain.rbegin(), plain.rend());
  __int128 value = static_cast<int8_t>(bytes[0]) < 0 ? -1 : 0;
  for (const char byte : bytes) value = value * 256 + static_cast<uint8_t>(byte);
  return value;
}

// Floating-point bounds would leave out NaN, which Hive's engines take for the greatest value.
std::optional<ColumnMetrics> ParquetMetrics(const parquet::FileMetaData& file,
                                            int leaf,
                                            TypeKind kind) {
  const parquet::Type::type stored = file.schema()->Column(leaf)->physical_type();
  const bool text = kind == TypeKind::kString;
  bool bounded = text || kind == TypeKind::kInt || kind == TypeKind::kBigint ||
                 (kind >= TypeKind::kDate && kind <= TypeKind::kDecimal);
  ColumnMetrics metrics;
  std::vector<std::string> bounds;
  for (int group = 0; group < file.num_row_groups(); ++group) {
    const auto statistics = file.RowGroup(group)->ColumnChunk(leaf)->statistics();
    if (statistics == nullptr || !statistics->HasNullCount()) return std::nullopt;
    metrics.nulls += statistics->null_count();
    if (statistics->num_values() == 0) continue;
    bounded = bounded && statistics->HasMinMax();
    if (bounded) bounds.insert(bounds.end(), {statistics->EncodeMin(), statistics->EncodeMax()});
  }
  if (!bounded || bounds.empty()) return metrics;
  if (text) {
    SetStringBounds(std::ranges::min(bounds), std::ranges::max(bounds), &metrics);
    return metrics;
  }
  const auto number = [stored](const std::string& plain) { return IntegerOf(plain, stored); };
  const auto [least, greatest] = std::ranges::minmax(bounds, {}, number);
  metrics.lower = kind == TypeKind::kDecimal ? DecimalBytes(number(least)) : least;
  metrics.upper = kind == TypeKind::kDecimal ? DecimalBytes(number(greatest)) : greatest;
  return metrics;
}

std::shared_ptr<arrow::Field> RequiredField(const std::string& name, TypeKind kind, int32_t id) {
  return ArrowFieldOf({{name, {kind}}, id})->WithNullable(false);
}

}  // namespace

ParquetFileWriter::~ParquetFileWriter() = default;

absl::StatusOr<std::unique_ptr<ParquetFileWriter>> ParquetFileWriter::Create(
    TargetFiles& target, const std::vector<Field>& fields) {
  std::unique_ptr<ParquetFileWriter> writer(new ParquetFileWriter);
  writer->fields_ = fields;
  arrow::FieldVector stored;
  for (const Field& field : fields) {
    stored.push_back(ArrowFieldOf(field));
    writer->result_.field_ids.push_back(field.id);
  }
  SKEP_RETURN_IF_ERROR(writer->Open(target, stored, ".parquet"));
  return writer;
}

absl::Status ParquetFileWriter::Open(TargetFiles& target,
                                     const arrow::FieldVector& fields,
                                     std::string_view suffix) {
  // A column of mostly distinct values gives up its dictionary at this size.
  constexpr int64_t kDictionaryBytes = 256 << 10;
  SKEP_ASSIGN_OR_RETURN(result_.content.path, target.NewPath("data", suffix));
  full_path_ = target.PathOf(result_.content.path);
  SKEP_ASSIGN_OR_RETURN(file_, target.fs().Create(full_path_));
  schema_ = arrow::schema(fields);
  parquet::WriterProperties::Builder properties;
  properties.compression(arrow::Compression::ZSTD)
      ->enable_store_decimal_as_integer()
      ->dictionary_pagesize_limit(kDictionaryBytes);
  SKEP_ASSIGN_OR_RETURN(writer_, CatchParquet(full_path_, [&] {
                          return FileStatus(
                              full_path_,
                              parquet::arrow::FileWriter::Open(*schema_,
                                                               arrow::default_memory_pool(),
                                                               format::AsArrowStream(file_),
                                                               properties.build()));
                        }));
  return absl::OkStatus();
}

absl::Status ParquetFileWriter::Append(int64_t rows, arrow::ArrayVector columns) {
  const auto batch = arrow::RecordBatch::Make(schema_, rows, std::move(columns));
  result_.content.rows += rows;
  return CatchParquet(full_path_, [&] {
    if (group_bytes_ >= format::kRowGroupBytes) {
      SKEP_RETURN_IF_ERROR(FileStatus(full_path_, writer_->NewBufferedRowGroup()));
      group_bytes_ = 0;
    }
    group_bytes_ += arrow::util::TotalBufferSize(*batch);
    return FileStatus(full_path_, writer_->WriteRecordBatch(*batch));
  });
}

absl::StatusOr<DataFile> ParquetFileWriter::Close() {
  SKEP_RETURN_IF_ERROR(
      CatchParquet(full_path_, [this] { return FileStatus(full_path_, writer_->Close()); }));
  const std::shared_ptr<parquet::FileMetaData> metadata = writer_->metadata();
  for (int group = 0; group < metadata->num_row_groups(); ++group)
    result_.split_offsets.push_back(metadata->RowGroup(group)->file_offset());
  for (int i = 0; i < std::ssize(fields_); ++i) {
    const Field& field = fields_[i];
    if (!field.column.type.children.empty()) continue;
    const int leaf = metadata->schema()->ColumnIndex(*metadata->schema()->group_node()->field(i));
    if (auto metrics = ParquetMetrics(*metadata, leaf, PublishedType(field.column.type).kind))
      result_.metrics[field.id] = *std::move(metrics);
  }
  result_.content.bytes = file_->size();
  SKEP_RETURN_IF_ERROR(file_->Close());
  return std::move(result_);
}

absl::StatusOr<ContentFile> WriteDeleteFile(TargetFiles& target,
                                            const ContentFile& data,
                                            const std::vector<int64_t>& positions) {
  constexpr int32_t kPositionFieldId = 2147483545;
  constexpr int64_t kBatchRows = format::kReadBatchRows;
  // As a dictionary, the path is hashed once and not for each row.
  const std::vector<int32_t> zeros(kBatchRows);
  SKEP_ASSIGN_OR_RETURN(
      const auto path,
      FileStatus(data.path,
                 arrow::MakeArrayFromScalar(arrow::StringScalar(target.UriOf(data.path)), 1)));
  const arrow::DictionaryArray paths(
      arrow::dictionary(arrow::int32(), arrow::utf8()),
      std::make_shared<arrow::Int32Array>(kBatchRows, arrow::Buffer::Wrap(zeros)),
      path);
  ParquetFileWriter writer;
  SKEP_RETURN_IF_ERROR(writer.Open(
      target,
      {RequiredField("file_path", TypeKind::kString, kDeletedPathFieldId)->WithType(paths.type()),
       RequiredField("pos", TypeKind::kBigint, kPositionFieldId)},
      "-deletes.parquet"));
  for (int64_t first = 0; first < std::ssize(positions); first += kBatchRows) {
    const int64_t rows = std::min(std::ssize(positions) - first, kBatchRows);
    const auto numbers =
        std::make_shared<arrow::Int64Array>(rows, arrow::Buffer::Wrap(&positions[first], rows));
    SKEP_RETURN_IF_ERROR(writer.Append(rows, {paths.Slice(0, rows), numbers}));
  }
  SKEP_ASSIGN_OR_RETURN(const DataFile file, writer.Close());
  return file.content;
}

absl::Status ReadParquetFile(
    fs::FileSystem& fs,
    const std::string& path,
    const std::function<absl::Status(const arrow::RecordBatch&)>& consume) {
  SKEP_ASSIGN_OR_RETURN(const auto file, format::OpenArrowFile(fs, path));
  return CatchParquet(path, [&]() -> absl::Status {
    parquet::ArrowReaderProperties properties;
    properties.set_pre_buffer(false);
    properties.set_batch_size(format::kReadBatchRows);
    parquet::arrow::FileReaderBuilder builder;
    SKEP_RETURN_IF_ERROR(FileStatus(path, builder.Open(file)));
    SKEP_ASSIGN_OR_RETURN(const auto reader,
                          FileStatus(path, builder.properties(properties)->Build()));
    SKEP_ASSIGN_OR_RETURN(const auto batches, FileStatus(path, reader->GetRecordBatchReader()));
    while (true) {
      SKEP_ASSIGN_OR_RETURN(const auto batch, FileStatus(path, batches->Next()));
      if (batch == nullptr) return absl::OkStatus();
      SKEP_RETURN_IF_ERROR(consume(*batch));
    }
  });
}

}  // namespace skep::iceberg
