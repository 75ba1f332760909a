#include "client/kafka/decode/connect_avro.h"

#include <cmath>
#include <map>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "client/ingest/value_parser.h"
#include "client/kafka/decode/change_event.h"
#include "storage/base/text.h"
#include "storage/format/avro/binary.h"
#include "storage/model/values/temporal.h"

namespace skep::kafka {
namespace {

using format::AvroKind;
using format::AvroType;
using format::JsonValue;

// Empty if there is none.
std::string AttributeOf(const nlohmann::json& object, const char* name) {
  const auto found = object.find(name);
  if (found == object.end()) return "";
  return found->is_string() ? found->get<std::string>() : found->dump();
}

class AvroSchemaConverter {
 public:
  explicit AvroSchemaConverter(const format::AvroSchema& whole)
      : json_(nlohmann::json::parse(whole.json)) {
    FindDefinitions(json_, *whole.root);
  }

  bool needs_connect() const { return needs_connect_; }

  std::optional<ConnectSchema> Convert(const AvroType& nullable, int depth) {
    constexpr int kDeepest = 60;
    const std::vector<const AvroType*> alternatives = nullable.Alternatives();
    if (alternatives.size() != 1 || depth > kDeepest || ++nodes_ > format::kMaxAvroNodes)
      return std::nullopt;
    const AvroType& type = *alternatives[0];
    ConnectSchema schema{type.plain.kind};
    SetLogicalType(type, schema);
    if (type.kind == AvroKind::kMap) schema.children.emplace_back();
    for (const AvroType* element : type.children) {
      std::optional<ConnectSchema> child = Convert(*element, depth + 1);
      if (!child) return std::nullopt;
      schema.children.push_back(*std::move(child));
    }
    for (const AvroType::Field& field : type.fields) {
      std::optional<ConnectSchema> child = Convert(*field.type, depth + 1);
      if (!child) return std::nullopt;
      child->field = field.name;
      schema.children.push_back(*std::move(child));
    }
    return schema;
  }

 private:
  // AvroType keeps no attributes, so this walks the text that it was parsed from. A type's
  // definition comes before the references to it.
  void FindDefinitions(const nlohmann::json& json, const AvroType& type) {
    if (json.is_string() || !definitions_.emplace(&type, &json).second) return;
    const char* const element = type.kind == AvroKind::kMap ? "values" : "items";
    for (size_t i = 0; i < type.children.size(); ++i)
      FindDefinitions(type.kind == AvroKind::kUnion ? json[i] : json[element], *type.children[i]);
    if (type.kind != AvroKind::kRecord) return;
    auto field = type.fields.begin();
    for (const nlohmann::json& one : json["fields"]) FindDefinitions(one["type"], *field++->type);
  }

  void SetLogicalType(const AvroType& type, ConnectSchema& schema) {
    const auto definition = definitions_.find(&type);
    if (definition == definitions_.end()) return;
    const nlohmann::json& json = *definition->second;
    if (type.logical.kind == TypeKind::kDate) schema.logical = Logical::kDate;
    if (type.logical.kind == TypeKind::kTimestamp) {
      schema.logical = Logical::kTimestamp;
      schema.units_per_second = type.units_per_second;
    }
    if (type.text == format::AvroText::kTime) {
      schema.logical = Logical::kTimeOfDay;
      schema.units_per_second = type.kind == AvroKind::kInt ? 1000 : kMicrosPerSecond;
    } else if (type.text != format::AvroText::kNone) {
      schema.logical = Logical::kAvroText;
      schema.avro = &type;
    }
    if (schema.kind == TypeKind::kBinary && AttributeOf(json, "logicalType") == "decimal") {
      schema.logical = Logical::kDecimal;
      schema.scale = ParseInt64(AttributeOf(json, "scale")).value_or(0);
      schema.precision = ParseInt64(AttributeOf(json, "precision")).value_or(0);
    }
    if (const auto parameters = json.find("connect.parameters"); parameters != json.end()) {
      if (const auto scale = ParseInt64(AttributeOf(*parameters, "scale"))) schema.scale = scale;
      // Avro's own attribute is 64 if Connect does not know the precision.
      schema.precision =
          ParseInt64(AttributeOf(*parameters, "connect.decimal.precision")).value_or(0);
    }
    const std::string narrow = AttributeOf(json, "connect.type");
    if (type.kind == AvroKind::kInt && narrow == "int8") schema.kind = TypeKind::kTinyint;
    if (type.kind == AvroKind::kInt && narrow == "int16") schema.kind = TypeKind::kSmallint;
    const std::string name = AttributeOf(json, "connect.name");
    schema.SetLogicalName(name);
    // Debezium calls a row PREFIX.SCHEMA.TABLE.Value.
    needs_connect_ |=
        name.ends_with(".Value") ||
        (!name.empty() && schema.logical != Logical::kNone && type.logical == type.plain);
  }

