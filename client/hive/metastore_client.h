#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "client/hive/connection_options.h"
#include "proto/hive/hive_types.h"
#include "storage/model/snapshot.h"

namespace skep::hive {

class MetastoreCallsClient;

// A row of SHOW COMPACTIONS. Numbers that the metastore has not recorded are 0.
using CompactionEntry = ShowCompactResponseElement;

inline constexpr std::string_view kStateInitiated = "initiated";
inline constexpr std::string_view kStateWorking = "working";
inline constexpr std::string_view kStateReady = "ready for cleaning";
inline constexpr std::string_view kStateSucceeded = "succeeded";
inline constexpr std::string_view kStateFailed = "failed";

// Blocking calls to a Hive metastore over one connection, which is opened on demand to the first
// address that answers. Hive 3.1 lacks those from ClaimCompaction on. Thread-compatible.
//
// Errors: UNAVAILABLE if the metastore was not reached or did not answer, so that the call may or
// may not have taken effect; kNoSuchTable for any missing object; kNoSuchTxn, kTxnAborted and
// kNoSuchLock; kNotSupported if the metastore is too old; otherwise kInternal.
class MetastoreClient {
 public:
  explicit MetastoreClient(ConnectionOptions options);
  ~MetastoreClient();

  // How many calls have been made.
  int64_t calls() const { return calls_; }

  absl::StatusOr<std::string> Version();
  absl::StatusOr<std::string> ConfigValue(const std::string& name, const std::string& fallback);

  absl::StatusOr<std::vector<std::string>> ListDatabases();
  absl::StatusOr<Database> GetDatabase(const std::string& name);
  absl::Status CreateDatabase(const Database& database);
  // Leaves its locations alone, which GetDatabase may not have shown as they are stored.
  absl::Status AlterDatabase(Database database);
  absl::StatusOr<std::vector<TableName>> ListTables(const std::string& database);
  // Of all databases.
  absl::StatusOr<std::vector<TableName>> ListTablesOfTypes(const std::vector<std::string>& types);
  absl::StatusOr<Table> GetTable(const TableName& name);
  // Of one database, in any order, and without those that do not exist.
  absl::StatusOr<std::vector<Table>> GetTables(std::span<const TableName> names);
  absl::Status CreateTable(const Table& table);
  // Without the foreign keys, whose parents may not exist yet.
  absl::Status CreateTable(const Table& table, const SQLAllTableConstraints& constraints);
  absl::Status AddForeignKeys(const std::vector<SQLForeignKey>& keys);
  absl::Status RenameTable(Table table, const std::string& name);
  absl::Status DropTableKeepingFiles(const TableName& name);
  absl::Status AddPartitions(const std::vector<Partition>& partitions);
  absl::Status DropPartitionsKeepingFiles(const TableName& table, std::vector<std::string> names);
  absl::StatusOr<std::vector<HiveObjectPrivilege>> GetGrants(const TableName& table);
  absl::Status Grant(const std::vector<HiveObjectPrivilege>& grants);
  absl::Status AlterTable(const Table& table, const std::map<std::string, std::string>& context);
  absl::StatusOr<Partition> GetPartition(const TableName& table, const std::string& name);
  absl::StatusOr<std::vector<std::string>> ListPartitionNames(const TableName& table);
  // Fetches the partitions in batches, and stops at the first error of `visit`.
  absl::Status ForEachPartition(const TableName& table,
                                const std::function<absl::Status(const Partition&)>& visit);
  absl::Status ForEachPartition(const TableName& table,
                                const std::vector<std::string>& names,
                                const std::function<absl::Status(const Partition&)>& visit);
  absl::StatusOr<SQLAllTableConstraints> GetConstraints(const TableName& table);
  // Hive's own, by partition. The only name may be the empty one, which stands for the table.
  absl::StatusOr<std::map<std::string, std::vector<ColumnStatisticsObj>>> GetStatistics(
      const TableName& table,
      const std::vector<std::string>& partitions,
      const std::vector<std::string>& columns);
  absl::StatusOr<std::vector<Function>> ListFunctions();
  // What users have added besides databases and their tables and functions, each as in "role
  // analysts". No call lists scheduled queries.
  absl::StatusOr<std::set<std::string>> ListOtherObjects();

