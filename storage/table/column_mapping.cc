#include "storage/table/column_mapping.h"

#include <algorithm>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/vocabulary.h"
#include "storage/model/column_index.h"
#include "storage/model/errors.h"
#include "storage/model/hive/field_names.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::table {
namespace {

bool AreNumberedFrom(size_t first, const std::vector<Column>& columns) {
  for (size_t i = 0; i < columns.size(); ++i) {
    if (columns[i].name != fmt::format("_col{}", first + i)) return false;
  }
  return !columns.empty();
}

constexpr std::string_view kChooseMatching =
    "set the table property skep.column.matching to name or position";

absl::Status Evolved(const std::string& path,
                     const std::string& column,
                     std::string_view how,
                     std::string_view advice = kChooseMatching) {
  return MakeError(
      ErrorReason::kNotSupported,
      fmt::format(
          "{}: column `{}` {}; check the table's DDL, or {}", Printable(path), column, how, advice),
      {{"path", path}, {"column", column}, {"what", "schema evolution"}});
}

std::string TypeChange(const Column& in_file, const Column& in_table) {
  return fmt::format(
      "is {} in the file and {} in the table", in_file.type.ToString(), in_table.type.ToString());
}

// Without names, the number and types of the columns are the only sign that positions are right.
absl::Status CheckPositionsFit(const std::vector<Column>& file_columns,
                               const std::vector<Column>& table_columns,
                               const std::string& path) {
  for (size_t i = 0; i < file_columns.size(); ++i) {
    const Column& column = file_columns[i];
    if (i == table_columns.size()) {
      return Evolved(
          path,
          column.name,
          "is one more than the table has, and the file has no names to show which was dropped");
    }
    if (!SameTypeIgnoreCase(column.type, table_columns[i].type)) {
      return Evolved(path, table_columns[i].name, TypeChange(column, table_columns[i]));
    }
  }
  return absl::OkStatus();
}

// Hive 3 matches columns by name and Hive 4 by position. Where the two disagree, the file cannot
// tell whether columns were moved or renamed.
absl::Status CheckSamePosition(const ColumnIndex& in_file, const ColumnIndex& in_table,
                               const std::string& name,
                               const std::string& path) {
  const size_t position = in_table.PositionOf(name);
  if (position == in_table.columns().size()) return absl::OkStatus();
  for (const size_t i : in_file.PositionsOf(name)) {
    if (i == position) continue;
    return Evolved(
        path,
        name,
        fmt::format(
            "is column {} in the file and column {} in the table (moved, renamed or named twice?)",
            i + 1,
            position + 1));
  }
  return absl::OkStatus();
}

// A name that the file lacks at a position that it has is a rename, unless columns also moved or
// were dropped.
absl::Status CheckUnambiguous(const ColumnIndex& in_file, const ColumnIndex& in_table,
                              const std::string& name,
                              const std::string& path) {
  SKEP_RETURN_IF_ERROR(CheckSamePosition(in_file, in_table, name, path));
  const std::vector<Column>& file_columns = in_file.columns();
  const size_t position = in_table.PositionOf(name);
  if (position >= file_columns.size() || file_columns[position].name == name) {
    return absl::OkStatus();
  }
  for (const Column& column : file_columns) {
    SKEP_RETURN_IF_ERROR(CheckSamePosition(in_file, in_table, column.name, path));
  }
  if (file_columns.size() <= in_table.columns().size()) return absl::OkStatus();
  return Evolved(path,
                 name,
                 fmt::format("is not in the file, which has `{}` instead (renamed or replaced?)",
                             Printable(file_columns[position].name)));
}

}  // namespace

ColumnNaming ColumnNamingOf(const std::vector<Column>& columns) {
  if (AreNumberedFrom(0, columns)) return ColumnNaming::kFromCol0;
  return AreNumberedFrom(1, columns) ? ColumnNaming::kFromCol1 : ColumnNaming::kByName;
}

