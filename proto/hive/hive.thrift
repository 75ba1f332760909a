// The structures and exceptions of the Hive 4 metastore that Skep uses, with Hive's names and field ids.
//
// A field of a request is left out only if ignoring it cannot change what a call does to the catalog or to files, or
// which objects it returns: hints for caches and statistics, and requests for a smaller reply.
//
// Fields that Hive declares without a requiredness are optional here. Generated C++ would otherwise always write them,
// and the metastore takes an empty string for a value.

namespace cpp skep.hive
namespace py hive_types

enum TxnState {
  COMMITTED = 1
  ABORTED = 2
  OPEN = 3
}

enum TxnType {
  DEFAULT = 0
  REPL_CREATED = 1
  READ_ONLY = 2
  COMPACTION = 3
  MATER_VIEW_REBUILD = 4
  SOFT_DELETE = 5
  REBALANCE_COMPACTION = 6
}

enum LockType {
  SHARED_READ = 1
  SHARED_WRITE = 2
  EXCLUSIVE = 3
  EXCL_WRITE = 4
}

enum LockLevel {
  DB = 1
  TABLE = 2
  PARTITION = 3
}

enum LockState {
  ACQUIRED = 1
  WAITING = 2
  ABORT = 3
  NOT_ACQUIRED = 4
}

enum DataOperationType {
  SELECT = 1
  INSERT = 2
  UPDATE = 3
  DELETE = 4
  UNSET = 5
  NO_TXN = 6
}

enum CompactionType {
  MINOR = 1
  MAJOR = 2
  REBALANCE = 3
  ABORT_TXN_CLEANUP = 4
  SMART_OPTIMIZE = 5
}

enum PrincipalType {
  USER = 1
  ROLE = 2
  GROUP = 3
}

enum ClientCapability {
  TEST_CAPABILITY = 1
  INSERT_ONLY_TABLES = 2
}

// ---- Column statistics ----

struct Decimal {
  1: required binary unscaled  // big-endian, two's complement
  3: required i16 scale
}

struct Date {
  1: required i64 daysSinceEpoch
}

// Hive's Timestamp.
struct TimestampValue {
  1: required i64 secondsSinceEpoch
}

struct BooleanColumnStatsData {
  1: required i64 numTrues
  2: required i64 numFalses
  3: required i64 numNulls
  4: optional binary bitVectors
}

struct LongColumnStatsData {
  1: optional i64 lowValue
  2: optional i64 highValue
  3: required i64 numNulls
  4: required i64 numDVs
  5: optional binary bitVectors
  6: optional binary histogram
}

struct DoubleColumnStatsData {
  1: optional double lowValue
  2: optional double highValue
  3: required i64 numNulls
  4: required i64 numDVs
  5: optional binary bitVectors
  6: optional binary histogram
}

struct DecimalColumnStatsData {
  1: optional Decimal lowValue
  2: optional Decimal highValue
  3: required i64 numNulls
  4: required i64 numDVs
  5: optional binary bitVectors
  6: optional binary histogram
}

struct DateColumnStatsData {
  1: optional Date lowValue
  2: optional Date highValue
  3: required i64 numNulls
  4: required i64 numDVs
  5: optional binary bitVectors
  6: optional binary histogram
}

struct TimestampColumnStatsData {
  1: optional TimestampValue lowValue
  2: optional TimestampValue highValue
  3: required i64 numNulls
  4: required i64 numDVs
  5: optional binary bitVectors
  6: optional binary histogram
}

struct StringColumnStatsData {
  1: required i64 maxColLen
  2: required double avgColLen
  3: required i64 numNulls
  4: required i64 numDVs
  5: optional binary bitVectors
}

struct BinaryColumnStatsData {
  1: required i64 maxColLen
  2: required double avgColLen
  3: required i64 numNulls
  4: optional binary bitVectors
}

union ColumnStatisticsData {
  1: BooleanColumnStatsData booleanStats
  2: LongColumnStatsData longStats
  3: DoubleColumnStatsData doubleStats
  4: StringColumnStatsData stringStats
  5: BinaryColumnStatsData binaryStats
  6: DecimalColumnStatsData decimalStats
  7: DateColumnStatsData dateStats
  8: TimestampColumnStatsData timestampStats
}

