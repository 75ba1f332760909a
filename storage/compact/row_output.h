#pragma once

// Writes the insert files of a compaction. Pieces are encoded on many threads; the calling thread
// appends their stripes, and the copied ones, to one bucket file after another.

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include <absl/status/statusor.h>

#include "storage/compact/bucket_merge.h"
#include "storage/compact/stripe_plan.h"
#include "storage/model/hive/row_order.h"

namespace skep::compact {

// The row ids that a rebalance gives out. As in Hive, all rows take the same write id and their
// numbers run on from bucket to bucket.
struct Rebalancing {
  int64_t write_id = 0;
  int32_t buckets = 0;           // 0: no rebalance, rows keep their ids
  RowOrder order = {};           // without columns: by bucket and row id
  std::string scratch_dir = {};  // exists if there is an order

  // The ids in `bucket` if there are `rows` in all. Bucket sizes differ by at most one.
  KeyRun RowsOf(int32_t bucket, int64_t rows) const;
};

struct RowOutputOptions {
  std::string directory;                    // exists
  std::map<int32_t, SurveyedFile> deletes;  // to apply, by bucket
  Rebalancing rebalancing;
  // All three are called on the calling thread.
  Action poll;
  std::function<void(const CompactionBytes& more, int64_t more_rows)> on_written;
  std::function<absl::Status(int32_t bucket)> on_bucket_done;

  std::string PathOf(int32_t bucket) const;
  const SurveyedFile* DeletesOf(int32_t bucket) const;  // null if it has none
};

// The files are synced. A bucket without rows gets none. Errors: those of MergePiece and of
// orc::AcidWriter.
absl::StatusOr<MergeTotals> WriteRows(fs::FileSystem& fs,
                                      const Schedule& schedule,
                                      const MergeOptions& merge,
                                      const RowOutputOptions& options);

}  // namespace skep::compact