  const nlohmann::json json_;
  std::map<const AvroType*, const nlohmann::json*> definitions_;
  int nodes_ = 0;
  bool needs_connect_ = false;
};

class AvroJsonReader {
 public:
  explicit AvroJsonReader(std::string_view data) : input_(data) {}

  bool done() const { return input_.ok() && input_.remaining() == 0; }

  JsonValue Read(const AvroType& type) {
    // Some values take no bytes, so the input's end alone does not end an array.
    if (++values_ > ingest::kMaxJsonValues) input_.Fail();
    switch (type.kind) {
      case AvroKind::kNull:
        return {};
      case AvroKind::kBoolean:
        return {.kind = JsonValue::Kind::kBoolean,
                .text = input_.Bytes(1) == "\x01" ? "true" : "false"};
      case AvroKind::kInt:
      case AvroKind::kLong:
        return {.kind = JsonValue::Kind::kNumber, .text = std::to_string(input_.Long())};
      case AvroKind::kFloat:
        return Floating(input_.Fixed<float>());
      case AvroKind::kDouble:
        return Floating(input_.Fixed<double>());
      case AvroKind::kBytes:
        return Text(Base64Encode(input_.String()));
      case AvroKind::kFixed:
        return Text(Base64Encode(input_.Bytes(type.size)));
      case AvroKind::kString:
        return Text(std::string(input_.String()));
      case AvroKind::kEnum:
        return Text(type.symbols[input_.Index(type.symbols.size())]);
      case AvroKind::kUnion:
        return Read(*type.children[input_.Index(type.children.size())]);
      default:
        return Nested(type);
    }
  }

 private:
  static JsonValue Text(std::string text) {
    return {.kind = JsonValue::Kind::kString, .text = std::move(text)};
  }

  template <class Number>
  static JsonValue Floating(Number number) {
    if (std::isfinite(number))
      return {.kind = JsonValue::Kind::kNumber, .text = fmt::format("{}", number)};
    return Text(std::isnan(number) ? "NaN" : number > 0 ? "Infinity" : "-Infinity");
  }

  JsonValue Nested(const AvroType& type) {
    JsonValue value{.kind = type.kind == AvroKind::kArray ? JsonValue::Kind::kArray
                                                          : JsonValue::Kind::kObject};
    for (const AvroType::Field& field : type.fields)
      value.children.emplace_back(Read(*field.type)).key = field.name;
    if (type.kind == AvroKind::kRecord) return value;
    while (uint64_t count = input_.Run()) {
      for (; count > 0 && input_.ok(); --count) {
        const std::string_view key = type.kind == AvroKind::kMap ? input_.String() : "";
        value.children.emplace_back(Read(*type.children[0])).key = key;
      }
    }
    return value;
  }

  format::AvroInput input_;
  size_t values_ = 0;
};

}  // namespace

std::shared_ptr<const ConnectSchema> ConnectSchemaOfAvro(const format::AvroSchema& whole,
                                                         const AvroType& type,
                                                         const std::vector<Column>& columns,
                                                         bool has_encodings) {
  if (type.kind == AvroKind::kBytes) return nullptr;  // the serializers write it without a length
  AvroSchemaConverter converter(whole);
  std::optional<ConnectSchema> schema = converter.Convert(type, 0);
  if (!schema) return nullptr;
  const ConnectSchema* const row = RowSchemaOfEvent(*schema);
  const bool needed =
      row != nullptr ? !KeepsEvents(*row, columns)
                     : converter.needs_connect() || schema->FindField(kDeletedField) != nullptr;
  return needed || has_encodings ? std::make_shared<ConnectSchema>(*std::move(schema)) : nullptr;
}

std::optional<JsonValue> AvroToConnectJson(const AvroType& type, std::string_view data) {
  AvroJsonReader reader(data);
  JsonValue value = reader.Read(type);
  if (!reader.done()) return std::nullopt;
  return value;
}

}  // namespace skep::kafka
