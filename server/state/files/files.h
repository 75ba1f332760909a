#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/state/files/table_concerns.h"
#include "server/state/state.h"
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

  // -- sweeping
  std::vector<SweepTarget> SweepTargets() const;
  // The partitions that were written or cleaned after `since`, and possibly more.
  std::map<TableId, std::set<std::string>> UsedSince(CommitSeq since) const;
  // Snapshots, write ids, compaction and cleaning of the table fail with `why` until this is called
  // with OK. Not stored: the table's directories are checked again at every start.
  void SuspendTable(TableId table, const absl::Status& why);
  absl::Status CheckNotSuspended(TableId table) const;
  // Stores that the write ids from `id` on are issued after `since`, although some directories are
  // unchecked. A later check can then tell these writes from another system's.
  void NoteEarlyWriteId(TableId table, WriteId id, Timestamp since, Unit& unit);
  // The same, at most hourly, for a table that has not been listed for an hour. A quiet partition
  // may have held another system's write for days.
  void DateWriteId(const TableRow& table, WriteId id, Now now, Unit& unit);
  // For DateWriteId: times that the clocks of the roots have passed. "" is for all other places.
  void SetStorageTimes(const std::map<std::string, Timestamp>& by_root, Now now, Unit& unit);
  // All directories of the table have passed the check.
  void NoteListed(TableId table, Now now, Unit& unit);
  // Empty for a replica or a dropped table.
  IssuedWriteIds IssuedIds(TableId table) const;
  void ForgetEarlyWriteIds(TableId table, Unit& unit);
  // From now on `ids` count as committed. No directory may hold rows of them.
  void ForgetAbortedWriteIds(TableId table, const IdSet& ids, Unit& unit);
  // If snapshots list many aborted transactions, stops listing those below the oldest open one,
  // except those of compactions. Their outcome stays on record.
  void UnlistAbortedTxns(Unit& unit);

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
