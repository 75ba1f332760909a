#include "storage/format/avro/schema.h"

#include <map>
#include <optional>
#include <utility>

#include <nlohmann/json.hpp>

#include "storage/base/status_macros.h"
#include "storage/format/file_errors.h"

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
    {"fixed", TypeKind::kBinary},
    {"string", TypeKind::kString},
    {"enum", TypeKind::kString},
    {"null", TypeKind::kString}};

void AddChild(AvroType child, AvroType* parent) {
  parent->hive.children.push_back(child.hive);
  parent->children.push_back(std::move(child));
}

// Throws nlohmann::json::exception if an attribute is missing or has the wrong type.
class AvroSchemaParser {
 public:
  explicit AvroSchemaParser(const std::string& path) : path_(path) {}

  absl::StatusOr<AvroType> Parse(const SchemaJson& schema, int depth) {
    if (depth > kMaxDepth || ++nodes_ > kMaxNodes) {
      return UnsupportedFile(path_, "the Avro schema is recursive or too large");
    }
    if (schema.is_array()) return ParseUnion(schema, depth);
    if (schema.is_string()) {
      const auto named = named_.find(ShortName(schema.get<std::string>()));
      return Parse(named == named_.end() ? SchemaJson{{"type", schema}} : *named->second,
                   depth + 1);
    }
    if (schema.contains("name")) named_[ShortName(schema["name"].get<std::string>())] = &schema;
    const auto name = schema.at("type").get<std::string>();
    if (name == "record" || name == "array" || name == "map") {
      return ParseNested(schema, name, depth);
    }
    for (const auto& [avro, kind] : kAvroPrimitives) {
      if (avro == name) return WithLogicalType(schema, {.hive = {.kind = kind}});
    }
    return DamagedFile(path_, "the Avro schema has the unknown type " + name);
  }

 private:
  static constexpr int kMaxDepth = 128;
  static constexpr int kMaxNodes = 1 << 20;

  static std::string ShortName(const std::string& name) { return name.substr(name.rfind('.') + 1); }

  absl::StatusOr<AvroType> ParseUnion(const SchemaJson& branches, int depth) {
    const SchemaJson* type = nullptr;
    for (const SchemaJson& branch : branches) {
      if (branch == "null") continue;
      if (type != nullptr) {
        return UnsupportedFile(path_, "Avro unions of several types are not supported; use Hive");
      }
      type = &branch;
    }
    return Parse(type != nullptr ? *type : branches.at(0), depth + 1);
  }

  absl::StatusOr<AvroType> ParseNested(const SchemaJson& schema,
                                       const std::string& name,
                                       int depth) {
    AvroType type{.hive = {.kind = TypeKind::kStruct}};
    if (name == "record") {
      for (const SchemaJson& field : schema.at("fields")) {
        SKEP_ASSIGN_OR_RETURN(AvroType child, Parse(field.at("type"), depth + 1));
        AddChild(std::move(child), &type);
        type.hive.field_names.push_back(field.at("name").get<std::string>());
      }
      return type;
    }
    type.hive.kind = name == "map" ? TypeKind::kMap : TypeKind::kList;
    if (name == "map") AddChild({.hive = {.kind = TypeKind::kString}}, &type);
    SKEP_ASSIGN_OR_RETURN(AvroType child,
                          Parse(schema.at(name == "map" ? "values" : "items"), depth + 1));
    AddChild(std::move(child), &type);
    return type;
  }

  absl::StatusOr<AvroType> WithLogicalType(const SchemaJson& schema, AvroType type) const {
    const std::string logical = schema.value("logicalType", "");
    HiveType& hive = type.hive;
    if (logical == "date" && hive.kind == TypeKind::kInt) hive.kind = TypeKind::kDate;
    const bool millis = logical.ends_with("timestamp-millis");
    if ((millis || logical.ends_with("timestamp-micros")) && hive.kind == TypeKind::kBigint) {
      hive.kind = TypeKind::kTimestamp;
      type.micros_per_unit = millis ? 1000 : 1;
      type.local = logical.starts_with("local-");
    }
    if (logical == "decimal" && hive.kind == TypeKind::kBinary) {
      hive = {.kind = TypeKind::kDecimal,
              .precision = schema.at("precision").get<int32_t>(),
              .scale = schema.value("scale", 0)};
      if (!ParseHiveType(hive.ToString()).ok()) {
        return UnsupportedFile(path_, "Hive has no type " + hive.ToString());
      }
    }
    return type;
  }

  const std::string& path_;
  std::map<std::string, const SchemaJson*> named_;
  int nodes_ = 0;
};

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

absl::StatusOr<AvroType> ParseAvroSchema(const std::string& path, const std::string& json) {
  try {
    const SchemaJson schema = SchemaJson::parse(json);
    SKEP_ASSIGN_OR_RETURN(AvroType type, AvroSchemaParser(path).Parse(schema, 0));
    if (type.hive.kind == TypeKind::kStruct && schema.is_object()) return type;
    return UnsupportedFile(path, "the Avro schema is not a record");
  } catch (const SchemaJson::exception& error) {
    return DamagedFile(path, std::string("invalid Avro schema: ") + error.what());
  }
}

std::string FormatAvroSchema(const std::vector<Column>& columns) {
  HiveType row{.kind = TypeKind::kStruct};
  for (const Column& column : columns) {
    row.children.push_back(column.type);
    row.field_names.push_back(column.name);
  }
  int records = 0;
  return AvroSchemaOf(row, &records).dump(-1, ' ', false, SchemaJson::error_handler_t::replace);
}

}  // namespace skep::format