absl::StatusOr<ColumnMapping> ColumnMapping::Make(const std::vector<Column>& file_columns,
                                                  const std::vector<Column>& table_columns,
                                                  const std::vector<Column>& wanted,
                                                  const std::string& path,
                                                  ColumnMatching matching,
                                                  format::CastRule rule) {
  ColumnMapping mapping;
  mapping.path_ = path;
  mapping.schema_ = format::ArrowSchemaOf(wanted);
  const ColumnNaming of_file = ColumnNamingOf(file_columns);
  const ColumnNaming of_table = ColumnNamingOf(table_columns);
  const bool unnamed = of_file != ColumnNaming::kByName && of_file != of_table;
  const bool is_shifted = of_file == ColumnNaming::kFromCol1 && of_table == ColumnNaming::kFromCol0;
  const bool careful = matching == ColumnMatching::kUnambiguous;
  if (unnamed && careful)
    SKEP_RETURN_IF_ERROR(CheckPositionsFit(file_columns, table_columns, path));
  const ColumnIndex in_file(file_columns);
  const ColumnIndex in_table(table_columns);
  const auto stored_at = [&](size_t i) { return i < file_columns.size() ? &file_columns[i] : nullptr; };
  for (const Column& column : wanted) {
    if (careful && unnamed && !is_shifted) {
      SKEP_RETURN_IF_ERROR(CheckSamePosition(in_file, in_table, column.name, path));
    } else if (careful && !unnamed) {
      SKEP_RETURN_IF_ERROR(CheckUnambiguous(in_file, in_table, column.name, path));
    }
    const Column* namesake = stored_at(in_file.PositionOf(column.name));
    const Column* source = unnamed || matching != ColumnMatching::kName ? stored_at(in_table.PositionOf(column.name)) : namesake;
    const bool retyped = source != nullptr && !SameTypeIgnoreCase(source->type, column.type);
    mapping.by_name_ &= source == namesake && !retyped;
    mapping.evolved_ |= retyped || (source != namesake && !unnamed);
    mapping.source_.emplace_back();
    if (source == nullptr) continue;
    if (in_file.PositionsOf(source->name).size() > 1) {
      return Evolved(path, source->name, "is named twice in the file", "rewrite the file");
    }
    auto cast = format::Cast::Make(source->type, column.type, rule);
    if (!cast) {
      return Evolved(
          path, column.name, TypeChange(*source, column), "give it a type that holds both");
    }
    mapping.source_.back() = {source->name, *std::move(cast)};
    mapping.file_names_.push_back(source->name);
  }
  return mapping;
}

absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> ColumnMapping::Apply(
    const std::shared_ptr<arrow::RecordBatch>& batch, int64_t length) const {
  std::vector<std::shared_ptr<arrow::Array>> columns;
  for (size_t i = 0; i < source_.size(); ++i) {
    std::shared_ptr<arrow::Array> column;
    if (source_[i]) {
      column = batch->GetColumnByName(source_[i]->name);
      if (column == nullptr) {
        return MakeError(
            ErrorReason::kInternal,
            fmt::format(
                "{}: the reader did not give column `{}`", Printable(path_), source_[i]->name));
      }
      absl::StatusOr<std::shared_ptr<arrow::Array>> cast = source_[i]->cast.Apply(column);
      if (!cast.ok()) {
        return Annotate(cast.status(), Printable(path_ + ": column `" + source_[i]->name + "`"));
      }
      column = *std::move(cast);
    } else {
      auto nulls = arrow::MakeArrayOfNull(schema_->field(static_cast<int>(i))->type(), length);
      if (!nulls.ok()) return MakeError(ErrorReason::kInternal, nulls.status().ToString());
      column = *std::move(nulls);
    }
    columns.push_back(std::move(column));
  }
  return format::BatchWithDictionaries(schema_, length, std::move(columns));
}

}  // namespace skep::table
