#pragma once

// What the directories of a table show of the writes and compactions after the known state.

#include <map>
#include <set>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "server/duties/checks/table_survey.h"
#include "storage/fs/file_system.h"
#include "storage/model/id_set.h"
#include "storage/model/stored_state.h"

namespace skep::duties {

struct FoundDirectory {
  std::string partition;
  std::string path;
  acid::AcidDirName name;
};

// What has ended in the known state, but is to be decided again.
struct Reopened {
  IdSet write_ids;
  std::set<TxnId> rebalances;
};

struct TableEvidence {
  Reopened reopened;
  TableSurvey survey;
  bool table_missing = false;
  std::vector<std::string> missing_partitions;
  IdSet undecided;  // the write ids that are open, not yet issued or reopened
  int64_t highest_write_id = 0;

  // Directories with undecided write ids.
  std::vector<FoundDirectory> writes;
  std::vector<FoundDirectory> outputs;  // of compactions

  IdSet written;                              // the write ids in the names of `writes`
  IdSet overwrites;                           // of those, the ones with a base
  IdSet unclear;                              // WriteProgress::kUnclear
  std::map<int64_t, std::string> unfinished;  // with one of its directories
  IdSet merged;                               // a compaction read them, so they committed
  IdSet covered;                              // the write ids that any directory may hold

  // The compactions that are not known to have ended, and whether readers need their output. The
  // others can be discarded, whether they committed or not.
  std::map<TxnId, bool> compactions;
  // Of the others, the rebalances that deletes follow, with their output. Those deletes name its
  // row ids if it committed, and the old ones if not.
  std::map<TxnId, std::string> unclear_rebalances;
};

// Errors: those of listing, except for a missing directory.
absl::StatusOr<TableEvidence> GatherEvidence(fs::FileSystem& fs,
                                             const StoredState& known,
                                             const TableRow& table,
                                             const Reopened& reopened);

inline bool HasEnded(const StoredState& state, TxnId txn) {
  return txn < state.counters.next_txn && !state.txns.contains(txn);
}
inline bool HasCommittedWrite(const acid::AcidDirName& name, const IdSet& aborted) {
  return aborted.CountWithin(name.min_write_id, name.max_write_id) <=
         name.max_write_id - name.min_write_id;
}

IdSet OpenWriteIdsOf(const StoredState& state, TableId table);
// Open or not yet issued; all of them if `state` has no such table.
IdSet UndecidedWriteIdsOf(const StoredState& state, TableId table);
IdSet AbortedWriteIdsOf(const StoredState& state, TableId table);

// Calls visit(partition, path) for each recorded file of the table.
template <class Visit>
void ForEachRecordedFile(const StoredState& state, TableId table, const Visit& visit) {
  const auto end = state.files.lower_bound({table.Next(), "", ""});
  for (auto it = state.files.lower_bound({table, "", ""}); it != end; ++it) {
    visit(std::get<1>(it->first), std::get<2>(it->first));
  }
}

}  // namespace skep::duties
