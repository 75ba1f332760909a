#include "storage/format/avro/schema.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::format {
namespace {

using SchemaJson = nlohmann::json;

constexpr std::pair<std::string_view, TypeKind> kAvroPrimitives[] = {
    {"boolean", TypeKind::kBoolean},
    {"int", TypeKind::kInt},
    {"int", TypeKind::kSmallint},
    {"int", TypeKind::kTinyint},
    {"long", TypeKind::kBigint},
    {"float", TypeKind::kFloat},
    {"double", TypeKind::kDouble},
    {"bytes", TypeKind::kBinary},
    {"string", TypeKind::kString}};

// `nodes_left` becomes negative if the type is recursive or too large.
HiveType DeclaredTypeOf(const AvroType& type, int depth, int& nodes_left) {
  nodes_left = depth > kMaxAvroDepth ? -1 : nodes_left - 1;
  if (nodes_left < 0) return {};
  // Hive knows neither these timestamps nor decimals of a fixed size.
  if (type.kind == AvroKind::kFixed || type.local || type.units_per_second > 1000)
    return type.plain;
  HiveType result = type.logical;
  std::vector<const AvroType*> children = type.children;
  if (type.kind == AvroKind::kUnion) {
    children = type.Alternatives();
    if (children.size() == 1) return DeclaredTypeOf(*children[0], depth + 1, nodes_left);
    if (!children.empty()) result.kind = TypeKind::kUnion;
  }
  if (type.kind == AvroKind::kMap) result.children.push_back({.kind = TypeKind::kString});
  for (const AvroType::Field& field : type.fields) {
    result.field_names.push_back(field.name);
    children.push_back(field.type);
  }
  for (const AvroType* child : children)
    result.children.push_back(DeclaredTypeOf(*child, depth + 1, nodes_left));
  return result;
}

SchemaJson AvroSchemaOf(const HiveType& type, int* records);

SchemaJson NullableSchemaOf(const HiveType& type, int* records) {
  return SchemaJson::array({"null", AvroSchemaOf(type, records)});
}

SchemaJson AvroSchemaOf(const HiveType& type, int* records) {
  switch (type.kind) {
    case TypeKind::kChar:
    case TypeKind::kVarchar:
      return {{"type", "string"},
              {"logicalType", type.kind == TypeKind::kChar ? "char" : "varchar"},
              {"maxLength", type.length}};
    case TypeKind::kDate:
      return {{"type", "int"}, {"logicalType", "date"}};
    case TypeKind::kTimestamp:
      return {{"type", "long"}, {"logicalType", "timestamp-millis"}};
    case TypeKind::kDecimal:
      return {{"type", "bytes"},
              {"logicalType", "decimal"},
              {"precision", type.precision},
              {"scale", type.scale}};
    case TypeKind::kList:
      return {{"type", "array"}, {"items", NullableSchemaOf(type.children[0], records)}};
    case TypeKind::kMap:
      return {{"type", "map"}, {"values", NullableSchemaOf(type.children[1], records)}};
    case TypeKind::kStruct: {
      SchemaJson fields = SchemaJson::array();
      for (size_t i = 0; i < type.children.size(); ++i) {
        fields.push_back({{"name", type.field_names[i]},
                          {"type", NullableSchemaOf(type.children[i], records)},
                          {"default", nullptr}});
      }
      // Hive numbers the records of a table's schema in this order.
      const std::string name = "record_" + std::to_string((*records)++);
      return {{"type", "record"}, {"name", name}, {"fields", fields}};
    }
    default:
      for (const auto& [avro, kind] : kAvroPrimitives) {
        if (kind == type.kind) return avro;
      }
      return nullptr;
  }
}

}  // namespace

std::vector<const AvroType*> AvroType::Alternatives() const {
  std::vector<const AvroType*> all = kind == AvroKind::kUnion ? children : std::vector{this};
  std::erase_if(all, [](const AvroType* one) { return one->kind == AvroKind::kNull; });
  return all;
}

absl::StatusOr<std::vector<Column>> ColumnsOfAvroSchema(const AvroSchema& schema) {
  std::vector<Column> columns;
  int nodes_left = kMaxAvroNodes;
  for (const AvroType::Field& field : schema.root->fields) {
    columns.push_back({AsciiLower(field.name), DeclaredTypeOf(*field.type, 0, nodes_left)});
    if (nodes_left >= 0) continue;
    return MakeError(ErrorReason::kNotSupported,
                     "the Avro type of `" + Printable(field.name) +
                         "` is recursive or too large; declare the columns to read");
  }
  return columns;
}

HiveType StructOfColumns(const std::vector<Column>& columns) {
  HiveType row{.kind = TypeKind::kStruct};
  for (const Column& column : columns) {
    row.children.push_back(column.type);
    row.field_names.push_back(column.name);
  }
  return row;
}

std::string FormatAvroSchema(const std::vector<Column>& columns) {
  int records = 0;
  return AvroSchemaOf(StructOfColumns(columns), &records)
      .dump(-1, ' ', false, SchemaJson::error_handler_t::replace);
}

}  // namespace skep::format
