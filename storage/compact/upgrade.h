#pragma once

// The major compaction of a partition in the first layout (RW-3). Each bucket's events are merged,
// and the newest of each row is written as an insert with the same row id. Nothing is copied.

#include <cstdint>
#include <map>
#include <string>

#include <absl/status/statusor.h>

#include "storage/compact/inputs.h"
#include "storage/compact/job.h"
#include "storage/compact/row_output.h"

namespace skep::compact {

// Why a request for an upgrade must rewrite `selection` even if it is a single directory. Empty if
// it need not, and for any other request.
absl::StatusOr<std::string> WhyUpgrade(fs::FileSystem& fs,
                                       const CompactionRequest& request,
                                       const acid::Selection& selection);

// Returns whether the inputs are in the first layout, and then readies them for PlanStripes.
// Errors: kLegacyLayout if they are, unless `request` asks for an upgrade or for a copy.
absl::StatusOr<bool> PrepareUpgrade(const CompactionRequest& request, Inputs& inputs);

struct UpgradedRows {
  MergeTotals totals;
  // By bucket, what its file must hold. This is worked out as a scan does it, without the merge.
  std::map<int32_t, KeyDigest> expected;
};

// In place of WriteRows. It writes the buckets that `schedule` has pieces of, and leaves
// intermediate files in `scratch_dir`. Errors: those of WriteRows and VerifyOutput; kCorruptFile if
// two inserts have the same row id.
absl::StatusOr<UpgradedRows> UpgradeRows(fs::FileSystem& fs,
                                         const Inputs& inputs,
                                         const Schedule& schedule,
                                         MergeOptions merge,
                                         const RowOutputOptions& options,
                                         const std::string& scratch_dir);

}  // namespace skep::compact