struct ColumnStatisticsObj {
  1: required string colName
  2: required string colType
  3: required ColumnStatisticsData statsData
}

struct ColumnStatisticsDesc {
  1: required bool isTblLevel
  2: required string dbName
  3: required string tableName
  4: optional string partName
  5: optional i64 lastAnalyzed
  6: optional string catName
}

struct ColumnStatistics {
  1: required ColumnStatisticsDesc statsDesc
  2: required list<ColumnStatisticsObj> statsObj
  3: optional bool isStatsCompliant
  4: optional string engine
}

struct SetPartitionsStatsRequest {
  1: required list<ColumnStatistics> colStats
  2: optional bool needMerge
  5: optional string engine
}

struct SetPartitionsStatsResponse {
  1: required bool result
}

struct TableStatsRequest {
  1: required string dbName
  2: required string tblName
  3: required list<string> colNames
  6: optional string engine
  4: optional string catName
}

struct TableStatsResult {
  1: required list<ColumnStatisticsObj> tableStats
  2: optional bool isStatsCompliant
}

struct PartitionsStatsRequest {
  1: required string dbName
  2: required string tblName
  3: required list<string> colNames
  4: required list<string> partNames
  7: optional string engine
  5: optional string catName
}

struct PartitionsStatsResult {
  1: required map<string, list<ColumnStatisticsObj>> partStats
  2: optional bool isStatsCompliant
}

struct DeleteColumnStatisticsRequest {
  2: required string db_name
  3: required string tbl_name
  4: optional list<string> part_names
  5: optional list<string> col_names
  6: optional string engine
  7: optional bool tableLevel
  1: optional string catName
}

struct AggrStats {
  1: required list<ColumnStatisticsObj> colStats
  2: required i64 partsFound
  3: optional bool isStatsCompliant
}

// ---- Catalog ----

struct FieldSchema {
  1: optional string name
  2: optional string type
  3: optional string comment
}

struct Order {
  1: optional string col
  2: optional i32 order  // 1 ascending, 0 descending
}

struct SerDeInfo {
  1: optional string name
  2: optional string serializationLib
  3: optional map<string, string> parameters
  4: optional string description
  5: optional string serializerClass
  6: optional string deserializerClass
  7: optional i32 serdeType
}

struct SkewedInfo {
  1: optional list<string> skewedColNames
  2: optional list<list<string>> skewedColValues
  3: optional map<list<string>, string> skewedColValueLocationMaps
}

struct StorageDescriptor {
  1: optional list<FieldSchema> cols
  2: optional string location
  3: optional string inputFormat
  4: optional string outputFormat
  5: optional bool compressed
  6: optional i32 numBuckets
  7: optional SerDeInfo serdeInfo
  8: optional list<string> bucketCols
  9: optional list<Order> sortCols
  10: optional map<string, string> parameters
  11: optional SkewedInfo skewedInfo
  12: optional bool storedAsSubDirectories
}

struct Database {
  1: optional string name
  2: optional string description
  3: optional string locationUri
  4: optional map<string, string> parameters
  6: optional string ownerName
  7: optional PrincipalType ownerType
  8: optional string catalogName
  9: optional i32 createTime
  10: optional string managedLocationUri
  11: optional i32 type  // 1 native, 2 remote
}

// The part of a Table that Hive needs of a materialized view's source.
struct SourceDescription {
  1: string tableName
  2: string dbName
  9: map<string, string> parameters
  17: string catName
}

struct SourceTable {
  1: required SourceDescription table
  2: required i64 insertedCount
  3: required i64 updatedCount
  4: required i64 deletedCount
}

// What a materialized view was built from.
struct CreationMetadata {
  1: required string catName
  2: required string dbName
  3: required string tblName
  4: required set<string> tablesUsed
  5: optional string validTxnList
  6: optional i64 materializationTime
  7: optional list<SourceTable> sourceTables  // since Hive 4
}

struct Materialization {
  1: required bool sourceTablesUpdateDeleteModified
  2: required bool sourceTablesCompacted
}

struct UpdateTransactionalStatsRequest {
  1: required i64 tableId
  2: required i64 insertCount
  3: required i64 updatedCount
  4: required i64 deletedCount
}

