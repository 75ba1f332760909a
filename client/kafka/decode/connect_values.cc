#include "client/kafka/decode/connect_values.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include "client/ingest/value_parser.h"
#include "client/kafka/decode/exact_values.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/avro/records.h"
#include "storage/format/value_text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/field_names.h"
#include "storage/model/values/temporal.h"

namespace skep::kafka {
namespace {

using format::JsonValue;

constexpr int64_t kNanosInSecond = 1'000'000'000;

bool CanBeBase64(std::string_view text) {
  return text.size() % 4 == 0 && std::ranges::all_of(text, [](char c) {
           return absl::ascii_isalnum(c) || c == '+' || c == '/' || c == '=';
         });
}

bool CanBeHex(std::string_view text) {
  return text.size() % 2 == 0 && text.find_first_not_of("0123456789abcdef") == text.npos;
}

absl::Status Undecodable(const JsonValue& value, const std::string& problem) {
  return MakeError(ErrorReason::kValueOutOfRange, format::QuotedValue(value.text) + " " + problem);
}

absl::Status Become(JsonValue::Kind kind, std::string text, JsonValue& value) {
  value.kind = kind;
  value.text = std::move(text);
  value.children.clear();
  return absl::OkStatus();
}

absl::StatusOr<std::string> BytesOfBase64(const JsonValue& value) {
  std::string bytes;
  if (value.kind == JsonValue::Kind::kString && absl::Base64Unescape(value.text, &bytes))
    return bytes;
  return Undecodable(value, "is not base64");
}

absl::Status BecomeBytes(std::string bytes, const HiveType& type, JsonValue& value) {
  if (type.kind == TypeKind::kBinary)
    return Become(JsonValue::Kind::kString, "base64:" + Base64Encode(bytes), value);
  if (format::IsCharacterType(type) && IsValidUtf8(bytes))
    return Become(JsonValue::Kind::kString, std::move(bytes), value);
  return Undecodable(value, "stands for bytes, which do not fit " + type.ToString());
}

// The text of a value in base64, whose bytes `decode` reads.
template <class Decode>
absl::StatusOr<std::string> TextOf(const JsonValue& value, const Decode& decode) {
  SKEP_ASSIGN_OR_RETURN(const std::string bytes, BytesOfBase64(value));
  absl::StatusOr<std::string> text = decode(bytes);
  return text.ok() ? text : Undecodable(value, "is " + std::string(MessageOf(text.status())));
}

absl::StatusOr<std::string> DecimalOf(const JsonValue& unscaled, std::optional<int64_t> scale) {
  return TextOf(unscaled, [&](const auto& bytes) { return format::TextOfDecimal(bytes, scale); });
}

bool IsVariableDecimal(const JsonValue& value) {
  return value.children.size() == 2 && FindMember(value, "scale") != nullptr &&
         FindMember(value, "value") != nullptr;
}

absl::Status DecodeVariableDecimal(JsonValue& value) {
  SKEP_ASSIGN_OR_RETURN(
      std::string text,
      DecimalOf(*FindMember(value, "value"), ParseInt64(FindMember(value, "scale")->text)));
  return Become(JsonValue::Kind::kNumber, std::move(text), value);
}

absl::Status DecodeCount(const ConnectSchema& schema, const HiveType& type, JsonValue& value) {
  const std::optional<int64_t> count = ParseInt64(value.text);
  if (!count) return Undecodable(value, "is not a whole count of days or of a unit of time");
  const int64_t units = schema.units_per_second;
  if (schema.logical == Logical::kTimeOfDay)
    return Become(JsonValue::Kind::kString, format::TimeOfDayText(*count, units), value);
  const bool date = schema.logical == Logical::kDate;
  const int64_t seconds = FloorDivide(*count, units);
  const int64_t day = date ? *count : FloorDivide(seconds, kMicrosPerDay / kMicrosPerSecond);
  if (day < kMinDay || day > kMaxDay) {
    return Undecodable(value,
                       fmt::format("is infinity or outside the years 1 to 9999, and does not fit "
                                   "{}; a bigint column keeps the count",
                                   type.ToString()));
  }
  std::string text;
  if (date) {
    AppendDate(day, &text);
  } else {
    const int64_t nanos = (*count % units + units) % units * (kNanosInSecond / units);
    AppendTimestamp({seconds * kMicrosPerSecond + nanos / 1000, static_cast<int16_t>(nanos % 1000)},
                    &text);
  }
  return Become(JsonValue::Kind::kString, std::move(text), value);
}

absl::Status DecodePrimitive(const ConnectSchema& schema, const HiveType& type, JsonValue& value) {
  const bool text = value.kind == JsonValue::Kind::kString;
  const bool counts = schema.logical == Logical::kDate || schema.logical == Logical::kTimestamp ||
                      schema.logical == Logical::kTimeOfDay;
  if (counts && value.kind == JsonValue::Kind::kNumber)
    return HoldsNumbers(type) ? absl::OkStatus() : DecodeCount(schema, type, value);
  if (!text) return absl::OkStatus();
  if (schema.logical == Logical::kDecimal && type.kind != TypeKind::kBinary) {
    SKEP_ASSIGN_OR_RETURN(std::string number, DecimalOf(value, schema.scale));
    return Become(JsonValue::Kind::kNumber, std::move(number), value);
  }
  if (schema.logical == Logical::kAvroText && type.kind != TypeKind::kBinary) {
    const auto decode = [&](const auto& bytes) { return TextOfAvroBytes(*schema.avro, bytes); };
    SKEP_ASSIGN_OR_RETURN(std::string decoded, TextOf(value, decode));
    return Become(JsonValue::Kind::kString, std::move(decoded), value);
  }
  if (schema.logical == Logical::kHex) {
    if (!CanBeHex(AsciiLower(value.text))) return Undecodable(value, "is not hexadecimal");
    return BecomeBytes(absl::HexStringToBytes(value.text), type, value);
  }
  if (schema.kind == TypeKind::kBinary) {
    SKEP_ASSIGN_OR_RETURN(std::string bytes, BytesOfBase64(value));
    return BecomeBytes(std::move(bytes), type, value);
  }
  if (type.kind == TypeKind::kBinary) return BecomeBytes(value.text, type, value);
  // Debezium ends its dates with the zone too.
  if (HoldsTimes(type) && value.text.ends_with('Z')) value.text.pop_back();
  return absl::OkStatus();
}

// The encoding of a value that came without a schema, if the column's type leaves only one.
absl::StatusOr<ConnectSchema> OnlyEncoding(const std::string& name,
                                           const HiveType& type,
                                           const JsonValue& value) {
  const auto doubt = [&](std::string_view what, std::string_view words) {
    return Undecodable(
        value,
        fmt::format(
            "{}, and the message has no schema; give --encoded-as {}={}", what, name, words));
  };
  if (value.kind == JsonValue::Kind::kNumber) {
    if (type.kind == TypeKind::kDate) return ConnectSchema{TypeKind::kInt, Logical::kDate};
    if (HoldsTimes(type)) return doubt("has no unit", "millis, micros or nanos");
  } else if (value.kind == JsonValue::Kind::kString && !value.text.empty()) {
    if (HoldsNumbers(type) && CanBeBase64(value.text) && value.text != "Infinity") {
      return doubt("can be a decimal in base64",
                   "scaleN, where N is the source column's scale, or text if "
                   "decimal.handling.mode is string");
    }
    if (type.kind == TypeKind::kBinary) {
      if (CanBeHex(value.text)) return doubt("can be hexadecimal", "base64 or hex");
      return ConnectSchema{TypeKind::kBinary};
    }
  }
  return ConnectSchema{TypeKind::kString};
}

// Connect writes a map whose keys are not strings as an array of pairs.
absl::Status PairsToObject(const ConnectSchema& key_schema,
                           const HiveType& key_type,
                           JsonValue& value) {
  for (JsonValue& pair : value.children) {
    if (pair.children.size() != 2 || pair.children[0].is_nested() ||
        pair.children[0].kind == JsonValue::Kind::kNull)
      return format::NotOfJsonType(pair, key_type);
    SKEP_RETURN_IF_ERROR(DecodePrimitive(key_schema, key_type, pair.children[0]));
    JsonValue member = std::move(pair.children[1]);
    member.key = std::move(pair.children[0].text);
    pair = std::move(member);
  }
  value.kind = JsonValue::Kind::kObject;
  return absl::OkStatus();
}

absl::Status DecodeAsType(const ConnectSchema* schema,
                          const Column& column,
                          BinaryText binary_text,
                          const HiveType& type,
                          JsonValue& value);

// A value of another shape than `type` is left for ValueParser to refuse.
absl::Status DecodeChildren(const ConnectSchema* schema,
                            const Column& column,
                            BinaryText binary_text,
                            const HiveType& type,
                            JsonValue& value) {
  const bool nested = schema != nullptr && !schema->children.empty();
  if (nested && schema->kind == TypeKind::kMap && type.kind == TypeKind::kMap &&
      value.kind == JsonValue::Kind::kArray)
    SKEP_RETURN_IF_ERROR(PairsToObject(schema->children[0], type.children[0], value));
  for (size_t i = 0; i < value.children.size(); ++i) {
    JsonValue& child = value.children[i];
    const std::optional<size_t> index = type.kind == TypeKind::kStruct
                                            ? FindFieldName(type.field_names, child.key)
                                            : type.children.size() - 1;
    if (!index) continue;
    const ConnectSchema* const inner = !nested ? schema
                                       : schema->kind == TypeKind::kStruct
                                           ? schema->FindField(child.key, i)
                                           : &schema->children.back();
    SKEP_RETURN_IF_ERROR(DecodeAsType(inner, column, binary_text, type.children[*index], child));
  }
  return absl::OkStatus();
}

absl::Status DecodeAsType(const ConnectSchema* schema,
                          const Column& column,
                          BinaryText binary_text,
                          const HiveType& type,
                          JsonValue& value) {
  // Connect has a null of its own, so this is a value of a source column that holds text.
  if (value.kind == JsonValue::Kind::kString && type.kind != TypeKind::kBinary &&
      !format::IsCharacterType(type) && (schema == nullptr || schema->logical == Logical::kNone) &&
      (value.text == "\\N" || ingest::IsWordForNull(value.text)))
    return Undecodable(
        value,
        fmt::format("does not fit {}; change {} to string",
                    type.ToString(),
                    type == column.type ? "the column" : "that part of the column's type"));
  if (type.kind == TypeKind::kUnion) return absl::OkStatus();
  if (!format::IsPrimitive(type)) return DecodeChildren(schema, column, binary_text, type, value);
  if (value.is_nested()) {
    const bool may_be_decimal = schema == nullptr || schema->children.empty() ||
                                schema->logical == Logical::kVariableDecimal;
    if (!may_be_decimal || !IsVariableDecimal(value)) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(DecodeVariableDecimal(value));
    return schema != nullptr ? CheckValueIsKept(*schema, type, value) : absl::OkStatus();
  }
  if (type.kind == TypeKind::kBinary && binary_text == BinaryText::kLeaveToParser &&
      (schema == nullptr ||
       (schema->kind != TypeKind::kBinary && schema->logical == Logical::kNone)))
    return absl::OkStatus();
  if (schema != nullptr) {
    SKEP_RETURN_IF_ERROR(DecodePrimitive(*schema, type, value));
    return CheckValueIsKept(*schema, type, value);
  }
  SKEP_ASSIGN_OR_RETURN(const ConnectSchema only, OnlyEncoding(column.name, type, value));
  const bool may_be_double = value.kind == JsonValue::Kind::kNumber &&
                             value.text.find_first_of(".eE") != std::string::npos;
  if (!may_be_double) SKEP_RETURN_IF_ERROR(CheckValueIsKept({TypeKind::kBigint}, type, value));
  return DecodePrimitive(only, type, value);
}

}  // namespace

absl::Status DecodeConnectValue(const ConnectSchema* schema,
                                const Column& column,
                                BinaryText binary_text,
                                JsonValue& value) {
  return DecodeAsType(schema, column, binary_text, column.type, value);
}

}  // namespace skep::kafka
