// The methods of the Hive metastore that skepd answers. Arguments that it does not need are left out; Thrift skips them.
// unserved_methods.cc lists the others.

include "hive.thrift"
cpp_include "proto/hive/packed_partition.h"
cpp_include "server/thrift/events/deferred_event.h"

namespace cpp skep.hive
namespace py hive_endpoint

typedef list<hive.Partition> cpp_type "std::vector<PackedPartition>" PackedPartitions

// Hive's NotificationEventResponse.
struct DeferredEvents {
  1: required list<hive.NotificationEvent> cpp_type "std::vector<DeferredEvent>" events
}

service MetastoreService {
  // ---- Connection ----
  list<string> set_ugi(1: string user_name, 2: list<string> group_names)
  string get_config_value(1: string name, 2: string defaultValue)
  string getMetaConf(1: string key) throws (1: hive.MetaException o1)
  void setMetaConf(1: string key, 2: string value) throws (1: hive.MetaException o1)
  string getVersion()
  hive.NameList get_catalogs()
  hive.GetCatalogResponse get_catalog(1: hive.GetCatalogRequest catName)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  void flushCache()
  oneway void shutdown()  // Hive's client sends this when it closes the connection

  // ---- Delegation tokens ----
  string get_delegation_token(1: string token_owner, 2: string renewer) throws (1: hive.MetaException o1)
  i64 renew_delegation_token(1: string token_str_form) throws (1: hive.MetaException o1)
  void cancel_delegation_token(1: string token_str_form) throws (1: hive.MetaException o1)

  // ---- Notifications ----
  hive.CurrentNotificationEventId get_current_notificationEventId()
  DeferredEvents get_next_notification(1: hive.NotificationEventRequest rqst)
  hive.NotificationEventsCountResponse get_notification_events_count(1: hive.NotificationEventsCountRequest rqst)
  hive.FireEventResponse fire_listener_event(1: hive.FireEventRequest rqst)
  list<hive.WriteEventInfo> get_all_write_event_info(1: hive.GetAllWriteEventInfoRequest request)
    throws (1: hive.MetaException o1)

  // ---- Transactions ----
  hive.OpenTxnsResponse open_txns(1: hive.OpenTxnRequest rqst)
  void commit_txn(1: hive.CommitTxnRequest rqst) throws (1: hive.NoSuchTxnException o1, 2: hive.TxnAbortedException o2)
  void abort_txn(1: hive.AbortTxnRequest rqst) throws (1: hive.NoSuchTxnException o1)
  void abort_txns(1: hive.AbortTxnsRequest rqst) throws (1: hive.NoSuchTxnException o1)
  void heartbeat(1: hive.HeartbeatRequest ids)
    throws (1: hive.NoSuchLockException o1, 2: hive.NoSuchTxnException o2, 3: hive.TxnAbortedException o3)
  hive.HeartbeatTxnRangeResponse heartbeat_txn_range(1: hive.HeartbeatTxnRangeRequest txns)
  hive.GetOpenTxnsResponse get_open_txns()
  hive.GetOpenTxnsResponse get_open_txns_req()
  hive.GetValidWriteIdsResponse get_valid_write_ids(1: hive.GetValidWriteIdsRequest rqst)
    throws (1: hive.NoSuchTxnException o1, 2: hive.MetaException o2)
  hive.AllocateTableWriteIdsResponse allocate_table_write_ids(1: hive.AllocateTableWriteIdsRequest rqst)
    throws (1: hive.NoSuchTxnException o1, 2: hive.TxnAbortedException o2, 3: hive.MetaException o3)
  void add_dynamic_partitions(1: hive.AddDynamicPartitions rqst)
    throws (1: hive.NoSuchTxnException o1, 2: hive.TxnAbortedException o2)
  hive.MaxAllocatedWriteId get_max_allocated_table_write_id(1: hive.TableRequest rqst)
    throws (1: hive.MetaException o1)
  i64 get_latest_txnid_in_conflict(1: i64 txnId) throws (1: hive.MetaException o1)

  // ---- Locks ----
  hive.LockResponse lock(1: hive.LockRequest rqst) throws (1: hive.NoSuchTxnException o1, 2: hive.TxnAbortedException o2)
  hive.LockResponse check_lock(1: hive.CheckLockRequest rqst)
    throws (1: hive.NoSuchTxnException o1, 2: hive.TxnAbortedException o2, 3: hive.NoSuchLockException o3)
  void unlock(1: hive.UnlockRequest rqst) throws (1: hive.NoSuchLockException o1, 2: hive.TxnOpenException o2)

  // ---- Listings and compactions ----
  hive.GetOpenTxnsInfoResponse get_open_txns_info()
  hive.ShowLocksResponse show_locks(1: hive.ShowLocksRequest rqst)
  hive.ShowCompactResponse show_compact(1: hive.ShowCompactRequest rqst)
  void compact(1: hive.CompactionRequest rqst)
  hive.CompactionResponse compact2(1: hive.CompactionRequest rqst)
  hive.LatestCompactionsResponse get_latest_committed_compaction_info(1: hive.LatestCompactionsRequest rqst)
  hive.AbortCompactResponse abort_Compactions(1: hive.AbortCompactionRequest rqst)

  // ---- Databases ----
  list<string> get_all_databases() throws (1: hive.MetaException o1)
  list<string> get_databases(1: string pattern) throws (1: hive.MetaException o1)
  hive.Database get_database(1: string name) throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  hive.Database get_database_req(1: hive.DatabaseRequest request)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  hive.GetDatabaseObjectsResponse get_databases_req(1: hive.GetDatabaseObjectsRequest request)
    throws (1: hive.MetaException o1)
  void create_database(1: hive.Database database)
    throws (1: hive.AlreadyExistsException o1, 2: hive.InvalidObjectException o2, 3: hive.MetaException o3)
  // CreateDatabaseRequest has the fields of Database.
  void create_database_req(1: hive.Database request)
    throws (1: hive.AlreadyExistsException o1, 2: hive.InvalidObjectException o2, 3: hive.MetaException o3)
  void alter_database(1: string dbname, 2: hive.Database db)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  void alter_database_req(1: hive.AlterDatabaseRequest request)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  void drop_database(1: string name, 2: bool deleteData, 3: bool cascade)
    throws (1: hive.NoSuchObjectException o1, 2: hive.InvalidOperationException o2, 3: hive.MetaException o3)
  void drop_database_req(1: hive.DropDatabaseRequest req)
    throws (1: hive.NoSuchObjectException o1, 2: hive.InvalidOperationException o2, 3: hive.MetaException o3)

  // ---- Functions ----
  void create_function(1: hive.Function func)
    throws (1: hive.AlreadyExistsException o1, 2: hive.InvalidObjectException o2, 3: hive.MetaException o3,
            4: hive.NoSuchObjectException o4)
  void alter_function(1: string dbName, 2: string funcName, 3: hive.Function newFunc)
    throws (1: hive.InvalidOperationException o1, 2: hive.MetaException o2)
  void drop_function(1: string dbName, 2: string funcName)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  hive.Function get_function(1: string dbName, 2: string funcName)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  list<string> get_functions(1: string dbName, 2: string pattern) throws (1: hive.MetaException o1)
  hive.GetFunctionsResponse get_functions_req(1: hive.GetFunctionsRequest request) throws (1: hive.MetaException o1)
  hive.GetAllFunctionsResponse get_all_functions() throws (1: hive.MetaException o1)

  // ---- Reading tables ----
  list<hive.TableMeta> get_table_meta(1: string db_patterns, 2: string tbl_patterns, 3: list<string> tbl_types)
    throws (1: hive.MetaException o1)
  list<string> get_all_tables(1: string db_name) throws (1: hive.MetaException o1)
  list<string> get_tables(1: string db_name, 2: string pattern) throws (1: hive.MetaException o1)
  list<string> get_tables_by_type(1: string db_name, 2: string pattern, 3: string tableType)
    throws (1: hive.MetaException o1)
  list<string> get_table_names_by_filter(1: string dbname, 2: string filter, 3: i16 max_tables = -1)
    throws (1: hive.MetaException o1, 2: hive.InvalidOperationException o2, 3: hive.UnknownDBException o3)
  hive.Table get_table(1: string dbname, 2: string tbl_name)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.GetTableResult get_table_req(1: hive.GetTableRequest req)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  list<hive.Table> get_table_objects_by_name(1: string dbname, 2: list<string> tbl_names)
  hive.TableList get_table_objects_by_name_req(1: hive.GetTablesRequest req)
    throws (1: hive.MetaException o1, 2: hive.InvalidOperationException o2, 3: hive.UnknownDBException o3)
  list<hive.ExtendedTableInfo> get_tables_ext(1: hive.GetTablesExtRequest req) throws (1: hive.MetaException o1)
  list<hive.FieldSchema> get_fields(1: string db_name, 2: string table_name)
    throws (1: hive.MetaException o1, 2: hive.UnknownTableException o2)
  list<hive.FieldSchema> get_fields_with_environment_context(1: string db_name, 2: string table_name)
    throws (1: hive.MetaException o1, 2: hive.UnknownTableException o2)
  hive.FieldList get_fields_req(1: hive.CatalogTableRequest req)
    throws (1: hive.MetaException o1, 2: hive.UnknownTableException o2)
  list<hive.FieldSchema> get_schema(1: string db_name, 2: string table_name)
    throws (1: hive.MetaException o1, 2: hive.UnknownTableException o2)
  list<hive.FieldSchema> get_schema_with_environment_context(1: string db_name, 2: string table_name)
    throws (1: hive.MetaException o1, 2: hive.UnknownTableException o2)
  hive.FieldList get_schema_req(1: hive.CatalogTableRequest req)
    throws (1: hive.MetaException o1, 2: hive.UnknownTableException o2)

  // ---- Changing tables ----
  void create_table(1: hive.Table tbl)
    throws (1: hive.AlreadyExistsException o1, 2: hive.InvalidObjectException o2, 3: hive.MetaException o3,
            4: hive.NoSuchObjectException o4)
  void create_table_with_environment_context(1: hive.Table tbl)
    throws (1: hive.AlreadyExistsException o1, 2: hive.InvalidObjectException o2, 3: hive.MetaException o3,
            4: hive.NoSuchObjectException o4)
  void create_table_with_constraints(1: hive.Table tbl, 2: list<hive.SQLPrimaryKey> primaryKeys,
     3: list<hive.SQLForeignKey> foreignKeys, 4: list<hive.SQLUniqueConstraint> uniqueConstraints,
     5: list<hive.SQLNotNullConstraint> notNullConstraints, 6: list<hive.SQLDefaultConstraint> defaultConstraints,
     7: list<hive.SQLCheckConstraint> checkConstraints)
    throws (1: hive.AlreadyExistsException o1, 2: hive.InvalidObjectException o2, 3: hive.MetaException o3,
            4: hive.NoSuchObjectException o4)
  void create_table_req(1: hive.CreateTableRequest request)
    throws (1: hive.AlreadyExistsException o1, 2: hive.InvalidObjectException o2, 3: hive.MetaException o3,
            4: hive.NoSuchObjectException o4)
  hive.Table translate_table_dryrun(1: hive.CreateTableRequest request)
    throws (1: hive.AlreadyExistsException o1, 2: hive.InvalidObjectException o2, 3: hive.MetaException o3,
            4: hive.NoSuchObjectException o4)
  void drop_table(1: string dbname, 2: string name, 3: bool deleteData)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  void drop_table_with_environment_context(1: string dbname, 2: string name, 3: bool deleteData)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  void drop_table_req(1: hive.DropTableRequest request)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  void truncate_table(1: string dbName, 2: string tableName, 3: list<string> partNames)
    throws (1: hive.MetaException o1)
  hive.Empty truncate_table_req(1: hive.TruncateTableRequest req) throws (1: hive.MetaException o1)
  void alter_table(1: string dbname, 2: string tbl_name, 3: hive.Table new_tbl)
    throws (1: hive.InvalidOperationException o1, 2: hive.MetaException o2)
  void alter_table_with_environment_context(1: string dbname, 2: string tbl_name, 3: hive.Table new_tbl,
     4: hive.EnvironmentContext environment_context)
    throws (1: hive.InvalidOperationException o1, 2: hive.MetaException o2)
  void alter_table_with_cascade(1: string dbname, 2: string tbl_name, 3: hive.Table new_tbl, 4: bool cascade)
    throws (1: hive.InvalidOperationException o1, 2: hive.MetaException o2)
  hive.Empty alter_table_req(1: hive.AlterTableRequest req)
    throws (1: hive.InvalidOperationException o1, 2: hive.MetaException o2)

  // ---- Materialized views ----
  list<hive.Table> get_all_materialized_view_objects_for_rewriting() throws (1: hive.MetaException o1)
  list<string> get_materialized_views_for_rewriting(1: string db_name) throws (1: hive.MetaException o1)
  hive.Materialization get_materialization_invalidation_info(1: hive.CreationMetadata creation_metadata,
     2: string validTxnList) throws (1: hive.MetaException o1, 2: hive.InvalidOperationException o2)
  void update_creation_metadata(1: string catName, 2: string dbname, 3: string tbl_name,
     4: hive.CreationMetadata creation_metadata) throws (1: hive.MetaException o1, 2: hive.InvalidOperationException o2)
  void update_transaction_statistics(1: hive.UpdateTransactionalStatsRequest req) throws (1: hive.MetaException o1)
  hive.PrincipalPrivilegeSet get_privilege_set(1: hive.HiveObjectRef hiveObject, 2: string user_name)
    throws (1: hive.MetaException o1)
  hive.LockResponse get_lock_materialization_rebuild(1: string dbName, 2: string tableName, 3: i64 txnId)
  bool heartbeat_lock_materialization_rebuild(1: string dbName, 2: string tableName, 3: i64 txnId)

  // ---- Reading partitions ----
  list<string> get_partition_names(1: string db_name, 2: string tbl_name, 3: i16 max_parts = -1)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  list<string> fetch_partition_names_req(1: hive.PartitionsRequest req)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  list<string> get_partition_names_ps(1: string db_name, 2: string tbl_name, 3: list<string> part_vals,
     4: i16 max_parts = -1) throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.NameList get_partition_names_ps_req(1: hive.GetPartitionsPsWithAuthRequest req)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  list<string> get_partition_names_req(1: hive.PartitionsByExprRequest req)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.Partition get_partition(1: string db_name, 2: string tbl_name, 3: list<string> part_vals)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.Partition get_partition_with_auth(1: string db_name, 2: string tbl_name, 3: list<string> part_vals)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.Partition get_partition_by_name(1: string db_name, 2: string tbl_name, 3: string part_name)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.GetPartitionResponse get_partition_req(1: hive.GetPartitionRequest req)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  PackedPartitions get_partitions(1: string db_name, 2: string tbl_name, 3: i16 max_parts = -1)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  PackedPartitions get_partitions_with_auth(1: string db_name, 2: string tbl_name, 3: i16 max_parts = -1)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  hive.PartitionList get_partitions_req(1: hive.PartitionsRequest req)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  PackedPartitions get_partitions_ps(1: string db_name, 2: string tbl_name, 3: list<string> part_vals,
     4: i16 max_parts = -1) throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  PackedPartitions get_partitions_ps_with_auth(1: string db_name, 2: string tbl_name,
     3: list<string> part_vals, 4: i16 max_parts = -1)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  hive.PartitionList get_partitions_ps_with_auth_req(1: hive.GetPartitionsPsWithAuthRequest req)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  PackedPartitions get_partitions_by_names(1: string db_name, 2: string tbl_name, 3: list<string> names)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.GetPartitionsByNamesResult get_partitions_by_names_req(1: hive.GetPartitionsByNamesRequest req)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  PackedPartitions get_partitions_by_filter(1: string db_name, 2: string tbl_name, 3: string filter,
     4: i16 max_parts = -1) throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  PackedPartitions get_partitions_by_filter_req(1: hive.GetPartitionsByFilterRequest req)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  i32 get_num_partitions_by_filter(1: string db_name, 2: string tbl_name, 3: string filter)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.PartitionsByExprResult get_partitions_by_expr(1: hive.PartitionsByExprRequest req)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.PartitionsSpecByExprResult get_partitions_spec_by_expr(1: hive.PartitionsByExprRequest req)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  list<hive.PartitionSpecification> get_partitions_pspec(1: string db_name, 2: string tbl_name, 3: i32 max_parts = -1)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  list<hive.PartitionSpecification> get_part_specs_by_filter(1: string db_name, 2: string tbl_name, 3: string filter,
     4: i32 max_parts = -1) throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.GetPartitionsResponse get_partitions_with_specs(1: hive.GetPartitionsRequest request)
    throws (1: hive.MetaException o1)
  bool partition_name_has_valid_characters()
  map<string, string> partition_name_to_spec(1: string part_name) throws (1: hive.MetaException o1)
  list<string> partition_name_to_vals(1: string part_name) throws (1: hive.MetaException o1)

  // ---- Changing partitions ----
  hive.Partition add_partition(1: hive.Partition new_part)
    throws (1: hive.InvalidObjectException o1, 2: hive.AlreadyExistsException o2, 3: hive.MetaException o3)
  hive.Partition add_partition_with_environment_context(1: hive.Partition new_part)
    throws (1: hive.InvalidObjectException o1, 2: hive.AlreadyExistsException o2, 3: hive.MetaException o3)
  i32 add_partitions(1: list<hive.Partition> new_parts)
    throws (1: hive.InvalidObjectException o1, 2: hive.AlreadyExistsException o2, 3: hive.MetaException o3)
  hive.AddPartitionsResult add_partitions_req(1: hive.AddPartitionsRequest request)
    throws (1: hive.InvalidObjectException o1, 2: hive.AlreadyExistsException o2, 3: hive.MetaException o3)
  i32 add_partitions_pspec(1: list<hive.PartitionSpecification> new_parts)
    throws (1: hive.InvalidObjectException o1, 2: hive.AlreadyExistsException o2, 3: hive.MetaException o3)
  hive.Partition append_partition(1: string db_name, 2: string tbl_name, 3: list<string> part_vals)
    throws (1: hive.InvalidObjectException o1, 2: hive.AlreadyExistsException o2, 3: hive.MetaException o3)
  hive.Partition append_partition_with_environment_context(1: string db_name, 2: string tbl_name,
     3: list<string> part_vals)
    throws (1: hive.InvalidObjectException o1, 2: hive.AlreadyExistsException o2, 3: hive.MetaException o3)
  hive.Partition append_partition_by_name(1: string db_name, 2: string tbl_name, 3: string part_name)
    throws (1: hive.InvalidObjectException o1, 2: hive.AlreadyExistsException o2, 3: hive.MetaException o3)
  hive.Partition append_partition_by_name_with_environment_context(1: string db_name, 2: string tbl_name,
     3: string part_name)
    throws (1: hive.InvalidObjectException o1, 2: hive.AlreadyExistsException o2, 3: hive.MetaException o3)
  hive.Partition append_partition_req(1: hive.AppendPartitionsRequest req)
    throws (1: hive.InvalidObjectException o1, 2: hive.AlreadyExistsException o2, 3: hive.MetaException o3)
  void alter_partition(1: string db_name, 2: string tbl_name, 3: hive.Partition new_part)
    throws (1: hive.InvalidOperationException o1, 2: hive.MetaException o2)
  void alter_partition_with_environment_context(1: string db_name, 2: string tbl_name, 3: hive.Partition new_part)
    throws (1: hive.InvalidOperationException o1, 2: hive.MetaException o2)
  void alter_partitions(1: string db_name, 2: string tbl_name, 3: list<hive.Partition> new_parts)
    throws (1: hive.InvalidOperationException o1, 2: hive.MetaException o2)
  void alter_partitions_with_environment_context(1: string db_name, 2: string tbl_name,
     3: list<hive.Partition> new_parts) throws (1: hive.InvalidOperationException o1, 2: hive.MetaException o2)
  hive.Empty alter_partitions_req(1: hive.AlterPartitionsRequest req)
    throws (1: hive.InvalidOperationException o1, 2: hive.MetaException o2)
  void rename_partition(1: string db_name, 2: string tbl_name, 3: list<string> part_vals, 4: hive.Partition new_part)
    throws (1: hive.InvalidOperationException o1, 2: hive.MetaException o2)
  hive.Empty rename_partition_req(1: hive.RenamePartitionRequest req)
    throws (1: hive.InvalidOperationException o1, 2: hive.MetaException o2)
  bool drop_partition(1: string db_name, 2: string tbl_name, 3: list<string> part_vals, 4: bool deleteData)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  bool drop_partition_with_environment_context(1: string db_name, 2: string tbl_name, 3: list<string> part_vals,
     4: bool deleteData) throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  bool drop_partition_by_name(1: string db_name, 2: string tbl_name, 3: string part_name, 4: bool deleteData)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  bool drop_partition_by_name_with_environment_context(1: string db_name, 2: string tbl_name, 3: string part_name,
     4: bool deleteData) throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  bool drop_partition_req(1: hive.DropPartitionRequest req)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  hive.PartitionList drop_partitions_req(1: hive.DropPartitionsRequest req)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)

  // ---- Constraints ----
  hive.AllTableConstraintsResponse get_all_table_constraints(1: hive.TableRequest request)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.PrimaryKeyList get_primary_keys(1: hive.TableRequest request)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.ForeignKeyList get_foreign_keys(1: hive.ForeignKeysRequest request)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.UniqueConstraintList get_unique_constraints(1: hive.CatalogTableRequest request)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.NotNullConstraintList get_not_null_constraints(1: hive.CatalogTableRequest request)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.DefaultConstraintList get_default_constraints(1: hive.CatalogTableRequest request)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.CheckConstraintList get_check_constraints(1: hive.CatalogTableRequest request)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  void add_primary_key(1: hive.PrimaryKeyList req) throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  void add_foreign_key(1: hive.ForeignKeyList req) throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  void add_unique_constraint(1: hive.UniqueConstraintList req)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  void add_not_null_constraint(1: hive.NotNullConstraintList req)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  void add_default_constraint(1: hive.DefaultConstraintList req)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  void add_check_constraint(1: hive.CheckConstraintList req)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  void drop_constraint(1: hive.DropConstraintRequest req)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)

  // ---- Column statistics ----
  hive.ColumnStatistics get_table_column_statistics(1: string db_name, 2: string tbl_name, 3: string col_name)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  hive.ColumnStatistics get_partition_column_statistics(1: string db_name, 2: string tbl_name, 3: string part_name,
     4: string col_name) throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  hive.TableStatsResult get_table_statistics_req(1: hive.TableStatsRequest request)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  hive.PartitionsStatsResult get_partitions_statistics_req(1: hive.PartitionsStatsRequest request)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  hive.AggrStats get_aggr_stats_for(1: hive.PartitionsStatsRequest request)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  bool set_aggr_stats_for(1: hive.SetPartitionsStatsRequest request)
    throws (1: hive.NoSuchObjectException o1, 2: hive.InvalidObjectException o2, 3: hive.MetaException o3)
  bool update_table_column_statistics(1: hive.ColumnStatistics stats_obj)
    throws (1: hive.NoSuchObjectException o1, 2: hive.InvalidObjectException o2, 3: hive.MetaException o3)
  hive.SetPartitionsStatsResponse update_table_column_statistics_req(1: hive.SetPartitionsStatsRequest req)
    throws (1: hive.NoSuchObjectException o1, 2: hive.InvalidObjectException o2, 3: hive.MetaException o3)
  bool update_partition_column_statistics(1: hive.ColumnStatistics stats_obj)
    throws (1: hive.NoSuchObjectException o1, 2: hive.InvalidObjectException o2, 3: hive.MetaException o3)
  hive.SetPartitionsStatsResponse update_partition_column_statistics_req(1: hive.SetPartitionsStatsRequest req)
    throws (1: hive.NoSuchObjectException o1, 2: hive.InvalidObjectException o2, 3: hive.MetaException o3)
  bool delete_column_statistics_req(1: hive.DeleteColumnStatisticsRequest req)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  bool delete_table_column_statistics(1: string db_name, 2: string tbl_name, 3: string col_name, 4: string engine)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  bool delete_partition_column_statistics(1: string db_name, 2: string tbl_name, 3: string part_name,
     4: string col_name, 5: string engine) throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
}
