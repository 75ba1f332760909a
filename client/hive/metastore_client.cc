#include "client/hive/metastore_client.h"

#include <unistd.h>

#include <algorithm>
#include <exception>
#include <iterator>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <thrift/TApplicationException.h>
#include <thrift/protocol/TBinaryProtocol.h>

#include "client/hive/connection.h"
#include "proto/hive/MetastoreCalls.h"
#include "proto/hive/cloudera.h"
#include "proto/hive/id_lists.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/base/user_name.h"
#include "storage/model/errors.h"

namespace skep::hive {
namespace {

using apache::thrift::TApplicationException;

constexpr size_t kBatch = 256;  // tables or partitions per call

template <class T>
std::span<const T> BatchAt(std::span<const T> all, size_t first) {
  return all.subspan(first, std::min(kBatch, all.size() - first));
}

std::shared_ptr<apache::thrift::protocol::TProtocol> ProtocolOf(Connection& connection) {
  auto protocol =
      std::make_shared<apache::thrift::protocol::TBinaryProtocol>(connection.transport());
  protocol->setStrict(true, true);
  protocol->setStringSizeLimit(apache::thrift::TConfiguration::DEFAULT_MAX_MESSAGE_SIZE);
  return protocol;
}

// Call inside a catch block. Errors other than UNAVAILABLE are the metastore's answer.
absl::Status CurrentExceptionStatus() {
  try {
    throw;
  } catch (const NoSuchObjectException& error) {
    return MakeError(ErrorReason::kNoSuchTable, Printable(error.message));
  } catch (const UnknownDBException& error) {
    return MakeError(ErrorReason::kNoSuchTable, Printable(error.message));
  } catch (const NoSuchTxnException& error) {
    return MakeError(ErrorReason::kNoSuchTxn, Printable(error.message));
  } catch (const TxnAbortedException& error) {
    return MakeError(ErrorReason::kTxnAborted, Printable(error.message));
  } catch (const NoSuchLockException& error) {
    return MakeError(ErrorReason::kNoSuchLock, Printable(error.message));
  } catch (const MetaException& error) {
    return MakeError(ErrorReason::kMetastoreFailed, Printable(error.message));
  } catch (const InvalidObjectException& error) {
    return MakeError(ErrorReason::kMetastoreFailed, Printable(error.message));
  } catch (const InvalidOperationException& error) {
    return MakeError(ErrorReason::kMetastoreFailed, Printable(error.message));
  } catch (const AlreadyExistsException& error) {
    return MakeError(ErrorReason::kAlreadyExists, Printable(error.message));
  } catch (const ConfigValSecurityException& error) {
    return MakeError(ErrorReason::kMetastoreFailed, Printable(error.message));
  } catch (const TApplicationException& error) {
    if (error.getType() == TApplicationException::UNKNOWN_METHOD) {
      return MakeError(
          ErrorReason::kNotSupported,
          "the metastore lacks this method; Skep needs Hive 4.0 or later, or Hive 3.1, "
          "for which a worker needs --metastore-db");
    }
    return MakeError(ErrorReason::kMetastoreFailed,
                     Printable(error.what()) + "; see the metastore's log");
  } catch (const std::exception& error) {
    return MakeError(ErrorReason::kMetastoreUnavailable, Printable(error.what()));
  }
}

ClientCapabilities OwnCapabilities() {
  ClientCapabilities capabilities;
  capabilities.__set_values({ClientCapability::INSERT_ONLY_TABLES});
  return capabilities;
}

bool LacksMethod(const absl::Status& status) {
  return ReasonOf(status) == ErrorReason::kNotSupported;
}

// A metastore without the method has no such objects.
template <class List>
absl::StatusOr<List> NoneIfUnknown(absl::StatusOr<List> objects) {
  if (LacksMethod(objects.status())) return List();
  return objects;
}

std::vector<std::string> GranteesOf(const std::vector<HiveObjectPrivilege>& grants) {
  std::vector<std::string> names;
  for (const HiveObjectPrivilege& grant : grants) {
    // Engines grant a table to its creator, who stays its owner.
    if (grant.principalName != grant.grantInfo.grantor) names.push_back(grant.principalName);
  }
  return names;
}

// Unlike FormatTxnList, it writes no ranges, which Hive 3 cannot parse.
std::string SpellOutTxnList(const TxnSnapshot& txns) {
  ValidIds ids = *txns.ids;
  std::erase(ids.open, txns.own.value());
  return fmt::format("{}:{}:{}:{}",
                     ids.high,
                     ids.MinOpen(),
                     fmt::join(ids.open, ","),
                     fmt::join(ids.aborted.Ids(), ","));
}

}  // namespace

struct MetastoreClient::Link {
  Link(const ConnectionOptions& options, const Address& address)
      : uri(address.uri), connection(options, address), stub(ProtocolOf(connection)) {}

