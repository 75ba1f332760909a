#include "tests/storage/compact/hive_tables.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "client/ddl/create_table.h"
#include "storage/base/status_macros.h"
#include "storage/fs/posix/posix_file_system.h"
#include "storage/table/partition_walk.h"
#include "tests/support/testing/fixture_root.h"

namespace skep::compact {
namespace {

std::string LineAfterLabel(const std::string& text, const std::string& label) {
  const size_t begin = text.find(label) + label.size();
  return text.substr(begin, text.find('\n', begin) - begin);
}

void AddIfFullAcid(HiveTable table, const std::string& txns, std::vector<HiveTable>* tables) {
  fs::PosixFileSystem posix;
  const ddl::CreateTable ddl = ddl::ParseCreateTable(table.ddl).value();
  if (ddl.kind() != TableKind::kFullAcid) return;
  table.partitions =
      table::ListPartitionDirectories(posix, table.directory, ddl.partition_columns.size()).value();
  CompactionRequest& request = table.request;
  request.write_ids = ParseWriteIdList(table.write_ids).value();
  ValidIds txn_ids = *ParseTxnList(txns).value().ids;
  request.txn = TxnId(++txn_ids.high);
  request.visibility.txns.ids = std::move(txn_ids);
  request.columns = ddl.columns;
  request.properties = ddl.properties;
  tables->push_back(std::move(table));
}

void AddTablesWithDdl(const std::filesystem::path& root, std::vector<HiveTable>* tables) {
  fs::PosixFileSystem posix;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root / "hive-written")) {
    if (entry.path().filename() != "table") continue;
    const std::filesystem::path folder = entry.path().parent_path();
    const std::string name = folder.lexically_relative(root);
    if (name.ends_with("l-evolution/1") || name.ends_with("l-evolution/2-rename") ||
        name.ends_with("l-type-changes") || name.ends_with("3.1.3/i-load-data/3-minor")) {
      continue;
    }
    const std::string lists = fs::ReadSmallFile(posix, folder / "writeids.txt", 1 << 20).value();
    AddIfFullAcid({.name = name,
                   .directory = entry.path(),
                   .ddl = fs::ReadSmallFile(posix, folder / "ddl.sql", 1 << 20).value(),
                   .write_ids = LineAfterLabel(lists, "ValidWriteIdList: ")},
                  LineAfterLabel(lists, "ValidTxnList: "),
                  tables);
  }
}

// For a directory that comes without a DDL: the columns are those of its files.
void AddBareDirectory(const std::filesystem::path& root,
                      const std::string& name,
                      int64_t high,
                      std::string_view aborted,
                      std::vector<HiveTable>* tables) {
  fs::PosixFileSystem posix;
  const std::string dir = root / name;
  const auto selection = acid::SelectDirectories(
      table::ListDirectory(posix, dir).value(), EverythingVisible(), {.txns = AllTxnsVisible()});
  const table::BucketSources files =
      table::CollectSources(posix, dir, selection.value()).value().begin()->second;
  std::vector<std::string> columns;
  for (const Column& column :
       table::ColumnsOfTail(*(files.inserts.empty() ? files.deletes : files.inserts).back().tail)) {
    columns.push_back(fmt::format("`{}` {}", column.name, column.type.ToString()));
  }
  AddIfFullAcid({.name = name,
                 .directory = dir,
                 .ddl = fmt::format(
                     "CREATE TABLE `t`({}) STORED AS ORC TBLPROPERTIES ('transactional'='true')",
                     fmt::join(columns, ", ")),
                 .write_ids = fmt::format("default.t:{}:{}::{}", high, kNothingOpen, aborted)},
                "20:::",
                tables);
}

}  // namespace

std::vector<HiveTable> FullAcidFixtures() {
  const std::string root = testing::FixtureRoot();
  std::vector<HiveTable> tables;
  if (!testing::HasFixtures()) return tables;
  AddTablesWithDdl(root, &tables);
  AddBareDirectory(root, "acid/alltypes-original", 1, "", &tables);
  AddBareDirectory(root, "acid/delete-deltas-only", 7, "", &tables);
  AddBareDirectory(root, "acid/nation-25k-deletes", 4, "", &tables);
  AddBareDirectory(root, "acid/originals-with-copies", 10000001, "", &tables);
  AddBareDirectory(root, "acid/partitioned/fld1=1", 1, "", &tables);
  AddBareDirectory(root, "acid/streaming-two-txns", 2, "1", &tables);
  AddBareDirectory(root, "acid/three-inserts", 3, "", &tables);
  std::ranges::sort(tables, {}, &HiveTable::name);
  return tables;
}

absl::StatusOr<std::vector<CompactionResult>> CompactCopy(const HiveTable& table,
                                                          const std::string& copy,
                                                          const std::string& trash) {
  fs::PosixFileSystem posix;
  // Entry by entry, so that the directories are writable even if the fixtures' are not.
  std::filesystem::create_directories(copy);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(table.directory)) {
    const std::filesystem::path to = copy / entry.path().lexically_relative(table.directory);
    entry.is_directory() ? std::filesystem::create_directory(to)
                         : std::filesystem::copy_file(entry, to);
  }
  std::vector<CompactionResult> results;
  for (const std::string& partition : table.partitions) {
    CompactionRequest request = table.request;
    request.directory = fs::JoinPath(copy, partition);
    SKEP_ASSIGN_OR_RETURN(CompactionResult result, RunCompaction(posix, request));
    const std::filesystem::path dir = request.directory;
    for (const std::string& input : result.plan.inputs) {
      if (trash.empty()) {
        std::filesystem::remove_all(dir / input);
      } else {
        std::filesystem::create_directories((dir / trash / input).parent_path());
        std::filesystem::rename(dir / input, dir / trash / input);
      }
    }
    if (!result.outputs.empty()) results.push_back(std::move(result));
  }
  return results;
}

}  // namespace skep::compact
