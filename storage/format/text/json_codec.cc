// Hive's JsonSerDe: one object per line.

#include <algorithm>
#include <utility>

#include <arrow/api.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/json_text.h"
#include "storage/format/text/hive_json.h"
#include "storage/format/text/line_codec.h"
#include "storage/format/value_text.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::format {
namespace {

class JsonCodec final : public LineCodec {
 public:
  JsonCodec(std::vector<Column> columns, const Properties& properties)
      : columns_(std::move(columns)), empty_is_null_(IsTrue(properties, "text.null.empty.line")) {}

  absl::Status StartReading(const std::vector<Column>& wanted) override {
    for (const Column& column : columns_) {
      names_.push_back(column.name);
      wanted_.push_back(std::ranges::count(wanted, column.name, &Column::name) > 0);
    }
    return RefuseColumnKinds(wanted, {TypeKind::kUnion, TypeKind::kTimestampLocalTz}, "JSON");
  }
  // Hive 3 and 4 encode binary differently.
  absl::Status StartWriting() override {
    return RefuseColumnKinds(
        columns_, {TypeKind::kBinary, TypeKind::kUnion, TypeKind::kTimestampLocalTz}, "JSON");
  }

  absl::Status Parse(std::string_view line, BatchBuilder& rows) override {
    line = line.empty() && empty_is_null_ ? "{}" : line;
    const std::string_view text = TrimBlanks(WithoutByteOrderMark(line));
    if (text.empty()) return absl::OkStatus();
    if (!text.starts_with('{'))
      return MakeError(ErrorReason::kNotSupported,
                       "not a JSON object; check the format in the table's DDL");
    SKEP_ASSIGN_OR_RETURN(const JsonValue object, ParseJsonPrefix(line));
    const std::vector<const JsonValue*> values = MatchMembers(object, names_);
    for (size_t i = 0; i < columns_.size(); ++i) {
      if (!object.children.empty()) CountField(values[i] != nullptr);
      const absl::Status status = AppendHiveJson(wanted_[i] ? values[i] : nullptr, rows.column(i));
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
  const bool empty_is_null_;
  std::vector<std::string> names_;
  std::vector<bool> wanted_;
};

}  // namespace

std::unique_ptr<LineCodec> MakeJsonCodec(const std::vector<Column>& columns,
                                         const Properties& properties) {
  return std::make_unique<JsonCodec>(columns, properties);
}

}  // namespace skep::format
