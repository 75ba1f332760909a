#include <algorithm>
#include <map>
#include <stdexcept>
#include <tuple>

#include <nlohmann/json.hpp>

#include "storage/base/utf8.h"
#include "storage/format/avro/binary.h"
#include "storage/format/avro/schema.h"
#include "storage/format/file_errors.h"

namespace skep::format {
namespace {

using AvroJson = nlohmann::json;

// A default of bytes is text whose code points are the bytes.
std::string BytesOfDefault(std::string_view text) {
  std::string bytes;
  for (size_t i = 0; i < text.size(); ++i) {
    if (!IsContinuationByte(text[i]))
      bytes += static_cast<char>(FirstCharacter(text.substr(i)).code);
  }
  return bytes;
}

std::optional<std::string> EncodeDefault(const AvroJson& value, const AvroType& type);

// These throw if the value is not of the type.
void AppendNestedDefault(const AvroJson& value, const AvroType& type, std::string* out) {
  const auto append = [&](const std::optional<std::string>& bytes) {
    if (!bytes || out->size() > (1 << 20)) throw std::invalid_argument("default");
    *out += *bytes;
  };
  if (type.kind == AvroKind::kArray ? !value.is_array() : !value.is_object())
    throw std::invalid_argument("default");
  for (const AvroType::Field& field : type.fields)
    append(value.contains(field.name) ? EncodeDefault(value[field.name], *field.type)
                                      : field.default_value);
  if (type.kind == AvroKind::kRecord) return;
  for (const auto& entry : value.items()) {
    AppendAvroLong(1, out);
    if (type.kind == AvroKind::kMap) AppendAvroString(entry.key(), out);
    append(EncodeDefault(entry.value(), *type.children[0]));
  }
  AppendAvroLong(0, out);
}

void AppendDefault(const AvroJson& value, const AvroType& type, std::string* out) {
  switch (type.kind) {
    case AvroKind::kNull:
      value.get<std::nullptr_t>();
      return;
    case AvroKind::kBoolean:
      return out->push_back(value.get<bool>() ? 1 : 0);
    case AvroKind::kInt:
    case AvroKind::kLong:
      return AppendAvroLong(value.get<int64_t>(), out);
    case AvroKind::kFloat:
      return AppendAvroFloating(
          value.is_string() ? std::stof(value.get<std::string>()) : value.get<float>(), out);
    case AvroKind::kDouble:
      return AppendAvroFloating(
          value.is_string() ? std::stod(value.get<std::string>()) : value.get<double>(), out);
    case AvroKind::kString:
      return AppendAvroString(value.get<std::string>(), out);
    case AvroKind::kBytes:
      return AppendAvroString(BytesOfDefault(value.get<std::string>()), out);
    case AvroKind::kFixed:
      *out += BytesOfDefault(value.get<std::string>());
      return;
    case AvroKind::kEnum:
      return AppendAvroLong(
          std::ranges::find(type.symbols, value.get<std::string>()) - type.symbols.begin(), out);
    default:
      return AppendNestedDefault(value, type, out);
  }
}

// Hive accepts a schema with a default of the wrong type, so that is no error.
std::optional<std::string> EncodeDefault(const AvroJson& value, const AvroType& type) {
  const bool is_union = type.kind == AvroKind::kUnion;
  for (int64_t branch = 0; branch < (is_union ? std::ssize(type.children) : 1); ++branch) {
    std::string bytes;
    if (is_union) AppendAvroLong(branch, &bytes);
    try {
      AppendDefault(value, is_union ? *type.children[branch] : type, &bytes);
      return bytes;
    } catch (const std::exception&) {
      continue;
    }
  }
  return std::nullopt;
}

void SetLogicalType(const AvroJson& schema, AvroType& type) {
  const std::string logical = AsciiLower(schema.value("logicalType", ""));
  // Hive also takes a number in quotes.
  const auto number = [&](const char* key) {
    const AvroJson value = schema.value(key, AvroJson(0));
    return value.is_string() ? value.get<std::string>() : value.dump();
  };
  std::string hive;
  if (type.kind == AvroKind::kInt && logical == "date") hive = logical;
  if (type.kind == AvroKind::kString && (logical == "char" || logical == "varchar"))
    hive = logical + "(" + number("maxLength") + ")";
  if (type.plain.kind == TypeKind::kBinary && logical == "decimal")
    hive = "decimal(" + number("precision") + "," + number("scale") + ")";
  const auto is_timestamp_in = [&](const std::string& unit) {
    return type.kind == AvroKind::kLong && logical.ends_with("timestamp-" + unit);
  };
  if (is_timestamp_in("micros")) type.units_per_second = 1'000'000;
  if (is_timestamp_in("nanos")) type.units_per_second = 1'000'000'000;
  if (is_timestamp_in("millis") || type.units_per_second > 1000) {
    hive = "timestamp";
    type.local = logical.starts_with("local-");
  }
  type.logical = hive.empty() ? type.plain : ParseHiveType(hive).value_or(type.plain);
  const std::string size = type.kind == AvroKind::kFixed ? number("size") : "";
  if ((type.kind == AvroKind::kInt && logical == "time-millis") ||
      (type.kind == AvroKind::kLong && logical == "time-micros"))
    type.text = AvroText::kTime;
  if (size == "16" && logical == "uuid") type.text = AvroText::kUuid;
  if (size == "12" && logical == "duration") type.text = AvroText::kDuration;
  if (type.kind == AvroKind::kBytes && logical == "big-decimal") type.text = AvroText::kBigDecimal;
  if (type.logical.kind == TypeKind::kBinary && logical == "decimal") {
    type.text = AvroText::kWideDecimal;
    type.scale = ParseInt64(number("scale"));
  }
}

// Throws if the schema is not valid.
class AvroSchemaParser {
 public:
  explicit AvroSchemaParser(AvroSchema& schema) : schema_(schema) {}