  const std::string uri;
  Connection connection;
  Stub stub;
  std::string version;  // empty until it is needed
};

MetastoreClient::MetastoreClient(ConnectionOptions options) : options_(std::move(options)) {}
MetastoreClient::~MetastoreClient() = default;

absl::Status MetastoreClient::Connect() {
  SKEP_ASSIGN_OR_RETURN(const std::vector<Address> addresses, CheckOptions(options_));
  std::vector<std::string> errors;
  for (size_t i = 0; i < addresses.size(); ++i, ++preferred_) {
    const Address& address = addresses[preferred_ % addresses.size()];
    try {
      auto link = std::make_unique<Link>(options_, address);
      std::vector<std::string> groups;
      if (options_.principal.empty()) link->stub.set_ugi(groups, UserName(::geteuid()), {});
      link->connection.AllowSlowReplies();
      link_ = std::move(link);
      return absl::OkStatus();
    } catch (const std::exception&) {
      errors.push_back(Printable(address.uri) + ": " + MessageOf(CurrentExceptionStatus()));
    }
  }
  return MakeError(
      ErrorReason::kMetastoreUnavailable,
      fmt::format("cannot connect to the metastore at {}; check the address, and that the TLS and "
                  "Kerberos options match the metastore's",
                  JoinText(errors, "; ")));
}

absl::Status MetastoreClient::Call(std::string_view method,
                                   const std::function<void(Stub&)>& call) {
  if (link_ != nullptr && link_->connection.IsStale()) link_.reset();
  if (link_ == nullptr) SKEP_RETURN_IF_ERROR(Connect());
  ++calls_;
  try {
    call(link_->stub);
    return absl::OkStatus();
  } catch (const std::exception&) {
    absl::Status status = Annotate(CurrentExceptionStatus(),
                                   fmt::format("{} in the metastore at {}", method, link_->uri));
    // After a protocol error, the server may not have read the whole request.
    if (absl::IsUnavailable(status) || absl::IsInternal(status)) link_.reset();
    return status;
  }
}

// Always into a new object: Thrift does not clear the fields of a previous result.
template <class Result, class... Parameters, class... Arguments>
absl::StatusOr<Result> MetastoreClient::Get(std::string_view method,
                                            void (Stub::*call)(Result&, Parameters...),
                                            const Arguments&... arguments) {
  Result result;
  SKEP_RETURN_IF_ERROR(Call(method, [&](Stub& stub) { (stub.*call)(result, arguments...); }));
  return result;
}

absl::StatusOr<std::string> MetastoreClient::Version() {
  return Get("getVersion", &Stub::getVersion);
}

absl::StatusOr<std::string> MetastoreClient::ConfigValue(const std::string& name,
                                                         const std::string& fallback) {
  return Get("get_config_value", &Stub::get_config_value, name, fallback);
}

absl::StatusOr<std::vector<std::string>> MetastoreClient::ListDatabases() {
  return Get("get_all_databases", &Stub::get_all_databases);
}

absl::StatusOr<Database> MetastoreClient::GetDatabase(const std::string& name) {
  return Get("get_database", &Stub::get_database, name);
}

absl::StatusOr<std::vector<TableName>> MetastoreClient::ListTables(const std::string& database) {
  SKEP_ASSIGN_OR_RETURN(const auto names, Get("get_all_tables", &Stub::get_all_tables, database));
  return Transformed(names, [&](const std::string& name) { return TableName{database, name}; });
}

absl::StatusOr<std::vector<TableName>> MetastoreClient::ListTablesOfTypes(
    const std::vector<std::string>& types) {
  const auto views = Get("get_table_meta", &Stub::get_table_meta, "*", "*", types);
  if (LacksMethod(views.status())) return std::vector<TableName>();
  SKEP_RETURN_IF_ERROR(views.status());
  return Transformed(*views,
                     [](const TableMeta& view) { return TableName{view.dbName, view.tableName}; });
}

absl::StatusOr<Table> MetastoreClient::GetTable(const TableName& name) {
  GetTableRequest request;
  request.__set_dbName(name.database);
  request.__set_tblName(name.table);
  request.__set_capabilities(OwnCapabilities());
  SKEP_ASSIGN_OR_RETURN(auto result, Get("get_table_req", &Stub::get_table_req, request));
  AdoptClouderaId(result.table);
  return std::move(result.table);
}

absl::StatusOr<std::vector<Table>> MetastoreClient::GetTables(std::span<const TableName> names) {
  GetTablesRequest request;
  request.__set_capabilities(OwnCapabilities());
  std::vector<Table> tables;
  for (size_t first = 0; first < names.size(); first += kBatch) {
    request.dbName = names[first].database;
    request.__set_tblNames(Transformed(BatchAt(names, first), &TableName::table));
    SKEP_ASSIGN_OR_RETURN(
        auto batch,
        Get("get_table_objects_by_name_req", &Stub::get_table_objects_by_name_req, request));
    for (Table& table : batch.tables) AdoptClouderaId(table);
    std::ranges::move(batch.tables, std::back_inserter(tables));
  }
  return tables;
}

absl::StatusOr<std::vector<HiveObjectPrivilege>> MetastoreClient::GetGrants(
    const TableName& table) {
  constexpr int32_t kTable = 3;
  HiveObjectRef object;
  object.__set_objectType(kTable);
  object.__set_dbName(table.database);
  object.__set_objectName(table.table);
  return Get("list_privileges", &Stub::list_privileges, object);
}

absl::StatusOr<std::vector<Partition>> MetastoreClient::GetPartitions(
    const TableName& table, std::span<const std::string> names) {
  GetPartitionsByNamesRequest request;
  request.__set_db_name(table.database);
  request.__set_tbl_name(table.table);
  request.__set_names({names.begin(), names.end()});
  auto result = Get("get_partitions_by_names_req", &Stub::get_partitions_by_names_req, request);
  if (result.ok()) return std::move(result->partitions);
  if (!LacksMethod(result.status())) return result.status();
  return Get("get_partitions_by_names",
             &Stub::get_partitions_by_names,
             table.database,
             table.table,
             request.names);
}

absl::StatusOr<Partition> MetastoreClient::GetPartition(const TableName& table,
                                                        const std::string& name) {
  SKEP_ASSIGN_OR_RETURN(std::vector<Partition> found, GetPartitions(table, {&name, 1}));
  if (found.size() == 1) return std::move(found.front());
  return MakeError(found.empty() ? ErrorReason::kNoSuchTable : ErrorReason::kMetastoreFailed,
                   fmt::format("{} has {} partition named {}",
                               table.ToString(),
                               found.empty() ? "no" : "more than one",
                               Printable(name)));
}

absl::StatusOr<std::vector<std::string>> MetastoreClient::ListPartitionNames(
    const TableName& table) {
  constexpr int16_t kAll = -1;
  return Get("get_partition_names", &Stub::get_partition_names, table.database, table.table, kAll);
}

absl::Status MetastoreClient::ForEachPartition(
    const TableName& table, const std::function<absl::Status(const Partition&)>& visit) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> names, ListPartitionNames(table));
  return ForEachPartition(table, names, visit);
}