struct Table {
  1: optional string tableName
  2: optional string dbName
  3: optional string owner
  4: optional i32 createTime
  5: optional i32 lastAccessTime
  6: optional i32 retention
  7: optional StorageDescriptor sd
  8: optional list<FieldSchema> partitionKeys
  9: optional map<string, string> parameters
  10: optional string viewOriginalText
  11: optional string viewExpandedText
  12: optional string tableType
  14: optional bool temporary
  15: optional bool rewriteEnabled
  16: optional CreationMetadata creationMetadata
  17: optional string catName
  18: optional PrincipalType ownerType
  19: optional i64 writeId
  21: optional ColumnStatistics colStats
  22: optional i8 accessType  // 1 none, 2 read, 8 read and write
  25: optional i64 id
  // The last two again, under the numbers of HDP and CDP. Apache's fields 23 and 26 have other types.
  23: optional i8 clouderaAccessType
  26: optional i64 clouderaId
}

struct Partition {
  1: optional list<string> values
  2: optional string dbName
  3: optional string tableName
  4: optional i32 createTime
  5: optional i32 lastAccessTime
  6: optional StorageDescriptor sd
  7: optional map<string, string> parameters
  9: optional string catName
  10: optional i64 writeId
  12: optional ColumnStatistics colStats
}

struct ClientCapabilities {
  1: required list<ClientCapability> values
}

struct GetTableRequest {
  1: required string dbName
  2: required string tblName
  3: optional ClientCapabilities capabilities
  4: optional string catName
  7: optional bool getColumnStats
  10: optional string engine
  8: optional list<string> processorCapabilities
}

struct GetTableResult {
  1: required Table table
}

struct GetPartitionsByNamesRequest {
  1: required string db_name
  2: required string tbl_name
  3: optional list<string> names
  4: optional bool get_col_stats
  7: optional string engine
}

struct GetPartitionsByNamesResult {
  1: required list<Partition> partitions
}

struct TableMeta {
  1: required string dbName
  2: required string tableName
  3: required string tableType
  4: optional string comments
  5: optional string catName
  6: optional string ownerName
  7: optional PrincipalType ownerType
}

// Stands for a structure of which no field is used.
struct Empty {}

// These stand for the requests of which only the first fields are used.
struct DatabaseRequest {
  1: optional string name
  2: optional string catName
}

struct TableRequest {
  1: required string dbName
  2: required string tblName
  3: optional string catName
}

struct CatalogTableRequest {
  1: optional string catName
  2: required string dbName
  3: required string tblName
}

// These stand for the responses that only wrap a value.
struct NameList {
  1: required list<string> names
}

struct FieldList {
  1: required list<FieldSchema> fields
}

struct TableList {
  1: required list<Table> tables
}

struct PartitionList {
  1: optional list<Partition> partitions
}

struct PrivilegeGrantInfo {
  1: optional string privilege
  3: optional string grantor
  4: optional PrincipalType grantorType
  5: optional bool grantOption
}

struct PrincipalPrivilegeSet {
  1: optional map<string, list<PrivilegeGrantInfo>> userPrivileges
}

struct HiveObjectRef {
  2: optional string dbName
  3: optional string objectName
  6: optional string catName
  1: optional i32 objectType  // 3 for a table
}

struct HiveObjectPrivilege {
  2: optional string principalName
  4: optional PrivilegeGrantInfo grantInfo
  1: optional HiveObjectRef hiveObject
  3: optional PrincipalType principalType
  5: optional string authorizer
}

struct PrivilegeBag {
  1: required list<HiveObjectPrivilege> privileges
}

// Of these, only what names them.
struct ResourcePlan {
  1: required string name
}

struct ResourcePlanList {
  1: optional list<ResourcePlan> plans
}

struct EnvironmentContext {
  1: optional map<string, string> properties
}

struct GetCatalogRequest {
  1: optional string name
}

struct Catalog {
  1: optional string name
  3: optional string locationUri
}

struct GetCatalogResponse {
  1: optional Catalog catalog
}

struct GetDatabaseObjectsRequest {
  1: optional string catalogName
  2: optional string pattern
}

struct GetDatabaseObjectsResponse {
  1: required list<Database> databases
}

