#pragma once

// Finds the files under a table that scans skip although they may hold data. Known markers, and
// hidden names without any content, are not reported.

#include <functional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/acid/selection.h"
#include "storage/fs/file_system.h"
#include "storage/model/table.h"

namespace skep::table {

// A skipped file, or a directory that is skipped as a whole.
struct UnreadFile {
  std::string path;
  std::string reason;  // continues the path: "has a hidden name"
  std::string advice = "Unless it is a copy, add its rows with `skepctl ingest`";
  // An original file beside a base. That is normal between a compaction and its cleaning.
  bool behind_base = false;

  std::string ToString() const;
};

// True if scans skip `entry` because of its name: a hidden name or a marker.
bool IsSkippedEntry(const fs::DirEntry& entry);

// Of the ORC writer, or of the sorter.
bool IsTemporaryFile(const fs::DirEntry& entry);

// Whether a transactional table has left a base or delta in `top` or its partitions. With
// `first_decides`, only the first partition that has files is looked at.
absl::StatusOr<bool> HasAcidDirectory(fs::FileSystem& fs,
                                      const std::string& top,
                                      bool first_decides = false);

// True if `entry` of `dir` is the empty base that dropping a partition writes.
bool IsDropMarker(fs::FileSystem& fs, const std::string& dir, const fs::DirEntry& entry);

// Chooses the bases and deltas in `dir` that do not count as data. Without it, those are all that a
// dropped partition still holds.
using IsExpected =
    std::function<bool(const std::string& dir, const acid::AcidDirName&, bool is_dropped)>;

// True if `entry` of `dir` is or contains a non-empty file other than a marker, or if permissions
// make it impossible to tell.
absl::StatusOr<bool> MayHoldData(fs::FileSystem& fs,
                                 const std::string& dir,
                                 const fs::DirEntry& entry,
                                 const IsExpected& is_expected = nullptr);

// Searches the table or partition directory `dir`, and the base and deltas chosen by `selection`.
absl::StatusOr<std::vector<UnreadFile>> FindUnreadFiles(fs::FileSystem& fs,
                                                        const std::string& dir,
                                                        const acid::Selection& selection,
                                                        TableKind kind = TableKind::kFullAcid);

inline constexpr char kAdviceOnOutsideFiles[] =
    "To keep its rows, use `skepctl load` or LOAD DATA, or, if it has bases or deltas, "
    "`skepctl repair`";

// Searches the levels above the leaf `partitions` of a table. An unpartitioned table has one
// partition with an empty name, and nothing outside it.
absl::StatusOr<std::vector<UnreadFile>> FindFilesOutsidePartitions(
    fs::FileSystem& fs,
    const std::string& table_dir,
    const std::vector<std::string>& partitions,
    const IsExpected& is_expected = nullptr);

}  // namespace skep::table