absl::Status MetastoreClient::ForEachPartition(
    const TableName& table,
    const std::vector<std::string>& names,
    const std::function<absl::Status(const Partition&)>& visit) {
  for (size_t first = 0; first < names.size(); first += kBatch) {
    SKEP_ASSIGN_OR_RETURN(const auto batch, GetPartitions(table, BatchAt(std::span(names), first)));
    for (const Partition& partition : batch) SKEP_RETURN_IF_ERROR(visit(partition));
  }
  return absl::OkStatus();
}

absl::StatusOr<SQLAllTableConstraints> MetastoreClient::GetConstraints(const TableName& table) {
  TableRequest request;
  request.dbName = table.database;
  request.tblName = table.table;
  request.__set_catName("hive");
  auto result = Get("get_all_table_constraints", &Stub::get_all_table_constraints, request);
  if (result.ok()) return std::move(result->allTableConstraints);
  if (!LacksMethod(result.status())) return result.status();
  return GetConstraintsByKind(request);
}

absl::StatusOr<SQLAllTableConstraints> MetastoreClient::GetConstraintsByKind(
    const TableRequest& table) {
  ForeignKeysRequest child;
  child.__set_foreign_db_name(table.dbName);
  child.__set_foreign_tbl_name(table.tblName);
  CatalogTableRequest named;
  named.__set_catName(table.catName);
  named.dbName = table.dbName;
  named.tblName = table.tblName;
  SQLAllTableConstraints all;
  absl::Status status;
  const auto entries = [&](const auto& list) {
    if (!LacksMethod(list.status())) status.Update(list.status());  // Hive 2 has only keys
    return list.ok() ? list->entries : decltype(list->entries)();
  };
  all.__set_primaryKeys(entries(Get("get_primary_keys", &Stub::get_primary_keys, table)));
  all.__set_foreignKeys(entries(Get("get_foreign_keys", &Stub::get_foreign_keys, child)));
  all.__set_uniqueConstraints(
      entries(Get("get_unique_constraints", &Stub::get_unique_constraints, named)));
  all.__set_notNullConstraints(
      entries(Get("get_not_null_constraints", &Stub::get_not_null_constraints, named)));
  all.__set_defaultConstraints(
      entries(Get("get_default_constraints", &Stub::get_default_constraints, named)));
  all.__set_checkConstraints(
      entries(Get("get_check_constraints", &Stub::get_check_constraints, named)));
  SKEP_RETURN_IF_ERROR(status);
  return all;
}