struct AlterDatabaseRequest {
  1: required string oldDbName
  2: required Database newDb
}

struct DropDatabaseRequest {
  1: required string name
  3: required bool ignoreUnknownDb
  4: required bool deleteData
  5: required bool cascade
  2: optional string catName
}

struct ResourceUri {
  1: optional i32 resourceType
  2: optional string uri
}

struct Function {
  1: optional string functionName
  2: optional string dbName
  3: optional string className
  4: optional string ownerName
  5: optional PrincipalType ownerType
  6: optional i32 createTime
  7: optional i32 functionType
  8: optional list<ResourceUri> resourceUris
  9: optional string catName
}

struct GetFunctionsRequest {
  1: required string dbName
  3: optional string pattern
  4: optional bool returnNames = true
  2: optional string catName
}

struct GetFunctionsResponse {
  1: optional list<string> function_names
  2: optional list<Function> functions
}

struct GetAllFunctionsResponse {
  1: optional list<Function> functions
}

// ---- Constraints, with an entry for each column ----

struct SQLPrimaryKey {
  1: optional string table_db
  2: optional string table_name
  3: optional string column_name
  4: optional i32 key_seq
  5: optional string pk_name
  6: optional bool enable_cstr
  7: optional bool validate_cstr
  8: optional bool rely_cstr
  9: optional string catName
}

struct SQLForeignKey {
  1: optional string pktable_db
  2: optional string pktable_name
  3: optional string pkcolumn_name
  4: optional string fktable_db
  5: optional string fktable_name
  6: optional string fkcolumn_name
  7: optional i32 key_seq
  8: optional i32 update_rule
  9: optional i32 delete_rule
  10: optional string fk_name
  11: optional string pk_name
  12: optional bool enable_cstr
  13: optional bool validate_cstr
  14: optional bool rely_cstr
  15: optional string catName
}

struct SQLUniqueConstraint {
  1: optional string catName
  2: optional string table_db
  3: optional string table_name
  4: optional string column_name
  5: optional i32 key_seq
  6: optional string uk_name
  7: optional bool enable_cstr
  8: optional bool validate_cstr
  9: optional bool rely_cstr
}

struct SQLNotNullConstraint {
  1: optional string catName
  2: optional string table_db
  3: optional string table_name
  4: optional string column_name
  5: optional string nn_name
  6: optional bool enable_cstr
  7: optional bool validate_cstr
  8: optional bool rely_cstr
}

struct SQLDefaultConstraint {
  1: optional string catName
  2: optional string table_db
  3: optional string table_name
  4: optional string column_name
  5: optional string default_value
  6: optional string dc_name
  7: optional bool enable_cstr
  8: optional bool validate_cstr
  9: optional bool rely_cstr
}

struct SQLCheckConstraint {
  1: optional string catName
  2: optional string table_db
  3: optional string table_name
  4: optional string column_name
  5: optional string check_expression
  6: optional string dc_name
  7: optional bool enable_cstr
  8: optional bool validate_cstr
  9: optional bool rely_cstr
}

struct SQLAllTableConstraints {
  1: optional list<SQLPrimaryKey> primaryKeys
  2: optional list<SQLForeignKey> foreignKeys
  3: optional list<SQLUniqueConstraint> uniqueConstraints
  4: optional list<SQLNotNullConstraint> notNullConstraints
  5: optional list<SQLDefaultConstraint> defaultConstraints
  6: optional list<SQLCheckConstraint> checkConstraints
}

// Hive has a request and a response of each of these shapes.
struct PrimaryKeyList {
  1: required list<SQLPrimaryKey> entries
}

struct ForeignKeyList {
  1: required list<SQLForeignKey> entries
}

struct UniqueConstraintList {
  1: required list<SQLUniqueConstraint> entries
}

struct NotNullConstraintList {
  1: required list<SQLNotNullConstraint> entries
}

struct DefaultConstraintList {
  1: required list<SQLDefaultConstraint> entries
}

struct CheckConstraintList {
  1: required list<SQLCheckConstraint> entries
}

struct AllTableConstraintsResponse {
  1: required SQLAllTableConstraints allTableConstraints
}

