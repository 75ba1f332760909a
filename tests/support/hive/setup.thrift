// Further methods of Hive's metastore, with which the tests set the scene.

include "hive.thrift"
include "calls.thrift"

namespace py hive_setup

// Hive's CreateTableRequest, with a field that Skep has no use for.
struct NewTable {
  1: required hive.Table table
  9: optional list<string> processorCapabilities
}

service Setup extends calls.MetastoreCalls {
  void create_table_req(1: NewTable request)
      throws (1: hive.AlreadyExistsException o1, 2: hive.InvalidObjectException o2, 3: hive.MetaException o3,
              4: hive.NoSuchObjectException o4)
  void drop_database(1: string name, 2: bool deleteData, 3: bool cascade)
      throws (1: hive.NoSuchObjectException o1, 2: hive.InvalidOperationException o2, 3: hive.MetaException o3)
  hive.Partition add_partition(1: hive.Partition new_part)
      throws (1: hive.InvalidObjectException o1, 2: hive.AlreadyExistsException o2, 3: hive.MetaException o3)
  bool drop_partition(1: string db_name, 2: string tbl_name, 3: list<string> part_vals, 4: bool deleteData)
      throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  void truncate_table(1: string dbName, 2: string tableName) throws (1: hive.MetaException o1)
  bool submit_for_cleanup(1: hive.CompactionRequest o1, 2: i64 o2, 3: i64 o3) throws (1: hive.MetaException o1)
  hive.AllocateTableWriteIdsResponse allocate_table_write_ids(1: hive.AllocateTableWriteIdsRequest rqst)
      throws (1: hive.NoSuchTxnException o1, 2: hive.TxnAbortedException o2, 3: hive.MetaException o3)
}

// Hive's DropPartitionsRequest, with the context that asks for a soft drop.
struct PartitionDrop {
  1: required string dbName
  2: required string tblName
  3: required hive.RequestPartsSpec parts
  4: optional bool deleteData
  7: optional hive.EnvironmentContext environmentContext
}

// What Hive's statements call with lockless reads. Only a real metastore gets these.
service Statements {
  hive.Empty drop_partitions_req(1: PartitionDrop req) throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o2)
  void drop_table_with_environment_context(1: string dbname, 2: string name, 3: bool deleteData, 4: hive.EnvironmentContext context)
      throws (1: hive.NoSuchObjectException o1, 2: hive.MetaException o3)
  void add_write_ids_to_min_history(1: i64 txnId, 2: map<string, i64> writeIds) throws (1: hive.MetaException o2)
}
