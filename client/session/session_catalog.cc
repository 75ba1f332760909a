// The catalog calls of Session that touch no files. client/catalog has the others.

#include <utility>

#include "client/session/check_text.h"
#include "client/session/definitions.h"
#include "client/session/partition_storage.h"
#include "client/session/registration.h"
#include "client/session/session_impl.h"
#include "client/session/table_alteration.h"
#include "client/session/table_wire.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/catalog_wire.h"
#include "skep/session.h"
#include "storage/base/status_macros.h"

namespace skep::client {

absl::StatusOr<TableDescription> Session::CreateTable(const TableSpec& spec) {
  SKEP_ASSIGN_OR_RETURN(const v1::CreateTableRequest request, RequestToCreate(spec));
  SKEP_ASSIGN_OR_RETURN(const v1::CreateTableResponse answer, impl_->CallAfterPurge(request));
  return TableDescriptionFromProto(answer.table());
}

absl::StatusOr<RegisteredTable> Session::RegisterTable(const RegisterSpec& spec) {
  SKEP_RETURN_IF_ERROR(CheckText("the location", spec.location));
  SKEP_RETURN_IF_ERROR(CheckText("the list of write ids", spec.write_ids));
  SKEP_RETURN_IF_ERROR(CheckText("the list of transactions", spec.txns));
  v1::RegisterTableRequest request;
  wire::ToProto(spec.name, request.mutable_name());
  request.set_location(spec.location);
  request.set_valid_write_ids(spec.write_ids);
  request.set_valid_txns(spec.txns);
  request.mutable_confirmed_properties()->Add(spec.confirmed.begin(), spec.confirmed.end());
  if (spec.definition) {
    SKEP_RETURN_IF_ERROR(SetDefinition(*spec.definition, &request));
    if (spec.definition->external) (*request.mutable_properties())["EXTERNAL"] = "TRUE";
  }
  if (!spec.dry_run) {
    SKEP_ASSIGN_OR_RETURN(auto registered,
                          RegisteredTableOf(CallRegister(*this, std::move(request))));
    if (!spec.definition) return registered;
    SKEP_ASSIGN_OR_RETURN(const auto notes,
                          StoreConstraints(*this, spec.name, spec.definition->constraints));
    registered.notes.insert(registered.notes.end(), notes.begin(), notes.end());
    return registered;
  }
  v1::InspectTableRequest inspect;
  *inspect.mutable_request() = std::move(request);
  return RegisteredTableOf(CallInspect(*this, std::move(inspect)));
}

absl::StatusOr<TableDescription> Session::GetTable(const TableName& name) {
  SKEP_ASSIGN_OR_RETURN(const v1::GetTableResponse answer, impl_->Call(RequestForTable(name)));
  return TableDescriptionFromProto(answer.table());
}

absl::StatusOr<std::vector<TableDescription>> Session::ListTables(const std::string& database) {
  SKEP_RETURN_IF_ERROR(CheckText("the database", database));
  v1::ListTablesRequest request;
  request.set_database(database);
  request.set_with_views(true);
  SKEP_ASSIGN_OR_RETURN(const auto answer, impl_->List(std::move(request)));
  std::vector<TableDescription> tables;
  for (const v1::Table& table : answer.tables()) {
    SKEP_ASSIGN_OR_RETURN(tables.emplace_back(), TableDescriptionFromProto(table));
  }
  return tables;
}

absl::StatusOr<std::vector<std::string>> Session::ListPartitions(const TableName& name) {
  v1::ListPartitionsRequest request;
  wire::ToProto(name, request.mutable_table());
  SKEP_ASSIGN_OR_RETURN(const auto answer, impl_->List(std::move(request)));
  return std::vector<std::string>(answer.partitions().begin(), answer.partitions().end());
}

absl::StatusOr<TableDescription> Session::SetTableProperties(
    const TableName& name, const Properties& set, const std::vector<std::string>& unset) {
  v1::SetTablePropertiesRequest request;
  wire::ToProto(name, request.mutable_name());
  SKEP_RETURN_IF_ERROR(AddProperties(set, request.mutable_set()));
  for (const std::string& key : unset) {
    SKEP_RETURN_IF_ERROR(CheckText("a property's name", key));
    request.add_unset(key);
  }
  SKEP_ASSIGN_OR_RETURN(const auto answer, impl_->Call(std::move(request)));
  return TableDescriptionFromProto(answer.table());
}

absl::StatusOr<TableDescription> Session::UpdateTable(const TableName& name,
                                                      const TableUpdate& update) {
  v1::UpdateTableRequest request;
  wire::ToProto(name, request.mutable_name());
  if (update.statistics) wire::ToProto(*update.statistics, request.mutable_statistics());
  if (update.rewrite) {
    request.set_rewrite(*update.rewrite ? v1::UpdateTableRequest::REWRITE_ENABLE
                                        : v1::UpdateTableRequest::REWRITE_DISABLE);
  }
  for (const std::string& dropped : update.drop_constraints) request.add_drop_constraints(dropped);
  for (const TableConstraint& added : update.add_constraints)
    wire::ToProto(added, request.add_add_constraints());
  SKEP_ASSIGN_OR_RETURN(const auto answer, impl_->Call(std::move(request)));
  return TableDescriptionFromProto(answer.table());
}

absl::Status Session::SetPartitions(const TableName& name,
                                    const std::vector<PartitionDescription>& partitions) {
  v1::SetPartitionsRequest request;
  wire::ToProto(name, request.mutable_table());
  for (const PartitionDescription& one : partitions) {
    SKEP_RETURN_IF_ERROR(CheckText("a partition's name", one.name));
    SKEP_RETURN_IF_ERROR(CheckText("a partition's location", one.location));
    StoredPartition partition{one.name, {.location = one.location}};
    if (!one.format.empty()) {
      SKEP_ASSIGN_OR_RETURN(partition.storage.format, ParseFileFormat(one.format));
    }
    v1::Partition* const added = request.add_partitions();
    wire::ToProto(partition, added);
    SKEP_RETURN_IF_ERROR(AddProperties(one.properties, added->mutable_properties()));
  }
  return impl_->Call(std::move(request)).status();
}

absl::StatusOr<std::vector<PartitionDescription>> Session::DescribePartitions(
    const TableName& name) {
  SKEP_ASSIGN_OR_RETURN(const auto stored, FetchPartitionStorage(*impl_, name));
  std::vector<PartitionDescription> partitions;
  for (const StoredPartition& partition : stored) {
    const auto& [location, format, properties] = partition.storage;
    partitions.push_back(
        {partition.name, location, std::string(format ? FileFormatName(*format) : ""), properties});
  }
  return partitions;
}

absl::Status Session::DropTable(const TableName& name, const DropOptions& options) {
  SKEP_ASSIGN_OR_RETURN(const auto txn, Begin());
  SKEP_RETURN_IF_ERROR(txn->DropTable(name, options.lock));
  if (options.purge) txn->AlterAtCommit({.table = name, .purge = true, .trash = options.trash});
  return txn->Commit();
}

absl::Status Session::RenameTable(const TableName& from,
                                  const TableName& to,
                                  const LockOptions& lock) {
  SKEP_ASSIGN_OR_RETURN(const auto txn,
                        Begin({.locks = {{from.database, from.table, "", LockMode::kExclusive}},
                               .lock_options = lock}));
  txn->AlterAtCommit({.table = from, .new_name = to});
  return txn->Commit();
}

absl::Status Session::CreateDatabase(const std::string& name, const std::string& comment) {
  return client::CreateDatabase(*this, name, comment, {});
}

absl::Status Session::DropDatabase(const std::string& name) {
  v1::DropDatabaseRequest request;
  SKEP_ASSIGN_OR_RETURN(*request.mutable_name(), MakeDatabaseName(name));
  SKEP_ASSIGN_OR_RETURN(const auto answer, impl_->Call(std::move(request)));
  if (answer.dropped()) return absl::OkStatus();
  return MakeError(ErrorReason::kNoSuchDatabase,
                   "there is no database " + name + "; see `skepctl show databases`",
                   {{"database", name}});
}

absl::StatusOr<std::vector<DatabaseDescription>> Session::ListDatabases() {
  SKEP_ASSIGN_OR_RETURN(const auto answer, impl_->List(v1::ListDatabasesRequest()));
  std::vector<DatabaseDescription> databases;
  for (const auto& database : answer.databases()) {
    databases.push_back({database.name(), database.comment(), database.table_count()});
  }
  return databases;
}

}  // namespace skep::client
