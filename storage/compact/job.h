#pragma once

// One compaction of one table or partition directory, from listing to installed output. Knows no
// daemon: the caller has opened a transaction, brings the snapshot taken after that, and commits or
// aborts.
//
//   plan ─▶ prepare ─▶ merge each bucket ─▶ seal ─▶ verify ─▶ install
//
// Everything is built in `.skep-tmp-<txn>` beside the inputs and renamed into place whole (BD-7).
// Nothing that exists is changed. Until the transaction commits readers ignore the output by its
// visibility suffix, so a crash at any point leaves the table as it was; what is left over is
// removed by SweepTemporary or as an aborted directory. An output with a Hive 3 name is instead
// live from its rename on, so there is only one and it is never removed.
//
// S3 cannot rename, so there outputs grow under their final names, which must have the suffix.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "storage/acid/selection.h"
#include "storage/compact/bucket_merge.h"
#include "storage/compact/checkpoint.h"
#include "storage/compact/plan.h"
#include "storage/format/orc/tail.h"
#include "storage/fs/file_system.h"
#include "storage/model/compaction.h"
#include "storage/model/file_record.h"
#include "storage/model/hive_type.h"
#include "storage/model/ids.h"
#include "storage/model/snapshot.h"
#include "storage/model/table.h"

namespace skep::compact {

struct CompactionProgress {
  size_t buckets = 0;
  int64_t events_read = 0;  // insert events, of all buckets so far
  CompactionBytes bytes;
};

// The moments at which a crash leaves another state behind, in order. A major has no
// kDeleteDeltaInstalled; kBucketMerged comes once a bucket.
inline constexpr std::string_view kStepPlanned = "planned";
inline constexpr std::string_view kStepPrepared = "prepared";
inline constexpr std::string_view kStepBucketMerged = "bucket-merged";
inline constexpr std::string_view kStepSealed = "sealed";
inline constexpr std::string_view kStepVerified = "verified";
inline constexpr std::string_view kStepDeleteDeltaInstalled = "delete-delta-installed";
inline constexpr std::string_view kStepInstalled = "installed";
inline constexpr std::string_view kStepTidied = "tidied";

struct CompactionRequest {
  std::string directory;  // of the table or partition
  CompactionType type = CompactionType::kMajor;
  TxnId txn;                    // the compactor's transaction: also the visibility suffix
  WriteIdSnapshot write_ids;    // of that transaction, any role: read in the compactor's form (V-8)
  acid::Visibility visibility;  // likewise
  std::vector<Column> columns;  // the table's current columns, without partition columns (OUT-12)
  Properties properties;        // shape the output, and say how old files are read
  TableKind kind = TableKind::kFullAcid;
  FileFormat format = FileFormat::kOrc;
  bool bucketed = false;
  OutputNaming naming = OutputNaming::kHive4;
  int32_t rebalance_buckets = 0;  // 0: by the target size, or else as many as the inputs have
  // The open write id of a rebalance, above those of `write_ids`. The output is then an overwrite's
  // base, which no reader sees before the commit. Hive's metastore gives none.
  WriteId write_id;
  bool needs_placeholder = false;  // for Trino, before a first base (table/placeholder_base.h)
  // If set, outputs are built and installed in this existing directory and `directory` is only
  // read.
  std::string output_directory;
  FileRecord recorded = {};  // the inputs must match its checksums
  // Stops before the outputs get their names. Only for storage that renames atomically.
  bool install_later = false;
  int threads = 1;  // 1: everything runs on the calling thread; 0: one per core

  int64_t batch_rows = 16384;
  size_t max_open_deletes = 16;
  // Smaller stripes are merged with their neighbours instead of being copied.
  int64_t min_copy_bytes = 1 << 20;
  // Called on the calling thread, often, in every phase; the totals are zero while planning. An
  // error (cancelled, claim lost) ends the compaction with it.
  std::function<absl::Status(const CompactionProgress&)> on_progress;
  // Called with a filesystem that shows the inputs as they were listed for the plan. From then on,
  // the job itself notices any change to them.
  std::function<void(fs::FileSystem&)> on_planned;
  // Called with one of kStep…; for tests that kill or fail here.
  std::function<void(std::string_view)> at_step;
  // Needed with Trino's names. Returns once nobody can read the directory until `txn` ends.
  std::function<absl::Status()> exclude_readers;

  // With an id, a compaction of several files and at least this size keeps a checkpoint. It then
  // leaves its temporary directory to the caller after an error.
  CompactionId id;
  int64_t min_checkpoint_bytes = 0;
  // If this still fits, the compaction goes on from it, and only up to its write id. Otherwise it
  // is removed.
  std::optional<Checkpoint> earlier;

  // Whether readers skip the outputs until `txn` commits.
  bool waits_for_commit() const {
    return !write_id.is_none() || (naming != OutputNaming::kHive3 && !txn.is_none());
  }
};

struct CompactionResult {
  Plan plan;  // its outcome says whether anything was written
  MergeTotals totals;
  CompactionBytes bytes;
  std::vector<std::string> outputs;  // directories installed, by name
  FileChecksums checksums = {};      // of their files
  bool awaits_install = false;       // see CompactionRequest::install_later
};

// What would be done; looks at the directory and at tails and row ids, writes nothing.
absl::StatusOr<Plan> PlanCompaction(fs::FileSystem& fs, const CompactionRequest& request);

// On OK all outputs are durable under their final names. On an error the inputs are as they were,
// and temporary files and outputs that no reader can see are removed as far as possible. Errors:
// those of listing, selection, MakePlan, CheckRebalance and CollectInputs; kNotEnoughHistory if the
// inputs changed meanwhile; kStorageUnwritable; what on_progress returned.
absl::StatusOr<CompactionResult> RunCompaction(fs::FileSystem& fs,
                                               const CompactionRequest& request);
// The rest of a compaction whose result awaits it, with the same guarantees.
absl::Status InstallCompaction(fs::FileSystem& fs,
                               const CompactionRequest& request,
                               const CompactionResult& result);

}  // namespace skep::compact
