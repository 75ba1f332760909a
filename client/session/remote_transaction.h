#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <absl/base/thread_annotations.h>
#include <absl/synchronization/mutex.h>

#include "client/session/lease.h"
#include "client/session/session_impl.h"
#include "client/session/table_alteration.h"
#include "client/session/transaction_core.h"
#include "client/session/write_set.h"
#include "skep/transaction.h"

namespace skep::client {

// A transaction of the server: its calls, what they answered, its end. Behind Transaction and
// behind everything opened on it. Thread-safe; no mutex is held over a call.
class RemoteTransaction final : public TransactionCore {
 public:
  // How long a vanishing handle may hold up its owner.
  static constexpr std::chrono::milliseconds kAbandonDeadline{2'000};

  // Opens one, with all that is asked for or not at all. A lost answer is asked for again under the
  // same request id; if the server has forgotten the id, a new transaction is opened and the lost
  // one, if there is one, ends by its lease.
  static absl::StatusOr<std::shared_ptr<RemoteTransaction>> Begin(
      std::shared_ptr<SessionImpl> session, const BeginOptions& options);
  // Opens `count` that insert into `table` under consecutive write ids. They take no locks: the
  // caller must hold one on what they write for as long as they are open.
  using Batch = std::vector<std::shared_ptr<RemoteTransaction>>;
  static absl::StatusOr<Batch> BeginBatch(const std::shared_ptr<SessionImpl>& session,
                                          const BeginOptions& options,
                                          const TableName& table,
                                          int32_t count,
                                          WriteId* first_write_id);
  // Sends the commits without waiting for each reply, if the server can keep their order. Commit
  // must then be called on each in turn, up to the first error, and does what is left.
  static void SendCommits(std::span<const std::shared_ptr<RemoteTransaction>> batch);
  // With one call. If that fails, their leases end them.
  static absl::Status AbortBatch(std::span<const std::shared_ptr<RemoteTransaction>> batch,
                                 std::chrono::milliseconds deadline);
  ~RemoteTransaction() override;

  // ---- the handle's part ----
  TransactionState state() const;
  CommitSeq snapshot() const;
  std::chrono::milliseconds call_deadline() const { return session_->options().call_deadline; }
  // Whether it began in one operation, which takes the snapshot when the locks are granted.
  bool fused() const { return fused_; }
  bool notes_reads() const { return notes_reads_; }
  absl::Status Commit();
  absl::Status Abort(std::chrono::milliseconds deadline);
  absl::StatusOr<TransactionState> QueryOutcome();
  absl::StatusOr<LockGrant> Lock(const std::vector<LockTarget>& targets,
                                 const LockOptions& options);
  absl::Status RefreshSnapshot();
  absl::Status DropTable(const TableName& table, const LockOptions& options);
  absl::Status SetCommitProperty(const TableName& table,
                                 const std::string& key,
                                 const std::string& value,
                                 const std::optional<std::string>& expected);
  void AlterAtCommit(const TableAlteration& alteration);
  // From now on, the caller sees to the locks for inserts into the table.
  void AssumeInsertLocks(const TableName& name);
  // The handle is going: aborts what is open.
  void Abandon();

  // ---- TransactionCore ----
  TxnId id() const override { return lease_->txn(); }
  EvaluatorFactory evaluator_factory() const override { return session_->evaluator_factory(); }
  absl::Status CheckLease() const override;
  absl::Status CheckMayWrite(bool ask) override;
  bool is_read_only() const override { return mode_ == TransactionMode::kReadOnly; }
  bool CommitInBackground() override;
  absl::StatusOr<TableInfo> GetTable(const TableName& name) override;
  absl::StatusOr<std::vector<std::string>> ListPartitions(const TableName& name) override;
  absl::StatusOr<std::vector<std::string>> ListCommittedPartitions(const TableName& name) override;
  absl::StatusOr<std::vector<StoredPartition>> ListPartitionStorage(const TableName& name) override;
  absl::StatusOr<std::map<TableName, std::string>> ListTableLocations() override;
  absl::StatusOr<WriteIdSnapshot> GetValidWriteIds(const TableName& name) override;
  absl::StatusOr<TxnSnapshot> GetTxnSnapshot() override;
  absl::Status PrepareToRead(const std::vector<TableName>& names) override;
  absl::StatusOr<std::vector<FileRecord>> GetFiles(
      TableId table, const std::vector<std::string>& partitions) override;
  absl::StatusOr<VersionList> ListVersions(const TableName& name,
                                           int64_t first,
                                           int64_t last) override;
  absl::StatusOr<PastVersion> GetVersion(const TableName& name, const HistoryPoint& point) override;
  absl::StatusOr<std::vector<PastRecord>> GetVersionFiles(
      const TableName& name,
      const HistoryPoint& point,
      std::optional<int64_t> since,
      const std::vector<std::string>& partitions) override;
  absl::StatusOr<std::vector<RootMarker>> ListRootMarkers() override;
  absl::Status ReportDamage(const TableName& table,
                            const std::string& partition,
                            const std::string& suspect) override;
  void RequireCurrentRows(const TableName& name) override;
  absl::Status CheckMissedWrites(const TableName& name, Check when, const Digest& digest) override;
  absl::Status NoteRead(const TableInfo& table,
                        const std::vector<std::string>& partitions) override;
  absl::StatusOr<std::string> GetUser() override;
  void LockByPartition(const TableName& name, PartitionLocks how) override;
  absl::StatusOr<WriteStatement> BeginWrite(const TableName& name, WriteOp op) override;
  absl::Status CheckFirstWrite(const WriteStatement& statement,
                               const std::vector<std::string>& partitions,
                               const PartitionCheck& check) override;
  absl::Status DeclarePartitions(const WriteStatement& statement,
                                 const std::vector<std::string>& partitions) override;
  absl::Status EndWrite(const WriteStatement& statement, Wrote wrote) override;
  void FailWrite(const WriteStatement& statement, const absl::Status& why) override;

 private:
  enum class Phase { kOpen, kCommitting, kCommitted, kAborted, kUnknown };

  RemoteTransaction(std::shared_ptr<SessionImpl> session,
                    std::shared_ptr<Lease> lease,
                    TransactionMode mode,
                    CommitSeq snapshot);

  // Asks for the lists of these, and keeps them.
  absl::Status FetchLists(const std::set<TableName>& names);
  absl::Status FetchListsAndSnapshot(const std::set<TableName>& tables);
  absl::StatusOr<std::vector<std::string>> ListPartitionsAsOf(const TableName& name, TxnId txn);
  // A new read-only transaction if the table has had commits since the snapshot, and otherwise
  // null.
  absl::StatusOr<std::shared_ptr<RemoteTransaction>> BeginIfChanged(const TableName& name);
  // Makes this read-only transaction see what `writer` has written to the table.
  absl::Status SeeWritesOf(RemoteTransaction& writer, const TableName& name);

  // ---- begin (transaction_begin.cc) ----
  static absl::StatusOr<std::shared_ptr<RemoteTransaction>> Open(
      std::shared_ptr<SessionImpl> session,
      v1::OpenTransactionsRequest request,
      TransactionMode mode,
      Batch* others = nullptr);
  static absl::StatusOr<std::shared_ptr<RemoteTransaction>> Adopt(
      std::shared_ptr<SessionImpl> session,
      const v1::OpenTransactionsResponse& opened,
      MonoTime sent,
      TransactionMode mode);
  // UNIMPLEMENTED: there is no stream (any more). Whether it began is not known while `open` has
  // its request id.
  static absl::StatusOr<std::shared_ptr<RemoteTransaction>> BeginFused(
      std::shared_ptr<SessionImpl> session,
      v1::OpenTransactionsRequest& open,
      const BeginOptions& options);
  static absl::StatusOr<std::shared_ptr<RemoteTransaction>> BeginInSteps(
      std::shared_ptr<SessionImpl> session,
      v1::OpenTransactionsRequest open,
      const BeginOptions& options,
      MonoTime until);
  absl::Status Keep(const v1::BeginTransactionResponse& begun, const BeginOptions& options);
  absl::Status RenewAfter(MonoTime sent, LockId lock);
  absl::Status TakeInSteps(const BeginOptions& options, MonoTime until);

  // OK while calls make sense; the final state otherwise, a heartbeat's word included.
  absl::Status CheckOpen() const;
  absl::Status CheckOpenLocked() const ABSL_SHARED_LOCKS_REQUIRED(mutex_);
  // The transaction has ended: beats stop, `final` is what later calls answer.
  void End(Phase phase, absl::Status final);
  // Ends the transaction if `status` says that it has ended; passes `status` on.
  absl::Status Learn(absl::Status status);
  template <class Request>
  absl::StatusOr<typename Rpc<Request>::Response> Call(Request request);

  template <class Request>
  absl::StatusOr<typename Rpc<Request>::Response> AskHistory(const TableName& name,
                                                             Request request);

  absl::Status EnterCommit() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  v1::CommitTransactionRequest CommitRequest() const;
  absl::Status TakeCommitReply(absl::Status status);
  absl::Status CommitOnce(MonoTime deadline);
  absl::Status SettleCommit(absl::Status lost);
  // If the grant calls the snapshot stale, takes a fresh one or has the commit check later reads.
  absl::StatusOr<LockGrant> Acquire(const v1::AcquireLocksRequest& request,
                                    std::chrono::milliseconds wait,
                                    const std::stop_token& stop = {});
  bool HasUsedSnapshot() const;
  // After a grant. `is_current`: the unused snapshot has all writes to the targets.
  void NoteLocks(const std::vector<LockTarget>& targets, bool is_current);
  bool IsLockedBeforeUse(const TableName& table, const std::string& partition) const
      ABSL_SHARED_LOCKS_REQUIRED(mutex_);
  // Takes the lock of an overwrite. Returns whether appends have passed this transaction, which the
  // overwrite must leave in place.
  absl::StatusOr<bool> MustKeepAppends(const TableInfo& table);
  absl::StatusOr<CommitSeq> SnapshotInPlaceOf(CommitSeq known);
  absl::StatusOr<LockGrant> LockForWrite(const TableInfo& table, WriteOp op);
  absl::Status LockDeclared(const v1::AddPartitionsRequest& declared);
  // Whether LockForWrite will only tell the server the kind of the table's first write, under a lock
  // that is already held.
  bool OnlyDeclaresFirstWrite(const TableName& name, WriteOp op) const;
  // `await` gives the reply if the request is already under way.
  using Allocation = std::function<absl::StatusOr<v1::AllocateWriteIdsResponse>()>;
  absl::StatusOr<WriteId> AllocateWriteId(const TableName& name, const Allocation& await = nullptr);

  const std::shared_ptr<SessionImpl>
      session_;                         // shared with the session and its other transactions
  const std::shared_ptr<Lease> lease_;  // shared with the heartbeater
  const TransactionMode mode_;
  // These two are constant after Begin.
  bool fused_ = false;
  bool notes_reads_ = false;

  std::atomic<bool> has_missed_rows_ = false;  // by CheckMissedWrites
  absl::Mutex checking_;                       // held during I/O; taken before mutex_
  std::set<std::pair<TableId, std::string>> checked_partitions_ ABSL_GUARDED_BY(checking_);

  mutable absl::Mutex mutex_;
  Phase phase_ ABSL_GUARDED_BY(mutex_) = Phase::kOpen;
  absl::Status final_ ABSL_GUARDED_BY(mutex_);
  CommitSeq snapshot_ ABSL_GUARDED_BY(mutex_);
  bool refresh_in_doubt_ ABSL_GUARDED_BY(mutex_) = false;  // one had no answer: it may have moved
  WriteSet write_set_ ABSL_GUARDED_BY(mutex_);
  std::map<std::pair<TableName, std::string>, v1::CommitProperty> commit_properties_
      ABSL_GUARDED_BY(mutex_);
  std::vector<v1::TableAlteration> alterations_ ABSL_GUARDED_BY(mutex_);
  // Answers that cannot change while the snapshot stays.
  std::map<TableName, TableInfo> tables_ ABSL_GUARDED_BY(mutex_);
  std::map<TableName, WriteIdSnapshot> lists_ ABSL_GUARDED_BY(mutex_);
  std::optional<TxnSnapshot> txns_ ABSL_GUARDED_BY(mutex_);
  std::map<TableName, WriteId> write_ids_ ABSL_GUARDED_BY(mutex_);
  std::map<TableId, v1::GetFilesResponse> early_files_ ABSL_GUARDED_BY(mutex_);  // PrepareToRead's
  std::map<TableName, LockMode> table_locks_ ABSL_GUARDED_BY(mutex_);  // the strongest of each
  std::set<TableName> named_ ABSL_GUARDED_BY(mutex_);  // tables whose list was asked for
  std::set<std::pair<TableName, WriteOp>> write_locks_ ABSL_GUARDED_BY(mutex_);
  std::map<TableName, PartitionLocks> partition_locks_ ABSL_GUARDED_BY(mutex_);
  // Tables and partitions in which, since the snapshot, others can have made nothing but appends
  // that passed this transaction's lock. Those count as coming after it.
  std::set<std::pair<TableName, std::string>> locked_before_use_ ABSL_GUARDED_BY(mutex_);
  std::set<TableName> passable_tables_ ABSL_GUARDED_BY(mutex_);  // where such a lock lets them
  // Tables of which the last request for locks has named nothing else.
  std::set<TableName> covered_tables_ ABSL_GUARDED_BY(mutex_);
  // Tables with a write that a change of rows has waited for, and that the snapshot misses.
  std::set<TableName> awaited_tables_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::string> foreign_partitions_ ABSL_GUARDED_BY(mutex_);  // from SeeWritesOf
  // Their reads go to `reads_` at any isolation level. An empty table stands for the database.
  std::set<TableName> checked_tables_ ABSL_GUARDED_BY(mutex_);
  std::map<TableId, std::set<std::string>> reads_ ABSL_GUARDED_BY(mutex_);  // empty: all partitions
};

template <class Request>
absl::StatusOr<typename Rpc<Request>::Response> RemoteTransaction::Call(Request request) {
  absl::Status open = CheckOpen();
  if (!open.ok()) return open;
  auto answer = session_->Call(std::move(request));
  if (!answer.ok()) return Learn(answer.status());
  return answer;
}

}  // namespace skep::client
