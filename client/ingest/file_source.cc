#include <algorithm>
#include <numeric>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "client/ingest/column_names.h"
#include "client/ingest/row_source.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/arrow_status.h"
#include "storage/format/avro/resolution.h"
#include "storage/format/cast.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"
#include "storage/model/table.h"

namespace skep::ingest {
namespace {

// Hive cannot read TIMESTAMP WITH LOCAL TIME ZONE back from its files.
HiveType WithoutZones(HiveType type) {
  if (type.kind == TypeKind::kTimestampLocalTz) type.kind = TypeKind::kTimestamp;
  for (HiveType& child : type.children) child = WithoutZones(child);
  return type;
}

bool HasBinary(const HiveType& type) {
  return type.kind == TypeKind::kBinary || std::ranges::any_of(type.children, HasBinary);
}

class FileSource final : public RowSource {
 public:
  FileSource(const std::string& path,
             FileFormat kind,
             std::unique_ptr<format::DataFormat> format,
             std::unique_ptr<format::RowReader> reader,
             const SourceOptions& options)
      : path_(path),
        name_(Printable(path)),
        kind_(kind),
        format_(std::move(format)),
        reader_(std::move(reader)),
        options_(options) {}

  // A string holds what another file has as any other type.
  absl::Status Survey(FieldEvidence& table) override {
    const bool is_first = table.fields.empty();
    for (const Column& column : reader_->columns()) {
      const std::string name = NormalizeColumnName(column.name);
      if (!is_first && !table.indices.contains(name)) continue;
      std::optional<HiveType>& type = table.Field(name, name).declared;
      if (type && IsTimeType(*type) != IsTimeType(column.type) && !IsTextType(*type) &&
          !IsTextType(column.type))
        return InputError(
            name_,
            fmt::format("`{}` is {}, but {} in an earlier file; create the table first",
                        Printable(name),
                        column.type.ToString(),
                        type->ToString()));
      if (!type || column.type.kind == TypeKind::kString) type = WithoutZones(column.type);
    }
    return absl::OkStatus();
  }

  absl::Status Start(const Target& target) override {
    schema_ = format::ArrowSchemaOf(target.columns);
    const std::vector<std::string> names = NamesOfColumns(reader_->columns());
    SKEP_ASSIGN_OR_RETURN(const auto indices, MatchColumns(name_, names, target, options_));
    SKEP_RETURN_IF_ERROR(KeepStoredValues(target, indices));
    origins_.resize(target.columns.size());
    std::vector<std::string> wanted;
    for (size_t i = 0; i < indices.size(); ++i) {
      if (!indices[i]) continue;
      const HiveType& to = target.columns[*indices[i]].type;
      SKEP_ASSIGN_OR_RETURN(format::Cast cast, CastForInput(name_, reader_->columns()[i], to));
      origins_[*indices[i]] = {names[i], std::move(cast)};
      wanted.push_back(names[i]);
    }
    return AsInputStatus(reader_->Start(wanted));
  }

  absl::StatusOr<format::BatchPtr> Next(int64_t max_rows) override {
    while (rest_ == nullptr || rest_->num_rows() == 0) {
      const absl::StatusOr<format::BatchPtr> batch = reader_->Next();
      if (!batch.ok()) return AsInputStatus(batch.status());
      if (*batch == nullptr) return nullptr;
      rest_ = *batch;
    }
    const format::BatchPtr batch = rest_->Slice(0, max_rows);
    rest_ = rest_->Slice(batch->num_rows());
    first_row_ = std::exchange(next_row_, next_row_ + batch->num_rows());
    arrow::ArrayVector arrays;
    for (int i = 0; i < schema_->num_fields(); ++i) {
      SKEP_ASSIGN_OR_RETURN(arrays.emplace_back(), ColumnOf(*batch, i));
    }
    return arrow::RecordBatch::Make(schema_, batch->num_rows(), std::move(arrays));
  }

  RowPlaces Places() const override {
    RowPlaces places{name_ + ", row ", std::vector<int64_t>(next_row_ - first_row_)};
    std::iota(places.numbers.begin(), places.numbers.end(), first_row_ + 1);
    return places;
  }
  std::vector<int> GivenColumns() const override {
    std::vector<int> given;
    for (size_t i = 0; i < origins_.size(); ++i)
      if (origins_[i]) given.push_back(static_cast<int>(i));
    return given;
  }
  int64_t bytes_read() const override { return 0; }

 private:
  struct Origin {
    std::string name;
    format::Cast cast;
  };

  // A binary column gets the bytes of a UUID, not those of its text.
  absl::Status KeepStoredValues(const Target& target, const auto& indices) {
    std::vector<Column> declared;
    for (size_t i = 0; i < indices.size(); ++i) {
      const Column& own = reader_->columns()[i];
      const HiveType& to = indices[i] ? target.columns[*indices[i]].type : HiveType();
      if (kind_ == FileFormat::kParquet && HasBinary(to)) declared.push_back({own.name, to, ""});
      if (const auto as = format::AvroTypeForInput(own.type, to); as && kind_ == FileFormat::kAvro)
        declared.push_back({own.name, *as, ""});
    }
    if (declared.empty()) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(reader_, format_->OpenReader(path_, declared));
    return absl::OkStatus();
  }

  absl::StatusOr<std::shared_ptr<arrow::Array>> ColumnOf(const arrow::RecordBatch& batch,
                                                         int index) const {
    const arrow::Field& field = *schema_->field(index);
    const std::optional<Origin>& origin = origins_[index];
    if (!origin) return format::FromArrow(arrow::MakeArrayOfNull(field.type(), batch.num_rows()));
    auto array = origin->cast.Apply(batch.GetColumnByName(origin->name));
    if (array.ok()) return array;
    const int64_t row = ParseInt64(MetadataOf(array.status())["row"]).value_or(0);
    return Annotate(array.status(), fmt::format("{}, column `{}`", Places().Of(row), field.name()));
  }

  const std::string path_;
  const std::string name_;
  const FileFormat kind_;
  const std::unique_ptr<format::DataFormat> format_;
  std::unique_ptr<format::RowReader> reader_;
  const SourceOptions& options_;
  std::shared_ptr<arrow::Schema> schema_;
  std::vector<std::optional<Origin>> origins_;  // by target column
  format::BatchPtr rest_;
  int64_t first_row_ = 0;  // of the last batch
  int64_t next_row_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<RowSource>> OpenFileSource(fs::FileSystem& fs,
                                                          const std::string& path,
                                                          FileFormat format,
                                                          const SourceOptions& options) {
  const Properties properties = {{"avro.proleptic.gregorian.default", "true"}};
  SKEP_ASSIGN_OR_RETURN(auto data_format, format::MakeDataFormat(fs, format, properties));
  auto reader = data_format->OpenReader(path, {});
  if (!reader.ok()) return AsInputStatus(reader.status());
  return std::make_unique<FileSource>(
      path, format, std::move(data_format), *std::move(reader), options);
}

}  // namespace skep::ingest
