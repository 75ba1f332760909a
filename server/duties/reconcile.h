#pragma once

// Brings the state of an old backup up to what the table directories show.

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/base/clock.h"
#include "storage/fs/file_system.h"
#include "storage/model/effect.h"
#include "storage/model/id_set.h"
#include "storage/model/stored_state.h"

namespace skep::duties {

struct Reconciliation {
  Effects effects;                  // one write batch
  std::vector<std::string> report;  // lines for the operator
};

// The writes to which the operator gives one outcome. Ids override the previous store; `tables` and
// `all` only answer what would otherwise be asked. The more specific declaration wins.
struct Declaration {
  std::map<TableName, IdSet> ids;
  std::set<TableName> tables;
  std::set<std::pair<TableName, TxnId>> rebalances;
  bool all = false;
};

struct ReconcileOptions {
  // A later state of the store that was backed up, or null.
  const StoredState* previous = nullptr;
  Declaration aborted;
  Declaration committed;
  Timestamp now{};
};

// Files do not say whether their transaction committed. The outcome of a write that the backup does
// not know to have ended comes from the previous store, unless some table is ahead of that too;
// from an unfinished file; from a compaction that merged it; or else from the operator. All
// counters jump past every id that may have been issued. Tables and partitions that were created
// since come from the previous store too. Changes no file.
//
// Errors: kInvalidRequest for a declaration that is missing, not needed or contradicted; those of
// listing, except for a missing directory, which is reported.
absl::StatusOr<Reconciliation> Reconcile(fs::FileSystem& fs,
                                         const StoredState& backup,
                                         const ReconcileOptions& options);

}  // namespace skep::duties
