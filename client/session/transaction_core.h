#pragma once

// What readers and writers of table files need from a transaction: the seam between client/session,
// which talks to the server, and client/table, which touches files.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "client/session/table_info.h"
#include "storage/model/errors.h"
#include "storage/model/file_record.h"
#include "storage/model/history/version.h"
#include "storage/model/ids.h"
#include "storage/model/names.h"
#include "storage/model/snapshot.h"
#include "storage/model/txn.h"

namespace skep::client {

class ConstraintEvaluator;  // client/table/row_constraints.h
class TransactionCore;

// The expressions of constraints are SQL, which lies above this module. Whoever opens a session, or
// stands in for one, passes this down. `core` must outlive the evaluator.
using EvaluatorFactory = absl::StatusOr<std::unique_ptr<ConstraintEvaluator>> (*)(
    TransactionCore& core, const TableInfo& table);

// One write of a transaction to one table (an INSERT, an UPDATE, …): its delete and insert events
// share the statement id.
struct WriteStatement {
  TableInfo table;
  WriteId write_id;
  int32_t statement_id = 0;  // from 0, per table of the transaction
  WriteOp op = WriteOp::kInsert;
  // By partition; set before EndWrite. If unset, the server has to find them.
  std::optional<std::map<std::string, FileSizes>> files = {};
  std::map<std::string, FileChecksums> checksums = {};
  // For the table's history.
  RowCounts rows = {};
  bool rolls_back = false;
};

// A state in a table's history.
struct PastVersion {
  int64_t number = 0;
  TableInfo table = {};                            // with the columns of that time
  bool columns_changed = false;                    // since then
  std::vector<std::string> breaking_changes = {};  // as in GetVersionResponse
  WriteIdSnapshot write_ids = {};
  std::vector<std::string> partitions = {};  // ascending; {""} for a table without partitions
};

// A transaction as its readers and writers see it. Shared by the Transaction handle and by
// everything opened on it: after the handle's end every call answers the final state instead of
// touching the server. Thread-safe. Every call may block for one round trip, bounded by the
// session's deadline; answers that cannot change within the transaction are asked once and kept.
//
// Errors of all calls: TXN_ABORTED (with its cause), TXN_ALREADY_COMMITTED, NO_SUCH_TXN once the
// transaction has ended; UNAVAILABLE or DEADLINE_EXCEEDED where the server cannot be reached.
class TransactionCore {
 public:
  virtual ~TransactionCore() = default;

  virtual TxnId id() const = 0;
  virtual bool is_read_only() const { return false; }

  // OK while the transaction is open and its lease, by the client's own clock, has not run out. A
  // reader asks after each listing and after its last open and fails otherwise: without it
  // rows could be missing. Never a round trip.
  virtual absl::Status CheckLease() const = 0;
  // OK while the transaction's directories are certainly still its own: its lease lasts, or it has
  // committed. With `ask`, a lease that has run out is renewed if the server still can.
  virtual absl::Status CheckMayWrite(bool ask) = 0;

  // Commits a read-only transaction whose reads are over, without waiting for the server: while the
  // lease lasts, no reply could put them in doubt. Returns false, and does nothing, otherwise.
  virtual bool CommitInBackground() { return false; }

  // The table as of the snapshot. Errors: NO_SUCH_TABLE.
  virtual absl::StatusOr<TableInfo> GetTable(const TableName& name) = 0;
  // Names in canonical form, in byte order, as of the snapshot and with the transaction's own.
  // Empty for a table without partitions.
  virtual absl::StatusOr<std::vector<std::string>> ListPartitions(const TableName& name) = 0;
  // As above, but the partitions that are committed now.
  virtual absl::StatusOr<std::vector<std::string>> ListCommittedPartitions(
      const TableName& name) = 0;
  // The partitions that differ from their table, as of now.
  virtual absl::StatusOr<std::vector<StoredPartition>> ListPartitionStorage(
      const TableName& name) = 0;
  // The locations of all transactional tables, as of now.
  virtual absl::StatusOr<std::map<TableName, std::string>> ListTableLocations() = 0;
  // The write ids of the table that the snapshot sees, own ones in `own`. From the first call on
  // the transaction pins the table. Errors: NO_SUCH_TABLE, SNAPSHOT_TOO_OLD.
  virtual absl::StatusOr<WriteIdSnapshot> GetValidWriteIds(const TableName& name) = 0;
  // The transactions that the snapshot sees, for judging `_vN`; `own` is this transaction.
  virtual absl::StatusOr<TxnSnapshot> GetTxnSnapshot() = 0;
  // Gets the lists of these transactional tables, and the snapshot, in one round trip. Errors: as
  // of those two. The record of a table without partitions comes along, for the next GetFiles.
  virtual absl::Status PrepareToRead(const std::vector<TableName>& /*names*/) {
    return absl::OkStatus();
  }
  // The recorded files of the first of `partitions`, and perhaps of further ones in order. Empty if
  // there is no server.
  virtual absl::StatusOr<std::vector<FileRecord>> GetFiles(
      TableId table, const std::vector<std::string>& partitions) = 0;
  // Has the server verify a partition that could not be read, so that it raises its alert.
  // `suspect` is a file to read whole, relative to the table, or empty. Errors: kTableAheadOfStore.
  virtual absl::Status ReportDamage(const TableName& table,
                                    const std::string& partition,
                                    const std::string& suspect) = 0;

