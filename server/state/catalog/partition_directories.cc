#include "server/state/catalog/partition_directories.h"

#include <fmt/format.h>

#include "server/state/errors.h"

namespace skep::state {

absl::Status PartitionDirectories::Use(TableId table, const std::string& directory) {
  const TableRow* row = registry_.Find(table);
  if (row == nullptr) return absl::OkStatus();
  used_.try_emplace({table, registry_.NormalizedName(table, directory)}, directory);
  const std::string expected = Of(Write{table, directory});
  if (expected == directory) return absl::OkStatus();
  return TableMayNot(row->name,
                     "commit to",
                     fmt::format("{} holds files, but the directory of that partition is {}; "
                                 "move them to {} and commit again, or abort",
                                 PartitionDirectory(row->location, directory),
                                 expected,
                                 PartitionDirectory(row->location, expected)));
}

std::string PartitionDirectories::Of(const Write& write) const {
  std::string name = registry_.DirectoryOf(write.table, write.partition);
  if (name.empty() || registry_.HasPartition(write.table, name)) return name;
  name = registry_.NormalizedName(write.table, name);
  const auto used = used_.find({write.table, name});
  return used == used_.end() ? name : used->second;
}

std::set<Write> PartitionDirectories::Of(std::set<Write> writes) const {
  std::set<Write> mapped;
  while (!writes.empty()) {
    auto node = writes.extract(writes.begin());
    node.value().partition = Of(node.value());
    mapped.insert(mapped.end(), std::move(node));
  }
  return mapped;
}

std::vector<PartitionCheck> PartitionDirectories::Checks(const std::set<Write>& writes,
                                                         const std::set<Write>& added) const {
  std::vector<PartitionCheck> checks;
  std::map<std::pair<TableId, std::string>, size_t> positions;
  for (const Write& write : writes) {
    const TableRow* table = registry_.Find(write.table);
    const std::string directory = Of(write);
    const bool is_new = added.contains(write);
    if (table == nullptr || (!is_new && directory == write.partition)) continue;
    const auto [position, first] = positions.try_emplace({write.table, directory}, checks.size());
    if (first) checks.push_back({write.table, table->location, directory});
    PartitionCheck& check = checks[position->second];
    check.is_new |= is_new;
    if (directory != write.partition) check.other_spellings.push_back(write.partition);
  }
  return checks;
}

}  // namespace skep::state
