#include "storage/table/inspect/unread_files.h"

#include <algorithm>
#include <set>

#include "storage/acid/markers.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/table.h"
#include "storage/table/partition_walk.h"

namespace skep::table {
namespace {

constexpr int kMaxSearchDepth = 16;

absl::StatusOr<bool> HasContent(fs::FileSystem& fs,
                                const std::string& dir,
                                const fs::DirEntry& entry,
                                int depth,
                                const IsExpected& is_expected,
                                bool is_dropped = false) {
  const bool is_directory = entry.kind == fs::EntryKind::kDirectory;
  const auto name = is_directory && is_expected
                        ? acid::ParseDirName(entry.name).value_or(std::nullopt)
                        : std::nullopt;
  if (name ? is_expected(dir, *name, is_dropped) : is_dropped) return false;
  if (is_directory ? acid::IsMarkerDirectory(entry.name) : acid::IsMarkerFile(entry.name)) {
    return false;
  }
  if (entry.kind == fs::EntryKind::kOther || depth > kMaxSearchDepth) return true;
  const std::string path = fs::JoinPath(dir, entry.name);
  if (!is_directory) {
    const absl::StatusOr<fs::FileInfo> info = fs.Stat(path);
    if (absl::IsNotFound(info.status())) return false;
    SKEP_RETURN_IF_ERROR(info.status());
    return info->size > 0;
  }
  // The cleaner and writers remove directories at any time.
  SKEP_ASSIGN_OR_RETURN(const auto children, fs::ListOrEmpty(fs, path));
  const auto is_marker = [&](const fs::DirEntry& child) { return IsDropMarker(fs, path, child); };
  const bool has_marker = std::ranges::any_of(children, is_marker);
  for (const fs::DirEntry& child : children) {
    absl::StatusOr<bool> found = HasContent(fs, path, child, depth + 1, is_expected, has_marker);
    if (!found.ok() || *found) return found;
  }
  return false;
}

// Among originals a scan reads or refuses every visible file; in a base or delta it skips unknown
// names, unless the table is insert-only.
enum class SearchArea { kOriginals, kAcidDirectory, kInsertOnlyDirectory };

absl::Status SearchUnread(fs::FileSystem& fs,
                          const std::string& dir,
                          SearchArea area,
                          int depth,
                          std::vector<UnreadFile>* found) {
  if (depth > kMaxSearchDepth) return absl::OkStatus();  // a scan refuses such a tree
  SKEP_ASSIGN_OR_RETURN(const auto entries, fs::ListOrEmpty(fs, dir));
  const bool in_acid = area != SearchArea::kOriginals;
  for (const fs::DirEntry& entry : entries) {
    if (IsSkippedEntry(entry)) {
      SKEP_ASSIGN_OR_RETURN(const bool data, MayHoldData(fs, dir, entry));
      if (data) found->push_back({fs::JoinPath(dir, entry.name), "has a hidden name"});
    } else if (entry.kind == fs::EntryKind::kDirectory) {
      if (acid::IsAcidDirName(entry.name)) {
        if (!in_acid) continue;
        if (std::ranges::count(entries, false, IsSkippedEntry) > 1) {
          found->push_back({fs::JoinPath(dir, entry.name), "is inside another base or delta"});
          continue;
        }
      }
      SKEP_RETURN_IF_ERROR(SearchUnread(fs, fs::JoinPath(dir, entry.name), area, depth + 1, found));
    } else if (area == SearchArea::kAcidDirectory &&
               acid::ParseFileName(entry.name).kind == acid::FileKind::kOther) {
      found->push_back({fs::JoinPath(dir, entry.name), "is not named like a data file"});
    }
  }
  return absl::OkStatus();
}

}  // namespace

std::string UnreadFile::ToString() const {
  return Printable(path) + " is not read: it " + reason + ". " + advice;
}

bool IsSkippedEntry(const fs::DirEntry& entry) {
  return acid::IsHiddenName(entry.name) ||
         (entry.kind == fs::EntryKind::kFile && acid::IsMarkerFile(entry.name));
}

bool IsTemporaryFile(const fs::DirEntry& entry) {
  return (entry.name.starts_with('.') && entry.name.ends_with(".tmp")) ||
         entry.name.starts_with("_sort_");
}

absl::StatusOr<bool> HasAcidDirectory(fs::FileSystem& fs,
                                      const std::string& top,
                                      bool first_decides) {
  bool found = false;
  const auto visit = [&](WalkedDirectory& dir) -> absl::Status {
    SKEP_RETURN_IF_ERROR(dir.entries.status());
    for (const fs::DirEntry& entry : *dir.entries) {
      found |= entry.kind == fs::EntryKind::kDirectory && acid::IsAcidDirName(entry.name);
      dir.stop |= found || (first_decides && !IsSkippedEntry(entry) && !IsPartitionEntry(entry));
    }
    return absl::OkStatus();
  };
  SKEP_RETURN_IF_ERROR(WalkPartitions(fs, top, kAnyPartitionLevel, visit));
  return found;
}

bool IsDropMarker(fs::FileSystem& fs, const std::string& dir, const fs::DirEntry& entry) {
  if (acid::DirKindOf(entry.name) != acid::DirKind::kBase) return false;
  const std::string base = fs::JoinPath(dir, entry.name);
  if (fs.Stat(fs::JoinPath(base, acid::kDroppedFile)).ok()) return true;
  const std::string path = fs::JoinPath(base, acid::kMetadataFile);
  return fs::ReadSmallFile(fs, path, 1024).value_or("") == acid::kDroppedMetadata;
}

absl::StatusOr<bool> MayHoldData(fs::FileSystem& fs,
                                 const std::string& dir,
                                 const fs::DirEntry& entry,
                                 const IsExpected& is_expected) {
  absl::StatusOr<bool> found = HasContent(fs, dir, entry, 0, is_expected);
  // Hive's staging directories are private to the user who runs the query.
  if (ReasonOf(found.status()) == ErrorReason::kStorageUnreadable) return true;
  return found;
}

absl::StatusOr<std::vector<UnreadFile>> FindUnreadFiles(fs::FileSystem& fs,
                                                        const std::string& dir,
                                                        const acid::Selection& selection,
                                                        TableKind kind) {
  const bool insert_only = kind == TableKind::kInsertOnly;
  const SearchArea area =
      insert_only ? SearchArea::kInsertOnlyDirectory : SearchArea::kAcidDirectory;
  std::vector<UnreadFile> found;
  SKEP_RETURN_IF_ERROR(SearchUnread(fs, dir, SearchArea::kOriginals, 0, &found));
  std::vector<std::vector<UnreadFile>> inside(selection.judged.size());
  SKEP_RETURN_IF_ERROR(ParallelFor(fs::RequestLimit(dir), inside.size(), [&](size_t i) {
    const acid::Judged& judged = selection.judged[i];
    return judged.verdict == acid::Verdict::kChosen && acid::IsAcidDirName(judged.name)
               ? SearchUnread(fs, fs::JoinPath(dir, judged.name), area, 0, &inside[i])
               : absl::OkStatus();
  }));
  for (size_t i = 0; i < inside.size(); ++i) {
    const acid::Judged& judged = selection.judged[i];
    found.insert(found.end(), inside[i].begin(), inside[i].end());
    if (judged.verdict != acid::Verdict::kForeign && acid::IsAcidDirName(judged.name)) continue;
    const bool chosen = judged.verdict == acid::Verdict::kChosen;
    const std::string path = fs::JoinPath(dir, judged.name);
    if ((chosen && !insert_only) || acid::IsUnionDirName(judged.name)) continue;
    SKEP_ASSIGN_OR_RETURN(const bool data, MayHoldData(fs, dir, {.name = judged.name}));
    if (!data) continue;
    if (chosen) {
      found.push_back({path, "is outside the bases and deltas of an insert-only table"});
      continue;
    }
    found.push_back({path, "is " + judged.because});
    found.back().behind_base = judged.verdict == acid::Verdict::kObsolete;
    found.back().advice = "If it holds rows that the base lacks, load it into the table";
  }
  return found;
}

absl::StatusOr<std::vector<UnreadFile>> FindFilesOutsidePartitions(
    fs::FileSystem& fs,
    const std::string& table_dir,
    const std::vector<std::string>& partitions,
    const IsExpected& is_expected) {
  std::vector<UnreadFile> found;
  std::set<std::string> leaves;
  std::set<std::string> levels = {table_dir};
  for (const std::string& partition : partitions) {
    if (partition.empty()) return found;
    leaves.insert(PartitionDirectory(table_dir, partition));
    for (std::string up = fs::ParentPath(partition); !up.empty(); up = fs::ParentPath(up)) {
      levels.insert(fs::JoinPath(table_dir, up));
    }
  }
  for (const std::string& dir : levels) {
    SKEP_ASSIGN_OR_RETURN(const auto entries, fs::ListOrEmpty(fs, dir));
    for (const fs::DirEntry& entry : entries) {
      const std::string path = fs::JoinPath(dir, entry.name);
      if (leaves.contains(path) || levels.contains(path)) continue;
      SKEP_ASSIGN_OR_RETURN(const bool data, MayHoldData(fs, dir, entry, is_expected));
      if (data) {
        found.push_back({.path = path,
                         .reason = "is outside the table's partitions",
                         .advice = kAdviceOnOutsideFiles});
      }
    }
  }
  return found;
}

}  // namespace skep::table
