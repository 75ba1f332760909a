#pragma once

// The commands and answers of transactions, write ids and locks, as values. proto/wire fills and
// reads them; tests write them by hand. Units and rules are those of proto/skep/v1, which mirrors
// this file.

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/status/status.h>

#include "storage/model/file_record.h"
#include "storage/model/history/version.h"
#include "storage/model/rows.h"
#include "storage/model/snapshot.h"
#include "storage/model/snapshot_change.h"

namespace skep::state {

// Identity of a creating call (design: request ids). All zero: the caller does not want repetition.
struct RequestKey {
  std::array<uint8_t, 16> id{};
  bool repeat = false;
  bool given() const;
};
enum class RequestKind { kOpen = 1, kLock = 2, kEnqueue = 3, kCreateTable = 4, kRegisterTable = 5 };

// ---- transactions ----

// Transactions of another server, by the name of the replication that brings them here.
struct SourceTxns {
  std::string policy;
  std::vector<TxnId> txns;
};

struct OpenTxns {
  int64_t count = 1;
  TxnType type = TxnType::kDefault;
  std::string user;
  std::string host;
  std::string agent;
  std::optional<std::chrono::milliseconds> timeout;  // lease; default and maximum from the options
  bool keep_all_pinned = false;
  bool open_ended = false;
  RequestKey request;
  // kReplCreated only, and always then: one transaction for each; `count` is ignored.
  std::optional<SourceTxns> sources;
};
struct OpenedTxns {
  TxnId first;        // none: those that stand for the sources were there
  int64_t count = 0;  // ids first … first+count−1
  CommitSeq snapshot_seq;
  std::chrono::milliseconds timeout{0};
  std::vector<std::pair<TxnId, TxnId>> replicated;  // (there, here), by the ids there
  bool repeated = false;  // an earlier call with this request id opened them
};

struct PartitionWrite {
  std::string partition;  // empty: the table (all partitions of a partitioned one)
  WriteOp op = WriteOp::kInsert;
  FileSizes files = {};
  FileChecksums checksums = {};
};
// Everything the transaction wrote to one table.
struct TableWrites {
  TableName table;
  std::vector<PartitionWrite> writes;  // empty: wrote nothing
  bool files_listed = false;           // `writes` name every file
  bool partitions_only = false;        // they are only added, which conflicts with nothing
  RowCounts rows = {};
  bool rolls_back = false;
};
// Catalog changes that take effect with a commit.
struct TableAlteration {
  TableName table;
  std::optional<TableName> new_name;
  std::vector<Column> columns;  // empty: unchanged
  std::vector<std::string> dropped_partitions;
  bool purge = false;
  Properties properties;  // added or replaced; only with a change of the definition
  LockId lock;            // serves in place of the transaction's own EXCLUSIVE lock
  std::vector<TableVersion> built_from = {};       // the transaction has rebuilt this view
  std::vector<std::string> unset_properties = {};  // as `properties`
  Attachments attachments = {};                    // likewise
  bool trash = false;                              // with `purge`