absl::StatusOr<std::map<std::string, std::vector<ColumnStatisticsObj>>>
MetastoreClient::GetStatistics(const TableName& table,
                               const std::vector<std::string>& partitions,
                               const std::vector<std::string>& columns) {
  const auto request_like = [&](auto request) {
    request.dbName = table.database;
    request.tblName = table.table;
    request.colNames = columns;
    request.__set_engine("hive");
    return request;
  };
  if (partitions.size() == 1 && partitions[0].empty()) {
    SKEP_ASSIGN_OR_RETURN(auto result,
                          Get("get_table_statistics_req",
                              &Stub::get_table_statistics_req,
                              request_like(TableStatsRequest())));
    return decltype(PartitionsStatsResult::partStats){{"", std::move(result.tableStats)}};
  }
  PartitionsStatsRequest request = request_like(PartitionsStatsRequest());
  request.partNames = partitions;
  SKEP_ASSIGN_OR_RETURN(
      auto result,
      Get("get_partitions_statistics_req", &Stub::get_partitions_statistics_req, request));
  return std::move(result.partStats);
}

absl::StatusOr<std::vector<Function>> MetastoreClient::ListFunctions() {
  SKEP_ASSIGN_OR_RETURN(auto result, Get("get_all_functions", &Stub::get_all_functions));
  return std::move(result.functions);
}