  // `space` is the enclosing namespace and a dot, or empty.
  const AvroType* Parse(const AvroJson& json, const std::string& space) {
    if (json.is_string()) return Parse({{"type", json}}, space);
    AvroType& type = *schema_.types.emplace_back(std::make_unique<AvroType>());
    if (json.is_array()) {
      type.kind = AvroKind::kUnion;
      if (json.empty() || std::ranges::any_of(json, &AvroJson::is_array))
        throw std::invalid_argument("a union is empty or nested");
      for (const AvroJson& branch : json) type.children.push_back(Parse(branch, space));
      return &type;
    }
    const auto word = json.at("type").get<std::string>();
    for (const auto& [name, kind, hive] : kWords) {
      if (name != word) continue;
      type.kind = kind;
      type.plain.kind = hive;
      Define(json, space, type);
      return &type;
    }
    for (const std::string& name :
         {word.find('.') == std::string::npos ? space + word : word, word}) {
      if (named_.contains(name)) return named_[name];
    }
    throw std::invalid_argument("unknown type " + word);
  }

 private:
  static constexpr std::tuple<std::string_view, AvroKind, TypeKind> kWords[] = {
      {"null", AvroKind::kNull, TypeKind::kString},
      {"boolean", AvroKind::kBoolean, TypeKind::kBoolean},
      {"int", AvroKind::kInt, TypeKind::kInt},
      {"long", AvroKind::kLong, TypeKind::kBigint},
      {"float", AvroKind::kFloat, TypeKind::kFloat},
      {"double", AvroKind::kDouble, TypeKind::kDouble},
      {"bytes", AvroKind::kBytes, TypeKind::kBinary},
      {"string", AvroKind::kString, TypeKind::kString},
      {"fixed", AvroKind::kFixed, TypeKind::kBinary},
      {"enum", AvroKind::kEnum, TypeKind::kString},
      {"array", AvroKind::kArray, TypeKind::kList},
      {"map", AvroKind::kMap, TypeKind::kMap},
      {"record", AvroKind::kRecord, TypeKind::kStruct},
      {"error", AvroKind::kRecord, TypeKind::kStruct}};

  // Returns the namespace of the types within.
  std::string Name(const AvroJson& json, std::string space, AvroType& type) {
    if (json.contains("namespace") && json["namespace"].is_string()) {
      space = json["namespace"].get<std::string>();
      if (!space.empty()) space += '.';
    }
    std::string full = json.at("name").get<std::string>();
    if (full.find('.') == std::string::npos) full = space + full;
    named_[full] = &type;
    type.name = full.substr(full.rfind('.') + 1);
    return full.substr(0, full.size() - type.name.size());
  }

  void Define(const AvroJson& json, const std::string& space, AvroType& type) {
    SetLogicalType(json, type);
    if (type.kind == AvroKind::kArray || type.kind == AvroKind::kMap) {
      type.children = {Parse(json.at(type.kind == AvroKind::kMap ? "values" : "items"), space)};
    } else if (type.kind == AvroKind::kFixed) {
      Name(json, space, type);
      type.size = json.at("size").get<int64_t>();
    } else if (type.kind == AvroKind::kEnum) {
      Name(json, space, type);
      json.at("symbols").get_to(type.symbols);
      if (type.symbols.empty()) throw std::invalid_argument("an enum has no symbols");
      if (json.contains("default") && json["default"].is_string())
        json["default"].get_to(type.default_symbol);
    } else if (type.kind == AvroKind::kRecord) {
      const std::string inner = Name(json, space, type);
      for (const AvroJson& field : json.at("fields"))
        type.fields.push_back(ParseField(field, inner));
    }
  }

  AvroType::Field ParseField(const AvroJson& json, const std::string& space) {
    AvroType::Field field;
    json.at("name").get_to(field.name);
    field.type = Parse(json.at("type"), space);
    if (json.contains("aliases")) json["aliases"].get_to(field.aliases);
    if (json.contains("default")) field.default_value = EncodeDefault(json["default"], *field.type);
    return field;
  }

  AvroSchema& schema_;
  std::map<std::string, const AvroType*> named_;  // by full name
};

}  // namespace

absl::StatusOr<AvroSchema> ParseAvroSchema(const std::string& path, const std::string& json) {
  AvroSchema schema;
  try {
    const auto limit_depth = [](int depth, AvroJson::parse_event_t, AvroJson&) {
      if (depth > 3 * kMaxAvroDepth) throw std::invalid_argument("it is nested too deeply");
      return true;
    };
    const AvroJson parsed =
        AvroJson::parse(json, limit_depth, /*allow_exceptions=*/true, /*ignore_comments=*/true);
    schema.json = parsed.dump();
    schema.root = AvroSchemaParser(schema).Parse(parsed, "");
  } catch (const std::exception& error) {
    return DamagedFile(path, std::string("invalid Avro schema: ") + error.what());
  }
  if (schema.root->kind == AvroKind::kRecord) return schema;
  return UnsupportedFile(path, "the Avro schema is not a record");
}

}  // namespace skep::format
