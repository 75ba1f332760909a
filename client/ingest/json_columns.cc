#include "client/ingest/json_columns.h"

#include <fmt/format.h>

#include "client/ingest/change_envelopes.h"
#include "client/ingest/column_names.h"
#include "client/ingest/input_errors.h"
#include "storage/format/value_text.h"

namespace skep::ingest {

std::optional<size_t> JsonColumns::Find(const std::string& key) {
  const auto known = by_key_.find(key);
  if (known != by_key_.end()) return known->second;
  const std::optional<size_t> index = FindColumnByName(columns_, key);
  if (index) by_key_[key] = *index;
  return index;
}

absl::Status JsonColumns::Append(const format::JsonValue& object,
                                 int64_t row,
                                 ValueParser& values,
                                 format::BatchBuilder& rows,
                                 absl::FunctionRef<std::string()> place) {
  bool matched = object.children.empty();
  for (const format::JsonValue& member : object.children) {
    const std::optional<size_t> index = Find(member.key);
    if (!index && (!ignore_extra_ || IsEnvelopeContent(member.key))) {
      if (const auto problem = DescribeMisreadEvent(object, columns_))
        return InputError(place(), *problem);
    }
    if (!index && ignore_extra_) continue;
    if (!index) return UnknownColumnError(place(), member.key, columns_);
    matched = true;
    format::ColumnBuilder& column = rows.column(*index);
    values.Select(*index);
    while (column.length() < row) column.AppendNull();
    const absl::Status status =
        column.length() == row
            ? values.AppendJson(member, column)
            : InputError(format::QuotedValue(member.key),
                         "given twice, if case and punctuation are ignored; rename one");
    if (status.ok()) continue;
    return Annotate(status, fmt::format("{}, column `{}`", place(), columns_[*index].name));
  }
  if (matched) return absl::OkStatus();
  return InputError(place(),
                    fmt::format("none of its fields, such as {}, is a column of the table",
                                format::QuotedValue(object.children[0].key)));
}

}  // namespace skep::ingest
