#include <algorithm>
#include <numeric>
#include <utility>

#include <arrow/api.h>
#include <parquet/arrow/reader.h>
#include <parquet/metadata.h>

#include "storage/base/status_macros.h"
#include "storage/format/convert.h"
#include "storage/format/parquet/parquet_files.h"
#include "storage/format/stored_time.h"
#include "storage/format/vocabulary.h"

namespace skep::format {
namespace {

// `nanos` is the same column read as nanoseconds. Those wrap around outside the years 1677 to 2262,
// but the difference from the microseconds is still exact.
std::vector<std::vector<int16_t>> SubMicroseconds(arrow::ArrayData& micros,
                                                  arrow::ArrayData& nanos) {
  std::vector<arrow::ArrayData*> coarse;
  std::vector<arrow::ArrayData*> fine;
  FindArrays(micros, arrow::Type::TIMESTAMP, &coarse);
  FindArrays(nanos, arrow::Type::TIMESTAMP, &fine);
  std::vector<std::vector<int16_t>> result(coarse.size());
  for (size_t a = 0; a < coarse.size(); ++a) {
    for (int64_t i = 0; i < coarse[a]->length; ++i) {
      const uint64_t rest =
          fine[a]->GetValues<uint64_t>(1)[i] - coarse[a]->GetValues<uint64_t>(1)[i] * 1000;
      result[a].push_back(static_cast<int16_t>(rest < 1000 ? rest : 0));
    }
  }
  return result;
}

class ParquetReader final : public RowReader {
 public:
  explicit ParquetReader(std::string path) : path_(std::move(path)) {}

  absl::Status Open(fs::FileSystem& fs) {
    SKEP_ASSIGN_OR_RETURN(file_, OpenArrowFile(fs, path_));
    SKEP_ASSIGN_OR_RETURN(micros_.file, OpenAs(arrow::TimeUnit::MICRO));
    metadata_ = micros_.file->parquet_reader()->metadata();
    std::shared_ptr<arrow::Schema> schema;
    SKEP_RETURN_IF_ERROR(FileStatus(path_, micros_.file->GetSchema(&schema)));
    for (const auto& field : schema->fields()) {
      const absl::StatusOr<HiveType> type = HiveTypeOf(*field->type());
      if (!type.ok()) {
        return Annotate(type.status(), Printable(path_ + ": column `" + field->name() + "`"));
      }
      columns_.push_back({.name = AsciiLower(field->name()), .type = *type});
    }
    return ReadTimeSettings();
  }

  const std::vector<Column>& columns() const override { return columns_; }

  absl::Status Start(const std::vector<std::string>& names) override {
    return CatchParquet(path_, [&]() -> absl::Status {
      const parquet::SchemaDescriptor& schema = *metadata_->schema();
      for (int leaf = 0; leaf < schema.num_columns(); ++leaf) {
        const int field = schema.group_node()->FieldIndex(*schema.GetColumnRoot(leaf));
        if (std::ranges::count(names, columns_.at(field).name) == 0) continue;
        if (micros_.leaves.empty() ||
            schema.GetColumnRoot(micros_.leaves.back()) != schema.GetColumnRoot(leaf)) {
          selected_.push_back(columns_[field]);
          has_int96_.push_back(HasInt96(*schema.GetColumnRoot(leaf)));
        }
        micros_.leaves.push_back(leaf);
        if (has_int96_.back()) nanos_.leaves.push_back(leaf);
      }
      SKEP_RETURN_IF_ERROR(StartPass(&micros_));
      if (nanos_.leaves.empty()) return absl::OkStatus();
      SKEP_ASSIGN_OR_RETURN(nanos_.file, OpenAs(arrow::TimeUnit::NANO));
      return StartPass(&nanos_);
    });
  }

  absl::StatusOr<BatchPtr> Next() override {
    return CatchParquet(path_, [this]() -> absl::StatusOr<BatchPtr> {
      SKEP_ASSIGN_OR_RETURN(const BatchPtr batch, FileStatus(path_, micros_.batches->Next()));
      if (batch == nullptr) return nullptr;
      SKEP_RETURN_IF_ERROR(FileStatus(path_, batch->Validate()));
      BatchPtr nanos;
      if (nanos_.batches != nullptr) {
        SKEP_ASSIGN_OR_RETURN(nanos, FileStatus(path_, nanos_.batches->Next()));
        if (nanos == nullptr || nanos->num_rows() != batch->num_rows()) {
          return DamagedFile(path_, "its columns differ in length");
        }
      }
      arrow::ArrayVector arrays;
      for (int i = 0, int96 = 0; i < batch->num_columns(); ++i) {
        SKEP_ASSIGN_OR_RETURN(
            arrays.emplace_back(),
            Convert(batch->column(i), has_int96_[i] ? nanos->column(int96++) : nullptr, i));
      }
      return arrow::RecordBatch::Make(ArrowSchemaOf(selected_), batch->num_rows(), arrays);
    });
  }

 private:
  struct Pass {
    std::unique_ptr<parquet::arrow::FileReader> file;
    std::vector<int> leaves;
    std::unique_ptr<arrow::RecordBatchReader> batches;
  };

