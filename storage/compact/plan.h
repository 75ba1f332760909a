#pragma once

// What one compaction will do, as plain data: decided from a listing and tails, printed for people,
// carried out by RunCompaction. Pure.

#include <cstdint>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/acid/selection.h"
#include "storage/model/compaction.h"
#include "storage/model/ids.h"
#include "storage/model/snapshot.h"
#include "storage/table/sources.h"

namespace skep::compact {

enum class StripeAction {
  kMerge,  // decode, merge by row, encode
  kCopy,   // move the bytes
};

struct StripePlan {
  uint64_t rows = 0;
  uint64_t bytes = 0;
  StripeAction action = StripeAction::kMerge;
  std::string because;
};

struct InputFilePlan {
  std::string path;
  bool holds_deletes = false;
  std::vector<StripePlan> stripes;
};

struct BucketPlan {
  int32_t bucket = 0;
  std::vector<InputFilePlan> files;
};

enum class PlanOutcome {
  kMerge,      // there is something to write
  kCleanOnly,  // nothing to merge, but obsolete or aborted directories to clean (WK-8)
  kNothing,    // neither
};

struct Plan {
  CompactionType type = CompactionType::kMajor;
  TxnId txn;
  PlanOutcome outcome = PlanOutcome::kNothing;
  std::string because;       // for people: why this outcome
  WriteId highest_write_id;  // what the request records: h, or less by OUT-15
  // Names of output directories. A minor has both; one without events is not made (OUT-4).
  std::string base;
  std::string delta;
  std::string delete_delta;
  std::vector<std::string> inputs;    // directories and originals that are read, in selection order
  std::vector<std::string> left_out;  // batches that the highest write id falls into (OUT-15)
  bool held_back = false;             // nothing to merge, but later writes lie behind an open one
  std::vector<BucketPlan> buckets;    // by PlanStripes
  CompactionBytes bytes;              // expected, by PlanStripes
};

struct PlanOptions {
  OutputNaming naming = OutputNaming::kHive4;
  bool in_place = true;  // false: the output goes to another directory
  // The files may hold dropped columns, which a major would remove.
  bool stale_files = false;
  // If not empty, what is wrong with a file. A major must then rewrite even a lone base.
  std::string why_repair = {};
  WriteId write_id = {};  // as in CompactionRequest
};

// `selection` is that of `listing` under `write_ids`, the compactor's view
// (WriteIdSnapshot::ForCompactor), with the compactor's own transaction not counted as visible.
// With Hive 3 names a minor may become a major. Errors: kNotSupported for a rebalance with them and
// without a write id, and see NeedsWriteId.
absl::StatusOr<Plan> MakePlan(CompactionType type,
                              TxnId txn,
                              const acid::Listing& listing,
                              const acid::Selection& selection,
                              const WriteIdSnapshot& write_ids,
                              const PlanOptions& options = {});

// Whether this error of MakePlan says that a base for Hive 3 or Trino must be rewritten, and that
// there is no later write id to name the new base by.
bool NeedsWriteId(const absl::Status& status);

// A rebalance changes row ids, so no directory that it leaves behind may refer to them. `write_ids`
// should not be cut to the compactor's view. Errors: kOperationNotAllowed naming the directory.
absl::Status CheckRebalance(const Plan& plan,
                            const acid::Listing& listing,
                            const WriteIdSnapshot& write_ids,
                            const acid::Visibility& visibility);

// What a compaction of this type reads of a selection: a minor leaves base and originals alone.
acid::Selection InputsOf(CompactionType type, acid::Selection selection);

// Originals, base and deltas, in that order.
std::vector<std::string> InputNames(const acid::Selection& selection);

}  // namespace skep::compact
