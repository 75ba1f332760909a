#include "storage/table/inspect/field_spelling.h"

#include <algorithm>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/format/avro/table_schema.h"
#include "storage/format/data_format.h"
#include "storage/model/errors.h"
#include "storage/model/hive/field_names.h"
#include "storage/table/column_mapping.h"
#include "storage/table/file_facts.h"
#include "storage/table/plain_files.h"

namespace skep::table {
namespace {

bool HasStructField(const HiveType& type) {
  return !type.field_names.empty() || std::ranges::any_of(type.children, HasStructField);
}

bool HiveMatchesSpelling(FileFormat format, const Properties& properties) {
  // An Avro table's own schema takes the place of its columns.
  return format == FileFormat::kOrc ||
         (format == FileFormat::kAvro && !format::HasOwnAvroSchema(properties));
}

absl::StatusOr<std::vector<Column>> ReadStoredColumns(fs::FileSystem& fs,
                                                      FileFormat format,
                                                      const std::string& path) {
  if (format == FileFormat::kOrc) {
    SKEP_ASSIGN_OR_RETURN(const auto tail, ReadFileTail(fs, path, std::nullopt));
    return tail == nullptr ? std::vector<Column>() : ColumnsOfTail(*tail);
  }
  SKEP_ASSIGN_OR_RETURN(const auto files, format::MakeDataFormat(fs, format, {}));
  SKEP_ASSIGN_OR_RETURN(const auto reader, files->OpenReader(path, {}));
  return reader->columns();
}

}  // namespace

FieldSpelling::FieldSpelling(fs::FileSystem& fs,
                             std::vector<Column> columns,
                             FileFormat format,
                             const Properties& properties)
    : fs_(fs),
      columns_(std::move(columns)),
      format_(format),
      matching_(ColumnMatchingOf(format, properties)),
      matters_(HiveMatchesSpelling(format, properties) &&
               std::ranges::any_of(columns_, HasStructField, &Column::type)),
      with_capitals_(columns_) {}

absl::StatusOr<std::vector<Column>> FieldSpelling::StoredColumns(const SourceFile& file) const {
  if (file.tail != nullptr) return ColumnsOfTail(*file.tail);
  absl::StatusOr<std::vector<Column>> columns = ReadStoredColumns(fs_, format_, file.path);
  const auto reason = ReasonOf(columns.status());
  if (reason == ErrorReason::kCorruptFile || reason == ErrorReason::kNotSupported) {
    return std::vector<Column>();
  }
  return columns;
}

absl::StatusOr<std::vector<Column>> FieldSpelling::Examine(const SourceFile& file, bool live) {
  if (!matters_) return std::vector<Column>();
  SKEP_ASSIGN_OR_RETURN(std::vector<Column> stored, StoredColumns(file));
  const auto mapping = ColumnMapping::Make(stored, columns_, columns_, file.path, matching_);
  if (!mapping.ok()) return std::vector<Column>();
  bool misspelled = false;
  for (size_t i = 0; i < columns_.size(); ++i) {
    const auto source = std::ranges::find(stored, mapping->SourceOf(i), &Column::name);
    if (source == stored.end()) continue;
    HiveType& best = with_capitals_[i].type;
    best = WithCapitalsOf(std::move(best), source->type);
    if (file_with_capitals_.empty() && best != columns_[i].type) file_with_capitals_ = file.path;

    HiveType wanted = SpelledLike(source->type, columns_[i].type);
    // Hive prints an Avro table's definition in lower case whatever it is, so lower case there is
    // no reason to change a file.
    if (format_ == FileFormat::kAvro) wanted = WithCapitalsOf(std::move(wanted), source->type);
    if (!live || wanted == source->type) continue;
    if (!first_misspelled_) first_misspelled_ = {file.path, columns_[i], source->type};
    source->type = std::move(wanted);
    misspelled = true;
  }
  if (!misspelled) return std::vector<Column>();
  ++misspelled_files_;
  return stored;
}

absl::StatusOr<std::vector<Column>> FieldSpelling::AddFile(const SourceFile& file) {
  return Examine(file, /*live=*/true);
}

void FieldSpelling::AddReplacedFile(const std::string& path) {
  Examine({.path = path}, /*live=*/false).IgnoreError();  // the cleaner may have removed it
}

absl::Status FieldSpelling::AddDirectory(const std::string& dir,
                                         const acid::Selection& selection,
                                         TableKind kind) {
  if (!matters_) return absl::OkStatus();
  if (kind == TableKind::kInsertOnly) {
    SKEP_ASSIGN_OR_RETURN(const auto paths, ListInsertOnlyFiles(fs_, dir, selection));
    for (const std::string& path : paths) SKEP_RETURN_IF_ERROR(AddFile({.path = path}).status());
    return absl::OkStatus();
  }
  SKEP_ASSIGN_OR_RETURN(const auto sources, CollectSources(fs_, dir, selection));
  for (const auto& [bucket, files] : sources) {
    for (const SourceFile& file : files.inserts) SKEP_RETURN_IF_ERROR(AddFile(file).status());
  }
  return absl::OkStatus();
}

}  // namespace skep::table
