#pragma once

// The deletes of one bucket that a snapshot sees, as a set of row ids: the right side of a scan's
// anti-join.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/orc/read/reader.h"
#include "storage/format/orc/tail.h"
#include "storage/fs/file_system.h"
#include "storage/model/snapshot.h"
#include "storage/table/row_filter.h"
#include "storage/table/scan_cache.h"
#include "storage/table/sources.h"

namespace skep::table {

class RowVersions;

inline constexpr int64_t kDefaultDeleteMemory = 128 << 20;

// The delete files that can hit a row of the bucket's insert files: by name (D-6) and by the range
// of write ids that both sides' trusted statistics give (D-11). Leaving one out is never needed for
// a right answer.
std::vector<SourceFile> RelevantDeletes(const BucketSources& bucket);

// Holds the deletes of a window of row ids: all of them if they fit into its memory. Asking for a
// row outside the window reads the files again, so rows should be asked for in ascending order.
// Thread-compatible.
class DeleteSet {
 public:
  static constexpr orc::AcidKey kLowestKey{INT64_MIN, INT32_MIN, INT64_MIN};
  static constexpr orc::AcidKey kHighestKey{INT64_MAX, INT32_MAX, INT64_MAX};

  struct Options {
    int64_t memory = kDefaultDeleteMemory;  // bytes
    // The rows that will be asked for, inclusive.
    orc::AcidKey first = kLowestKey;
    orc::AcidKey last = kHighestKey;
    // Called after each file is opened; an error ends the load.
    std::function<absl::Status()> check_alive;
    bool is_lazy = false;                        // nothing is read before a row is asked for
    std::shared_ptr<ScanCache> cache = nullptr;  // keeps whole sets
  };

  // Keeps each event whose own write id the snapshot sees (D-3); the victim's write id is not
  // looked at. `fs` must outlive the set. Errors: those of OpenSource.
  static absl::StatusOr<std::unique_ptr<DeleteSet>> Load(fs::FileSystem& fs,
                                                         std::vector<SourceFile> files,
                                                         const WriteIdSnapshot& write_ids,
                                                         const Options& options);

  // Of `count` rows with consecutive ids from `key`, which lie at `position` of a batch, appends
  // those that are not deleted. Errors: those of Load.
  absl::Status AppendSurvivors(orc::AcidKey key,
                               int64_t count,
                               int64_t position,
                               std::vector<RowRun>* survivors);
  // How many of such rows are deleted.
  absl::StatusOr<int64_t> CountDeleted(orc::AcidKey key, int64_t count);

  // Deletes in the window.
  int64_t size() const { return size_; }
  // It is known that no row is deleted, in this window or another.
  bool empty() const {
    return files_.empty() || (size_ == 0 && loaded_ != nullptr && first_ == options_.first);
  }

 private:
  using Group = std::pair<int64_t, int32_t>;  // original write id, bucket property

  DeleteSet(fs::FileSystem& fs,
            std::vector<SourceFile> files,
            const WriteIdSnapshot& write_ids,
            Options options);
  absl::Status LoadWindow(const orc::AcidKey& first);
  // Empty if the window depends on more than the files. Without the last file, the key would
  // have the length `without_last`.
  std::string CacheKey(size_t* without_last) const;
  absl::Status LoadFile(const SourceFile& file);
  // Returns false once it has met an id behind the window.
  bool Add(const Group& group, std::span<const int64_t> row_ids);
  // The deleted ones among the first of `*count` rows from `key`. Lowers `*count` to their number.
  absl::StatusOr<std::span<const int64_t>> Find(const orc::AcidKey& key, int64_t* count);
  void SortGroups();
  void DropUpperHalf();

  fs::FileSystem& fs_;
  const std::vector<SourceFile> files_;
  const WriteIdSnapshot write_ids_;
  const Options options_;
  orc::AcidKey first_;  // of the window, inclusive
  orc::AcidKey last_;
  DeletedRows groups_;  // while they are being loaded, and so not sorted
  std::shared_ptr<const DeletedRows> loaded_;
  int64_t size_ = 0;
  int64_t bytes_ = 0;
};

// The deletes that a scan read last.
struct LoadedDeletes {
  struct Slot {
    std::unique_ptr<DeleteSet> set;
    // Its files, if it serves any of their rows.
    std::shared_ptr<const std::vector<SourceFile>> whole;
  };
  Slot deletes;
  Slot victims;  // as in ScanPiece
  std::shared_ptr<RowVersions> versions;  // in place of `deletes`, in the first layout
};

}  // namespace skep::table