struct ForeignKeysRequest {
  1: optional string parent_db_name
  2: optional string parent_tbl_name
  3: optional string foreign_db_name
  4: optional string foreign_tbl_name
  5: optional string catName
}

struct DropConstraintRequest {
  1: required string dbname
  2: required string tablename
  3: required string constraintname
  4: optional string catName
}

// ---- Changes of tables ----

struct GetTablesRequest {
  1: required string dbName
  2: optional list<string> tblNames
  3: optional ClientCapabilities capabilities
  8: optional string tablesPattern
  5: optional list<string> processorCapabilities
  4: optional string catName
}

struct GetTablesExtRequest {
  1: required string catalog
  2: required string database
  3: required string tableNamePattern
  5: optional i32 limit
  6: optional list<string> processorCapabilities
}

struct ExtendedTableInfo {
  1: required string tblName
  2: optional i32 accessType
}

struct CreateTableRequest {
  1: required Table table
  3: optional list<SQLPrimaryKey> primaryKeys
  4: optional list<SQLForeignKey> foreignKeys
  5: optional list<SQLUniqueConstraint> uniqueConstraints
  6: optional list<SQLNotNullConstraint> notNullConstraints
  7: optional list<SQLDefaultConstraint> defaultConstraints
  8: optional list<SQLCheckConstraint> checkConstraints
}

struct DropTableRequest {
  2: required string dbName
  3: required string tableName
  4: optional bool deleteData
  1: optional string catName
}

struct TruncateTableRequest {
  1: required string dbName
  2: required string tableName
  3: optional list<string> partNames
  4: optional i64 writeId
  6: optional EnvironmentContext environmentContext
}

struct AlterTableRequest {
  2: required string dbName
  3: required string tableName
  4: required Table table
  5: optional EnvironmentContext environmentContext
  10: optional string expectedParameterKey
  11: optional string expectedParameterValue
  1: optional string catName
}

// ---- Partitions ----

struct GetPartitionRequest {
  2: required string dbName
  3: required string tblName
  4: required list<string> partVals
  1: optional string catName
}

struct GetPartitionResponse {
  1: required Partition partition
}

struct PartitionsRequest {
  2: required string dbName
  3: required string tblName
  4: optional i16 maxParts = -1
  1: optional string catName
}

// Also GetPartitionNamesPsRequest.
struct GetPartitionsPsWithAuthRequest {
  2: required string dbName
  3: required string tblName
  4: optional list<string> partVals
  5: optional i16 maxParts = -1
  13: optional list<string> partNames
  1: optional string catName
}

struct GetPartitionsByFilterRequest {
  2: optional string dbName
  3: optional string tblName
  4: optional string filter
  5: optional i16 maxParts = -1
  1: optional string catName
}

struct PartitionsByExprRequest {
  1: required string dbName
  2: required string tblName
  3: required binary expr
  5: optional i16 maxParts = -1
  7: optional string order
  6: optional string catName
  4: optional string defaultPartitionName
}

struct PartitionsByExprResult {
  1: required list<Partition> partitions
  2: required bool hasUnknownPartitions
}

struct PartitionWithoutSD {
  1: optional list<string> values
  3: optional i32 lastAccessTime
  4: optional string relativePath
  5: optional map<string, string> parameters
}

struct PartitionSpecWithSharedSD {
  1: optional list<PartitionWithoutSD> partitions
  2: optional StorageDescriptor sd
}

// Hive's PartitionSpec.
struct PartitionSpecification {
  1: optional string dbName
  2: optional string tableName
  3: optional string rootPath
  4: optional PartitionSpecWithSharedSD sharedSDPartitionSpec
  5: optional PartitionList partitionList
  6: optional string catName
}

struct PartitionsSpecByExprResult {
  1: required list<PartitionSpecification> partitionsSpec
  2: required bool hasUnknownPartitions
}

enum PartitionFilterMode {
  BY_NAMES = 0
  BY_VALUES = 1
  BY_EXPR = 2
}

struct GetPartitionsFilterSpec {
  7: optional PartitionFilterMode filterMode
  8: optional list<string> filters
}

// Without its projection: the reply has all fields.
struct GetPartitionsRequest {
  2: optional string dbName
  3: optional string tblName
  8: optional GetPartitionsFilterSpec filterSpec
  1: optional string catName
}

