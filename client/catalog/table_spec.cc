#include "client/catalog/table_spec.h"

#include <string>

#include "client/table/local/ddl_columns.h"
#include "skep/warehouse.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

bool IsConvertible(const ddl::CreateTable& statement) {
  return statement.format == FileFormat::kOrc && statement.bucketing.sorted_by.empty();
}

absl::Status MakeTransactional(ddl::CreateTable& statement) {
  if (!IsConvertible(statement)) {
    return MakeError(ErrorReason::kNotSupported,
                     "only an unsorted ORC table can be converted in place; register it "
                     "with CREATE EXTERNAL TABLE in its DDL, and copy it with CREATE TABLE AS",
                     {{"what", "conversion"}});
  }
  statement.external = false;
  std::erase_if(statement.properties, [](const auto& property) {
    const std::string key = AsciiLower(property.first);
    return key == "external" || key.starts_with("transactional");
  });
  statement.properties["transactional"] = "true";
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<TableSpec> TableSpecOf(const ddl::CreateTable& statement) {
  if (!statement.transactional() && !statement.external) {
    return MakeError(
        ErrorReason::kTableNotTransactional,
        std::string(
            "the table is not transactional ('transactional'='true' is missing "
            "in its TBLPROPERTIES); to take it as it is, write CREATE EXTERNAL TABLE in its DDL") +
            (IsConvertible(statement) ? ", or convert it with `skepctl register table --convert`"
                                      : ""),
        {{"table", statement.table}});
  }
  SKEP_ASSIGN_OR_RETURN(const std::vector<Column> columns, ColumnsOfDdl(statement));
  return TableSpec{.name = {statement.database, statement.table},
                   .columns = ColumnSpecsOf(columns),
                   .partition_columns = ColumnSpecsOf(statement.partition_columns),
                   .format = std::string(FileFormatName(statement.format)),
                   .external = statement.external,
                   .location = statement.location,
                   .properties = statement.RegistryProperties(),
                   .bucket_columns = statement.bucketing.columns,
                   .bucket_count = statement.bucketing.bucket_count,
                   .constraints = statement.constraints};
}

TableSpec TableSpecOf(const TableInfo& table) {
  return {.name = table.name,
          .columns = ColumnSpecsOf(table.schema.columns),
          .partition_columns = ColumnSpecsOf(table.schema.partition_columns),
          .format = std::string(FileFormatName(table.format)),
          .external = table.kind == TableKind::kExternal,
          .location = table.location,
          .properties = table.properties,
          .bucket_columns = table.schema.bucketing.columns,
          .bucket_count = table.schema.bucketing.count};
}

absl::StatusOr<TableSpec> TableSpecFromDdl(const std::string& ddl, bool convert) {
  SKEP_ASSIGN_OR_RETURN(ddl::CreateTable statement, ddl::ParseCreateTable(ddl));
  if (convert && !statement.transactional()) SKEP_RETURN_IF_ERROR(MakeTransactional(statement));
  return TableSpecOf(statement);
}

}  // namespace skep::client
