// Types of the vocabulary: between HiveType and Arrow's.

#include <arrow/array.h>
#include <arrow/record_batch.h>
#include <arrow/type.h>

#include "storage/base/status_macros.h"
#include "storage/format/timestamp_type.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"

namespace skep::format {

namespace {

std::shared_ptr<arrow::DataType> StructOf(const HiveType& type) {
  arrow::FieldVector fields;
  for (size_t i = 0; i < type.children.size(); ++i) {
    fields.push_back(arrow::field(type.field_names[i], ArrowTypeOf(type.children[i])));
  }
  return arrow::struct_(std::move(fields));
}

// What UnionAsStruct makes: a first field `tag: int8`, then f0, f1, …
bool LooksLikeUnion(const arrow::StructType& type) {
  if (type.num_fields() < 2 || type.field(0)->name() != "tag" ||
      type.field(0)->type()->id() != arrow::Type::INT8) {
    return false;
  }
  for (int i = 1; i < type.num_fields(); ++i) {
    if (type.field(i)->name() != "f" + std::to_string(i - 1)) return false;
  }
  return true;
}

absl::StatusOr<HiveType> HiveStructOf(const arrow::StructType& type) {
  const bool is_union = LooksLikeUnion(type);
  HiveType out{is_union ? TypeKind::kUnion : TypeKind::kStruct};
  for (int i = is_union ? 1 : 0; i < type.num_fields(); ++i) {
    SKEP_ASSIGN_OR_RETURN(HiveType child, HiveTypeOf(*type.field(i)->type()));
    out.children.push_back(std::move(child));
    if (!is_union) out.field_names.push_back(type.field(i)->name());
  }
  return out;
}

absl::StatusOr<HiveType> HiveNestedOf(TypeKind kind, const arrow::DataTypeVector& parts) {
  HiveType out{kind};
  for (const auto& part : parts) {
    SKEP_ASSIGN_OR_RETURN(HiveType child, HiveTypeOf(*part));
    out.children.push_back(std::move(child));
  }
  return out;
}

absl::StatusOr<HiveType> HiveDecimalOf(const arrow::DataType& type) {
  const auto& decimal = static_cast<const arrow::DecimalType&>(type);
  if (decimal.scale() < 0 || decimal.scale() > decimal.precision()) {
    return MakeError(ErrorReason::kNotSupported,
                     type.ToString() + " has no type in Hive: the scale must be 0 … precision",
                     {{"what", type.ToString()}});
  }
  return HiveType{
      .kind = TypeKind::kDecimal, .precision = decimal.precision(), .scale = decimal.scale()};
}

}  // namespace

std::shared_ptr<arrow::DataType> ArrowTypeOf(const HiveType& type) {
  switch (type.kind) {
    case TypeKind::kBoolean:
      return arrow::boolean();
    case TypeKind::kTinyint:
      return arrow::int8();
    case TypeKind::kSmallint:
      return arrow::int16();
    case TypeKind::kInt:
      return arrow::int32();
    case TypeKind::kBigint:
      return arrow::int64();
    case TypeKind::kFloat:
      return arrow::float32();
    case TypeKind::kDouble:
      return arrow::float64();
    case TypeKind::kString:
    case TypeKind::kChar:
    case TypeKind::kVarchar:
      return arrow::utf8();
    case TypeKind::kBinary:
      return arrow::binary();
    case TypeKind::kDate:
      return arrow::date32();
    case TypeKind::kTimestamp:
      return TimestampTypeOf(TimestampFlavor::kWall);
    case TypeKind::kTimestampLocalTz:
      return TimestampTypeOf(TimestampFlavor::kUtc);
    case TypeKind::kDecimal:
      return arrow::decimal128(type.precision, type.scale);
    case TypeKind::kList:
      return arrow::list(ArrowTypeOf(type.children[0]));
    case TypeKind::kMap:
      return arrow::map(ArrowTypeOf(type.children[0]), ArrowTypeOf(type.children[1]));
    case TypeKind::kStruct:
      return StructOf(type);
    case TypeKind::kUnion:
      return StructOf(UnionAsStruct(type));
  }
  return arrow::null();
}

absl::StatusOr<HiveType> HiveTypeOf(const arrow::DataType& type) {
  switch (type.id()) {
    case arrow::Type::BOOL:
      return HiveType{TypeKind::kBoolean};
    case arrow::Type::INT8:
      return HiveType{TypeKind::kTinyint};
    case arrow::Type::UINT8:
    case arrow::Type::INT16:
      return HiveType{TypeKind::kSmallint};
    case arrow::Type::UINT16:
    case arrow::Type::INT32:
      return HiveType{TypeKind::kInt};
    case arrow::Type::UINT32:
    case arrow::Type::UINT64:
    case arrow::Type::INT64:
      return HiveType{TypeKind::kBigint};
    case arrow::Type::FLOAT:
      return HiveType{TypeKind::kFloat};
    case arrow::Type::DOUBLE:
      return HiveType{TypeKind::kDouble};
    case arrow::Type::NA:
    case arrow::Type::STRING:
    case arrow::Type::LARGE_STRING:
      return HiveType{TypeKind::kString};
    case arrow::Type::BINARY:
    case arrow::Type::LARGE_BINARY:
    case arrow::Type::FIXED_SIZE_BINARY:
      return HiveType{TypeKind::kBinary};
    case arrow::Type::DATE32:
      return HiveType{TypeKind::kDate};
    case arrow::Type::TIMESTAMP:
      return HiveType{static_cast<const arrow::TimestampType&>(type).timezone().empty()
                          ? TypeKind::kTimestamp
                          : TypeKind::kTimestampLocalTz};
    case arrow::Type::DECIMAL128:
      return HiveDecimalOf(type);
    case arrow::Type::DICTIONARY:
      return HiveTypeOf(*static_cast<const arrow::DictionaryType&>(type).value_type());
    case arrow::Type::LIST:
    case arrow::Type::LARGE_LIST:
      return HiveNestedOf(TypeKind::kList, {type.field(0)->type()});
    case arrow::Type::MAP: {
      const auto& map = static_cast<const arrow::MapType&>(type);
      return HiveNestedOf(TypeKind::kMap, {map.key_type(), map.item_type()});
    }
    case arrow::Type::STRUCT:
      return HiveStructOf(static_cast<const arrow::StructType&>(type));
    case arrow::Type::EXTENSION: {
      const auto& extension = static_cast<const arrow::ExtensionType&>(type);
      if (extension.extension_name() == "skep.timestamp") return HiveType{TypeKind::kTimestamp};
      if (extension.extension_name() == "skep.timestamp_ltz")
        return HiveType{TypeKind::kTimestampLocalTz};
      break;
    }
    default:
      break;
  }
  return MakeError(ErrorReason::kNotSupported,
                   "the Arrow type " + type.ToString() + " has no counterpart in Hive",
                   {{"what", type.ToString()}});
}

std::shared_ptr<arrow::Schema> ArrowSchemaOf(const std::vector<Column>& columns) {
  arrow::FieldVector fields;
  for (const Column& column : columns)
    fields.push_back(arrow::field(column.name, ArrowTypeOf(column.type)));
  return arrow::schema(std::move(fields));
}

HiveType UnionAsStruct(const HiveType& type) {
  HiveType result{.kind = TypeKind::kStruct, .children = {{TypeKind::kTinyint}}};
  result.field_names.emplace_back("tag");
  for (size_t i = 0; i < type.children.size(); ++i) {
    result.children.push_back(type.children[i]);
    result.field_names.push_back("f" + std::to_string(i));
  }
  return result;
}

std::shared_ptr<arrow::RecordBatch> BatchWithDictionaries(std::shared_ptr<arrow::Schema> schema,
                                                          int64_t length,
                                                          arrow::ArrayVector columns) {
  arrow::FieldVector fields;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (columns[i]->type_id() != arrow::Type::DICTIONARY) continue;
    if (fields.empty()) fields = schema->fields();
    fields[i] = fields[i]->WithType(columns[i]->type());
  }
  if (!fields.empty()) schema = arrow::schema(std::move(fields));
  return arrow::RecordBatch::Make(std::move(schema), length, std::move(columns));
}

}  // namespace skep::format