absl::StatusOr<std::set<std::string>> MetastoreClient::ListOtherObjects() {
  DatabaseRequest catalog;
  catalog.__set_name("hive");
  SKEP_ASSIGN_OR_RETURN(const auto catalogs,
                        NoneIfUnknown(Get("get_catalogs", &Stub::get_catalogs)));
  SKEP_ASSIGN_OR_RETURN(const auto roles,
                        NoneIfUnknown(Get("get_role_names", &Stub::get_role_names)));
  SKEP_ASSIGN_OR_RETURN(const auto connectors,
                        NoneIfUnknown(Get("get_dataconnectors", &Stub::get_dataconnectors)));
  SKEP_ASSIGN_OR_RETURN(
      const auto procedures,
      NoneIfUnknown(Get("get_all_stored_procedures", &Stub::get_all_stored_procedures, catalog)));
  SKEP_ASSIGN_OR_RETURN(const auto packages,
                        NoneIfUnknown(Get("get_all_packages", &Stub::get_all_packages, catalog)));
  SKEP_ASSIGN_OR_RETURN(const auto grants,
                        Get("list_privileges", &Stub::list_privileges, HiveObjectRef()));
  SKEP_ASSIGN_OR_RETURN(
      const auto plans,
      NoneIfUnknown(Get("get_all_resource_plans", &Stub::get_all_resource_plans, Empty())));
  std::set<std::string> objects;
  const auto add = [&](const std::string& kind, const std::vector<std::string>& names) {
    for (const std::string& name : names) objects.insert(kind + name);
  };
  add("catalog ", catalogs.names);
  add("role ", roles);
  add("data connector ", connectors);
  add("stored procedure ", procedures);
  add("package ", packages);
  for (const ResourcePlan& plan : plans.plans) objects.insert("resource plan " + plan.name);
  add("grants to ", GranteesOf(grants));
  for (const char* built_in : {"catalog hive", "role admin", "role public"})
    objects.erase(built_in);
  return objects;
}

absl::StatusOr<TxnId> MetastoreClient::OpenTxn(const OpenTxnRequest& request) {
  SKEP_ASSIGN_OR_RETURN(const auto opened, Get("open_txns", &Stub::open_txns, request));
  if (opened.txn_ids.size() == 1) return TxnId(opened.txn_ids.front());
  return MakeError(ErrorReason::kMetastoreFailed, "open_txns did not return one transaction");
}

absl::StatusOr<LockResponse> MetastoreClient::Lock(const LockRequest& request) {
  return Get("lock", &Stub::lock, request);
}

absl::Status MetastoreClient::Heartbeat(TxnId txn) {
  HeartbeatRequest request;
  request.__set_txnid(txn.value());
  return Call("heartbeat", [&](Stub& stub) { stub.heartbeat(request); });
}

absl::StatusOr<std::vector<ShowLocksResponseElement>> MetastoreClient::LocksIn(
    const std::string& database) {
  ShowLocksRequest request;
  request.__set_dbname(database);
  SKEP_ASSIGN_OR_RETURN(auto reply, Get("show_locks", &Stub::show_locks, request));
  return std::move(reply.locks);
}

absl::Status MetastoreClient::Commit(TxnId txn) {
  CommitTxnRequest request;
  request.__set_txnid(txn.value());
  return Call("commit_txn", [&](Stub& stub) { stub.commit_txn(request); });
}

absl::Status MetastoreClient::Abort(TxnId txn) {
  AbortTxnRequest request;
  request.__set_txnid(txn.value());
  absl::Status status = Call("abort_txn", [&](Stub& stub) { stub.abort_txn(request); });
  return ReasonOf(status) == ErrorReason::kNoSuchTxn ? absl::OkStatus() : status;
}

absl::StatusOr<std::vector<TxnInfo>> MetastoreClient::ListTxns() {
  SKEP_ASSIGN_OR_RETURN(auto info, Get("get_open_txns_info", &Stub::get_open_txns_info));
  return std::move(info.open_txns);
}