  // The table's history as of now, whatever the snapshot. Errors: NOT_ENOUGH_HISTORY. The list has
  // the retained versions from `first` to `last`.
  virtual absl::StatusOr<VersionList> ListVersions(const TableName& name,
                                                   int64_t /*first*/,
                                                   int64_t /*last*/) {
    return NoHistory(name);
  }
  virtual absl::StatusOr<PastVersion> GetVersion(const TableName& name,
                                                 const HistoryPoint& /*point*/) {
    return NoHistory(name);
  }
  // As GetFiles, for all states from the version `since` to `point`.
  virtual absl::StatusOr<std::vector<PastRecord>> GetVersionFiles(
      const TableName& name,
      const HistoryPoint& /*point*/,
      std::optional<int64_t> /*since*/,
      const std::vector<std::string>& /*partitions*/) {
    return NoHistory(name);
  }

  // For a statement that must miss no row, once it has its locks. Unless they came before the
  // snapshot was used, the commit conflicts if what is read of the table from now on has changed
  // since the snapshot.
  virtual void RequireCurrentRows(const TableName& /*name*/) {}
  // The same for a statement whose locks let appends pass, but only if the writes that the snapshot
  // misses make a difference to it. `digest` sums up what it would do, when it reads the table
  // through the given transaction, or with null through this one.
  using Digest = std::function<absl::StatusOr<uint64_t>(const std::shared_ptr<TransactionCore>&)>;
  enum class Check { kAfterWait, kAlways };
  virtual absl::Status CheckMissedWrites(const TableName& /*name*/,
                                         Check /*when*/,
                                         const Digest& /*digest*/) {
    return absl::OkStatus();
  }
  // Before the partitions are listed or read. They need not exist; none means the whole table.
  // Errors: TABLE_NOT_TRANSACTIONAL in a serializable transaction.
  virtual absl::Status NoteRead(const TableInfo& /*table*/,
                                const std::vector<std::string>& /*partitions*/) {
    return absl::OkStatus();
  }
  // Those of the warehouse roots, as of now.
  virtual absl::StatusOr<std::vector<RootMarker>> ListRootMarkers() {
    return std::vector<RootMarker>();
  }
  // Without one, rows that need a DEFAULT or a CHECK are refused.
  virtual EvaluatorFactory evaluator_factory() const { return nullptr; }
  // The name under which the server knows the transaction's owner.
  virtual absl::StatusOr<std::string> GetUser() { return std::string(); }

  // Except with kOff, statements lock each partition as they declare it, instead of the table.
  enum class PartitionLocks { kOff, kForAppends, kForChanges };
  virtual void LockByPartition(const TableName& /*name*/, PartitionLocks /*how*/) {}
  // Starts a statement: takes the lock that `op` needs and holds not yet (SHARED_WRITE; EXCL_WRITE
  // for overwrite), waiting for it until the session's lock deadline; allocates the write id (once
  // per table) and the statement id. Every statement must be ended by EndWrite or FailWrite: Commit
  // is refused while one is open. Errors: OPERATION_NOT_ALLOWED (read-only transaction, external
  // table, update or delete of an insert-only table), NO_SUCH_TABLE.
  //
  // An overwrite is started as an insert if a base could hide appends that count as coming later.
  // The caller must then delete the rows that it replaces.
  virtual absl::StatusOr<WriteStatement> BeginWrite(const TableName& name, WriteOp op) = 0;
  // Runs `check` on those of the partitions that the transaction has not passed to this call
  // before, one call at a time. If that finds another system's directory with the statement's write
  // id, the server is told, so that an abort spares it.
  using PartitionCheck = std::function<absl::Status(const std::vector<std::string>&)>;
  virtual absl::Status CheckFirstWrite(const WriteStatement& /*statement*/,
                                       const std::vector<std::string>& /*partitions*/,
                                       const PartitionCheck& /*check*/) {
    return absl::OkStatus();
  }
  // Records partitions on the server before their first file is created, so that a dead writer's
  // rest is found; repeats cost nothing. Canonical names; not for tables without partitions.
  virtual absl::Status DeclarePartitions(const WriteStatement& statement,
                                         const std::vector<std::string>& partitions) = 0;
  // The statement's files are whole and on stable storage. What it declared joins the write set; a
  // table without partitions counts as written iff `wrote` says so.
  enum class Wrote { kNothing, kRows };
  virtual absl::Status EndWrite(const WriteStatement& statement, Wrote wrote) = 0;
  // The statement cannot be finished: from now on the transaction can only abort. Never blocks.
  virtual void FailWrite(const WriteStatement& statement, const absl::Status& why) = 0;

 private:
  static absl::Status NoHistory(const TableName& name) {
    return MakeError(ErrorReason::kOperationNotAllowed,
                     name.ToString() + " is temporary, and so has no history");
  }
};

}  // namespace skep::client
