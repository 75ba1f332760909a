// Hive's JsonSerDe: one object per line.

#include <algorithm>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/json_text.h"
#include "storage/format/text/json_value.h"
#include "storage/format/text/line_codec.h"
#include "storage/format/value_text.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"

namespace skep::format {
namespace {

absl::Status AppendAsHive(const JsonValue& value, ColumnBuilder& out) {
  if (out.AppendText(value.text, Strictness::kAsHive)) return absl::OkStatus();
  return MakeError(ErrorReason::kValueOutOfRange,
                   QuotedValue(value.text) + " is not a valid " + out.type().ToString());
}

class JsonCodec final : public LineCodec {
 public:
  explicit JsonCodec(std::vector<Column> columns) : columns_(std::move(columns)) {}

  absl::Status Parse(std::string_view line, BatchBuilder& rows) override {
    if (TrimBlanks(line).empty()) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(const JsonValue object, ParseJson(line));
    if (object.kind != JsonValue::Kind::kObject) {
      return MakeError(ErrorReason::kInvalidRequest, "not a JSON object");
    }
    std::vector<const JsonValue*> values(columns_.size(), &null_);
    for (const JsonValue& member : object.children) {
      const auto column = std::ranges::find(columns_, AsciiLower(member.key), &Column::name);
      if (column != columns_.end()) values[column - columns_.begin()] = &member;
    }
    for (size_t i = 0; i < columns_.size(); ++i) {
      const absl::Status status = AppendJsonValue(*values[i], rules_, rows.column(i));
      if (!status.ok()) return Annotate(status, "column `" + columns_[i].name + "`");
    }
    return absl::OkStatus();
  }

  absl::Status Format(const arrow::RecordBatch& rows, int64_t row, std::string* out) override {
    for (size_t i = 0; i < columns_.size(); ++i) {
      *out += i == 0 ? '{' : ',';
      AppendJsonString(columns_[i].name, out);
      *out += ':';
      AppendJson(*rows.column(static_cast<int>(i)), row, columns_[i].type, out);
    }
    *out += '}';
    return absl::OkStatus();
  }

 private:
  const std::vector<Column> columns_;
  const JsonRules rules_{.append_primitive = AppendAsHive, .ignore_unknown_fields = true};
  const JsonValue null_{};
};

}  // namespace

absl::StatusOr<std::unique_ptr<LineCodec>> MakeJsonCodec(const std::vector<Column>& columns) {
  // Hive 3 and 4 encode binary differently, and JsonSerDe lacks the other two.
  SKEP_RETURN_IF_ERROR(RefuseColumnKinds(
      columns, {TypeKind::kBinary, TypeKind::kUnion, TypeKind::kTimestampLocalTz}, "JSON"));
  return std::make_unique<JsonCodec>(columns);
}

}  // namespace skep::format
