#pragma once

// Brings the newest known state of a store up to what the table directories show.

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

// What the record shows not to belong to its table, although its write id counts as committed.
struct StaleFile {
  std::string dir;   // of the table or partition
  std::string name;  // of a base, delta or file, relative to that
  friend auto operator<=>(const StaleFile&, const StaleFile&) = default;
};

struct Reconciliation {
  Effects effects;                  // one write batch
  std::vector<std::string> report;  // lines for the operator
  std::vector<StaleFile> stale;     // to be set aside
};

// The writes to which the operator gives one outcome. Ids override what is known; `tables` and
// `all` only answer what would otherwise be asked. The more specific declaration wins.
struct Declaration {
  std::map<TableName, IdSet> ids;
  std::set<TableName> tables;
  std::set<std::pair<TableName, TxnId>> rebalances;
  bool all = false;
};

struct ReconcileOptions {
  // No write batch came after the known state, unless a table is ahead of it.
  bool complete = false;
  Timestamp known_until{};  // for the report
  std::vector<std::string> warehouse_roots;
  Declaration aborted;
  Declaration committed;
  Timestamp now{};
  std::set<TableName> located = {};  // the tables whose directory the operator has named
};

// Ends what was running in `known`, and makes all counters jump past every id that may have been
// issued. Unless `known` is complete, later writes and definitions are taken from the files. Those
// do not say whether their transaction committed: that comes from an unfinished file, from a
// compaction that merged it, or else from the operator. The operator may also override the outcome
// of what had not ended in `backup`, an earlier state or the same. Changes no file.
//
// Errors: kInvalidRequest for a declaration that is missing, not needed or contradicted, and for
// a table that seems to have been moved; those of listing, except for a missing directory, which is
// reported.
absl::StatusOr<Reconciliation> Reconcile(fs::FileSystem& fs,
                                         const StoredState& known,
                                         const StoredState& backup,
                                         const ReconcileOptions& options);

}  // namespace skep::duties
