#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "skep/compaction.h"
#include "skep/table.h"
#include "skep/transaction.h"
#include "skep/warehouse.h"
#include "storage/model/credentials.h"
#include "storage/model/ids.h"
#include "storage/model/names.h"

namespace arrow {
struct Scalar;
}  // namespace arrow

namespace skep::ingest {
struct IngestOptions;
struct IngestProgress;
}  // namespace skep::ingest

namespace skep::client {

class SessionImpl;
struct SqlResult;
using SqlParameters = std::vector<std::shared_ptr<arrow::Scalar>>;

// Only UNAVAILABLE is retried, the server's wish to wait is honoured, and a call never outlives its
// deadline.
struct RetryOptions {
  std::chrono::milliseconds first_pause{50};
  std::chrono::milliseconds longest_pause{2'000};
  double growth = 2.0;
  double jitter = 0.2;   // of each pause, both ways
  int max_attempts = 0;  // 0: until the deadline
};

struct SessionOptions {
  // "unix:/run/skep/skepd.sock" or "host:port". Of several, "a:7083,b:7083", the session follows
  // the active daemon.
  std::string endpoint;
  std::string user;   // shown to operators, as are host and agent
  std::string host;   // empty: this machine's name
  std::string agent;  // the program, the query
  std::chrono::milliseconds call_deadline{10'000};
  // How long a writer waits for its lock. Unset: a minute, and a stream for kStreamLockWait.
  std::optional<std::chrono::milliseconds> lock_deadline = std::nullopt;
  // For registering a table on remote storage, where the server looks at each file.
  std::chrono::milliseconds scan_deadline{30 * 60'000};
  RetryOptions retry;
  // Calls of all threads share one stream, many in one message; where there is none they go one by
  // one. False: always one by one, for programs that make a handful.
  bool stream = true;
  // A server that authenticates clients records the verified name in place of `user`.
  Credentials credentials = {};
};

enum class TransactionMode { kReadWrite, kReadOnly };

enum class Isolation {
  kSnapshot,
  // Commit is also WRITE_CONFLICT if what the transaction has read has changed since its snapshot.
  // A scan reads the partitions that its conditions name with = or IN, or else the whole table.
  // External tables cannot be read. A read-only transaction is serializable as it is.
  kSerializable,
};

struct BeginOptions {
  TransactionMode mode = TransactionMode::kReadWrite;
  std::string agent;  // empty: the session's
  // How long the server keeps the transaction without a heartbeat; unset: the server's own choice.
  std::optional<std::chrono::milliseconds> lease;
  // What the transaction will need, taken with its opening: in one message where the session has a
  // stream, else by one call after another. All of it or no transaction.
  std::vector<LockTarget> locks;
  LockOptions lock_options;       // how long the locks may be waited for
  std::vector<TableName> reads;   // their lists, with that of transactions
  std::vector<TableName> writes;  // their write ids
  Isolation isolation = Isolation::kSnapshot;
  // A transaction delays the cleaning of the tables that it has used, and gets SNAPSHOT_TOO_OLD for
  // another that was cleaned before its first use. With this, it delays the cleaning of all tables.
  bool keep_all_pinned = false;
  // A rebalance of any table waits for the transaction, unless it promises to write only to the
  // tables that it uses first.
  bool single_statement = false;
};

struct DropOptions {
  bool purge = false;  // the server deletes the files once no older snapshot is left
  LockOptions lock = {};
  bool trash = false;  // with `purge`: the files stay in a trash for cleaner.trash_retention
};

// A client's connection to one server: a channel for calls, another with its own thread for the
// heartbeats of all its transactions. One per process and server is enough. Transactions keep what
// they need of it alive. Thread-safe.
class Session {
 public:
  // Connects lazily: the first call finds out whether a server is there. Errors: kInvalidRequest
  // for options that cannot be right.
  static absl::StatusOr<std::unique_ptr<Session>> Connect(const SessionOptions& options);
  explicit Session(std::shared_ptr<SessionImpl> impl);  // for tests that bring their own ports
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // The snapshot is not older than the call, and with locks of EXCL_WRITE or stronger not older
  // than their grant. Errors: TOO_MANY_OPEN_TXNS; those of Transaction::Lock, GetVisibleWriteIds,
  // and of a writer for what is asked for beside.
  absl::StatusOr<std::unique_ptr<Transaction>> Begin(const BeginOptions& options = {});

  // Errors: ALREADY_EXISTS, LOCATION_NOT_ALLOWED, INVALID_REQUEST, STORAGE_UNWRITABLE.
  absl::StatusOr<TableDescription> CreateTable(const TableSpec& spec);
  // As of now. Errors: NO_SUCH_TABLE.
  absl::StatusOr<TableDescription> GetTable(const TableName& name);
  // By name. An empty database means all.
  absl::StatusOr<std::vector<TableDescription>> ListTables(const std::string& database = "");
  absl::StatusOr<std::vector<std::string>> ListPartitions(const TableName& name);
  // Errors: those of CreateTable; LEGACY_LAYOUT, MALFORMED_DIRECTORY, NOT_SUPPORTED.
  absl::StatusOr<RegisteredTable> RegisterTable(const RegisterSpec& spec);
  absl::StatusOr<TableDescription> SetTableProperties(const TableName& name,
                                                      const std::map<std::string, std::string>& set,
                                                      const std::vector<std::string>& unset = {});
  // Errors: ALREADY_EXISTS, INVALID_REQUEST and OPERATION_NOT_ALLOWED for a constraint.
  absl::StatusOr<TableDescription> UpdateTable(const TableName& name, const TableUpdate& update);
  // Touches no file. An external table gains a partition that has a location, and forgets one that
  // has only a name. Errors: NO_SUCH_PARTITION, LOCATION_NOT_ALLOWED, OPERATION_NOT_ALLOWED.
  absl::Status SetPartitions(const TableName& name,
                             const std::vector<PartitionDescription>& partitions);
  // Those that differ from their table.
  absl::StatusOr<std::vector<PartitionDescription>> DescribePartitions(const TableName& name);

  // A database also comes into being with its first table. Errors: ALREADY_EXISTS.
  absl::Status CreateDatabase(const std::string& name, const std::string& comment = "");
  // Errors: NO_SUCH_DATABASE; OPERATION_NOT_ALLOWED while it has tables.
  absl::Status DropDatabase(const std::string& name);
  absl::StatusOr<std::vector<DatabaseDescription>> ListDatabases();

  // Each of the following is a transaction of its own. Errors: NO_SUCH_TABLE; DEADLINE_EXCEEDED if
  // its lock is not granted in time.
  absl::Status DropTable(const TableName& name, const DropOptions& options = {});
  // The directory does not move. Errors: ALREADY_EXISTS.
  absl::Status RenameTable(const TableName& from,
                           const TableName& to,
                           const LockOptions& lock = {});
  // Applies `changes` in order and returns the new columns. Errors: OPERATION_NOT_ALLOWED if a type
  // would narrow, or if a file's values would turn up in another column or in none.
  absl::StatusOr<std::vector<ColumnSpec>> AlterColumns(const TableName& name,
                                                       const std::vector<ColumnChange>& changes,
                                                       const LockOptions& lock = {},
                                                       bool dry_run = false);
  // Adds empty partitions. Errors: ALREADY_EXISTS, also for a directory that holds files.
  absl::Status AddPartitions(const TableName& name, const std::vector<std::string>& partitions);
  // These two return the partitions affected. A name such as "year=2024" matches all partitions
  // below it; an empty one, for TruncateTable, the whole table. Running readers keep their rows.
  // Errors: NO_SUCH_PARTITION for a name that matches none.
  absl::StatusOr<std::vector<std::string>> DropPartitions(
      const TableName& name,
      const std::vector<std::string>& partitions,
      const LockOptions& lock = {},
      bool dry_run = false);
  absl::StatusOr<std::vector<std::string>> TruncateTable(const TableName& name,
                                                         const std::string& partition = "",
                                                         const LockOptions& lock = {},
                                                         bool dry_run = false);

  // Runs one statement as a transaction; see skep/sql.h. An SqlConnection also keeps USE, SET and
  // BEGIN, and starts its engine only once.
  absl::StatusOr<SqlResult> Sql(const std::string& statement, const SqlParameters& parameters = {});

  // Writes the rows of files or a stream to a table; see skep/ingest.h. Error messages say how many
  // rows were committed.
  absl::StatusOr<ingest::IngestProgress> Ingest(const ingest::IngestOptions& options);
  // Copies the files of the table's current snapshot, and its definition, to a new or empty
  // directory.
  absl::StatusOr<ExportSummary> ExportTable(const TableName& name, const std::string& directory);
  // Registers the tables of a warehouse directory in place, or copies an export into the server's
  // warehouse. A table that fails is reported in its entry and does not stop the others.
  absl::StatusOr<std::vector<ImportedTable>> Import(const ImportOptions& options);

  // Errors: NO_SUCH_TABLE, TABLE_NOT_TRANSACTIONAL, INVALID_REQUEST.
  absl::StatusOr<EnqueuedCompaction> EnqueueCompaction(const CompactionRequest& request);
  // Errors: NO_SUCH_COMPACTION.
  absl::StatusOr<CompactionStatus> GetCompaction(CompactionId id);
  // Asks until the compaction has reached `goal` or `deadline` has passed: then the last status.
  absl::StatusOr<CompactionStatus> WaitForCompaction(
      CompactionId id,
      std::chrono::milliseconds deadline,
      CompactionGoal goal = CompactionGoal::kDecided);
  absl::Status CancelCompaction(CompactionId id);

  // Any unary method of proto/skep/v1, such as "AdminService.GetStatus", with messages in
  // protobuf's JSON mapping. This covers skepctl's status, show, explain, abort and release.
  absl::StatusOr<std::string> Call(const std::string& method, const std::string& request = "{}");
  // The same for a List method, with all pages joined.
  absl::StatusOr<std::string> List(const std::string& method, const std::string& request = "{}");
  // Passes each WatchEventsResponse to `on_events` until that returns false.
  absl::Status WatchEvents(const std::string& request,
                           const std::function<bool(const std::string&)>& on_events);

  SessionImpl& impl() const { return *impl_; }

 private:
  friend class TransactionBatch;
  std::shared_ptr<SessionImpl> impl_;  // shared with the transactions
};

}  // namespace skep::client