  static bool HasInt96(const parquet::schema::Node& node) {
    if (node.is_primitive()) {
      return static_cast<const parquet::schema::PrimitiveNode&>(node).physical_type() ==
             parquet::Type::INT96;
    }
    const auto& group = static_cast<const parquet::schema::GroupNode&>(node);
    for (int i = 0; i < group.field_count(); ++i) {
      if (HasInt96(*group.field(i))) return true;
    }
    return false;
  }

  absl::StatusOr<std::unique_ptr<parquet::arrow::FileReader>> OpenAs(arrow::TimeUnit::type unit) {
    parquet::ArrowReaderProperties properties(/*use_threads=*/false);
    properties.set_batch_size(kReadBatchRows);
    properties.set_pre_buffer(false);
    properties.set_coerce_int96_timestamp_unit(unit);
    parquet::arrow::FileReaderBuilder builder;
    SKEP_RETURN_IF_ERROR(FileStatus(path_, builder.Open(file_)));
    return FileStatus(path_, builder.properties(properties)->Build());
  }

  absl::Status StartPass(Pass* pass) {
    std::vector<int> row_groups(metadata_->num_row_groups());
    std::iota(row_groups.begin(), row_groups.end(), 0);
    SKEP_ASSIGN_OR_RETURN(
        pass->batches,
        FileStatus(path_, pass->file->GetRecordBatchReader(row_groups, pass->leaves)));
    return absl::OkStatus();
  }

  // Hive's INT96 values always use the hybrid calendar, and its dates do unless the file says
  // otherwise. So do the files of other Java writers, except Spark 3.
  absl::Status ReadTimeSettings() {
    const auto get = [this](const char* key) {
      const auto& entries = metadata_->key_value_metadata();
      return entries == nullptr ? "" : entries->Get(key).ValueOr("");
    };
    const std::string proleptic = get(kParquetProlepticKey);
    const std::string spark = get("org.apache.spark.version");
    int96_time_.hybrid = !proleptic.empty() || (metadata_->created_by().starts_with("parquet-mr") &&
                                                (spark.empty() || spark.starts_with("2.")));
    date_time_.hybrid = int96_time_.hybrid && proleptic != "true";
    SKEP_ASSIGN_OR_RETURN(int96_time_.zone, orc::WriterZone::Load(get(kParquetZoneKey)));
    return absl::OkStatus();
  }

  absl::StatusOr<std::shared_ptr<arrow::Array>> Convert(const std::shared_ptr<arrow::Array>& array,
                                                        const std::shared_ptr<arrow::Array>& nanos,
                                                        int index) const {
    const Column& column = selected_[index];
    SKEP_ASSIGN_OR_RETURN(const auto stored, WithoutOffsets(array));
    std::vector<std::vector<int16_t>> sub;
    bool in_range = true;
    if (nanos != nullptr) {
      SKEP_ASSIGN_OR_RETURN(const auto fine, WithoutOffsets(nanos));
      sub = SubMicroseconds(*stored->data(), *fine->data());
      in_range = ConvertValues<int64_t>(*stored->data(), arrow::Type::TIMESTAMP, [&](int64_t us) {
        return int96_time_.Micros(us);
      });
    }
    if (date_time_.hybrid && in_range) {
      in_range = ConvertValues<int32_t>(
          *stored->data(), arrow::Type::DATE32, [&](int32_t day) { return date_time_.Day(day); });
    }
    if (!in_range) {
      return Annotate(UnstorableValue(column.name, 0, "a date is out of range"), Printable(path_));
    }
    const auto batch = ToVocabulary(
        *arrow::RecordBatch::Make(arrow::schema({arrow::field(column.name, stored->type())}),
                                  stored->length(),
                                  {arrow::MakeArray(stored->data())}),
        {column});
    if (!batch.ok()) return Annotate(batch.status(), Printable(path_));
    const auto data = (*batch)->column_data(0);
    std::vector<arrow::ArrayData*> timestamps;
    FindArrays(*data, arrow::Type::EXTENSION, &timestamps);
    for (size_t i = 0; i < sub.size(); ++i) {
      timestamps[i]->child_data[1]->buffers[1] = arrow::Buffer::FromVector(std::move(sub[i]));
    }
    return arrow::MakeArray(data);
  }

  const std::string path_;
  std::shared_ptr<arrow::io::RandomAccessFile> file_;
  std::shared_ptr<parquet::FileMetaData> metadata_;
  std::vector<Column> columns_;
  std::vector<Column> selected_;
  std::vector<bool> has_int96_;  // by selected column
  StoredTime date_time_;
  StoredTime int96_time_;
  // No Arrow unit has both the range and the precision of INT96, so those columns are read twice.
  Pass micros_;
  Pass nanos_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<RowReader>> OpenParquetReader(fs::FileSystem& fs,
                                                             const std::string& path) {
  auto reader = std::make_unique<ParquetReader>(path);
  SKEP_RETURN_IF_ERROR(CatchParquet(path, [&] { return reader->Open(fs); }));
  return reader;
}

}  // namespace skep::format
