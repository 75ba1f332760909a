#include "storage/format/text/hive_json.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/json_text.h"
#include "storage/format/text/line_codec.h"
#include "storage/format/value_text.h"
#include "storage/model/hive/field_names.h"

namespace skep::format {
namespace {

using ValueKind = JsonValue::Kind;

// Each key once, at its first place and with its last value.
std::vector<const JsonValue*> DistinctChildren(const JsonValue& parent) {
  std::vector<const JsonValue*> children;
  std::map<std::string_view, size_t> places;
  for (const JsonValue& child : parent.children) {
    const size_t place = parent.kind == ValueKind::kArray
                             ? children.size()
                             : places.emplace(child.key, children.size()).first->second;
    children.resize(std::max(children.size(), place + 1));
    children[place] = &child;
  }
  return children;
}

// As Java prints a BigDecimal without its trailing zeros: 1.50 is "1.5", and 100.0 is "1E+2".
std::string JavaNumberText(std::string_view number) {
  if (number.find_first_of(".eE") == std::string_view::npos) return std::string(number);
  const std::string_view mantissa = number.substr(0, number.find_first_of("eE"));
  const size_t first = mantissa.find_first_not_of("-0.");
  if (first == std::string_view::npos) return "0";
  const size_t point = std::min(mantissa.find('.'), mantissa.size());
  auto exponent =
      static_cast<int64_t>(point - first - (first < point ? 1 : 0));  // of the first digit
  if (mantissa != number)
    exponent += static_cast<int32_t>(
        ParseIntegerValue(number.substr(mantissa.size() + 1), Strictness::kExact).value_or(0));
  std::string digits(mantissa.substr(first, mantissa.find_last_not_of("0.") + 1 - first));
  std::erase(digits, '.');
  const auto places = static_cast<int32_t>(digits.size() - 1);
  if (number.starts_with('-')) digits.insert(0, 1, '-');
  if (exponent <= places && exponent >= -6)
    return DecimalText(digits, static_cast<int32_t>(places - exponent));
  return fmt::format("{}E{:+}", DecimalText(digits, places), exponent);
}

double AsDouble(const JsonValue& value) {
  if (value.kind == ValueKind::kBoolean) return value.text == "true" ? 1 : 0;
  return ParseFloatingValue<double>(value.text, Strictness::kAsHive).value_or(0);
}

// A number that is too large wraps around. In quotes it is 0, or with a fraction the nearest value.
template <class Integer>
Integer AsInteger(const JsonValue& value) {
  using Limits = std::numeric_limits<Integer>;
  const std::string_view text = TrimAsJava(value.text);
  if (value.kind == ValueKind::kNumber)
    return static_cast<Integer>(
        ParseScaledNumber(text, 0, Strictness::kAsHive).value_or(ScaledNumber()).truncated());
  if (text.find_first_not_of("+-0123456789") == std::string_view::npos) {
    const int64_t whole = ParseIntegerValue(text, Strictness::kAsHive).value_or(0);
    return std::in_range<Integer>(whole) ? static_cast<Integer>(whole) : 0;
  }
  const long double number = AsDouble(value);
  return std::isnan(number)
             ? 0
             : static_cast<Integer>(std::clamp<long double>(number, Limits::min(), Limits::max()));
}

bool AsBoolean(const JsonValue& value) {
  if (value.kind == ValueKind::kNumber) return value.text != "0";
  return !AsciiEqualsIgnoreCase(value.text, "false") && TrimAsJava(value.text) != "false";
}

bool AppendAsText(const JsonValue& value, ColumnBuilder& out) {
  const TypeKind kind = out.type().kind;
  std::string text;
  if (value.kind != ValueKind::kString) {
    AppendCompactJson(value, JavaNumberText, &text);
  } else if (kind != TypeKind::kBinary || value.text.size() % 4 != 0 ||
             !DecodeStrictBase64(value.text, &text)) {
    text = value.text;
  }
  if (out.AppendText(text, Strictness::kAsHive)) return true;
  out.AppendNull();
  return kind == TypeKind::kTimestamp || kind == TypeKind::kDecimal;
}

bool AppendJsonLeaf(const JsonValue& value, ColumnBuilder& out) {
  if (value.is_nested() && out.type().kind != TypeKind::kString) return false;
  switch (out.type().kind) {
    case TypeKind::kBoolean:
      out.AppendBoolean(AsBoolean(value));
      return true;
    case TypeKind::kTinyint:
      return out.AppendInteger(static_cast<int8_t>(AsInteger<int32_t>(value)));
    case TypeKind::kSmallint:
      return out.AppendInteger(static_cast<int16_t>(AsInteger<int32_t>(value)));
    case TypeKind::kInt:
      return out.AppendInteger(AsInteger<int32_t>(value));
    case TypeKind::kBigint:
      return out.AppendInteger(AsInteger<int64_t>(value));
    case TypeKind::kFloat:
    case TypeKind::kDouble:
      out.AppendDouble(AsDouble(value));
      return true;
    default:
      return AppendAsText(value, out);
  }
}

}  // namespace

void AppendCompactJson(const JsonValue& value, NumberText number_text, std::string* out) {
  if (value.kind == ValueKind::kString) return AppendJsonString(value.text, out);
  if (!value.is_nested()) {
    *out += value.kind == ValueKind::kNull     ? "null"
            : value.kind == ValueKind::kNumber ? number_text(value.text)
                                               : value.text;
    return;
  }
  const bool is_object = value.kind == ValueKind::kObject;
  *out += is_object ? '{' : '[';
  const char* comma = "";
  for (const JsonValue* child : DistinctChildren(value)) {
    *out += std::exchange(comma, ",");
    if (is_object) {
      AppendJsonString(child->key, out);
      *out += ':';
    }
    AppendCompactJson(*child, number_text, out);
  }
  *out += is_object ? '}' : ']';
}

std::vector<const JsonValue*> MatchMembers(const JsonValue& object,
                                           const std::vector<std::string>& names) {
  constexpr std::string_view kPosition = "_col";
  std::vector<const JsonValue*> members(names.size());
  for (const JsonValue& member : object.children) {
    size_t index = FindFieldName(names, member.key).value_or(names.size());
    if (index == names.size() && member.key.starts_with(kPosition))
      index = static_cast<size_t>(ParseInt64(member.key.substr(kPosition.size())).value_or(-1));
    if (index < names.size()) members[index] = &member;
  }
  return members;
}

absl::Status AppendHiveJson(const JsonValue* value, ColumnBuilder& out) {
  const HiveType& type = out.type();
  if (value == nullptr || value->kind == ValueKind::kNull) {
    out.AppendNull();
    return absl::OkStatus();
  }
  if (IsPrimitive(type))
    return AppendJsonLeaf(*value, out) ? absl::OkStatus() : NotOfJsonType(*value, type);
  if (value->kind != (type.kind == TypeKind::kList ? ValueKind::kArray : ValueKind::kObject))
    return NotOfJsonType(*value, type);
  const bool is_struct = type.kind == TypeKind::kStruct;
  size_t field = 0;
  for (const JsonValue* child :
       is_struct ? MatchMembers(*value, type.field_names) : DistinctChildren(*value)) {
    if (type.kind == TypeKind::kMap) {
      const JsonValue key{.kind = ValueKind::kString, .text = child->key};
      if (!AppendJsonLeaf(key, out.child(0)) || out.child(0).has_nulls())
        return NotOfJsonType(key, type.children[0]);
    }
    SKEP_RETURN_IF_ERROR(
        AppendHiveJson(child, out.child(is_struct ? field++ : type.children.size() - 1)));
  }
  out.EndNested();
  return absl::OkStatus();
}

}  // namespace skep::format