  absl::StatusOr<TxnId> OpenTxn(const OpenTxnRequest& request);
  absl::StatusOr<LockResponse> Lock(const LockRequest& request);
  absl::StatusOr<std::vector<ShowLocksResponseElement>> LocksIn(const std::string& database);
  absl::Status Heartbeat(TxnId txn);
  absl::Status Commit(TxnId txn);
  // OK also if the transaction has ended, whether it aborted or committed.
  absl::Status Abort(TxnId txn);
  // Includes read-only transactions.
  absl::StatusOr<TxnSnapshot> GetTxns();
  // The open and the aborted ones, as SHOW TRANSACTIONS has them.
  absl::StatusOr<std::vector<TxnInfo>> ListTxns();
  // Known once GetTxns has answered. Hive 2 has no write ids: it names directories by transactions,
  // so a table's list is that of those, less the open ones that write elsewhere.
  bool is_hive2() const { return is_hive2_; }
  absl::StatusOr<WriteIdSnapshot> GetWriteIds(const TableName& table, const TxnSnapshot& txns);
  // In the order of `tables`.
  absl::StatusOr<std::vector<WriteIdSnapshot>> GetWriteIds(std::span<const TableName> tables,
                                                           const TxnSnapshot& txns);
  // Makes all ids up to `high` committed. The metastore ignores it if it has ids for this name.
  absl::Status SeedWriteIds(const TableName& table, int64_t high);

  absl::StatusOr<CompactionResponse> Compact(const CompactionRequest& request);
  // These return entries by ascending id.
  absl::StatusOr<std::vector<CompactionEntry>> AllCompactions() { return ShowCompactions({}); }
  absl::StatusOr<std::vector<CompactionEntry>> CompactionsOf(const TableName& table);
  // `state` is kStateWorking or kStateReady.
  absl::StatusOr<std::vector<CompactionEntry>> CompactionsIn(std::string_view state);
  absl::StatusOr<std::optional<CompactionEntry>> FindCompaction(int64_t id);
  absl::StatusOr<std::optional<CompactionInfoStruct>> ClaimCompaction(
      const FindNextCompactRequest& request);
  // The metastore checks neither the entry's state nor its worker in these calls.
  absl::Status UpdateCompactorState(const CompactionInfoStruct& info, TxnId txn);
  absl::Status MarkCompacted(const CompactionInfoStruct& info);
  absl::Status MarkCleaned(const CompactionInfoStruct& info);
  absl::Status MarkFailed(CompactionInfoStruct info, std::string_view message);
  absl::Status MarkRefused(CompactionInfoStruct info, std::string_view message);
  // Ends the cleaner's interest in the table's aborted writes and failed compactions, which then
  // count as committed. It fails in Hive 4.0 on PostgreSQL.
  absl::Status ForgetAbortedWrites(const TableName& table, int64_t high = INT64_MAX);
  // With metastore.txn.use.minhistorywriteid, the cleaner then waits for the end of `txn` with each
  // compaction that reaches the write id of its table.
  absl::Status HoldWriteIds(TxnId txn, const std::map<std::string, int64_t>& lowest);
  // Raises the id of the next transaction. Those that it skips count as committed.
  absl::Status SeedTxnIds(TxnId next);

 private:
  struct Link;
  using Stub = MetastoreCallsClient;

  absl::Status Connect();
  absl::Status Call(std::string_view method, const std::function<void(Stub&)>& call);
  template <class Result, class... Parameters, class... Arguments>
  absl::StatusOr<Result> Get(std::string_view method,
                             void (Stub::*call)(Result&, Parameters...),
                             const Arguments&... arguments);
  absl::StatusOr<std::vector<Partition>> GetPartitions(const TableName& table,
                                                       std::span<const std::string> names);
  absl::StatusOr<TxnSnapshot> GetTxnsOfHive2();
  absl::StatusOr<std::vector<WriteIdSnapshot>> GetWriteIdsOfHive2(std::span<const TableName> tables,
                                                                  const TxnSnapshot& txns);
  absl::StatusOr<SQLAllTableConstraints> GetConstraintsByKind(const TableRequest& table);
  absl::StatusOr<std::vector<CompactionEntry>> ShowCompactions(const ShowCompactRequest& request);

  const ConnectionOptions options_;
  std::unique_ptr<Link> link_;  // null while disconnected
  size_t preferred_ = 0;        // the address to try first
  bool is_hive2_ = false;
  int64_t calls_ = 0;
};

}  // namespace skep::hive