struct GetPartitionsResponse {
  1: required list<PartitionSpecification> partitionSpec
}

struct MaxAllocatedWriteId {
  1: required i64 maxWriteId
}

struct AddPartitionsRequest {
  1: required string dbName
  2: required string tblName
  3: required list<Partition> parts
  4: required bool ifNotExists
  5: optional bool needResult = true
  9: optional list<FieldSchema> partitionColSchema
  6: optional string catName
}

struct AddPartitionsResult {
  1: optional list<Partition> partitions
  3: optional list<FieldSchema> partitionColSchema
}

struct AppendPartitionsRequest {
  1: optional string catName
  2: required string dbName
  3: required string tableName
  4: optional string name
  5: optional list<string> partVals
}

struct AlterPartitionsRequest {
  2: required string dbName
  3: required string tableName
  4: required list<Partition> partitions
  9: optional list<FieldSchema> partitionColSchema
  1: optional string catName
}

struct RenamePartitionRequest {
  2: required string dbName
  3: required string tableName
  4: required list<string> partVals
  5: required Partition newPart
  1: optional string catName
  8: optional bool clonePart
}

struct DropPartitionRequest {
  2: required string dbName
  3: required string tblName
  4: optional string partName
  5: optional list<string> partVals
  6: optional bool deleteData
  1: optional string catName
}

struct DropPartitionsExpr {
  1: required binary expr
}

union RequestPartsSpec {
  1: list<string> names
  2: list<DropPartitionsExpr> exprs
}

struct DropPartitionsRequest {
  1: required string dbName
  2: required string tblName
  3: required RequestPartsSpec parts
  4: optional bool deleteData
  5: optional bool ifExists = true
  8: optional bool needResult = true
  9: optional string catName
}

// ---- Skep's own: what its catalog keeps in attachments, in Thrift's compact protocol ----

struct TableFields {
  1: optional Table table  // without what the catalog holds in its own form
  2: optional set<string> derivedProperties  // that were not among the table's parameters
}

// The last build of a materialized view.
struct ViewBuild {
  1: string lists  // Hive's validTxnList
  2: i64 time  // in milliseconds
  3: i64 snapshot  // the lists show all commits up to this sequence; 0 if that is unknown
  4: i64 sourcesChecksum
  5: i64 lastWriteId  // of the view itself
  6: string leftover  // a partition that may have rows of an earlier build
}

struct PartitionFields {
  1: optional i32 createTime
  2: optional i32 lastAccessTime
  3: optional map<string, string> parameters
  4: optional i64 descriptor  // the number of an attachment of the table
}

// ---- Transactions ----

struct OpenTxnRequest {
  1: required i32 num_txns
  2: required string user
  3: required string hostname
  4: optional string agentInfo
  5: optional string replPolicy
  7: optional TxnType txn_type
}

struct OpenTxnsResponse {
  1: required list<i64> txn_ids
}

struct CommitTxnRequest {
  1: required i64 txnid
  2: optional string replPolicy
  5: optional Empty keyValue
  6: optional bool exclWriteEnabled
  7: optional TxnType txn_type
  4: optional Empty replLastIdInfo
}

struct AbortTxnRequest {
  1: required i64 txnid
  2: optional string replPolicy
  3: optional TxnType txn_type
  4: optional i64 errorCode
}

struct AbortTxnsRequest {
  1: required list<i64> txn_ids
}

struct HeartbeatRequest {
  1: optional i64 lockid
  2: optional i64 txnid
}

struct HeartbeatTxnRangeRequest {
  1: required i64 min
  2: required i64 max
}

struct HeartbeatTxnRangeResponse {
  1: required set<i64> aborted
  2: required set<i64> nosuch
}

struct GetOpenTxnsRequest {
  1: optional list<TxnType> excludeTxnTypes
}

struct GetOpenTxnsResponse {
  1: required i64 txn_high_water_mark
  2: required list<i64> open_txns  // open and aborted ones, ascending
  3: optional i64 min_open_txn  // counts the excluded types too
  4: required binary abortedBits  // bit i, low bit first, marks entry i as aborted
}

