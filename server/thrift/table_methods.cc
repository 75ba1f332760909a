#include <chrono>

#include "proto/hive/table_conversion.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/enums_wire.h"
#include "proto/wire/table_wire.h"
#include "server/thrift/handler.h"
#include "storage/model/errors.h"
#include "storage/model/storage_properties.h"

namespace skep::thrift {
namespace {

// Longer than the default cleaner.interval, and below the 10 seconds that Trino waits for a call.
constexpr std::chrono::seconds kDropTimeout{8};
constexpr std::chrono::seconds kLocationTimeout{2};

hive::Table ForClient(TableRow table) {
  hive::EraseStatistics(&table.properties);
  return hive::ToThrift(table);
}

// A client sends back the whole table as it once read it. So properties are not removed, and those
// that commits maintain are not set.
v1::SetTablePropertiesRequest ChangedProperties(const TableRow& current, TableRow wanted) {
  hive::EraseStatistics(&wanted.properties);
  v1::SetTablePropertiesRequest request;
  wire::ToProto(current.name, request.mutable_name());
  for (const auto& [key, value] : wanted.properties) {
    const auto found = current.properties.find(key);
    if (!key.starts_with("_meta") && (found == current.properties.end() || found->second != value))
      (*request.mutable_set())[key] = value;
  }
  return request;
}

// Sets the fields that CreateTableRequest and RegisterTableRequest share.
template <class Request>
Request RequestToDefine(const TableRow& table) {
  Request request;
  wire::ToProto(table.name, request.mutable_name());
  wire::ToProto(table.schema.columns, request.mutable_columns());
  wire::ToProto(table.schema.partition_columns, request.mutable_partition_columns());
  wire::ToProto(table.properties, request.mutable_properties());
  request.set_format(wire::ToProto(table.format));
  request.set_location(table.location);
  if (const Bucketing& bucketing = table.schema.bucketing; bucketing.bucketed()) {
    request.mutable_bucketing()->set_count(bucketing.count);
    for (const std::string& column : bucketing.columns)
      request.mutable_bucketing()->add_columns(column);
  }
  return request;
}

// Any other change could alter what stored values mean, which only a look at the files can tell.
void CheckOnlyAddsOrComments(const TableRow& current, TableSchema wanted) {
  const std::vector<Column>& columns = current.schema.columns;
  if (wanted.columns.size() > columns.size()) {
    if (!DroppedColumnsOf(current.properties).empty())
      Unsupported("add columns after some were dropped", "use skepctl alter table");
    wanted.columns.resize(columns.size());
  }
  for (size_t i = 0; i < wanted.columns.size(); ++i) wanted.columns[i].comment = columns[i].comment;
  if (wanted != current.schema)
    Unsupported("rename, drop or change the type of columns", "use skepctl alter table");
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
  hive::EraseStatistics(&table.properties);
  auto request = RequestToDefine<v1::CreateTableRequest>(table);
  request.set_external(table.kind == TableKind::kExternal);
  v1::CreateTableResponse response;
  // A dropped table holds its location for a moment after its directory is gone.
  const auto deadline = environment_.clock.MonoNow() + kLocationTimeout;
  absl::Status status;
  bool held = false;
  while (true) {
    Check(backend_.Run([&](state::State& state, state::Now, state::Unit&) {
      held = state.AwaitsDroppedTable(table.name, table.location);
      return absl::OkStatus();
    }));
    status = TryCall(request, &response);
    if (ReasonOf(status) != ErrorReason::kLocationNotAllowed) return Check(status);
    if (!held || environment_.clock.MonoNow() >= deadline) break;
    Pause();
  }
  // For CREATE TABLE AS, Trino writes the files first. It refuses a location that existed before
  // the statement, so they cannot be another table's. Registering makes every other check again.
  if (IsTransactional(table.kind) && !table.location.empty() &&
      table.properties.contains("trino_query_id")) {
    Call<v1::RegisterTableResponse>(RequestToDefine<v1::RegisterTableRequest>(table));
    return;
  }
  Check(status);
}

void Handler::drop_table(Text database, Text table, bool delete_data) {
  const auto deadline = environment_.clock.MonoNow() + kDropTimeout;
  const TableRow row = GetTable(database, table);
  const bool purges = delete_data && IsTransactional(row.kind);
  InTransaction(v1::TRANSACTION_TYPE_DEFAULT, [&](v1::CommitTransactionRequest& commit) {
    v1::DropTableRequest request;
    *request.mutable_name() = NameOf(database, table);
    request.set_txn_id(commit.txn_id());
    LockExclusively(commit.txn_id(), request.name());
    Call<v1::DropTableResponse>(request);
    if (!purges) return;
    v1::TableAlteration* const purge = commit.add_alterations();
    *purge->mutable_table() = request.name();
    purge->set_purge(true);
  });
  // Trino does not create the table again while its directory exists.
  while (purges && environment_.clock.MonoNow() < deadline &&
         environment_.fs.Stat(row.location).ok())
    Pause();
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
  CheckOnlyAddsOrComments(current, wanted.schema);
  if (wanted.kind != current.kind || wanted.format != current.format ||
      wanted.location != current.location)
    Unsupported("change a table's kind, format or location", "create another table");
  const v1::SetTablePropertiesRequest properties = ChangedProperties(current, wanted);
  const bool renamed = wanted.name != current.name;
  const bool new_columns = wanted.schema != current.schema;
  if (!renamed && !new_columns) {
    if (!properties.set().empty()) Call<v1::SetTablePropertiesResponse>(properties);
    return;
  }
  InTransaction(v1::TRANSACTION_TYPE_DEFAULT, [&](v1::CommitTransactionRequest& commit) {
    v1::TableAlteration* const alteration = commit.add_alterations();
    wire::ToProto(current.name, alteration->mutable_table());
    if (renamed) wire::ToProto(wanted.name, alteration->mutable_new_name());
    if (new_columns) wire::ToProto(wanted.schema.columns, alteration->mutable_columns());
    *alteration->mutable_properties() = properties.set();
    Check(backend_.Run([&](state::State& state, state::Now, state::Unit&) {
      alteration->set_lock_id(shared_.client_locks.HeldOn(state, current.name).value());
      return absl::OkStatus();
    }));
    if (alteration->lock_id() == 0) LockExclusively(commit.txn_id(), alteration->table());
    if (new_columns &&
        Check(hive::FromThrift(ForClient(GetTable(database, table)))).schema != current.schema)
      Check(absl::AbortedError(table + " was altered by another client; try again"));
  });
}

}  // namespace skep::thrift
