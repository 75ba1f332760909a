#include "storage/table/partition_values.h"

#include <utility>

#include <absl/container/flat_hash_map.h>
#include <arrow/api.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/column_builder.h"
#include "storage/format/orc/zone.h"
#include "storage/format/value_text.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"
#include "storage/model/names.h"
#include "storage/model/values/partition_value.h"
#include "storage/model/values/temporal.h"
#include "storage/table/source_errors.h"

namespace skep::table {
namespace {

using ArrayOr = absl::StatusOr<std::shared_ptr<arrow::Array>>;

absl::Status NotOfType(const PartitionValue& value) {
  return MakeError(ErrorReason::kInvalidRequest,
                   fmt::format("partition value `{}` of column `{}` is not a {}",
                               Printable(value.text.value_or("")),
                               value.column.name,
                               value.column.type.ToString()),
                   {{"field", "partition"}, {"column", value.column.name}});
}

absl::Status CannotPartition(const HiveType& type, std::string_view column) {
  return MakeError(
      ErrorReason::kNotSupported,
      fmt::format("a {} column cannot partition a table here (`{}`)", type.ToString(), column),
      {{"what", "partition column type"}, {"column", std::string(column)}});
}

ArrayOr FromArrow(arrow::Result<std::shared_ptr<arrow::Array>> result) {
  if (!result.ok()) return MakeError(ErrorReason::kInternal, result.status().ToString());
  return *std::move(result);
}

ArrayOr Repeat(const std::shared_ptr<arrow::Scalar>& scalar, int64_t length) {
  return FromArrow(arrow::MakeArrayFromScalar(*scalar, length));
}

ArrayOr RepeatTimestamp(const PartitionValue& value,
                        const std::shared_ptr<arrow::DataType>& type,
                        int64_t length) {
  const auto instant = ParseTimestamp(*value.text);
  if (!instant) return NotOfType(value);
  const auto& extension = static_cast<const arrow::ExtensionType&>(*type);
  const auto& storage = extension.storage_type();
  SKEP_ASSIGN_OR_RETURN(
      auto us,
      Repeat(std::make_shared<arrow::TimestampScalar>(instant->us, storage->field(0)->type()),
             length));
  SKEP_ASSIGN_OR_RETURN(auto sub, Repeat(arrow::MakeScalar(instant->sub), length));
  auto parts = arrow::StructArray::Make({std::move(us), std::move(sub)}, storage->fields());
  if (!parts.ok()) return MakeError(ErrorReason::kInternal, parts.status().ToString());
  return arrow::ExtensionType::WrapArray(type, *parts);
}

// Hive prints a timestamp with local time zone as "2024-01-02 03:04:05.0 UTC".
ArrayOr RepeatZonedTimestamp(PartitionValue value,
                             const std::shared_ptr<arrow::DataType>& type,
                             int64_t length) {
  std::string& text = *value.text;
  const size_t blank = text.rfind(' ');
  if (ParseTimestamp(text) || blank == std::string::npos) {
    return RepeatTimestamp(value, type, length);
  }
  const auto wall = ParseTimestamp(text.substr(0, blank));
  const auto zone = orc::WriterZone::Load(text.substr(blank + 1));
  if (!wall || !zone.ok()) return NotOfType(value);
  const int64_t seconds = FloorDivide(wall->us, kMicrosPerSecond);
  const int64_t guess = seconds - (zone->ToWall(seconds) - seconds);
  const int64_t utc = seconds - (zone->ToWall(guess) - guess);
  text.clear();
  AppendTimestamp({wall->us + (utc - seconds) * kMicrosPerSecond, wall->sub}, &text);
  return RepeatTimestamp(value, type, length);
}

absl::Status CheckPartitionText(const Column& column, const std::string& text, int64_t row) {
  constexpr size_t kMaxNameBytes = 255;
  const bool fits = EscapePathComponent(text).size() + column.name.size() + 1 <= kMaxNameBytes;
  if (fits && IsValidUtf8(text)) return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidRequest,
                   fmt::format("row {}: the value of partition column `{}` {}",
                               row,
                               column.name,
                               fits ? "is not UTF-8" : "is too long for a directory name"),
                   {{"field", "rows"}, {"column", column.name}, {"row", std::to_string(row)}});
}

// Appends bytes that differ for different values, also if several are appended.
void AppendIdentity(const arrow::Array& array,
                    int64_t row,
                    const HiveType& type,
                    std::string* out) {
  if (array.IsNull(row)) return out->push_back('n');
  if (array.type_id() == arrow::Type::STRING) {
    out->append(static_cast<const arrow::StringArray&>(array).GetView(row));
  } else if (format::IsPrimitive(type)) {
    format::AppendValueText(array, row, type, out);
  }
  const auto end = static_cast<uint32_t>(out->size());
  for (const int shift : {0, 8, 16, 24}) out->push_back(static_cast<char>(end >> shift));
  out->push_back('v');
}

}  // namespace

