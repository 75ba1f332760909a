#pragma once

// After a start, a table is suspended until its directories have been compared with the store. The
// error that it is suspended with says how far that check has come.

#include <optional>

#include <absl/status/status.h>

#include "storage/model/ids.h"
#include "storage/model/names.h"

namespace skep::state {

enum class CheckProgress {
  kPending,
  // Only partitions that the store knows are left, and each may be read once it has been checked.
  kPartial,
  // Its watermark agrees with the store, so write ids are issued. Each partition may be read and
  // written once it has been checked.
  kProvisional,
  kFailed,  // the directories could not be listed
};

// `error`, marked as the suspension of a table whose check is unfinished.
absl::Status MarkUnchecked(const absl::Status& error, TableId table, CheckProgress progress);
// The same with kStoreBusy. `cause` is why the check failed.
absl::Status NotChecked(TableId table,
                        const TableName& name,
                        CheckProgress progress,
                        const absl::Status& cause = absl::OkStatus());

// What `suspension` means for a call that names its partitions before it uses them.
absl::Status IgnoreProvisional(const absl::Status& suspension);

// Both are unset for any other status.
std::optional<CheckProgress> ProgressOf(const absl::Status& status);
std::optional<TableId> UncheckedTableOf(const absl::Status& status);

}  // namespace skep::state
