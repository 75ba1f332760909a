#include "storage/model/table.h"

#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/model/errors.h"

namespace skep {

std::string_view TableKindName(TableKind kind) {
  switch (kind) {
    case TableKind::kFullAcid:
      return "FULL_ACID";
    case TableKind::kInsertOnly:
      return "INSERT_ONLY";
    case TableKind::kExternal:
      return "EXTERNAL";
    case TableKind::kView:
      return "VIEW";
  }
  return "UNKNOWN";
}

std::string_view FileFormatName(FileFormat format) {
  switch (format) {
    case FileFormat::kOrc:
      return "orc";
    case FileFormat::kParquet:
      return "parquet";
    case FileFormat::kAvro:
      return "avro";
    case FileFormat::kText:
      return "text";
    case FileFormat::kOther:
      return "other";
  }
  return "unknown";
}

absl::StatusOr<FileFormat> ParseFileFormat(std::string_view text) {
  const std::string lower = AsciiLower(text);
  if (lower == "orc") return FileFormat::kOrc;
  if (lower == "parquet") return FileFormat::kParquet;
  if (lower == "avro") return FileFormat::kAvro;
  if (lower == "text" || lower == "textfile") return FileFormat::kText;
  if (lower == "other") return FileFormat::kOther;
  return MakeError(
      ErrorReason::kInvalidRequest,
      fmt::format("unknown file format '{}': use orc, parquet, avro or text", Printable(text)),
      {{"field", "format"}, {"format", std::string(text)}});
}

std::vector<Column> AllColumns(const TableSchema& schema) {
  std::vector<Column> columns = schema.columns;
  columns.insert(columns.end(), schema.partition_columns.begin(), schema.partition_columns.end());
  return columns;
}

std::vector<std::string> NamesOfColumns(const std::vector<Column>& columns) {
  return Transformed(columns, &Column::name);
}

std::string ColumnsText(const std::vector<Column>& columns) {
  const auto text_of = [](const Column& one) { return one.name + " " + one.type.ToString(); };
  return JoinText(columns, ", ", text_of);
}

const Column* FindColumn(const std::vector<Column>& columns, std::string_view name) {
  for (const Column& column : columns) {
    if (column.name == name) return &column;
  }
  return nullptr;
}

const Column* FindColumn(const TableSchema& schema, std::string_view name) {
  const Column* column = FindColumn(schema.columns, name);
  return column != nullptr ? column : FindColumn(schema.partition_columns, name);
}

std::string PartitionDirectory(std::string_view table_location,
                               std::string_view partition,
                               const PartitionStorage& storage) {
  if (!storage.location.empty()) return storage.location;
  const bool separated = partition.empty() || table_location.ends_with('/');
  return fmt::format("{}{}{}", table_location, separated ? "" : "/", partition);
}

TableKind ManagedKind(FileFormat format, const Properties& properties) {
  const std::string form = PropertyIgnoreCase(properties, "transactional_properties");
  const bool full = format == FileFormat::kOrc && !AsciiEqualsIgnoreCase(form, "insert_only");
  return full ? TableKind::kFullAcid : TableKind::kInsertOnly;
}

std::string BucketingClause(const Bucketing& bucketing) {
  if (!bucketing.bucketed()) return "";
  return fmt::format(
      "CLUSTERED BY ({}) INTO {} BUCKETS", JoinText(bucketing.columns, ", "), bucketing.count);
}

std::string PropertyIgnoreCase(const Properties& properties, std::string_view key) {
  for (const auto& [name, value] : properties) {
    if (AsciiEqualsIgnoreCase(name, key)) return value;
  }
  return "";
}

}  // namespace skep