absl::StatusOr<std::vector<PartitionValue>> PartitionValuesOf(const std::string& name,
                                                              const std::vector<Column>& columns) {
  SKEP_ASSIGN_OR_RETURN(const PartitionSpec spec, ParsePartition(name));
  if (spec.values.size() != columns.size()) {
    return MalformedError(name,
                          fmt::format("names {} partition column(s) where the table has {}",
                                      spec.values.size(),
                                      columns.size()));
  }
  std::vector<PartitionValue> values;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (spec.values[i].first != columns[i].name) {
      return MalformedError(name,
                            fmt::format("names the column `{}` where the table's partition column "
                                        "is `{}`",
                                        Printable(spec.values[i].first),
                                        columns[i].name));
    }
    values.push_back({columns[i], spec.values[i].second});
  }
  return values;
}

ArrayOr RepeatPartitionValue(const PartitionValue& value, int64_t length) {
  const std::shared_ptr<arrow::DataType> type = format::ArrowTypeOf(value.column.type);
  if (!value.text) return FromArrow(arrow::MakeArrayOfNull(type, length));
  const HiveType& of = value.column.type;
  if (!format::IsPrimitive(of)) return CannotPartition(of, value.column.name);
  if (of.kind == TypeKind::kTimestamp) return RepeatTimestamp(value, type, length);
  if (of.kind == TypeKind::kTimestampLocalTz) return RepeatZonedTimestamp(value, type, length);
  if (format::IsCharacterType(of) && !FitsType(*value.text, of)) {
    return Repeat(std::make_shared<arrow::StringScalar>(*value.text), length);
  }
  format::ColumnBuilder builder(of);
  const bool fits = of.kind == TypeKind::kDecimal || FitsType(*value.text, of);
  if (!fits || !builder.AppendText(*value.text)) return NotOfType(value);
  return Repeat(builder.Finish()->GetScalar(0).ValueOrDie(), length);
}

absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> WithPartitionValues(
    const std::shared_ptr<arrow::RecordBatch>& rows, const std::vector<PartitionValue>& values) {
  if (values.empty()) return rows;
  arrow::FieldVector fields = rows->schema()->fields();
  arrow::ArrayVector columns = rows->columns();
  for (const PartitionValue& value : values) {
    SKEP_ASSIGN_OR_RETURN(columns.emplace_back(), RepeatPartitionValue(value, rows->num_rows()));
    fields.push_back(arrow::field(value.column.name, columns.back()->type()));
  }
  return arrow::RecordBatch::Make(
      arrow::schema(std::move(fields)), rows->num_rows(), std::move(columns));
}

absl::StatusOr<std::optional<std::string>> PartitionText(const arrow::Array& array,
                                                         int64_t index,
                                                         const HiveType& type) {
  if (array.IsNull(index)) return std::nullopt;
  if (!format::IsPrimitive(type)) return CannotPartition(type, "");
  if (type.kind == TypeKind::kChar) {  // with its padding
    return std::string(static_cast<const arrow::StringArray&>(array).GetView(index));
  }
  std::string text;
  format::AppendValueText(array, index, type, &text);
  return text;
}

absl::StatusOr<std::map<std::string, std::vector<int64_t>>> RowsByPartition(
    const arrow::RecordBatch& rows, const std::vector<Column>& keys) {
  arrow::ArrayVector values;
  for (const Column& key : keys) {
    if (values.emplace_back(rows.GetColumnByName(key.name)) == nullptr)
      return MakeError(ErrorReason::kInvalidRequest, "the rows lack the column `" + key.name + "`");
  }
  std::map<std::string, std::vector<int64_t>> routes;
  absl::flat_hash_map<std::string, std::vector<int64_t>*> known;  // a name is slow to make
  std::string identity;
  // The commonest key needs no copy.
  const bool is_one_string = keys.size() == 1 && values[0]->type_id() == arrow::Type::STRING &&
                             values[0]->null_count() == 0;
  for (int64_t row = 0, count = rows.num_rows(); row < count; ++row) {
    identity.clear();
    for (size_t i = 0; !is_one_string && i < keys.size(); ++i)
      AppendIdentity(*values[i], row, keys[i].type, &identity);
    const std::string_view key =
        is_one_string ? static_cast<const arrow::StringArray&>(*values[0]).GetView(row) : identity;
    std::vector<int64_t>*& route = known[absl::string_view(key.data(), key.size())];
    if (route == nullptr) {
      PartitionSpec spec;
      for (size_t i = 0; i < keys.size(); ++i) {
        SKEP_ASSIGN_OR_RETURN(const auto text, PartitionText(*values[i], row, keys[i].type));
        if (text) SKEP_RETURN_IF_ERROR(CheckPartitionText(keys[i], *text, row));
        spec.values.emplace_back(keys[i].name, text);
      }
      route = &routes[FormatPartition(spec)];
    }
    route->push_back(row);
  }
  return routes;
}

}  // namespace skep::table
