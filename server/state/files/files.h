#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/state/files/table_concerns.h"
#include "server/state/files/table_condition.h"
#include "server/state/state.h"
#include "storage/model/history/encoding.h"
#include "storage/model/history/retention.h"

namespace skep::state {

// What a look at one partition's directory changes.
struct RecordUpdate {
  TableId table;
  std::string partition;
  FileSizes put;
  std::vector<std::string> erase;
  std::optional<absl::Status> damage;  // OK: there is none; unset: not verified
  bool rows_changed = false;           // an operator accepted missing or unknown files
  std::set<std::string> undone = {};   // those of `erase` that are in no trash
  bool restores_inputs = false;        // so `put` may have files that the cleaner once removed
};

// What reading a recorded file whole has shown.
struct FileCheck {
  FileRow before;                         // the entry that it was compared with
  std::optional<uint32_t> checksum = {};  // unset: it is damaged
  bool accepted = false;                  // an operator vouches for contents that differ
  bool skipped = false;                   // it was not read, and only waits for another interval
};

// A partition with files that the scrub should read.
struct DuePartition {
  Timestamp checked_at{};  // the oldest among them
  TableId table;
  std::string partition;
  int64_t bytes = 0;
  friend auto operator<=>(const DuePartition&, const DuePartition&) = default;
};
// A file is due if it was last checked no later than this.
struct ScrubCutoff {
  Timestamp intact{};
  Timestamp damaged{};
};

// Directories of another system, or of a newer copy of the store, that are to count as committed.
struct Adoption {
  struct Directory {
    std::string partition;
    IdSet::Interval write_ids = {};
    TxnId compactor = {};  // of its `_vN`
  };
  TableName table;
  std::vector<Directory> directories = {};
  IdSet aborted = {};
  std::string user = {};  // for the history
};

// What the sweeper needs to decide whether to visit a transactional table.
struct SweepTarget {
  TableId id;
  TableName name;
  std::string location;
  size_t partition_levels = 0;
  int64_t aborted_write_ids = 0;
  // Set while the table is suspended: the highest transaction id at the time it was suspended.
  std::optional<TxnId> suspended_at;
  bool has_unrecorded = false;  // committed files await recording
  bool damaged = false;
  Retention retention = {};
  Timestamp erased_at{};
  int64_t files = 0;  // in the record
  int64_t bytes = 0;
};

// The record of each table's files, and what comparing it with the directories has found. A part of
// State, whose rules apply.
class Files {
 public:
  using Impl = State::Impl;
  explicit Files(Impl& impl) : impl_(&impl) {}

  // -- files
  // Also of a dropped table that a snapshot can still read. Errors: kNoSuchTable.
  absl::StatusOr<FileRecord> RecordOf(TableId table, const std::string& partition) const;
  // Its files without a copy; valid until the next command.
  const RecordedFiles& FilesOf(TableId table, const std::string& partition) const;
  // Including dropped ones that await their purge; one empty name for an unpartitioned table.
  std::vector<std::string> StoredPartitions(TableId table) const;
  bool HasStoredPartition(TableId table, const std::string& name) const;
  // No-op if the table or the partition is gone. The history names `user` if rows have changed.
  void UpdateRecord(const RecordUpdate& update, Now now, Unit& unit, const std::string& user = "");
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
  // The files that compactions have written.
  std::vector<FileRow> OutputFiles(TableId table, const std::string& partition) const;
  // Returns false, and does nothing, if the entry is gone or has another size or checksum by now.
  bool NoteFileCheck(const FileCheck& check, Now now, Unit& unit, const std::string& user = "");

  // -- sweeping
  std::vector<SweepTarget> SweepTargets() const;
  // Unset for a table that is not swept.
  std::optional<SweepTarget> TargetOf(TableId table) const;
  // The partitions that were written or cleaned after `since`, and possibly more.
  std::map<TableId, std::set<std::string>> UsedSince(CommitSeq since) const;
  // From now on `ids` count as committed. No directory may hold rows of them.
  void ForgetAbortedWriteIds(TableId table, const IdSet& ids, Unit& unit);
  // If snapshots list many aborted transactions, stops listing those below the oldest open one,
  // except those of compactions. Their outcome stays on record.
  void UnlistAbortedTxns(Unit& unit);

  // -- conditions (condition_commands.cc). They are not stored: every start checks all tables.
  TableCondition ConditionOf(TableId table) const;
  // The same, as far as it comes from a check of the table's directories.
  TableCondition LastCheckOf(TableId table) const;
  // The refusal of snapshots, write ids, compaction and cleaning, or OK.
  absl::Status CheckNotSuspended(TableId table) const;
  bool HasSuspendedTables() const;
  void SetCondition(TableId table, TableCondition condition);
  // The outcome of a listing of all directories. A failure to list them leaves a table in service.
  void NoteListed(TableId table, const TableCondition& found, Now now);
  // Unset if that was before the start.
  std::optional<MonoTime> ListedAt(TableId table) const;

  // -- whose directories they are (foreign_commands.cc)
  // Whether the open transaction has named that partition, in a lock or in AddWrites.
  bool HasDeclared(TxnId txn, TableId table, const std::string& partition) const;
  // Whether the write with this aborted id has promised to declare its partitions, but not that
  // one.
  bool NeverDeclared(const TableRow& table, int64_t write_id, const std::string& partition) const;
  // Left by release 0.5.0: the first write id of each period in which the table was used unchecked,
  // and when that began by the storage's clock.
  std::map<int64_t, Timestamp> EarlyWriteIds(TableId table) const;
  void ForgetEarlyWriteIds(TableId table, Unit& unit);
  // Leaves the table unchecked. Errors: kNoSuchTable, kOperationNotAllowed, kInvalidRequest.
  absl::Status Adopt(const Adoption& adoption, Now now, Unit& unit);

  // -- health (table_concerns.cc)
  std::vector<TableConcern> TableConcerns() const;
  // Whether the purger has found more than the empty base in a dropped partition. Not stored.
  void NoteLeftovers(TableId table, const std::string& partition, bool has_files);
  // Without those whose check after a start is still under way.
  std::vector<TableName> SuspendedTables() const;

 private:
  Impl* const impl_;
};

}  // namespace skep::state
