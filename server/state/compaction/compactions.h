#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/state/state.h"
#include "storage/model/errors.h"

namespace skep::state {

struct EnqueueCompaction {
  TableName table;
  std::string partition;
  CompactionType type = CompactionType::kMajor;
  std::string initiator;
  std::string reason;
  RequestKey request;
  std::string pool;            // empty: the table's, or else its database's
  int32_t buckets = 0;         // rebalance only
  Properties properties = {};  // for the output, in place of the table's
};
struct EnqueuedCompaction {
  CompactionId id;
  bool accepted = true;
  CompactionState state = CompactionState::kInitiated;
  std::string message;
};
struct ListCompactions {
  std::optional<CompactionId> id;
  std::optional<TableName> table;
  std::optional<std::string> partition;
  std::vector<CompactionState> states;
  CompactionId after;
  int64_t limit = 100;
};
// The result of a dry run.
struct PlannedCompaction {
  CompactionType type = CompactionType::kMajor;
  bool nothing_to_do = false;
  std::string reason;
  std::vector<std::string> inputs;
  std::vector<std::string> outputs;
  CompactionBytes bytes;
};
struct ClaimCompaction {
  std::string worker;
  std::string pool;  // empty: the default pool
};
// What a worker needs: the claim, its transaction's view, where to work.
struct ClaimedCompaction {
  CompactionRow row;  // state kWorking, txn and highest_write_id set
  TableRow table;
  WriteIdSnapshot write_ids;  // compactor's view
  TxnSnapshot txns;
  OutputNaming naming = OutputNaming::kHive4;
  std::optional<FileRecord> files = {};  // unset: the server keeps no record
  int64_t budget = 0;                    // of its pool, in bytes per second; 0: none applies
  WriteId write_id = {};                 // of a rebalance
  bool needs_placeholder = false;        // Trino may not see the output
};
struct HeartbeatCompaction {
  CompactionId id;
  int64_t claim = 0;
  CompactionBytes bytes;
  bool lock = false;   // asks for EXCLUSIVE on the partition; kStoreBusy: not yet
  bool queue = false;  // the request waits, until a heartbeat with `lock` alone
};
struct PublishCompaction {
  CompactionId id;
  int64_t claim = 0;         // fencing number from the claim
  WriteId highest_write_id;  // as the plan narrowed it (OUT-15)
  CompactionBytes bytes;
  bool nothing_to_do = false;           // published only so that the cleaner runs
  bool promoted = false;                // a minor compaction ran as a major one
  std::optional<FileSizes> files = {};  // of the outputs; unset: the worker does not say
  FileChecksums checksums = {};
};
struct FinishCompaction {  // failed, or refused because there is nothing to do
  CompactionId id;
  int64_t claim = 0;
  CompactionState state =
      CompactionState::kFailed;  // kFailed, kRefused, kInitiated (give the claim back)
  std::string message;
  bool nothing_to_do = false;
  bool damaged = false;           // the partition's files differ from the record
  std::string damaged_file = {};  // a recorded file whose contents are wrong
  // With kRefused: the output has no name until the table has a later write id. If it can, the
  // server commits an empty one and queues the request again.
  bool needs_write_id = false;
  ErrorReason reason = ErrorReason::kUnspecified;  // with kFailed
};

struct WorkerInfo {
  std::string pool;
  std::optional<Timestamp> seen;  // unset: not in the last minute
  std::vector<CompactionRow> claims;
};

// ---- cleaning ----

struct Pin {
  TxnId txn;
  bool every_table = false;  // pins all until it names one
  CommitSeq snapshot_seq;
  std::string user, host, agent;
  Timestamp open_time{};
  bool ended = false;  // the server ended it; the pin lives one more lease
};
// BeginClean's answer: go, with the view to select by; or wait, with who pins.
struct CleanTask {
  CompactionRow row;
  TableRow table;
  WriteIdSnapshot
      write_ids;  // of the compaction's own sequence, cleaner's form, high = row.highest_write_id
  TxnSnapshot txns;            // of the same sequence
  std::vector<Pin> pinned_by;  // not empty: nothing may be deleted yet
};
struct FinishClean {
  CompactionId id;
  bool done = true;  // false: something is left; tried again at `retry_at`
  std::string error;
  Timestamp retry_at{};
};

// The queue of compactions, from the request to the cleaning. A part of State, whose rules apply.
class Compactions {
 public:
  using Impl = State::Impl;
  explicit Compactions(Impl& impl) : impl_(&impl) {}

  // -- compaction
  absl::StatusOr<EnqueuedCompaction> Enqueue(const EnqueueCompaction& command, Now now, Unit& unit);
  // The initiator's record of a compaction that it did not enqueue, `command.reason` says why
  // (IN-6, IN-17). The newest record of the object is written again where it says the same.
  absl::StatusOr<CompactionId> NoteNotInitiated(const EnqueueCompaction& command,
                                                Now now,
                                                Unit& unit);
  // Ascending by id.
  std::vector<CompactionRow> List(const ListCompactions& command) const;
  // Rows looked at by List since the load: grows with what was asked for, not with the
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
  // Pools::Spend for a running compaction, unless its budget has ceased to apply.
  std::chrono::milliseconds Spend(CompactionId id, int64_t bytes, Now now);
  absl::Status Publish(const PublishCompaction& command, Now now, Unit& unit);
  absl::Status Finish(const FinishCompaction& command, Now now, Unit& unit);
  // What a worker would be given if `command` were enqueued and claimed now.
  absl::StatusOr<ClaimedCompaction> PreviewClaim(const EnqueueCompaction& command) const;
  // Whether a published write batch may have made work for a worker or the cleaner.
  bool WakesCompactors(const Unit& unit) const;
  // The failed compactions that no later one of their table or partition has followed.
  std::vector<CompactionRow> StandingFailures(size_t limit) const;
  // Newest first: those of `table`, or without one the finished ones of all tables.
  std::vector<CompactionRow> Newest(std::optional<TableId> table, size_t limit) const;
  // By name: those that hold a claim, or were heard from in the last minute.
  std::map<std::string, WorkerInfo> Workers(Now now) const;

  // -- cleaning
  std::vector<CompactionId> ReadyToClean(Now now) const;
  // Changes nothing. Also of an entry whose cleaning was given up: what its directories wait for.
  absl::StatusOr<CleanTask> ExplainClean(CompactionId id, Now now) const;
  absl::StatusOr<CleanTask> BeginClean(CompactionId id, Now now, Unit& unit);
  absl::Status FinishCleaning(const FinishClean& command, Now now, Unit& unit);
  std::vector<Pin> PinsOf(TableId table, Now now) const;

 private:
  Impl* const impl_;
};

}  // namespace skep::state