absl::StatusOr<TxnSnapshot> MetastoreClient::GetTxnsOfHive2() {
  SKEP_ASSIGN_OR_RETURN(const auto info, Get("get_open_txns_info", &Stub::get_open_txns_info));
  ValidIds ids{.high = info.txn_high_water_mark};
  std::vector<int64_t> aborted;
  for (const TxnInfo& txn : info.open_txns) {
    if (txn.id > ids.high || txn.state == TxnState::COMMITTED) continue;
    (txn.state == TxnState::ABORTED ? aborted : ids.open).push_back(txn.id);
  }
  std::ranges::sort(ids.open);
  std::ranges::sort(aborted);
  ids.aborted = IdSet::Of(aborted);
  return TxnSnapshot{.ids = std::move(ids)};
}

// A statement takes all its locks at once, so one that has them writes to no other table.
absl::StatusOr<std::vector<WriteIdSnapshot>> MetastoreClient::GetWriteIdsOfHive2(
    std::span<const TableName> tables, const TxnSnapshot& txns) {
  std::map<int64_t, std::set<TableName>> locked;
  if (!txns.ids->open.empty()) {
    SKEP_ASSIGN_OR_RETURN(const auto locks, LocksIn(""));
    for (const ShowLocksResponseElement& lock : locks)
      locked[lock.txnid].insert({AsciiLower(lock.dbname), AsciiLower(lock.tablename)});
  }
  return Transformed(tables, [&](const TableName& table) {
    WriteIdSnapshot list{.table = table, .ids = *txns.ids};
    std::erase_if(list.ids.open,
                  [&](int64_t id) { return locked.contains(id) && !locked[id].contains(table); });
    return list;
  });
}

absl::StatusOr<TxnSnapshot> MetastoreClient::GetTxns() {
  if (is_hive2_) return GetTxnsOfHive2();
  GetOpenTxnsRequest request;
  request.__set_excludeTxnTypes({});  // the metastore fails without a list
  auto txns = Get("get_open_txns_req", &Stub::get_open_txns_req, request);
  if (LacksMethod(txns.status())) {
    txns = Get("get_open_txns", &Stub::get_open_txns);
    // Hive 2's answer has another form, which cannot be decoded, and it gives its version as 3.0.
    GetValidWriteIdsRequest probe;
    probe.__set_validTxnList(SpellOutTxnList({}));
    is_hive2_ = !txns.ok() &&
                LacksMethod(Get("get_valid_write_ids", &Stub::get_valid_write_ids, probe).status());
    if (is_hive2_) return GetTxnsOfHive2();
  }
  SKEP_RETURN_IF_ERROR(txns.status());
  return TxnSnapshot{.ids = FromThrift(*txns)};
}

absl::StatusOr<WriteIdSnapshot> MetastoreClient::GetWriteIds(const TableName& table,
                                                             const TxnSnapshot& txns) {
  SKEP_ASSIGN_OR_RETURN(auto lists, GetWriteIds(std::span(&table, 1), txns));
  return std::move(lists.front());
}

absl::StatusOr<std::vector<WriteIdSnapshot>> MetastoreClient::GetWriteIds(
    std::span<const TableName> tables, const TxnSnapshot& txns) {
  if (is_hive2_) return GetWriteIdsOfHive2(tables, txns);
  GetValidWriteIdsRequest request;
  request.__set_validTxnList(SpellOutTxnList(txns));
  std::vector<WriteIdSnapshot> lists;
  for (size_t first = 0; first < tables.size(); first += kBatch) {
    request.fullTableNames.clear();
    for (const TableName& table : BatchAt(tables, first)) {
      request.fullTableNames.push_back(table.ToString());
    }
    SKEP_ASSIGN_OR_RETURN(const auto reply,
                          Get("get_valid_write_ids", &Stub::get_valid_write_ids, request));
    if (!std::ranges::equal(reply.tblValidWriteIds,
                            request.fullTableNames,
                            AsciiEqualsIgnoreCase,
                            &TableValidWriteIds::fullTableName)) {
      return MakeError(ErrorReason::kMetastoreFailed,
                       "get_valid_write_ids answered for other tables");
    }
    for (const TableValidWriteIds& list : reply.tblValidWriteIds) {
      lists.push_back({.table = tables[lists.size()], .ids = FromThrift(list)});
    }
  }
  return lists;
}

