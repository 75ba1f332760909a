#include "client/kafka/decode/connect_schema.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "storage/base/text.h"

namespace skep::kafka {
namespace {

using format::JsonValue;

constexpr int64_t kMillis = 1'000;
constexpr int64_t kMicros = 1'000'000;
constexpr int64_t kNanos = 1'000'000'000;

constexpr std::tuple<std::string_view, Logical, int64_t> kLogicalNames[] = {
    {"org.apache.kafka.connect.data.Date", Logical::kDate, 1},
    {"org.apache.kafka.connect.data.Time", Logical::kTimeOfDay, kMillis},
    {"org.apache.kafka.connect.data.Timestamp", Logical::kTimestamp, kMillis},
    {"org.apache.kafka.connect.data.Decimal", Logical::kDecimal, 1},
    {"io.debezium.time.Date", Logical::kDate, 1},
    {"io.debezium.time.IsoDate", Logical::kDate, 1},
    {"io.debezium.time.Time", Logical::kTimeOfDay, kMillis},
    {"io.debezium.time.MicroTime", Logical::kTimeOfDay, kMicros},
    {"io.debezium.time.NanoTime", Logical::kTimeOfDay, kNanos},
    {"io.debezium.time.Timestamp", Logical::kTimestamp, kMillis},
    {"io.debezium.time.MicroTimestamp", Logical::kTimestamp, kMicros},
    {"io.debezium.time.NanoTimestamp", Logical::kTimestamp, kNanos},
    {"io.debezium.time.IsoTimestamp", Logical::kTimestamp, 1},
    {"io.debezium.time.ZonedTimestamp", Logical::kTimestamp, 1},
    {"io.debezium.data.VariableScaleDecimal", Logical::kVariableDecimal, 1}};

constexpr std::pair<std::string_view, TypeKind> kConnectTypes[] = {{"boolean", TypeKind::kBoolean},
                                                                   {"int8", TypeKind::kTinyint},
                                                                   {"int16", TypeKind::kSmallint},
                                                                   {"int32", TypeKind::kInt},
                                                                   {"int64", TypeKind::kBigint},
                                                                   {"float", TypeKind::kFloat},
                                                                   {"double", TypeKind::kDouble},
                                                                   {"string", TypeKind::kString},
                                                                   {"bytes", TypeKind::kBinary},
                                                                   {"array", TypeKind::kList},
                                                                   {"map", TypeKind::kMap},
                                                                   {"struct", TypeKind::kStruct}};

std::string_view MemberText(const JsonValue& object, std::string_view key) {
  const JsonValue* const member = FindMember(object, key);
  return member != nullptr ? std::string_view(member->text) : std::string_view();
}

HiveType DecimalColumnType(int64_t precision, std::optional<int64_t> scale) {
  constexpr int64_t kMostDigits = 38;
  if (!scale || *scale > kMostDigits || precision > kMostDigits + std::min<int64_t>(*scale, 0))
    return {TypeKind::kString};
  const int64_t digits =
      precision <= 0 || *scale < 0 ? kMostDigits : std::clamp(precision, *scale, kMostDigits);
  return {.kind = TypeKind::kDecimal,
          .precision = static_cast<int32_t>(digits),
          .scale = static_cast<int32_t>(std::max<int64_t>(*scale, 0))};
}

}  // namespace

void ConnectSchema::SetLogicalName(std::string_view name) {
  for (const auto& [known, meaning, units] : kLogicalNames) {
    if (known != name) continue;
    logical = meaning;
    units_per_second = units;
  }
}

const ConnectSchema* ConnectSchema::FindField(std::string_view name, size_t likely) const {
  if (kind != TypeKind::kStruct) return nullptr;
  if (likely < children.size() && children[likely].field == name) return &children[likely];
  const auto found = std::ranges::find(children, name, &ConnectSchema::field);
  return found != children.end() ? &*found : nullptr;
}

HiveType ConnectSchema::ColumnType() const {
  if (logical == Logical::kDate) return {TypeKind::kDate};
  if (logical == Logical::kTimestamp) return {TypeKind::kTimestamp};
  if (logical == Logical::kDecimal) return DecimalColumnType(precision, scale);
  if (logical != Logical::kNone) return {TypeKind::kString};
  HiveType type{kind};
  for (const ConnectSchema& child : children) {
    type.children.push_back(child.ColumnType());
    if (kind == TypeKind::kStruct) type.field_names.push_back(child.field);
  }
  return type;
}

std::optional<ConnectSchema> ParseConnectSchema(const JsonValue& json) {
  const auto* const type = std::ranges::find(
      kConnectTypes, MemberText(json, "type"), &std::pair<std::string_view, TypeKind>::first);
  if (type == std::end(kConnectTypes)) return std::nullopt;
  ConnectSchema schema{.kind = type->second, .field = std::string(MemberText(json, "field"))};
  schema.SetLogicalName(MemberText(json, "name"));
  if (const JsonValue* const parameters = FindMember(json, "parameters")) {
    schema.scale = ParseInt64(MemberText(*parameters, "scale"));
    schema.precision = ParseInt64(MemberText(*parameters, "connect.decimal.precision")).value_or(0);
  }
  std::vector<const JsonValue*> children;
  if (schema.kind == TypeKind::kList) children = {FindMember(json, "items")};
  if (schema.kind == TypeKind::kMap)
    children = {FindMember(json, "keys"), FindMember(json, "values")};
  if (schema.kind == TypeKind::kStruct) {
    const JsonValue* const fields = FindMember(json, "fields");
    if (fields == nullptr) return std::nullopt;
    for (const JsonValue& field : fields->children) children.push_back(&field);
  }
  for (const JsonValue* child : children) {
    std::optional<ConnectSchema> parsed =
        child != nullptr ? ParseConnectSchema(*child) : std::nullopt;
    if (!parsed) return std::nullopt;
    schema.children.push_back(*std::move(parsed));
  }
  return schema;
}

std::optional<ConnectSchema> ParseEncoding(std::string_view word) {
  if (word == "days") return ConnectSchema{TypeKind::kInt, Logical::kDate};
  if (word == "seconds") return ConnectSchema{TypeKind::kBigint, Logical::kTimestamp, 1};
  if (word == "millis") return ConnectSchema{TypeKind::kBigint, Logical::kTimestamp, kMillis};
  if (word == "micros") return ConnectSchema{TypeKind::kBigint, Logical::kTimestamp, kMicros};
  if (word == "nanos") return ConnectSchema{TypeKind::kBigint, Logical::kTimestamp, kNanos};
  if (word == "base64") return ConnectSchema{TypeKind::kBinary};
  if (word == "hex") return ConnectSchema{TypeKind::kString, Logical::kHex};
  if (word == "text") return ConnectSchema{TypeKind::kString};
  constexpr std::string_view kScale = "scale";
  if (!word.starts_with(kScale)) return std::nullopt;
  const std::optional<int64_t> scale = ParseInt64(word.substr(kScale.size()));
  if (!scale) return std::nullopt;
  return ConnectSchema{.kind = TypeKind::kBinary, .logical = Logical::kDecimal, .scale = scale};
}

}  // namespace skep::kafka