struct TxnInfo {
  1: required i64 id
  2: required TxnState state
  3: required string user
  4: required string hostname
  5: optional string agentInfo
  8: optional i64 startedTime
  9: optional i64 lastHeartbeatTime
}

struct GetOpenTxnsInfoResponse {
  1: required i64 txn_high_water_mark
  2: required list<TxnInfo> open_txns
}

struct GetValidWriteIdsRequest {
  1: required list<string> fullTableNames
  2: optional string validTxnList
  3: optional i64 writeId
}

struct TableValidWriteIds {
  1: required string fullTableName
  2: required i64 writeIdHighWaterMark
  3: required list<i64> invalidWriteIds
  4: optional i64 minOpenWriteId
  5: required binary abortedBits
}

struct GetValidWriteIdsResponse {
  1: required list<TableValidWriteIds> tblValidWriteIds
}

struct AllocateTableWriteIdsRequest {
  1: required string dbName
  2: required string tableName
  3: optional list<i64> txnIds
  4: optional string replPolicy
  6: optional bool reallocate
}

struct TxnToWriteId {
  1: required i64 txnId
  2: required i64 writeId
}

struct AllocateTableWriteIdsResponse {
  1: required list<TxnToWriteId> txnToWriteIds
}

struct ReplTblWriteIdStateRequest {
  1: required string validWriteIdlist
  2: required string user
  3: required string hostName
  4: required string dbName
  5: required string tableName
}

struct SeedTxnIdRequest {
  1: required i64 seedTxnId
}

struct AddDynamicPartitions {
  1: required i64 txnid
  2: required i64 writeid
  3: required string dbname
  4: required string tablename
  5: required list<string> partitionnames
  6: optional DataOperationType operationType
}

// ---- Locks ----

struct LockComponent {
  1: required LockType type
  2: required LockLevel level
  3: required string dbname
  4: optional string tablename
  5: optional string partitionname
  6: optional DataOperationType operationType
  7: optional bool isTransactional
  8: optional bool isDynamicPartitionWrite
}

struct LockRequest {
  1: required list<LockComponent> component
  2: optional i64 txnid
  3: required string user
  4: required string hostname
  5: optional string agentInfo
  6: optional bool zeroWaitReadEnabled
}

struct LockResponse {
  1: required i64 lockid
  2: required LockState state
  3: optional string errorMessage
}

struct CheckLockRequest {
  1: required i64 lockid
  2: optional i64 txnid
  3: optional i64 elapsed_ms
}

struct UnlockRequest {
  1: required i64 lockid
}

struct ShowLocksRequest {
  1: optional string dbname
  2: optional string tablename
  3: optional string partname
  5: optional i64 txnid
}

struct ShowLocksResponseElement {
  1: required i64 lockid
  2: required string dbname
  3: optional string tablename
  4: optional string partname
  5: required LockState state
  6: required LockType type
  7: optional i64 txnid
  8: required i64 lastheartbeat
  9: optional i64 acquiredat
  10: required string user
  11: required string hostname
  13: optional string agentInfo
  14: optional i64 blockedByExtId
  15: optional i64 blockedByIntId
  16: optional i64 lockIdInternal
}

struct ShowLocksResponse {
  1: optional list<ShowLocksResponseElement> locks
}

// ---- Compaction ----

struct CompactionRequest {
  1: required string dbname
  2: required string tablename
  3: optional string partitionname
  4: required CompactionType type
  5: optional string runas
  6: optional map<string, string> properties
  7: optional string initiatorId
  8: optional string initiatorVersion
  9: optional string poolName
  10: optional i32 numberOfBuckets
  11: optional string orderByClause
}

struct CompactionResponse {
  1: required i64 id
  2: required string state
  3: required bool accepted
  4: optional string errormessage
}

struct FindNextCompactRequest {
  1: optional string workerId
  2: optional string workerVersion
  3: optional string poolName
}

struct CompactionInfoStruct {
  1: required i64 id
  2: required string dbname
  3: required string tablename
  4: optional string partitionname
  5: required CompactionType type
  6: optional string runas
  7: optional string properties
  12: optional i64 highestWriteId
  13: optional string errorMessage
  17: optional string poolname
  18: optional i32 numberOfBuckets
  19: optional string orderByClause
}

struct OptionalCompactionInfoStruct {
  1: optional CompactionInfoStruct ci
}

