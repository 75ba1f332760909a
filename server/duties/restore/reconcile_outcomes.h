#pragma once

// Decides which writes and compactions of one table committed after the known state.

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "server/duties/restore/reconcile.h"
#include "server/duties/restore/reconcile_evidence.h"

namespace skep::duties {

struct RestoredTable {
  const StoredState& known;
  const TableRow& row;
  const TableEvidence& evidence;
  bool complete = false;           // no write batch came after `known`
  bool newer_than_backup = false;  // `known` is
};

struct Outcomes {
  int64_t next_write_id = 0;
  IdSet aborted;                      // write ids
  std::map<TxnId, bool> compactions;  // whether each committed
  std::string questions;              // lines that the operator must answer first
  std::vector<std::string> report;
};

IdSet DeclaredIds(const Declaration& declaration, const TableName& table);

// Errors: kInvalidRequest for a declaration that is not needed, or is contradicted.
absl::StatusOr<Outcomes> DecideOutcomes(fs::FileSystem& fs,
                                        const ReconcileOptions& options,
                                        const RestoredTable& table);

// Refuses declarations about tables and rebalances that are not in `evidence`.
absl::Status CheckDeclarations(const StoredState& known,
                               const ReconcileOptions& options,
                               const std::map<TableId, TableEvidence>& evidence);

// An id above all that may have been issued, if `next` is only known to have been reached. The
// clock counts faster than ids are issued and has advanced since any earlier restore, so no gap
// may take an id past it. Ids that came from another server may be ahead of it anyway.
template <class Unit>
int64_t AboveAllIssued(int64_t next, int64_t gap, Timestamp now) {
  const int64_t clock = std::chrono::duration_cast<Unit>(now.time_since_epoch()).count();
  return next <= clock ? clock : next + gap;
}
int64_t AboveAllWriteIds(int64_t next, Timestamp now);

}  // namespace skep::duties