  bool changes_definition() const { return new_name || !columns.empty(); }
};
struct TableReads {
  TableId table;
  std::vector<std::string> partitions = {};  // empty: all, and their list
};
struct CommitTxn {
  TxnId txn;  // or the one that stands for `source`
  // Complete per named table; a table with a write id that is not named counts as an update of all
  // its partitions, together with what locks and AddPartitions declared.
  std::vector<TableWrites> write_set;
  struct Source {
    std::string policy;
    TxnId txn;
  };
  std::optional<Source> source;
  // Set with the commit or not at all (CMT-18, STR-6).
  struct Property {
    TableName table;
    std::string key;  // begins with kInternalPrefix
    std::string value;
    std::optional<std::string> expected;  // another value is a conflict; empty: not set
  };
  std::vector<Property> properties;
  // The directories named by State::PartitionChecks that are not empty.
  std::vector<std::pair<TableId, std::string>> used_directories;
  std::vector<TableAlteration> alterations;
  std::vector<TableReads> read_set = {};  // a change since the snapshot is a conflict
  TxnId after = {};                       // must be committed, unless it is none
};
// A partition that a transaction names and the catalog does not list under that name.
struct PartitionCheck {
  TableId table;
  std::string location;                      // of the table
  std::string directory;                     // the registered name, or else the normalized one
  std::vector<std::string> other_spellings;  // used by the transaction
  bool is_new = false;                       // the commit adds the partition
};
struct CommittedTxn {
  CommitSeq seq;
  bool unknown_source = false;  // nothing stands for the source, nothing was done (CMT-2)
};

// By ids; or by owner and age; or those that stand for others.
struct AbortTxns {
  std::vector<TxnId> txns;
  AbortCause cause = AbortCause::kUser;
  std::string user;
  std::optional<std::chrono::milliseconds> min_age;
  std::optional<SourceTxns> sources;
  bool by_filter() const { return !user.empty() || min_age.has_value(); }
};
struct AbortedTxns {
  std::vector<TxnId> aborted;  // now, or before (idempotent)
  std::vector<TxnId> not_found;
  std::vector<TxnId> already_committed;
  bool more = false;  // by filter: more match than one call aborts
};

struct Heartbeat {
  std::vector<TxnId> txns;
  std::vector<LockId> locks;  // locks outside transactions
};
struct HeartbeatResult {
  struct Ended {
    TxnId txn;
    AbortCause cause = AbortCause::kNone;
  };
  std::vector<Ended> aborted;
  std::vector<TxnId> committed;
  std::vector<TxnId> not_found;
  std::vector<LockId> locks_not_found;
};

struct TxnInfo {
  TxnId id;
  TxnState state = TxnState::kOpen;
  AbortCause cause = AbortCause::kNone;     // aborted only
  std::optional<TxnRow> open;               // open only
  std::optional<Timestamp> last_heartbeat;  // open only
  std::optional<std::chrono::milliseconds> lease_left;
  std::vector<TableName> tables;  // written: with a write id or a component
  std::vector<LockId> locks;
  std::optional<CommitTxn::Source> stands_for;  // kReplCreated, open only
};
struct ListTxns {
  std::vector<TxnState> states;  // empty: open
  std::string user;              // empty: all
  std::string policy;            // empty: all; else those that stand for transactions of it
  std::optional<TableId> table;
  TxnId after;  // page: ids above
  int64_t limit = 100;
};

// ---- write ids and snapshots ----

struct AllocateWriteIds {
  TableName table;
  std::vector<TxnId> txns;
  // Who has one of these gets another one; the old one is aborted, never void.
  std::vector<WriteId> replace = {};
  bool declares_partitions = false;  // as in AllocateWriteIdsRequest
};
// Write ids as another server gave them out, for those that stand for its transactions (WID-10).
struct ReplicateWriteIds {
  TableName table;
  std::string policy;
  std::vector<std::pair<TxnId, WriteId>> sources;  // ids there
};
struct AllocatedWriteIds {
  TableId table;
  std::vector<std::pair<TxnId, WriteId>> ids;  // ascending by transaction
};
// What another server says of a table's write ids before the first is given out here (RPL-4).
struct AdoptWriteIds {
  TableName table;
  WriteId highest;
  IdSet aborted;  // ≤ highest
};
struct AdoptedWriteIds {
  bool adopted = false;  // false: it has write ids already, nothing was done
  WriteId next;
  std::vector<CompactionId> compactions;  // enqueued because of the aborted ones
};
struct GetValidWriteIds {
  TxnId txn;
  std::vector<TableName> tables;
  bool names_all = false;  // "these are all tables I hold": ends the pin on every table
  std::map<TableId, CommitSeq> known;  // versions of lists that the asker has
  bool checks_files = false;           // if not, a table with a damaged partition is refused
};
// How a list compares with one that the asker knows.
struct ListVersion {
  CommitSeq version;  // names the list, whoever asks; none: it cannot be built upon
  CommitSeq since;    // the version that `change` starts from
  std::optional<ValidIdsChange> change;
};
struct ValidWriteIds {
  std::vector<WriteIdSnapshot> tables;  // in the order asked
  std::vector<ListVersion> versions;    // one for each
};
struct VersionedTxns {
  CommitSeq seq;
  TxnId own;
  std::shared_ptr<const ValidIds> ids;  // the same for all transactions of one sequence
  ListVersion version;
};
struct AddPartitions {
  TxnId txn;
  TableName table;
  std::vector<std::string> partitions;
  WriteOp op = WriteOp::kUpdate;
  bool withdraws = false;  // as in AddPartitionsRequest
};

// ---- locks ----

struct LockComponent {
  LockResource resource;
  LockKind kind = LockKind::kSharedRead;
  std::optional<WriteOp> op;  // none: reads, or DDL that writes no rows
  bool dynamic = false;       // partitions known only after the statement ran
  bool appends_pass = false;  // LCM-7
};
struct AcquireLocks {
  TxnId txn;  // none: outside any transaction, kept by heartbeats of its own
  std::vector<LockComponent> components;
  bool wait = true;  // false: NOT_ACQUIRED instead of queueing
  std::string user, host, agent;
  RequestKey request;
  // Outside transactions: the process that asks, in which circles are looked for; 0:
  // unknown.
  int64_t session = 0;
};
struct Blocker {
  LockId lock;
  TxnId txn;
  LockResource resource;
  LockKind kind = LockKind::kSharedRead;
  LockState state = LockState::kAcquired;
  std::string user, host, agent;
  Timestamp since{};
  std::optional<Timestamp> last_heartbeat;  // of its owner; ExplainLock only
  int64_t position = 0;                     // its own while it waits; ExplainLock only
};
struct LockAnswer {
  LockId lock;
  LockState state = LockState::kWaiting;
  bool snapshot_stale = false;      // the snapshot lacks a write that it should see
  std::vector<Blocker> blocked_by;  // while waiting
  int64_t position = 0;             // waiting requests ahead that block it, plus one
  std::string reason;               // for people
};
// A waiting request that ended in this unit, one way or the other: the loop wakes its caller with
// it.
struct LockNotice {
  LockId lock;
  LockAnswer answer;
};
struct ReleaseLock {
  LockId lock;
  bool force = false;  // operator: also an acquired lock of an open transaction
};
struct ListLocks {
  std::optional<LockResource> resource;  // overlapping ones
  TxnId txn;
  bool waiting_only = false;
  LockId after;
  int32_t after_component = INT32_MAX;  // of `after`: those up to here were told
  int64_t limit = 100;
};

}  // namespace skep::state
