#include <utility>

#include "proto/wire/base_wire.h"
#include "proto/wire/catalog_wire.h"
#include "proto/wire/enums_wire.h"
#include "proto/wire/page_token.h"
#include "proto/wire/table_wire.h"
#include "server/rpc/commands/table_commands.h"
#include "server/rpc/matching_check.h"
#include "server/rpc/methods/history_methods.h"
#include "server/rpc/methods/root_methods.h"
#include "server/rpc/services.h"
#include "server/rpc/table_changes.h"
#include "server/rpc/ticket.h"
#include "server/rpc/unary.h"
#include "server/state/locations/locations.h"
#include "server/state/replicas/replicas.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/properties/ownership.h"

#include "proto/skep/v1/table_service.pb.h"

namespace skep::rpc {
namespace {

absl::Status CreateRequested(const Dependencies& d,
                             const v1::CreateTableRequest& request,
                             Context& context,
                             v1::CreateTableResponse*) {
  SKEP_ASSIGN_OR_RETURN(state::CreateTable command, wire::FromProto(request));
  const auto database = context.state.catalog().FindDatabase(command.name.database);
  CreateTable(d,
              std::move(command),
              database ? database->location : "",
              d.reach_of(context.call.call.peer(), context.state),
              context.Defer(d.port));
  return absl::OkStatus();
}

absl::Status RegisterRequested(const Dependencies& d,
                               const v1::RegisterTableRequest& request,
                               Context& context,
                               decltype(&RegisterTable) start,
                               bool place_only = false) {
  SKEP_ASSIGN_OR_RETURN(state::ReserveTable reserve, wire::FromProto(request));
  duties::RegisterScanRequest scan;
  scan.name = reserve.name;
  scan.place_only = place_only;
  scan.valid_write_ids = request.valid_write_ids();
  scan.valid_txns = request.valid_txns();
  if (!request.columns().empty()) {
    duties::GivenDefinition& definition = scan.definition.emplace();
    SKEP_ASSIGN_OR_RETURN(
        definition.schema,
        wire::SchemaFromProto(request.columns(), request.partition_columns(), request.bucketing()));
    SKEP_ASSIGN_OR_RETURN(definition.format, wire::FromProto(request.format(), "format"));
    SKEP_ASSIGN_OR_RETURN(definition.properties,
                          wire::FromProto(request.properties(), "properties"));
  }
  start(d,
        std::move(reserve),
        std::move(scan),
        d.reach_of(context.call.call.peer(), context.state),
        context.Defer(d.port));
  return absl::OkStatus();
}

absl::Status TableLookup(const Dependencies& d,
                         const v1::GetTableRequest& request,
                         Context& context,
                         v1::GetTableResponse* response) {
  SKEP_ASSIGN_OR_RETURN(const TableName name, wire::FromProto(request.name(), "name"));
  SKEP_RETURN_IF_ERROR(wire::CheckOptionalId("txn_id", request.txn_id()));
  SKEP_ASSIGN_OR_RETURN(
      const state::TableInfo info,
      context.state.catalog().GetTable(name, TxnId(request.txn_id()), context.now, context.unit));
  wire::ToProto(info, response->mutable_table());
  if (request.txn_id() == 0) return absl::OkStatus();
  AddRootOfTable(d, info.row, response->mutable_table());
  if (Ownership(info.row).is_followed() && info.row.kind != TableKind::kView) {
    const auto lag = context.state.replicas().LagOf(info.row, context.now.wall);
    if (lag > d.facts.max_replica_lag) response->mutable_table()->set_stale_ms(lag.count());
  }
  return absl::OkStatus();
}

absl::Status TableListing(const v1::ListTablesRequest& request,
                          Context& context,
                          v1::ListTablesResponse* response) {
  // After any other reason, such a client would write without its check.
  if (request.with_dropped()) {
    return MakeError(ErrorReason::kLocationNotAllowed,
                     "this client cannot tell whether a directory is free; upgrade it to 0.7.0 or later",
                     {{"path", ""}});
  }
  std::string database;
  if (!request.database().empty()) {
    SKEP_ASSIGN_OR_RETURN(database, wire::DatabaseFromProto(request.database(), "database"));
  }
  SKEP_ASSIGN_OR_RETURN(const int64_t page, wire::PageSizeFromProto(request.page_size()));
  SKEP_ASSIGN_OR_RETURN(const std::string after,
                        wire::ReadPageToken(wire::FilterOf(request), request.page_token()));
  std::string last;
  wire::PageBytes bytes;
  bool full = false;
  int64_t seen = 0;
  for (const state::TableInfo& info : context.state.catalog().Tables(database, after, page + 1)) {
    if (full || seen++ == page) {
      response->set_next_page_token(wire::MakePageToken(wire::FilterOf(request), last));
      break;
    }
    last = info.row.name.ToString();
    if (info.row.kind == TableKind::kView && !request.with_views()) continue;
    v1::Table* const table = response->add_tables();
    wire::ToProto(info, table);
    full = bytes.IsFullWith(*table);
  }
  return absl::OkStatus();
}

// Returns how many of `partitions` fit into the response.
absl::StatusOr<int64_t> AddStorage(const v1::ListPartitionsRequest& request,
                                   const TableName& name,
                                   std::span<const std::string> partitions,
                                   Context& context,
                                   v1::ListPartitionsResponse* response) {
  SKEP_ASSIGN_OR_RETURN(
      const state::TableInfo info,
      context.state.catalog().GetTable(name, TxnId(request.txn_id()), context.now, context.unit));
  wire::PageBytes bytes;
  int64_t count = 0;
  for (const std::string& partition : partitions) {
    ++count;
    const StoredPartition stored{partition,
                                 context.state.catalog().StorageOf(info.row.id, partition)};
    if (stored.storage == PartitionStorage()) continue;
    v1::Partition* const added = response->add_storage();
    wire::ToProto(stored, added);
    if (bytes.IsFullWith(*added)) break;
  }
  return count;
}

absl::Status ListPartitions(const v1::ListPartitionsRequest& request,
                            Context& context,
                            v1::ListPartitionsResponse* response) {
  SKEP_ASSIGN_OR_RETURN(const TableName name, wire::FromProto(request.table(), "table"));
  SKEP_RETURN_IF_ERROR(wire::CheckOptionalId("txn_id", request.txn_id()));
  SKEP_ASSIGN_OR_RETURN(const int64_t page, wire::PageSizeFromProto(request.page_size()));
  SKEP_ASSIGN_OR_RETURN(const std::string after,
                        wire::ReadPageToken(wire::FilterOf(request), request.page_token()));
  SKEP_ASSIGN_OR_RETURN(
      std::vector<std::string> found,
      context.state.catalog().Partitions(
          name, TxnId(request.txn_id()), after, page + 1, context.now, context.unit));
  int64_t count = std::min<int64_t>(page, std::ssize(found));
  if (request.with_storage()) {
    SKEP_ASSIGN_OR_RETURN(
        count, AddStorage(request, name, std::span(found).first(count), context, response));
  }
  if (std::ssize(found) > count) {
    found.resize(count);
    response->set_next_page_token(wire::MakePageToken(wire::FilterOf(request), found.back()));
  }
  for (std::string& partition : found) response->add_partitions(std::move(partition));
  return absl::OkStatus();
}

absl::Status Drop(const Dependencies& d,
                  const v1::DropTableRequest& request,
                  Context& context,
                  v1::DropTableResponse*) {
  SKEP_ASSIGN_OR_RETURN(const TableName name, wire::FromProto(request.name(), "name"));
  SKEP_RETURN_IF_ERROR(wire::CheckId("txn_id", request.txn_id()));
  const auto drop = [name, txn = TxnId(request.txn_id()), lock = LockId(request.lock_id())](
                        state::State& state, state::Now now, state::Unit& unit) {
    return state.catalog().Drop(txn, name, now, unit, lock);
  };
  return RunInKnownRoot(
      d, name, context, drop, [](Ticket& ticket) { ticket.Reply(v1::DropTableResponse()); });
}

absl::Status SetProperties(const Dependencies& d,
                           const v1::SetTablePropertiesRequest& request,
                           Context& context,
                           v1::SetTablePropertiesResponse* response) {
  SKEP_ASSIGN_OR_RETURN(const wire::SetProperties command, wire::FromProto(request));
  return ChangeTable(d, context, command.name, {.set_properties = command.set, .unset_properties = command.unset}, response);
}

v1::ListDirectoriesResponse::Role RoleOf(duties::DirectoryRole role) {
  switch (role) {
    case duties::DirectoryRole::kLive:
      return v1::ListDirectoriesResponse::ROLE_LIVE;
    case duties::DirectoryRole::kObsolete:
      return v1::ListDirectoriesResponse::ROLE_OBSOLETE;
    case duties::DirectoryRole::kAborted:
      return v1::ListDirectoriesResponse::ROLE_ABORTED;
    case duties::DirectoryRole::kOpen:
      return v1::ListDirectoriesResponse::ROLE_OPEN;
    case duties::DirectoryRole::kForeign:
      break;
  }
  return v1::ListDirectoriesResponse::ROLE_FOREIGN;
}

v1::ListDirectoriesResponse DirectoriesResponse(const std::vector<duties::DirectoryInfo>& entries) {
  v1::ListDirectoriesResponse response;
  for (const duties::DirectoryInfo& entry : entries) {
    auto* directory = response.add_directories();
    directory->set_partition(wire::WireText(entry.partition));
    directory->set_name(wire::WireText(entry.name));
    directory->set_role(RoleOf(entry.role));
    directory->set_reason(wire::WireText(entry.reason));
    directory->set_stray(entry.is_stray);
    directory->set_bytes(entry.bytes);
    directory->set_files(entry.files);
  }
  return response;
}

absl::Status ListDirectories(const Dependencies& d,
                             const v1::ListDirectoriesRequest& request,
                             Context& context,
                             v1::ListDirectoriesResponse*) {
  SKEP_ASSIGN_OR_RETURN(TableName table, wire::FromProto(request.table(), "table"));
  SKEP_ASSIGN_OR_RETURN(std::string partition,
                        wire::PartitionFromProto(request.partition(), "partition"));
  d.directories.ListDirectories(
      std::move(table), std::move(partition), context.DeferResult(d.port, DirectoriesResponse));
  return absl::OkStatus();
}

}  // namespace

loop::Service MakeTableService(const Dependencies& d) {
  loop::Service service{"skep.v1.TableService", {}};
  AddMethod(service, "CreateTable", CreateRequested, d, {.makes = true});
  AddMethod<v1::RegisterTableRequest, v1::RegisterTableResponse>(
      service,
      "RegisterTable",
      [&d](const auto& request, Context& context, auto*) {
        return RegisterRequested(d, request, context, RegisterTable);
      },
      {.makes = true});
  AddMethod<v1::InspectTableRequest, v1::InspectTableResponse>(
      service, "InspectTable", [&d](const auto& request, Context& context, auto*) {
        return RegisterRequested(d, request.request(), context, InspectTable, request.place_only());
      });
  AddMethod(service, "GetTable", TableLookup, d);
  AddMethod(service, "ListTables", TableListing);
  AddMethod(service, "ListPartitions", ListPartitions);
  AddMethod(service, "DropTable", Drop, d, {.makes = true});
  AddMethod(service, "SetTableProperties", SetProperties, d, {.makes = true});
  AddMethod(service, "ListDirectories", ListDirectories, d);
  AddWriteIdMethods(service);
  AddDatabaseMethods(d, service);
  AddUpdateMethods(d, service);
  AddFileMethods(d, service);
  AddPlaceMethods(d, service);
  AddHistoryMethods(d, service);
  AddReplicaMethods(d, service);
  return service;
}

}  // namespace skep::rpc
