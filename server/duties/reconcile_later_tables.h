#pragma once

#include "server/duties/reconcile.h"
#include "storage/model/stored_state.h"

namespace skep::duties {

// If any table of `backup` has another directory in `previous`, a later state, gives all tables the
// names and directories that they have there. One that was dropped to make way is dropped.
Reconciliation FollowMoves(const StoredState& backup, const StoredState& previous);

// Adds to `backup` the databases and tables that only `previous`, a later state, has. Writes that
// were open there are aborted. A table whose name the backup uses gets another, and one whose
// directory overlaps that of a table in the backup is left out.
Reconciliation AddLaterTables(const StoredState& backup, const StoredState& previous);

}  // namespace skep::duties
