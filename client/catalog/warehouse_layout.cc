#include "client/catalog/warehouse_layout.h"

#include <fnmatch.h>

#include <algorithm>

#include <fmt/format.h>

#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/numbered_location.h"
#include "storage/model/properties/ownership.h"

namespace skep::client {
namespace {

constexpr std::string_view kDatabaseSuffix = ".db";

bool IsPartitionName(std::string_view name) { return name.find('=') != std::string_view::npos; }

bool IsVisibleDirectory(const fs::DirEntry& entry) {
  return entry.kind == fs::EntryKind::kDirectory && !acid::IsHiddenName(entry.name);
}

void AddTablesOfDatabase(fs::FileSystem& fs,
                         const std::string& dir,
                         std::vector<TableDirectory>* tables) {
  const auto entries = fs.List(dir);
  if (!entries.ok()) {
    tables->push_back({NameFromPath(fs::JoinPath(dir, "*")), dir, entries.status()});
    return;
  }
  for (const fs::DirEntry& entry : *entries) {
    const std::string path = fs::JoinPath(dir, entry.name);
    if (IsVisibleDirectory(entry)) tables->push_back({NameFromPath(path), path});
  }
}

}  // namespace

TableName NameFromPath(const std::string& table_dir) {
  const std::string parent = AsciiLower(fs::BaseName(fs::ParentPath(table_dir)));
  const std::string table = UsualLocation(AsciiLower(fs::BaseName(table_dir)));
  return {parent.ends_with(kDatabaseSuffix)
              ? parent.substr(0, parent.size() - kDatabaseSuffix.size())
              : "default",
          table};
}

absl::StatusOr<std::vector<TableDirectory>> FindTableDirectories(fs::FileSystem& fs,
                                                                 std::string dir) {
  dir = fs::Locate(fs, dir).spelling();
  SKEP_RETURN_IF_ERROR(fs.Stat(dir).status());
  while (IsPartitionName(fs::BaseName(dir))) dir = fs::ParentPath(dir);
  SKEP_ASSIGN_OR_RETURN(const std::vector<fs::DirEntry> entries, fs.List(dir));
  const bool is_table = fs::ParentPath(dir).ends_with(kDatabaseSuffix) ||
                        std::ranges::any_of(entries, [](const fs::DirEntry& entry) {
                          return IsVisibleDirectory(entry) &&
                                 (acid::IsAcidDirName(entry.name) || IsPartitionName(entry.name));
                        });
  if (is_table) return std::vector<TableDirectory>{{NameFromPath(dir), dir}};
  std::vector<TableDirectory> tables;
  for (const fs::DirEntry& entry : entries) {
    if (!IsVisibleDirectory(entry)) continue;
    const std::string path = fs::JoinPath(dir, entry.name);
    if (entry.name.ends_with(kDatabaseSuffix)) {
      AddTablesOfDatabase(fs, path, &tables);
    } else {
      tables.push_back({NameFromPath(path), path});
    }
  }
  return tables;
}

bool IsSelected(const TableName& name, const std::vector<std::string>& patterns) {
  return patterns.empty() || std::ranges::any_of(patterns, [&](const std::string& pattern) {
           return fnmatch(pattern.c_str(), name.ToString().c_str(), FNM_CASEFOLD) == 0 ||
                  fnmatch(pattern.c_str(), name.database.c_str(), FNM_CASEFOLD) == 0;
         });
}

absl::Status CheckNotFollowed(const TableDescription& table) {
  if (!Ownership(TableKind::kFullAcid, table.properties).is_followed()) return absl::OkStatus();
  return MakeError(
      ErrorReason::kOperationNotAllowed,
      fmt::format(
          "Skep only follows it, so it would stay read-only; take it over with `skepctl "
          "promote '{}.*' --metastore {}`. If Hive is stopped, run `skepctl drop table {}`, "
          "which keeps the files, and import again",
          table.name.database,
          table.properties.at(kFollowedMetastoreProperty),
          table.name.ToString()),
      {{"table", table.name.ToString()}, {"operation", "import"}});
}

}  // namespace skep::client
