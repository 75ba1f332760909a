#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "server/state/catalog/dropped_contents.h"
#include "server/state/catalog/roots.h"
#include "server/state/catalog/table_concerns.h"
#include "server/state/commands.h"
#include "server/state/delegation_tokens.h"
#include "server/state/events.h"
#include "server/state/history/history_commands.h"
#include "server/state/history/space_commands.h"
#include "server/state/notifications/notification_log.h"
#include "server/state/replicas/replica_change.h"
#include "storage/model/stored_state.h"

namespace skep::state {

struct Options {
  std::chrono::milliseconds txn_timeout{300'000};
  // Of REPL_CREATED transactions: longer than the source keeps what it still has to send (TMO-10).
  std::chrono::milliseconds replication_timeout = std::chrono::hours(24 * 11);
  int64_t max_open_txns = 100'000;
  int64_t max_open_txns_per_user = 0;  // 0: no limit but that of all
  int64_t max_batch = 1'000;
  int64_t max_lock_components = 10'000;
  // How long a request that waits lets requests for SHARED_READ alone pass; 0: never (LCQ-1).
  std::chrono::milliseconds reader_bypass{0};
  int64_t request_ring = 1'000'000;
  std::chrono::milliseconds claim_lease{600'000};
  // Finished compactions that are kept per table or partition (HR-1).
  int64_t history_succeeded = 3, history_failed = 3, history_refused = 3, history_not_initiated = 2;
  // Not fewer failed ones than the initiator counts before it stops (IN-6).
  int64_t failed_threshold = 2;
  // How old a failure may get that a newer success outdates (HR-2).
  std::chrono::milliseconds history_max_age = std::chrono::hours(24 * 7);
  // Passes that leave something after the first one, until an entry is given up (RB-1).
  int64_t clean_retries = 5;
  OutputNaming naming = OutputNaming::kHive4;  // for tables without skep.compaction.naming
  bool serves_trino = false;                   // kTrino replaces kHive4
  // After this wait, workers of the default pool take requests of any pool.
  std::chrono::milliseconds pool_timeout = std::chrono::hours(12);
  // The setting cleaner.trash_retention, which a reload may change.
  std::function<std::chrono::milliseconds()> trash_retention = [] {
    return std::chrono::milliseconds(0);
  };
  NotificationLog::Limits notifications = {};
  // The key of the table's attachment that a partition's fields refer to; empty if there is none.
  std::string (*attachment_named_by)(std::string_view fields) = [](std::string_view) {
    return std::string();
  };
};

// When a command is decided.
struct Now {
  Timestamp wall{};
  MonoTime mono{};
};

// Collects what the commands of one unit of work change.
class Unit {
 public:
  // `memory`: what an earlier unit leaves to this one.
  explicit Unit(CommitSeq seq, Effects memory = {}, std::vector<Event> event_memory = {})
      : seq_(seq), effects_(std::move(memory)), events_(std::move(event_memory)) {
    effects_.clear();
  }

  CommitSeq seq() const { return seq_; }  // the number this unit gets if it changes anything
  template <class E>
  void Add(E&& effect) {
    effects_.emplace_back(std::forward<E>(effect));
  }
  bool empty() const { return effects_.empty(); }
  const Effects& effects() const { return effects_; }
  Effects& effects() { return effects_; }
  // What others are told of it, once it is durable. Each comes with an effect.
  UnitEvents& events() { return events_; }

 private:
  CommitSeq seq_;
  Effects effects_;
  UnitEvents events_;
};

// Transactions, write ids, snapshots, locks, pins, registry and compaction queue, in memory. Every
// rule is a method (state, command, now) → (reply, effects); none does IO. Confined to the loop
// thread.
//
// Life of a unit: unit = Begin(); commands…; Seal(unit); store.Append(unit.effects()); then
// Published() if it is durable, or throw the State away and Load() another from the store if it is
// not. A command that returns an error may have added effects (a conflict aborts the transaction):
// they belong to the unit like any others.
class State {
 public:
  static absl::StatusOr<std::unique_ptr<State>> Load(const Options& options,
                                                     const StoredState& stored,
                                                     Now now);
  ~State();

  Unit Begin(Effects memory = {}, std::vector<Event> event_memory = {}) const;
  // Must follow each command if a notification log is kept.
  void EndCommand(Now now, Unit& unit);
  // Adds the counters and what housekeeping follows from the unit (resolved rows that no snapshot
  // needs). No-op for a unit without effects.
  void Seal(Unit& unit);
  // The unit is durable: snapshots of its number may be handed out.
  void Published(const Unit& unit);
  // Requests that were waiting and were granted or ended since the last call.
  std::vector<LockNotice> TakeNotices();

  // The rows that the store must hold: equals what the store loads after each unit.
  StoredState ToStored() const;

  // -- transactions (unit.seq() is the sequence of whatever a command commits)
  absl::StatusOr<OpenedTxns> Open(const OpenTxns& command, Now now, Unit& unit);
  // What to look up on disk before this commit. Usually nothing.
  std::vector<PartitionCheck> PartitionChecks(const CommitTxn& command) const;
  absl::StatusOr<CommittedTxn> Commit(const CommitTxn& command, Now now, Unit& unit);
  absl::StatusOr<AbortedTxns> Abort(const AbortTxns& command, Now now, Unit& unit);
  // One transaction by its owner: errors instead of lists.
  absl::Status AbortOne(TxnId txn, AbortCause cause, Now now, Unit& unit);
  HeartbeatResult Beat(const Heartbeat& command, Now now, Unit& unit);
  absl::StatusOr<TxnInfo> GetTxn(TxnId txn, Now now) const;
  // Of an open transaction or a lock request; nullopt if there is none. Valid until it ends.
  struct Owner {
    std::string_view user;
    bool is_compaction = false;
  };
  std::optional<Owner> OwnerOf(TxnId txn) const;
  std::optional<Owner> OwnerOf(LockId lock) const;
  std::vector<TxnInfo> Txns(const ListTxns& command, Now now) const;
  // The transaction's own snapshot; TxnId() gives the newest published one.
  absl::StatusOr<TxnSnapshot> Snapshot(TxnId txn, Now now, Unit& unit);
  // The same, with what changed since version `known` where that is still known.
  absl::StatusOr<VersionedTxns> SnapshotSince(TxnId txn, CommitSeq known, Now now, Unit& unit);
  // No id below `first` is given out any more (OPN-14). Errors: kInvalidRequest.
  absl::Status SeedTxnIds(TxnId first, Now now, Unit& unit);
  // The open transaction that stands for another server's (RPL-2). Errors: kNoSuchTxn.
  absl::StatusOr<TxnInfo> GetReplicatedTxn(const CommitTxn::Source& source, Now now) const;
  // A fresh snapshot for a transaction that was given no list and no write id and holds EXCL_WRITE
  //
  // `instead_of`: only in place of this one; where the transaction has another by now, that one is
  // the answer and nothing changes. None: of any.
  absl::StatusOr<CommitSeq> RefreshSnapshot(TxnId txn,
                                            Now now,
                                            Unit& unit,
                                            CommitSeq instead_of = CommitSeq());
  // The snapshot of a transaction whose opening waited for its locks (a fused begin): the state of
  // the unit, under whatever lock it holds now. Nothing was handed out before; where
  // something was: kOperationNotAllowed.
  absl::StatusOr<CommitSeq> SnapshotAtGrant(TxnId txn, Now now, Unit& unit);
  // Open transactions and intervals of aborted ones: what a snapshot of now would list. O(1).
  size_t TxnListEntries() const;
  // Ends the transactions and locks whose lease is over, so many at once that the unit stays small
  // (NextExpiry says that there are more), and forgets outdated compactions. A stall of the loop is
  // added to all leases first.
  static constexpr size_t kMaxEndedAtOnce = 5'000;
  void Reap(Now now, Unit& unit);
  void ExtendLeases(std::chrono::nanoseconds stall);
  // For a state that was loaded because a unit of `before` was not stored: leases go on as they
  // were, since the process did. What the unit ended because its lease was over is over now; what
  // it ended otherwise was heard of, and begins anew.
  void KeepLeases(const State& before, Now now);
  std::optional<MonoTime> NextExpiry() const;

  // -- write ids
  absl::StatusOr<AllocatedWriteIds> Allocate(const AllocateWriteIds& command, Now now, Unit& unit);
  // Nothing, and an empty answer, where nobody stands for one of the sources.
  absl::StatusOr<AllocatedWriteIds> Replicate(const ReplicateWriteIds& command,
                                              Now now,
                                              Unit& unit);
  absl::StatusOr<AdoptedWriteIds> Adopt(const AdoptWriteIds& command, Now now, Unit& unit);
  absl::StatusOr<ValidWriteIds> ValidWriteIdsOf(const GetValidWriteIds& command,
                                                Now now,
                                                Unit& unit);
  absl::Status AddWrites(const AddPartitions& command, Now now, Unit& unit);

  // -- for Hive's protocol, in which a call does not name its transaction (hive_lists.cc)
  // The table's newest write ids, as far as `txns` counts their transactions as valid. Needs
  // Options::serves_trino. Errors: kSnapshotTooOld for a list that is older than the known commits.
  absl::StatusOr<WriteIdSnapshot> WriteIdsUnder(TableId table, const ValidIds& txns) const;
  // The open transaction that has this write id, or none.
  TxnId WriterOf(TableId table, WriteId id) const;
  // Whether a write that the transaction has declared has already lost a conflict.
  bool IsOutdated(TxnId txn) const;

  // -- locks
  absl::StatusOr<LockAnswer> Lock(const AcquireLocks& command, Now now, Unit& unit);
  absl::StatusOr<LockAnswer> CheckLock(LockId lock, Now now, Unit& unit);
  absl::Status Release(const ReleaseLock& command, Now now, Unit& unit);
  std::vector<LockRow> Locks(const ListLocks& command) const;
  absl::StatusOr<LockAnswer> ExplainLock(LockId lock, Now now) const;
  // The lock in its way, and which component of it, from 1; none where it does not wait.
  std::pair<LockId, int32_t> FirstBlockerOf(LockId lock) const;

  // -- materialised views
  // Errors: those of a transaction that ended; kOperationNotAllowed for another type.
  absl::StatusOr<ViewLockAnswer> LockView(const LockViewRebuild& command, Now now, Unit& unit);
  // By name; of the command's resource, transaction and limit.
  std::vector<ViewLock> ViewLocks(const ListLocks& command) const;
  absl::StatusOr<TableChanges> TableChangesSince(const GetTableChanges& command,
                                                 Now now,
                                                 Unit& unit);

  // -- tables
  absl::StatusOr<TableInfo> Create(const CreateTable& command, Now now, Unit& unit);
  absl::Status Reserve(const ReserveTable& command, Now now, Unit& unit);
  void DropReservation(const TableName& name);
  // `location`, or `location.vN` if a renamed table or one that awaits its purge is there, or it
  // is `occupied`.
  std::string FreeDefaultLocation(const TableName& name,
                                  const std::string& location,
                                  const std::set<std::string>& occupied = {}) const;
  // The errors of Reserve, without holding anything.
  absl::Status CheckFree(const TableName& name, const std::string& location) const;
  absl::StatusOr<TableInfo> Register(const RegisterTable& command, Now now, Unit& unit);
  // The transaction must hold EXCLUSIVE on the table; the table goes when the transaction commits.
  // `lock` is as in TableAlteration.
  absl::Status Drop(TxnId txn, const TableName& name, Now now, Unit& unit, LockId lock = {});
  // As of now. The pointer is null for no table, and valid until the next command.
  const TableRow* FindTable(const TableName& name) const;
  const TableRow* FindTable(TableId id) const;
  absl::StatusOr<TableInfo> GetTable(const TableName& name) const;
  // As of the snapshot of `txn` (none: now). A question keeps its transaction alive, and ends one
  // whose lease is over: nobody hears of an end that is not stored. Errors: also those of a
  // transaction that ended.
  absl::StatusOr<TableInfo> GetTable(const TableName& name, TxnId txn, Now now, Unit& unit);
  std::vector<TableInfo> Tables(const std::string& database,
                                const std::string& after,
                                int64_t limit) const;
  // The same of its partitions, in order, those behind `after`.
  absl::StatusOr<std::vector<std::string>> Partitions(const TableName& name,
                                                      const std::string& after,
                                                      int64_t limit) const;
  absl::StatusOr<std::vector<std::string>> Partitions(const TableName& name,
                                                      TxnId txn,
                                                      const std::string& after,
                                                      int64_t limit,
                                                      Now now,
                                                      Unit& unit);
  // Whether Partitions lists this one, in this spelling.
  bool HasPartition(const TableName& name, const std::string& partition) const;
  // For inspection and for decisions about compaction; pins nothing, so what it names may be
  // cleaned away. Errors: kNoSuchTable, also for a table that the open unit creates.
  absl::StatusOr<TableView> View(TableId table) const;
  absl::Status SetProperties(const TableName& name,
                             const Properties& set,
                             const std::vector<std::string>& unset,
                             Now now,
                             Unit& unit);
  absl::Status UpdateTable(const TableName& name, const ChangeTable& command, Now now, Unit& unit);
  absl::Status SetPartitions(SetPartitionStorage command, Unit& unit);
  PartitionStorage StorageOf(TableId table, const std::string& partition) const;
  // `scope` is as in AttachmentRow. Empty if there is none; valid until the next command.
  std::string_view AttachmentOf(TableId table,
                                const std::string& scope,
                                const std::string& key) const;
  // Those whose keys begin with `prefix`, by key.
  Attachments AttachmentsOf(TableId table,
                            const std::string& scope,
                            const std::string& prefix) const;
  // Tables with something written since `since` (initiator).
  struct Changed {
    TableId table;
    std::string partition;
  };
  std::vector<Changed> ChangedSince(CommitSeq since) const;
  std::vector<PurgeTarget> PurgeTargets(Timestamp now = {}) const;
  // Set if another table may have had the target's directory: it was dropped, or was being created,
  // at `start`, or it has kept its files and is to come back.
  std::optional<DroppedContents> ContentsToVerify(const PurgeTarget& target,
                                                  const WorkStamp& start) const;
  // The paths of the trash batches that expire as targets.
  std::set<std::string> BatchesOfDroppedTables() const;
  // Also those that must wait.
  int64_t PendingPurges() const;
  // The target's directory is gone, or at its `trash_path`. No-op for a partition that has been
  // written again since.
  void FinishPurge(const PurgeTarget& target, Unit& unit);

  // -- directories (directory_commands.cc)
  // Whether a dropped table still holds this directory.
  bool AwaitsDroppedTable(const std::string& location) const;
  // How many tables and partitions have a location at, around or inside `directory`; at most 3.
  int UsersOf(const std::string& directory) const;
  // The first write id of a table that is created there.
  WriteId FirstWriteIdAt(const std::string& location) const;
  // Whether a table that wrote or owned files was there. For "": whether any has been forgotten.
  bool IsRetired(const std::string& location) const;
  // The newest aborted write ids of the last table that was there.
  IdSet AbortedWriteIdsAt(const std::string& location) const;
  // Bracket the renaming of a table's directory, so that a restart can tell where it is. The table
  // is suspended in between. Errors: kLocationNotAllowed, kOperationNotAllowed, its suspension.
  absl::Status BeginMove(TableId table, const std::string& target, Unit& unit);
  void FinishMove(TableId table, bool moved, Unit& unit);
  std::vector<TableRow> MovingTables() const;

  // -- warehouse roots (root_commands.cc)
  std::vector<RootMarker> RootMarkers() const;
  // Stores the marker. Until `problem` is OK again, the root's tables count as suspended.
  void SetRoot(const RootMarker& marker, const absl::Status& problem, Unit& unit);
  // Some directories that the root must have: those of tables, also of ones that await their purge.
  std::vector<std::string> DirectoriesIn(const std::string& root, size_t limit) const;
  WorkStamp Stamp() const;
  bool MayHaveWritten(const std::string& root, const WorkStamp& since) const;
  // The transactional ones, by name.
  std::vector<TableName> TablesOutside(const std::vector<std::string>& roots) const;

  // -- switching a table to a copy (relocation_commands.cc)
  // Errors: kNoSuchTable, kLocationNotAllowed; kOperationNotAllowed if a copy would not be whole.
  absl::StatusOr<RelocationPlan> PlanRelocation(const RelocateTable& command) const;
  // Returns false if the plan's version has changed.
  absl::StatusOr<bool> Relocate(const RelocateTable& command, Now now, Unit& unit);

  // -- files
  // Also of a dropped table that a snapshot can still read. Errors: kNoSuchTable.
  absl::StatusOr<FileRecord> RecordOf(TableId table, const std::string& partition) const;
  // Including dropped ones that await their purge; one empty name for an unpartitioned table.
  std::vector<std::string> StoredPartitions(TableId table) const;
  // No-op if the table or the partition is gone.
  void UpdateRecord(const RecordUpdate& update, Now now, Unit& unit);
  // Of the newest update, delete or overwrite.
  CommitSeq LastRowChange(TableId table) const;
  // Bracket a pass that records the unrecorded files of all partitions but the `unseen` ones.
  void BeginRecording(TableId table, Unit& unit);
  void FinishRecording(TableId table, std::set<std::string> unseen, Unit& unit);
  // Only damaged contents are stored: names and sizes are verified after each start.
  std::set<std::string> DamagedPartitions(TableId table) const;
  std::vector<DuePartition> DuePartitions(TableId table, const ScrubCutoff& cutoff) const;
  std::vector<FileRow> DueFiles(TableId table,
                                const std::string& partition,
                                const ScrubCutoff& cutoff) const;
  // Returns false, and does nothing, if the entry is gone or has another size or checksum by now.
  bool NoteFileCheck(const FileCheck& check, Now now, Unit& unit);

  // -- history (history_commands.cc). `txn` pins the table, and may read the states that had not
  // expired when it began. Errors: those of ValidWriteIdsOf and TableHistory::Find.
  absl::StatusOr<VersionList> Versions(
      TxnId txn, const TableName& name, int64_t first, size_t limit, Now now, Unit& unit);
  absl::StatusOr<PastState> FindPast(
      TxnId txn, const TableName& name, const HistoryPoint& point, Now now, Unit& unit);
  // In order, those behind `after`. Includes ones that were dropped, and so empty, in that state.
  std::vector<std::string> PastPartitions(const PastState& past,
                                          const std::string& after,
                                          size_t limit) const;
  PastFiles FilesSince(const TableRow& table, const std::string& partition, Timestamp time) const;
  // The last readable ones, without a pin.
  std::vector<CommittedVersion> NewestVersions(TableId table, int64_t limit, Now now) const;
  // Gives up the expired states of a live table.
  TrashLimits ExpireHistory(TableId table, Now now, Unit& unit);
  // Gives up its past states and its statistics, and has the sweeper empty its trash. That
  // includes the `batches` of these times, even if the clock has gone back since they were made.
  absl::Status EraseHistoryOf(const TableName& name,
                              const std::set<Timestamp>& batches,
                              Now now,
                              Unit& unit);

  // -- space (space_commands.cc)
  std::optional<StoredTable> FindStoredTable(TableId id) const;
  std::vector<StoredTable> StoredTables() const;
  // The readable versions of a live table that had been replaced at `time`.
  VersionRange VersionsEndedBy(TableId table, Timestamp time, Now now) const;
  // Gives up those versions, or a dropped table. Returns false, and does nothing, if it has moved
  // or has an obstacle by now.
  bool GiveUpTrash(const StoredTable& table, Timestamp replaced_until, Now now, Unit& unit);
  std::optional<int64_t> TrashLimit() const;
  void SetTrashLimit(std::optional<int64_t> bytes, Unit& unit);

  // -- where else a table's rows may be (row_places.cc)
  // Looks at every table.
  LeftCopies CopiesOf(const TableRow& table) const;
  // By its own moves.
  std::vector<std::string> LocationsLeftBy(const TableRow& table) const;

  // -- a clock that was ahead (clock_correction.cc)
  // The time that commits get, if that is far ahead of the clock.
  std::optional<Timestamp> FutureCommitTime(Now now) const;
  // Moves such times back to the present once the clock has stayed behind. Reap calls it.
  void CorrectCommitTimes(Now now, Unit& unit);

  // -- trash outside of transactional tables (trash_places.cc)
  // Without those that an older snapshot may read, or whose root is not recognized.
  std::vector<TrashPlace> TrashPlaces() const;
  // No-op if it has been noted again since.
  void ForgetTrashPlace(const TrashPlace& place, Unit& unit);

  // -- the upgrade from release 0.3.0 or earlier (upgrade_commands.cc)
  // Call it at each start, before SetRoot. Returns a note for each property that it puts on hold.
  std::vector<std::string> HoldDeletionsAfterUpgrade(bool restored, Now now, Unit& unit);

  // -- dropped tables in the trash (undrop_commands.cc)
  // Has the purger bring back the last table that was dropped under this name. With the `begun`
  // table, only reports. Errors: kNoSuchTable, kAlreadyExists; that of FinishUndrop.
  absl::StatusOr<UndropProgress> Undrop(const TableName& name, TableId begun, Now now, Unit& unit);
  // Its directory is at its location, or else nothing has moved.
  void FinishUndrop(TableId table, const absl::Status& outcome, Unit& unit);

  // -- replicas of another server's tables (replica_commands.cc)
  // Commits `txn` with all changes, or does nothing. Errors: as CommitReplicas of TableService.
  absl::Status CommitReplicas(TxnId txn,
                              const std::vector<ReplicaChange>& changes,
                              Now now,
                              Unit& unit);
  // At a source: stores the highest transaction id for the daemon's `run`. Returns those of all runs.
  std::map<int64_t, TxnId> NoteReplication(int64_t run, Unit& unit);
  // At a target (replica_lag.cc). A `name` with an empty table stands for its database.
  void NoteReplicaRound(uint64_t store, const TableName& name, Timestamp time, Unit& unit);
  std::vector<ReplicaLag> ReplicaLags(Timestamp now) const;

  // -- health (table_concerns.cc)
  std::vector<TableConcern> TableConcerns() const;
  // Whether the purger has found more than the empty base in a dropped partition. Not stored.
  void NoteLeftovers(TableId table, const std::string& partition, bool has_files);
  // Without those whose check after a start is still under way.
  std::vector<TableName> SuspendedTables() const;
  // The failed compactions that no later one of their table or partition has followed.
  std::vector<CompactionRow> StandingFailures(size_t limit) const;

  // -- databases
  // Returns false if it exists.
  bool CreateDatabase(const DatabaseRow& row, Unit& unit, const Attachments& attachments = {});
  // `row` replaces the database of its name, which must exist.
  void UpdateDatabase(const DatabaseRow& row, const Attachments& attachments, Unit& unit);
  std::optional<DatabaseRow> FindDatabase(const std::string& name) const;
  // Returns false if it does not exist. Errors: kOperationNotAllowed while it has tables.
  absl::StatusOr<bool> DropDatabase(const std::string& name, Unit& unit);
  std::vector<DatabaseInfo> Databases(const std::string& after, int64_t limit) const;

  // -- the notification log
  const NotificationLog& notifications() const;

  // -- Thrift clients that have shown that they know transactions (capable_clients.cc)
  bool IsCapableClient(const std::string& client) const;
  // Beyond a limit, the one that was noted longest ago is forgotten.
  void NoteCapableClient(const std::string& client, Unit& unit);

  // -- delegation tokens (delegation_tokens.cc)
  // Unset if it is unknown or has expired.
  std::optional<DelegationToken> FindToken(const std::string& id, Timestamp now) const;
  // Adds or replaces it. Now and then, this also removes the expired ones.
  void PutToken(const DelegationToken& token, Timestamp now, Unit& unit);
  void EraseToken(const std::string& id, Unit& unit);

  // -- compaction
  absl::StatusOr<EnqueuedCompaction> Enqueue(const EnqueueCompaction& command, Now now, Unit& unit);
  // The initiator's record of a compaction that it did not enqueue, `command.reason` says why
  // (IN-6, IN-17). The newest record of the object is written again where it says the same.
  absl::StatusOr<CompactionId> NoteNotInitiated(const EnqueueCompaction& command,
                                                Now now,
                                                Unit& unit);
  // Ascending by id.
  std::vector<CompactionRow> Compactions(const ListCompactions& command) const;
  // Rows looked at by Compactions since the load: grows with what was asked for, not with the
  // history.
  int64_t compactions_read() const;
  absl::StatusOr<CompactionRow> Cancel(CompactionId id, Now now, Unit& unit);
  // Takes the oldest initiated entry, opens the compactor's transaction with a shared lock.
  // nullopt: none.
  absl::StatusOr<std::optional<ClaimedCompaction>> Claim(const ClaimCompaction& command,
                                                         Now now,
                                                         Unit& unit);
  // The view of a claim: asked for after the unit that claimed is durable.
  absl::StatusOr<ClaimedCompaction> ClaimView(CompactionId id, int64_t claim, Now now, Unit& unit);
  absl::Status BeatClaim(const HeartbeatCompaction& command, Now now, Unit& unit);
  absl::Status Publish(const PublishCompaction& command, Now now, Unit& unit);
  absl::Status Finish(const FinishCompaction& command, Now now, Unit& unit);
  // What a worker would be given if `command` were enqueued and claimed now.
  absl::StatusOr<ClaimedCompaction> PreviewClaim(const EnqueueCompaction& command) const;
  // Whether a published write batch may have made work for a worker or the cleaner.
  bool WakesCompactors(const Unit& unit) const;

  // -- sweeping
  std::vector<SweepTarget> SweepTargets() const;
  // Snapshots, write ids, compaction and cleaning of the table fail with `why` until this is called
  // with OK. Not stored: the table's directories are checked again at every start.
  void SuspendTable(TableId table, const absl::Status& why);
  absl::Status CheckNotSuspended(TableId table) const;
  // From now on `ids` count as committed. No directory may hold rows of them.
  void ForgetAbortedWriteIds(TableId table, const IdSet& ids, Unit& unit);
  // If snapshots list many aborted transactions, stops listing those below the oldest open one,
  // except those of compactions. Their outcome stays on record.
  void UnlistAbortedTxns(Unit& unit);

  // -- cleaning
  std::vector<CompactionId> ReadyToClean(Now now) const;
  // Changes nothing. Also of an entry whose cleaning was given up: what its directories wait for.
  absl::StatusOr<CleanTask> ExplainClean(CompactionId id, Now now) const;
  absl::StatusOr<CleanTask> BeginClean(CompactionId id, Now now, Unit& unit);
  absl::Status FinishCleaning(const FinishClean& command, Now now, Unit& unit);
  std::vector<Pin> PinsOf(TableId table, Now now) const;

  struct Totals {
    CommitSeq seq;
    int64_t open_txns = 0, aborted_txns = 0, tables = 0, locks_held = 0, locks_waiting = 0;
    int64_t queued = 0, working = 0, to_clean = 0;
    int64_t active_workers = 0;
    int64_t damaged_partitions = 0;
    std::optional<TxnInfo> oldest_open;
  };
  Totals Summary(Now now) const;

  struct Impl;  // of this room only

 private:
  explicit State(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace skep::state
