#include "storage/table/record/rebalance_check.h"

#include <algorithm>
#include <optional>
#include <set>

#include "storage/acid/markers.h"
#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/table/file_facts.h"
#include "storage/table/record/manifest.h"
#include "storage/table/record/recorded_files.h"

namespace skep::table {
namespace {

// A rebalance gives every row the highest committed write id that it covers.
absl::StatusOr<bool> AllRowsHaveLastWriteId(fs::FileSystem& fs, const std::string& output_dir) {
  constexpr size_t kOriginalWriteIdColumn = 2;
  SKEP_ASSIGN_OR_RETURN(const std::optional<Manifest> inputs, ReadManifest(fs, output_dir));
  if (!inputs) return false;
  int64_t last_write_id = 0;
  for (const auto& [file, size] : *inputs) {
    const auto input = acid::ParseDirName(DirectoryOfFile(file)).value_or(std::nullopt);
    // The ids in the name of a compaction's output or a batch may have aborted.
    if (input && input->statement && input->min_write_id == input->max_write_id)
      last_write_id = std::max(last_write_id, input->max_write_id);
  }
  SKEP_ASSIGN_OR_RETURN(const auto entries, fs.List(output_dir));
  std::set<int64_t> write_ids;
  for (const fs::DirEntry& entry : entries) {
    if (acid::ParseFileName(entry.name).kind != acid::FileKind::kBucket) continue;
    SKEP_ASSIGN_OR_RETURN(const auto tail,
                          ReadFileTail(fs, fs::JoinPath(output_dir, entry.name), std::nullopt));
    if (tail == nullptr || tail->rows == 0) continue;
    if (tail->file_statistics.size() <= kOriginalWriteIdColumn) return true;
    const orc::ColumnStatistics& ids = tail->file_statistics[kOriginalWriteIdColumn];
    if (!ids.int_min || !ids.int_max) return true;
    write_ids.insert({*ids.int_min, *ids.int_max});
  }
  return write_ids.size() == 1 && *write_ids.begin() >= last_write_id;
}

}  // namespace

bool MayBeRebalanced(fs::FileSystem& fs, const std::string& output_dir) {
  const auto name = acid::ParseDirName(fs::BaseName(output_dir)).value_or(std::nullopt);
  if (!name || name->kind != acid::DirKind::kBase) return false;
  const auto stat = [&](std::string_view file) {
    return fs.Stat(fs::JoinPath(output_dir, file)).status();
  };
  if (!absl::IsNotFound(stat(acid::kRebalanceFile))) return true;
  // The list of outputs and the marker came with the same release.
  if (name->visibility.is_none() || stat(acid::kOutputListFile).ok()) return false;
  return AllRowsHaveLastWriteId(fs, output_dir).value_or(true);
}

}  // namespace skep::table
