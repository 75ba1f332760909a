// The structures that HDP and CDP number differently from Apache Hive, with Cloudera's numbers and types, and methods
// that carry them. docs/internals/testing.md names the sources.

include "hive.thrift"

namespace py hive_cloudera

struct Table {
  1: string tableName
  2: string dbName
  3: string owner
  4: i32 createTime
  7: hive.StorageDescriptor sd
  8: list<hive.FieldSchema> partitionKeys
  9: map<string, string> parameters
  12: string tableType
  23: i8 accessType
  24: list<string> requiredReadCapabilities
  25: list<string> requiredWriteCapabilities
  // Only in CDP.
  26: i64 id
  27: hive.Empty fileMetadata
  28: hive.Empty dictionary
  29: i64 txnId
}

// What Apache Hive 4 has under the same numbers. Skep's own IDL leaves some of it out.
struct ApacheTable {
  22: i8 accessType
  23: list<string> requiredReadCapabilities
  24: list<string> requiredWriteCapabilities
  25: i64 id
  26: hive.Empty fileMetadata
}

struct GetTableResult {
  1: Table table
}

struct GetTablesResult {
  1: list<Table> tables
}

// It is empty in HDP. Older releases of CDP have at most the first field.
struct ShowCompactRequest {
  1: string poolName
  2: string order
  3: i64 id
  4: string dbName
  5: string tbName
  6: string partName
  7: hive.CompactionType type
  8: string state
  9: i64 limit
}

service Cloudera {
  GetTableResult get_table_req(1: hive.GetTableRequest req) throws (1: hive.MetaException o1, 2: hive.NoSuchObjectException o2)
  GetTablesResult get_table_objects_by_name_req(1: hive.GetTablesRequest req) throws (1: hive.MetaException o1)
  void alter_table(1: string dbname, 2: string tbl_name, 3: Table new_tbl)
      throws (1: hive.InvalidOperationException o1, 2: hive.MetaException o2)
  hive.ShowCompactResponse show_compact(1: ShowCompactRequest rqst)
}
