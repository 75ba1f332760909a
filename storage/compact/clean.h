#pragma once

// Removal of what a cleaner may remove from one table or partition directory. When it may is the
// caller's to know: after BeginClean no snapshot older than the compaction's sequence names
// the table any more.

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "storage/acid/obsolete.h"
#include "storage/acid/selection.h"
#include "storage/fs/file_system.h"
#include "storage/model/file_record.h"
#include "storage/model/ids.h"
#include "storage/model/snapshot.h"
#include "storage/model/table.h"

namespace skep::compact {

// What one compaction replaced: lists of its own sequence, never of now (CL-8).
struct ObsoleteScope {
  WriteIdSnapshot write_ids;
  acid::Visibility visibility;
  WriteId highest;
};

// Directories of nothing but aborted writes: current lists.
struct AbortedScope {
  WriteIdSnapshot write_ids;
  acid::Visibility visibility;
};

struct CleanRequest {
  std::string directory;
  TableKind kind = TableKind::kFullAcid;
  std::optional<ObsoleteScope> obsolete;
  std::optional<AbortedScope> aborted;
  // Names the trash batches that removed paths go to. If unset they are deleted.
  std::optional<Timestamp> trash_time;
  // The compaction wrote something, so a directory without bases and deltas is not the table's.
  bool expect_output = false;
  // Called before each removal; an error (no longer the cleaner) ends the pass with it. For tests
  // also the place to stop. On remote storage removals overlap, and the calls take turns.
  std::function<absl::Status(const acid::Removal&)> before_removal;
  // For reading a compaction's output before its inputs are deleted. `poll` is called often
  // meanwhile, if set; an error ends the pass with it.
  FileFormat format = FileFormat::kOther;
  FileRecord recorded = {};
  std::function<absl::Status()> poll = nullptr;
  // The partition was dropped, so its `recorded` original files go although nothing has read them.
  bool dropped = false;
};

struct CleanFailure {
  acid::Removal removal;
  absl::Status status;
};

struct CleanReport {
  std::vector<acid::Removal> removed;
  std::vector<CleanFailure> failed;
  std::vector<acid::Removal> left;  // still there in the listing made afterwards (CL-12)
  // Of the aborted scope: ids whose directories were found wholly aborted and removed, and whether
  // other directories mix aborted ids with others (CL-13).
  std::vector<int64_t> aborted_write_ids;
  bool mixes_aborted = false;
  std::vector<std::string> unread_originals;  // kept: no compaction is known to have read them
  FileChecksums verified = {};                // of the files of outputs that were read

  bool IsDone() const { return failed.empty() && left.empty(); }
};

// Removes aborted directories and what is proven replaced (replacement.h), then lists again. If any
// directory is unmerged, all replaced paths stay so that the compaction can be undone. A directory
// that holds anything but data files stays (CL-14). Both count as failed removals, and the pass
// continues after them (CL-11). Can be stopped at any point and repeated. Errors: those of
// table::ListDirectory and before_removal; kMalformedDirectory if the directory is missing (CL-7).
absl::StatusOr<CleanReport> Clean(fs::FileSystem& fs, const CleanRequest& request);

struct SweepReport {
  std::vector<std::string> removed;  // names
  std::vector<CleanFailure> failed;
};

// Removes `.skep-tmp-<txn>` of the given ended compactor transactions, nothing else. OK also where
// the directory is gone.
absl::StatusOr<SweepReport> SweepTemporary(fs::FileSystem& fs,
                                           const std::string& directory,
                                           std::span<const TxnId> ended);

}  // namespace skep::compact
