#include "client/ingest/value_parser.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <arrow/array.h>
#include <fmt/format.h>

#include "client/ingest/binary_text.h"
#include "client/ingest/csv/query_output.h"
#include "client/ingest/spellings.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"
#include "storage/model/errors.h"

namespace skep::ingest {
namespace {

bool IsNumberType(const HiveType& type) {
  return (type.kind >= TypeKind::kTinyint && type.kind <= TypeKind::kDouble) ||
         type.kind == TypeKind::kDecimal;
}

bool IsFloatingType(const HiveType& type) {
  return type.kind == TypeKind::kFloat || type.kind == TypeKind::kDouble;
}

bool HoldsBytes(const HiveType& type) {
  return type.kind == TypeKind::kBinary || std::ranges::any_of(type.children, HoldsBytes);
}

bool IsOneOf(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&](auto word) { return AsciiEqualsIgnoreCase(text, word); });
}

bool HasMark(std::string_view text) {
  return std::ranges::any_of(text, [](char c) { return c == '.' || c == ','; });
}

}  // namespace

ValueParser::ValueParser(const SourceOptions& options)
    : null_text_(options.null_text),
      json_rules_{
          .append_primitive = [this](const format::JsonValue& value,
                                     format::ColumnBuilder& out) -> absl::Status {
            if (value.kind == format::JsonValue::Kind::kNumber && IsNumberType(out.type())) {
              if (keeps_spellings_ && IsFloatingType(out.type()))
                SKEP_RETURN_IF_ERROR(CheckSpelling(AsciiLower(value.text), out.type()));
              return out.AppendText(value.text) ? absl::OkStatus()
                                                : NotOfType(value.text, out.type());
            }
            const bool text = format::IsCharacterType(out.type()) ||
                              (out.type().kind == TypeKind::kBinary && value.text.empty());
            return text ? AppendPrimitive(value.text, out) : AppendField(value.text, out);
          },
          .ignore_unknown_fields = options.ignore_extra_columns},
      warn_(options.warn),
      conventions_(options) {}

void ValueParser::ContinueFrom(const ValueParser& other) {
  binary_ = other.binary_;
  input_ = other.input_;
  warned_ = other.warned_;
  conventions_ = other.conventions_;
  keeps_spellings_ = other.keeps_spellings_;
}

void ValueParser::Start(const LoadState& load, const std::vector<ValueEvidence>& sample) {
  conventions_.Start(load.conventions.empty() ? Transformed(sample, &ValueEvidence::Shown)
                                              : load.conventions);
  keeps_spellings_ = load.keeps_spellings;
}

void ValueParser::SetBinaryEncoding(BinaryEncoding encoding, const std::string& input) {
  binary_ = encoding;
  input_ = input;
}

void ValueParser::WarnOnce(Doubt doubt, std::string_view message) {
  if (!input_.empty() && warned_.insert(doubt).second)
    warn_(fmt::format("{}: {}", input_, message));
}

absl::Status ValueParser::CheckSpelling(std::string_view text, const HiveType& type) const {
  if (Survives(text, conventions_.mark(), type)) return absl::OkStatus();
  return BadValue(text,
                  fmt::format("would not come back as it is from a {}; load into a table with a "
                              "string there, or leave out --create if it is meant so",
                              type.ToString()));
}

absl::Status ValueParser::AppendBinary(std::string_view text, format::ColumnBuilder& out) {
  constexpr std::string_view kPrefix = "base64:";
  const bool prefixed = text.starts_with(kPrefix);
  if (!prefixed && binary_ == BinaryEncoding::kDetect && LooksEncoded(text)) {
    return BadValue(text,
                    "may be encoded; give --binary hex (PostgreSQL, Spark's CSV), base64 "
                    "(Spark's JSON), escaped (DuckDB, pandas) or text");
  }
  if (binary_ == BinaryEncoding::kDetect && text.find("\uFFFD") != std::string_view::npos) {
    return BadValue(text,
                    "has U+FFFD, which Hive prints for bytes that are no text; select "
                    "base64(COLUMN) and give --binary base64, or else --binary text");
  }
  const std::optional<std::string> bytes =
      prefixed ? DecodeBinary(text.substr(kPrefix.size()), BinaryEncoding::kBase64)
               : DecodeBinary(text, binary_);
  if (bytes && out.AppendText(*bytes)) return absl::OkStatus();
  return NotOfType(text, out.type(), prefixed ? "" : "; check --binary");
}

