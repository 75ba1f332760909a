#pragma once

// Brings the state of an old backup up to what the table directories show.

#include <map>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/fs/file_system.h"
#include "storage/model/effect.h"
#include "storage/model/id_set.h"
#include "storage/model/stored_state.h"

namespace skep::duties {

struct Reconciliation {
  Effects effects;                  // one write batch
  std::vector<std::string> report;  // lines for the operator
};

// What the operator says of write ids, by table.
struct Declarations {
  std::map<TableName, IdSet> aborted;
  std::map<TableName, IdSet> committed;
};

// Files do not say whether their transaction committed. A write that the backup does not know to
// have ended counts as committed, unless it is declared aborted or one of its files is incomplete.
// Nor do they say which table they belong to: a write id that is aborted in the backup may have
// committed in a newer table at the same location, so the operator must decide those that have
// files. All counters jump, so that ids which left no file are not issued again. Changes no file.
//
// Errors: kInvalidRequest for a declaration that is missing or not needed; those of listing, except
// for a table whose directory is missing, which is reported.
absl::StatusOr<Reconciliation> Reconcile(fs::FileSystem& fs,
                                         const StoredState& backup,
                                         Declarations declared);

}  // namespace skep::duties
