#include "storage/table/partition_walk.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/model/names.h"
#include "storage/model/table.h"
#include "storage/table/source_errors.h"

namespace skep::table {
namespace {

absl::Status CheckIsPartition(const WalkedDirectory& dir,
                              const fs::DirEntry& entry,
                              size_t levels) {
  if (IsPartitionEntry(entry)) return absl::OkStatus();
  const std::string path = fs::JoinPath(dir.path, entry.name);
  if (entry.kind != fs::EntryKind::kDirectory)
    return MalformedError(path, "is neither a file nor a directory");
  return MalformedError(
      path,
      fmt::format(
          "is where a partition directory column=value is expected, {} level(s) above the data",
          levels - dir.level));
}

// Of any kind, so that a broken link in the place of a partition is still an error.
bool NamesColumn(const fs::DirEntry& entry, const Column& column) {
  const absl::StatusOr<PartitionSpec> spec = ParsePartition(entry.name);
  return spec.ok() && !spec->values.empty() && spec->values[0].first == column.name;
}

}  // namespace

bool IsPartitionEntry(const fs::DirEntry& entry) {
  return entry.kind == fs::EntryKind::kDirectory && !entry.name.starts_with('.') &&
         entry.name.find('=') != std::string::npos;
}

absl::Status WalkPartitions(fs::FileSystem& fs,
                            const std::string& top,
                            size_t last_level,
                            const std::function<absl::Status(WalkedDirectory&)>& visit) {
  std::vector<std::pair<std::string, size_t>> pending = {{"", 0}};  // name and level
  while (!pending.empty()) {
    const auto [name, level] = std::move(pending.back());
    pending.pop_back();
    const std::string path = PartitionDirectory(top, name);
    WalkedDirectory dir{name, path, level, fs.List(path)};
    SKEP_RETURN_IF_ERROR(visit(dir));
    if (dir.stop) break;
    if (!dir.entries.ok() || dir.level == last_level) continue;
    for (auto entry = dir.entries->rbegin(); entry != dir.entries->rend(); ++entry) {
      if (IsPartitionEntry(*entry))
        pending.emplace_back(fs::JoinPath(dir.partition, entry->name), dir.level + 1);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> ListPartitionDirectories(
    fs::FileSystem& fs,
    const std::string& table_dir,
    const std::vector<Column>& columns,
    bool skip_others) {
  if (columns.empty()) return std::vector<std::string>(1);
  std::vector<std::string> names;
  const auto visit = [&](WalkedDirectory& dir) -> absl::Status {
    if (dir.level > 0) SKEP_RETURN_IF_ERROR(GoneIfNotFound(dir.entries.status(), dir.path));
    SKEP_RETURN_IF_ERROR(dir.entries.status());
    // The name of a partition column may begin with an underscore.
    std::erase_if(*dir.entries, [&](const fs::DirEntry& entry) {
      return entry.kind == fs::EntryKind::kFile ||
             (skip_others && !NamesColumn(entry, columns[dir.level])) ||
             (acid::IsHiddenName(entry.name) &&
              !entry.name.starts_with(columns[dir.level].name + "="));
    });
    for (const fs::DirEntry& entry : *dir.entries) {
      SKEP_RETURN_IF_ERROR(CheckIsPartition(dir, entry, columns.size()));
      if (dir.level + 1 == columns.size()) names.push_back(fs::JoinPath(dir.partition, entry.name));
    }
    return absl::OkStatus();
  };
  SKEP_RETURN_IF_ERROR(WalkPartitions(fs, table_dir, columns.size() - 1, visit));
  std::ranges::sort(names);
  return names;
}

absl::StatusOr<std::vector<std::string>> ListPartitionDirectories(fs::FileSystem& fs,
                                                                  const std::string& table_dir,
                                                                  size_t levels) {
  return ListPartitionDirectories(fs, table_dir, std::vector<Column>(levels));
}

}  // namespace skep::table
