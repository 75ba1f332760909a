#pragma once

// After a start, a table is suspended until its directories have been compared with the store. The
// error that it is suspended with says how far that check has come.

#include <optional>

#include <absl/status/status.h>

#include "storage/base/clock.h"
#include "storage/model/ids.h"
#include "storage/model/names.h"

namespace skep::state {

enum class CheckProgress {
  kPending,
  // Only partitions that the store knows are left, and each may be read once it has been checked.
  kPartial,
  kFailed,  // the directories could not be listed
};

// `error`, marked as the suspension of a table whose check is unfinished.
absl::Status MarkUnchecked(const absl::Status& error, TableId table, CheckProgress progress);
// The same with kStoreBusy. `cause` is why the check failed.
absl::Status NotChecked(TableId table,
                        const TableName& name,
                        CheckProgress progress,
                        const absl::Status& cause = absl::OkStatus());

// Marks the suspension of a table whose watermark agrees with the store. A writer that declares
// each partition before it writes there gets a write id of such a table.
// `since` is from the storage's clock.
absl::Status MarkProvisional(const absl::Status& suspension, Timestamp since);
std::optional<Timestamp> ProvisionalSince(const absl::Status& suspension);

// Both are unset for any other status.
std::optional<CheckProgress> ProgressOf(const absl::Status& status);
std::optional<TableId> UncheckedTableOf(const absl::Status& status);

}  // namespace skep::state
