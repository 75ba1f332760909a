#include "server/thrift/misread_definitions.h"

#include <algorithm>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/column_matching.h"
#include "storage/model/table.h"

namespace skep::thrift {
namespace {

bool HasText(const HiveType& type) {
  return type.kind == TypeKind::kString || type.kind == TypeKind::kVarchar ||
         type.kind == TypeKind::kChar || std::ranges::any_of(type.children, HasText);
}

bool HasTextInMap(const HiveType& type) {
  return type.kind == TypeKind::kMap ? HasText(type)
                                     : std::ranges::any_of(type.children, HasTextInMap);
}

// What Trino would do to the column. Empty: it reads it correctly.
std::string_view MisreadOf(const TableRow& table, const HiveType& type) {
  if (table.format == FileFormat::kAvro) {
    // Hive needs the capitals in the file.
    const std::string text = type.ToString();
    return text == AsciiLower(text) ? "" : "read the fields that have capitals as NULL";
  }
  if (table.format != FileFormat::kText ||
      PropertyIgnoreCase(table.properties, "escape.delim").empty()) {
    return "";
  }
  const std::string crlf = PropertyIgnoreCase(table.properties, "serialization.escape.crlf");
  if (AsciiEqualsIgnoreCase(crlf, "true") && HasText(type)) {
    return "read escaped line breaks as letters";
  }
  return HasTextInMap(type) ? "split a map at escaped separators" : "";
}

absl::Status RefuseDefinition(const TableRow& table, std::string_view cause) {
  return MakeError(ErrorReason::kNotSupported,
                   fmt::format("{} cannot be read through the metastore endpoint: {}; copy its "
                               "rows into a new ORC or Parquet table with skepctl sql",
                               table.name.ToString(),
                               cause),
                   {{"table", table.name.ToString()}});
}

}  // namespace

absl::Status CheckTrinoReadsDefinition(const TableRow& table) {
  for (const Column& column : table.schema.columns) {
    const std::string_view misread = MisreadOf(table, column.type);
    if (misread.empty()) continue;
    return RefuseDefinition(table,
                            fmt::format("in column `{}`, Trino would {}", column.name, misread));
  }
  const ColumnMatching matching = ColumnMatchingOf(table.format, table.properties);
  if (table.format == FileFormat::kOrc && matching == ColumnMatching::kName) {
    return RefuseDefinition(table, "its columns are matched by name, which Trino would ignore");
  }
  if (table.format == FileFormat::kParquet && matching == ColumnMatching::kPosition) {
    return RefuseDefinition(table, "its columns are matched by position, which Trino would ignore");
  }
  return absl::OkStatus();
}

}  // namespace skep::thrift