absl::Status ValueParser::AppendPrimitive(std::string_view text, format::ColumnBuilder& out) {
  const HiveType& type = out.type();
  if (EndsWithExponent(text) && !IsFloatingType(type) && IsRoundedWholeNumber(text)) {
    if (IsNumberType(type))
      return MakeError(ErrorReason::kValueOutOfRange,
                       DescribeRoundedNumber(text) +
                           ". If it is exact, write out its digits, or load it into a double");
    if (!warned_.contains(Doubt::kRoundedNumber))
      WarnOnce(Doubt::kRoundedNumber, DescribeRoundedNumber(text));
  }
  if (format::IsCharacterType(type)) {
    return out.AppendText(text) ? absl::OkStatus()
                                : BadValue(text, "is too long for " + type.ToString());
  }
  if (type.kind == TypeKind::kBinary) return AppendBinary(text, out);
  if (keeps_spellings_ && !IsTimeType(type)) SKEP_RETURN_IF_ERROR(CheckSpelling(text, type));
  const bool plain = !IsNumberType(type) || conventions_.TakesPoint(type) || !HasMark(text);
  if (plain && out.AppendText(text)) return absl::OkStatus();
  text = TrimBlanks(text);
  if (IsNumberType(type)) {
    SKEP_ASSIGN_OR_RETURN(const std::string number, conventions_.ParseNumber(text, type));
    if (out.AppendText(number)) return absl::OkStatus();
  } else if (IsTimeType(type)) {
    SKEP_ASSIGN_OR_RETURN(const WallTime time, conventions_.ParseTime(text, type));
    std::string canonical;
    AppendTimestamp(time, &canonical);
    if (out.AppendText(canonical)) return absl::OkStatus();
  } else {
    const bool yes = IsOneOf(text, {"true", "t", "yes", "y", "1"});
    if (!yes && !IsOneOf(text, {"false", "f", "no", "n", "0"})) return NotOfType(text, type);
    out.AppendBoolean(yes);
    return absl::OkStatus();
  }
  return BadValue(text, "does not fit " + type.ToString());
}

absl::Status ValueParser::AppendField(std::string_view text, format::ColumnBuilder& out) {
  if (!IsTextType(out.type()) ? IsNullValue(text, null_text_)
      : null_text_            ? text == *null_text_
                              : text.empty() || text == kNullMarker) {
    out.AppendNull();
    return absl::OkStatus();
  }
  return format::IsPrimitive(out.type()) ? AppendPrimitive(text, out) : AppendNested(text, out);
}

absl::Status ValueParser::AppendNested(std::string_view text, format::ColumnBuilder& out) {
  absl::StatusOr<format::JsonValue> json = format::ParseJson(text, kMaxJsonValues);
  if (!json.ok())
    json = format::ParseJson(JsonOfHiveValue(text, /*has_binary=*/false), kMaxJsonValues);
  if (!json.ok() && HoldsBytes(out.type())) {
    json = format::ParseJson(JsonOfHiveValue(text, /*has_binary=*/true), kMaxJsonValues);
    if (json.ok())
      WarnOnce(Doubt::kNestedBytes,
               "nested binary values have no quotes, so one with a comma or a bracket is misread; "
               "to be sure, export the table as ORC");
  }
  return json.ok() ? AppendJson(*json, out) : NotOfType(text, out.type(), "; write it as JSON");
}

absl::Status ValueParser::AppendJson(const format::JsonValue& value, format::ColumnBuilder& out) {
  return format::AppendJsonValue(value, json_rules_, out);
}

}  // namespace skep::ingest
