#include "client/ingest/path_columns.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "client/ingest/column_names.h"
#include "client/ingest/value_parser.h"
#include "storage/base/status_macros.h"
#include "storage/format/arrow_status.h"
#include "storage/model/names.h"

namespace skep::ingest {
namespace {

// The options of the files do not apply to their directories.
SourceOptions PathOptions() {
  return {{.null_text = std::string(kDefaultPartitionValue), .decimal_mark = DecimalMark::kPoint}};
}

}  // namespace

std::vector<std::string> InferPathColumns(const std::vector<InputPath>& paths,
                                          const std::vector<std::string>& chosen,
                                          std::vector<Column>* columns) {
  std::vector<std::string> keys;
  for (const PathValue& first : paths.front().values) {
    const bool in_file = FindColumnByName(*columns, first.key).has_value();
    if (first.below || !in_file) keys.push_back(first.key);
    const bool partitions = chosen.empty() || std::ranges::count(chosen, first.key, AsciiLower) > 0;
    if (in_file || (!first.below && !partitions)) continue;
    ValueEvidence values;
    values.Impose(DecimalMark::kPoint);
    for (const InputPath& path : paths) {
      const auto value = std::ranges::find(path.values, first.key, &PathValue::key);
      if (value != path.values.end() && !IsNullValue(value->value, PathOptions().null_text))
        values.Add(value->value);
    }
    HiveType type = values.Type();
    // 1.10 and 1.1 are two directories.
    if (type.kind == TypeKind::kDouble || type.kind == TypeKind::kDecimal)
      type = {.kind = TypeKind::kString};
    columns->push_back({.name = NormalizeColumnName(first.key), .type = std::move(type)});
  }
  return chosen.empty() ? keys : chosen;
}

absl::Status PathColumns::Start(const InputPath& path,
                                Target target,
                                const SourceOptions& options,
                                RowSource& source) {
  name_ = Printable(path.path);
  constants_.clear();
  for (const PathValue& value : path.values) {
    const std::optional<size_t> index = FindColumnByName(target.columns, value.key);
    if (!index && value.below && !options.ignore_extra_columns)
      return UnknownColumnError(name_ + ", its directory", value.key, target.columns);
    if (!index) continue;
    if (!value.below && (*index < target.data_columns || target.fixed_partition)) continue;
    target.supplied.push_back(static_cast<int>(*index));
    constants_.push_back({static_cast<int>(*index), target.columns[*index], value.value});
  }
  SKEP_RETURN_IF_ERROR(source.Start(target));
  std::erase_if(constants_, [&](const Constant& one) { return source.HasColumn(one.index); });
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<arrow::Array>> PathColumns::Repeat(const Constant& constant,
                                                                  int64_t rows) const {
  format::ColumnBuilder builder(constant.column.type);
  const absl::Status status = ValueParser(PathOptions()).AppendField(constant.text, builder);
  if (!status.ok())
    return Annotate(status, fmt::format("{}, its directory for `{}`", name_, constant.column.name));
  SKEP_ASSIGN_OR_RETURN(const auto value, format::FromArrow(builder.Finish()->GetScalar(0)));
  return format::FromArrow(arrow::MakeArrayFromScalar(*value, rows));
}

absl::StatusOr<format::BatchPtr> PathColumns::Fill(format::BatchPtr batch) const {
  for (const Constant& constant : constants_) {
    if (batch->column(constant.index)->null_count() < batch->num_rows()) {
      return InputError(name_,
                        fmt::format("only its later rows have `{}`, which its directory gives too; "
                                    "add it to the first rows, or remove it",
                                    constant.column.name));
    }
    SKEP_ASSIGN_OR_RETURN(const auto array, Repeat(constant, batch->num_rows()));
    SKEP_ASSIGN_OR_RETURN(batch,
                          format::FromArrow(batch->SetColumn(
                              constant.index, batch->schema()->field(constant.index), array)));
  }
  return batch;
}

std::vector<int> PathColumns::AddTo(std::vector<int> given) const {
  for (const Constant& constant : constants_) {
    const auto place = std::ranges::lower_bound(given, constant.index);
    if (place == given.end() || *place != constant.index) given.insert(place, constant.index);
  }
  return given;
}

}  // namespace skep::ingest
