#include "proto/hive/table_conversion.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/enums_wire.h"
#include "proto/wire/table_wire.h"
#include "server/thrift/handler.h"
#include "storage/model/errors.h"

namespace skep::thrift {
namespace {

// Nothing would keep these up to date when other clients write.
void EraseStatistics(Properties* properties) {
  for (const char* key : {"COLUMN_STATS_ACCURATE",
                          "STATS_GENERATED_VIA_STATS_TASK",
                          "numFiles",
                          "numRows",
                          "rawDataSize",
                          "totalSize",
                          "transient_lastDdlTime"})
    properties->erase(key);
}

hive::Table ForClient(TableRow table) {
  EraseStatistics(&table.properties);
  return hive::ToThrift(table);
}

// A client sends back the whole table as it once read it. So properties are not removed, and those
// that commits maintain are not set.
v1::SetTablePropertiesRequest ChangedProperties(const TableRow& current, TableRow wanted) {
  EraseStatistics(&wanted.properties);
  v1::SetTablePropertiesRequest request;
  wire::ToProto(current.name, request.mutable_name());
  for (const auto& [key, value] : wanted.properties) {
    const auto found = current.properties.find(key);
    if (!key.starts_with("_meta") && (found == current.properties.end() || found->second != value))
      (*request.mutable_set())[key] = value;
  }
  return request;
}

}  // namespace

void Handler::get_table_req(hive::GetTableResult& result, const hive::GetTableRequest& given) {
  result.table = ForClient(GetTable(given.dbName, given.tblName));
}

void Handler::get_fields(std::vector<hive::FieldSchema>& result, Text database, Text table) {
  result = ForClient(GetTable(database, table)).sd.cols;
}

void Handler::create_table(const hive::Table& given) {
  absl::StatusOr<TableRow> converted = hive::FromThrift(given);
  if (ReasonOf(converted.status()) == ErrorReason::kTableNotTransactional)
    Unsupported("create a managed table that is not transactional", "set transactional = true");
  TableRow table = Check(std::move(converted));
  EraseStatistics(&table.properties);
  v1::CreateTableRequest request;
  wire::ToProto(table.name, request.mutable_name());
  wire::ToProto(table.schema.columns, request.mutable_columns());
  wire::ToProto(table.schema.partition_columns, request.mutable_partition_columns());
  wire::ToProto(table.properties, request.mutable_properties());
  request.set_format(wire::ToProto(table.format));
  request.set_external(table.kind == TableKind::kExternal);
  request.set_location(table.location);
  if (const Bucketing& bucketing = table.schema.bucketing; bucketing.bucketed()) {
    request.mutable_bucketing()->set_count(bucketing.count);
    for (const std::string& column : bucketing.columns)
      request.mutable_bucketing()->add_columns(column);
  }
  Call<v1::CreateTableResponse>(request);
}

void Handler::drop_table(Text database, Text table, bool delete_data) {
  const bool external = GetTable(database, table).kind == TableKind::kExternal;
  InTransaction(v1::TRANSACTION_TYPE_DEFAULT, [&](v1::CommitTransactionRequest& commit) {
    v1::DropTableRequest request;
    *request.mutable_name() = NameOf(database, table);
    request.set_txn_id(commit.txn_id());
    LockExclusively(commit.txn_id(), request.name());
    Call<v1::DropTableResponse>(request);
    if (!delete_data || external) return;
    v1::TableAlteration* const purge = commit.add_alterations();
    *purge->mutable_table() = request.name();
    purge->set_purge(true);
  });
}

void Handler::alter_table_req(hive::Empty&, const hive::AlterTableRequest& given) {
  alter_table_with_environment_context(given.dbName, given.tableName, given.table);
}

// Mostly called after a write, with new statistics and nothing else.
void Handler::alter_table_with_environment_context(Text database,
                                                   Text table,
                                                   const hive::Table& given) {
  // Both go through the same conversion, so that only the client's changes differ.
  const TableRow current = Check(hive::FromThrift(ForClient(GetTable(database, table))));
  const TableRow wanted = Check(hive::FromThrift(given));
  if (wanted.schema != current.schema) Unsupported("change columns", "use skepctl alter table");
  if (wanted.kind != current.kind || wanted.format != current.format ||
      wanted.location != current.location)
    Unsupported("change a table's kind, format or location", "create another table");
  if (const auto request = ChangedProperties(current, wanted); !request.set().empty())
    Call<v1::SetTablePropertiesResponse>(request);
  if (wanted.name == current.name) return;
  InTransaction(v1::TRANSACTION_TYPE_DEFAULT, [&](v1::CommitTransactionRequest& commit) {
    v1::TableAlteration* const rename = commit.add_alterations();
    wire::ToProto(current.name, rename->mutable_table());
    wire::ToProto(wanted.name, rename->mutable_new_name());
    LockExclusively(commit.txn_id(), rename->table());
  });
}

}  // namespace skep::thrift