absl::StatusOr<CompactionResponse> MetastoreClient::Compact(const CompactionRequest& request) {
  return Get("compact2", &Stub::compact2, request);
}

absl::StatusOr<std::vector<CompactionEntry>> MetastoreClient::ShowCompactions(
    const ShowCompactRequest& request) {
  ShowCompactResponse reply;
  SKEP_RETURN_IF_ERROR(Call("show_compact", [&](Stub& stub) {
    if (link_->version.empty()) stub.getVersion(link_->version);
    if (!IsCdp(link_->version)) return stub.show_compact(reply, request);
    Stub(stub.getInputProtocol(), WithCdpCompactionFilter(*stub.getOutputProtocol()))
        .show_compact(reply, request);
  }));
  std::ranges::sort(reply.compacts, {}, &CompactionEntry::id);
  return std::move(reply.compacts);
}

absl::StatusOr<std::vector<CompactionEntry>> MetastoreClient::CompactionsOf(
    const TableName& table) {
  ShowCompactRequest request;
  request.__set_dbName(table.database);
  request.__set_tbName(table.table);
  SKEP_ASSIGN_OR_RETURN(std::vector<CompactionEntry> entries, ShowCompactions(request));
  // Hive 3 ignores the filter.
  std::erase_if(entries, [&](const CompactionEntry& entry) {
    return !AsciiEqualsIgnoreCase(entry.dbname, table.database) ||
           !AsciiEqualsIgnoreCase(entry.tablename, table.table);
  });
  return entries;
}

absl::StatusOr<std::vector<CompactionEntry>> MetastoreClient::CompactionsIn(
    std::string_view state) {
  ShowCompactRequest request;
  request.__set_state(std::string(state.substr(0, 1)));
  SKEP_ASSIGN_OR_RETURN(std::vector<CompactionEntry> entries, ShowCompactions(request));
  // Hive 3 ignores the filter.
  std::erase_if(entries, [&](const CompactionEntry& entry) { return entry.state != state; });
  return entries;
}

absl::StatusOr<std::optional<CompactionEntry>> MetastoreClient::FindCompaction(int64_t id) {
  ShowCompactRequest request;
  request.__set_id(id);
  SKEP_ASSIGN_OR_RETURN(const std::vector<CompactionEntry> entries, ShowCompactions(request));
  const auto found = std::ranges::find(entries, id, &CompactionEntry::id);
  return found == entries.end() ? std::nullopt : std::optional(*found);
}

absl::StatusOr<std::optional<CompactionInfoStruct>> MetastoreClient::ClaimCompaction(
    const FindNextCompactRequest& request) {
  SKEP_ASSIGN_OR_RETURN(const auto next,
                        Get("find_next_compact2", &Stub::find_next_compact2, request));
  return next.__isset.ci ? std::optional(next.ci) : std::nullopt;
}

absl::Status MetastoreClient::UpdateCompactorState(const CompactionInfoStruct& info, TxnId txn) {
  return Call("update_compactor_state",
              [&](Stub& stub) { stub.update_compactor_state(info, txn.value()); });
}

absl::Status MetastoreClient::MarkCompacted(const CompactionInfoStruct& info) {
  return Call("mark_compacted", [&](Stub& stub) { stub.mark_compacted(info); });
}

absl::Status MetastoreClient::MarkCleaned(const CompactionInfoStruct& info) {
  return Call("mark_cleaned", [&](Stub& stub) { stub.mark_cleaned(info); });
}

absl::Status MetastoreClient::MarkFailed(CompactionInfoStruct info, std::string_view message) {
  info.__set_errorMessage(Printable(message));
  return Call("mark_failed", [&](Stub& stub) { stub.mark_failed(info); });
}

absl::Status MetastoreClient::MarkRefused(CompactionInfoStruct info, std::string_view message) {
  info.__set_errorMessage(Printable(message));
  return Call("mark_refused", [&](Stub& stub) { stub.mark_refused(info); });
}

}  // namespace skep::hive