struct LatestCompactionsRequest {
  1: required string dbname
  2: required string tablename
  3: optional list<string> partitionnames
  4: optional i64 lastCompactionId
}

struct LatestCompactionsResponse {
  1: required list<CompactionInfoStruct> compactions
}

struct ShowCompactRequest {
  1: optional i64 id
  2: optional string poolName
  3: optional string dbName
  4: optional string tbName
  5: optional string partName
  6: optional CompactionType type
  7: optional string state  // one letter: i, w, r, ...
  8: optional i64 limit
  9: optional string order
}

struct ShowCompactResponseElement {
  1: required string dbname
  2: required string tablename
  3: optional string partitionname
  4: required CompactionType type
  5: required string state
  6: optional string workerid
  7: optional i64 start
  8: optional string runAs
  9: optional i64 hightestTxnId  // holds the highest write id
  11: optional i64 endTime
  13: optional i64 id
  14: optional string errorMessage
  15: optional i64 enqueueTime
  17: optional string initiatorId
  20: optional string poolName
  21: optional i64 nextTxnId
  22: optional i64 txnId
  23: optional i64 commitTime
  24: optional i64 hightestWriteId
}

struct ShowCompactResponse {
  1: required list<ShowCompactResponseElement> compacts
}

struct AbortCompactionRequest {
  1: required list<i64> compactionIds
}

struct AbortCompactionResponseElement {
  1: required i64 compactionId
  2: optional string status
  3: optional string message
}

struct AbortCompactResponse {
  1: required map<i64, AbortCompactionResponseElement> abortedcompacts
}

// ---- Exceptions ----

exception MetaException { 1: string message }
exception NoSuchObjectException { 1: string message }
exception AlreadyExistsException { 1: string message }
exception InvalidObjectException { 1: string message }
exception InvalidOperationException { 1: string message }
exception UnknownDBException { 1: string message }
exception UnknownTableException { 1: string message }
exception NoSuchTxnException { 1: string message }
exception TxnAbortedException { 1: string message }
exception TxnOpenException { 1: string message }
exception NoSuchLockException { 1: string message }
exception ConfigValSecurityException { 1: string message }

// ---- Notifications ----

struct CurrentNotificationEventId {
  1: required i64 eventId
}

struct NotificationEventRequest {
  1: required i64 lastEvent
  2: optional i32 maxEvents
  3: optional list<string> eventTypeSkipList
  4: optional string catName
  5: optional string dbName
  6: optional list<string> tableNames
  7: optional list<string> eventTypeList
}

struct NotificationEvent {
  1: required i64 eventId
  2: required i32 eventTime
  3: required string eventType
  4: optional string dbName
  5: optional string tableName
  6: required string message
  7: optional string messageFormat
  8: optional string catName
}

struct NotificationEventResponse {
  1: required list<NotificationEvent> events
}

struct NotificationEventsCountRequest {
  1: required i64 fromEventId
  2: required string dbName
  3: optional string catName
  4: optional i64 toEventId
  5: optional i64 limit
  6: optional list<string> tableNames
}

struct NotificationEventsCountResponse {
  1: required i64 eventsCount
}

struct InsertEventRequestData {
  1: optional bool replace
  2: optional list<string> filesAdded
  3: optional list<string> filesAddedChecksum
  5: optional list<string> partitionVal
}

union FireEventRequestData {
  1: InsertEventRequestData insertData
  2: list<InsertEventRequestData> insertDatas
  3: bool refreshEvent
}

struct FireEventRequest {
  1: required bool successful
  2: required FireEventRequestData data
  3: optional string dbName
  4: optional string tableName
  5: optional list<string> partitionVals
  6: optional string catName
  7: optional map<string, string> tblParams
  8: optional list<list<string>> batchPartitionValsForRefresh
}

struct FireEventResponse {
  1: required list<i64> eventIds
}

struct GetAllWriteEventInfoRequest {
  1: required i64 txnId
  2: optional string dbName
  3: optional string tableName
}

struct WriteEventInfo {
  1: required i64 writeId
  2: required string database
  3: required string table
  4: required string files
  5: optional string partition
  6: optional string tableObj
  7: optional string partitionObj
}
