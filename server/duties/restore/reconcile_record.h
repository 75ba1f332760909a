#pragma once

// Tells what was written after the known state from what a reused copy of the warehouse has kept
// too long. The record of files is trusted for all that had ended.

#include <map>
#include <string>
#include <vector>

#include "server/duties/restore/reconcile.h"
#include "server/duties/restore/reconcile_evidence.h"

namespace skep::duties {

struct RecordGaps {
  std::map<std::string, IdSet> unrecorded;  // write ids by partition, as in UnrecordedRow
  std::vector<StaleFile> stale;
};

// `table` has a record. `later` are the write ids that can have committed since, and `aborted`
// those that did not. What cannot be listed is left to the daemon's check.
RecordGaps FindRecordGaps(fs::FileSystem& fs,
                          const StoredState& known,
                          const TableRow& table,
                          const TableEvidence& evidence,
                          const IdSet& later,
                          const IdSet& aborted);

}  // namespace skep::duties
