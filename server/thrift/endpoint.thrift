// The methods of the Hive metastore that skepd answers. Arguments that it does not need are left out; Thrift skips them.

include "hive.thrift"

namespace cpp skep.hive
namespace py hive_endpoint

service MetastoreService {
  // ---- Connection ----
  list<string> set_ugi(1: string user_name, 2: list<string> group_names)
  string get_config_value(1: string name, 2: string defaultValue)
  oneway void shutdown()  // Hive's client sends this when it closes the connection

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
  hive.CompactionResponse compact2(1: hive.CompactionRequest rqst)

  // ---- Locks ----
  hive.LockResponse lock(1: hive.LockRequest rqst) throws (1: hive.NoSuchTxnException o1, 2: hive.TxnAbortedException o2)
  hive.LockResponse check_lock(1: hive.CheckLockRequest rqst)
    throws (1: hive.NoSuchTxnException o1, 2: hive.TxnAbortedException o2, 3: hive.NoSuchLockException o3)
  void unlock(1: hive.UnlockRequest rqst) throws (1: hive.NoSuchLockException o1, 2: hive.TxnOpenException o2)

  // ---- Databases ----
  list<string> get_all_databases() throws (1: hive.MetaException o1)
  list<string> get_databases(1: string pattern) throws (1: hive.MetaException o1)
  hive.Database get_database(1: string name) throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  void create_database(1: hive.Database database) throws (1: hive.AlreadyExistsException o1, 3: hive.MetaException o3)
  void drop_database(1: string name) throws (1: hive.NoSuchObjectException o1, 3: hive.MetaException o3)

  // ---- Tables ----
  list<hive.TableMeta> get_table_meta(1: string db_patterns, 2: string tbl_patterns, 3: list<string> tbl_types)
    throws (1: hive.MetaException o1)
  hive.GetTableResult get_table_req(1: hive.GetTableRequest req)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  list<hive.FieldSchema> get_fields(1: string db_name, 2: string table_name) throws (1: hive.MetaException o1)
  void create_table(1: hive.Table tbl) throws (1: hive.AlreadyExistsException o1, 3: hive.MetaException o3)
  void drop_table(1: string dbname, 2: string name, 3: bool deleteData)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o3)
  hive.Empty alter_table_req(1: hive.AlterTableRequest req) throws (2: hive.MetaException o2)
  void alter_table_with_environment_context(1: string dbname, 2: string tbl_name, 3: hive.Table new_tbl)
    throws (2: hive.MetaException o2)

  // ---- Partitions ----
  list<string> get_partition_names(1: string db_name, 2: string tbl_name, 3: i16 max_parts = -1)
    throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  list<string> get_partition_names_ps(1: string db_name, 2: string tbl_name, 3: list<string> part_vals,
                                      4: i16 max_parts = -1)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  hive.Partition get_partition(1: string db_name, 2: string tbl_name, 3: list<string> part_vals)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  list<hive.Partition> get_partitions_by_names(1: string db_name, 2: string tbl_name, 3: list<string> names)
    throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  i32 add_partitions(1: list<hive.Partition> new_parts) throws (3: hive.MetaException o3)
  void alter_partition(1: string db_name, 2: string tbl_name, 3: hive.Partition new_part)
    throws (2: hive.MetaException o2)
  hive.Empty alter_partitions_req(1: hive.AlterPartitionsRequest req) throws (2: hive.MetaException o2)

  // ---- Column statistics, which are accepted and discarded ----
  hive.TableStatsResult get_table_statistics_req()
  hive.PartitionsStatsResult get_partitions_statistics_req()
  bool update_table_column_statistics()
  bool update_partition_column_statistics()
}
