#include "server/state/catalog/storable_table.h"

#include <set>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "server/state/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/quote.h"

namespace skep::state {
namespace {

constexpr size_t kShownTableText = 200;
// A row id has 12 bits for its bucket.
constexpr int32_t kMaxBuckets = 4095;

absl::Status CheckStorableText(std::string_view field, std::string_view text) {
  if (IsValidUtf8(text)) return absl::OkStatus();
  return InvalidField(field,
                      fmt::format("'{}' is not valid UTF-8 and cannot be stored; change it",
                                  Quoted(text, kShownTableText)));
}

absl::Status CheckStorableColumn(std::string_view field, const Column& column) {
  const std::string type = column.type.ToString();
  SKEP_RETURN_IF_ERROR(CheckStorableText(field, column.name));
  SKEP_RETURN_IF_ERROR(CheckStorableText(field, column.comment));
  SKEP_RETURN_IF_ERROR(CheckStorableText(field, type));
  const absl::StatusOr<HiveType> loaded = ParseStoredType(type);
  if (loaded.ok() && *loaded == column.type) return absl::OkStatus();
  return InvalidField(field,
                      fmt::format("the type {} of column '{}' cannot be stored; declare the column "
                                  "with a type that Hive accepts",
                                  Quoted(type, kShownTableText),
                                  Quoted(column.name, kShownTableText)));
}

}  // namespace

absl::Status CheckSchema(const TableSchema& schema) {
  if (schema.columns.empty()) return InvalidField("columns", "a table has at least one column");
  std::set<std::string> names;
  for (const auto* columns : {&schema.columns, &schema.partition_columns}) {
    for (const Column& column : *columns) {
      if (names.insert(column.name).second) continue;
      return InvalidField("columns", fmt::format("\"{}\" occurs twice", column.name));
    }
  }
  if (schema.bucketing.count > kMaxBuckets) {
    return InvalidField("bucketing.count",
                        fmt::format("{} buckets exceed the {} that row ids can address",
                                    schema.bucketing.count,
                                    kMaxBuckets));
  }
  return absl::OkStatus();
}

absl::Status CheckStorable(const TableRow& table) {
  SKEP_RETURN_IF_ERROR(CheckStorableText("location", table.location));
  for (const Column& column : table.schema.columns) {
    SKEP_RETURN_IF_ERROR(CheckStorableColumn("columns", column));
  }
  for (const Column& column : table.schema.partition_columns) {
    SKEP_RETURN_IF_ERROR(CheckStorableColumn("partition_columns", column));
  }
  for (const std::string& name : table.schema.bucketing.columns) {
    SKEP_RETURN_IF_ERROR(CheckStorableText("bucketing.columns", name));
  }
  for (const auto& [key, value] : table.properties) {
    SKEP_RETURN_IF_ERROR(CheckStorableText("properties", key));
    SKEP_RETURN_IF_ERROR(CheckStorableText("properties", value));
  }
  return absl::OkStatus();
}

}  // namespace skep::state
