#include "server/duties/restore/reconcile_definitions.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/format/cast.h"
#include "storage/format/data_format.h"
#include "storage/fs/location.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/table/column_mapping.h"
#include "storage/table/sources.h"

namespace skep::duties {
namespace {

constexpr std::string_view kIcebergPointer = "metadata_location";

// Empty if the directory has no file that shows them.
std::vector<Column> ColumnsIn(fs::FileSystem& fs,
                              const TableRow& table,
                              const FoundDirectory& dir) {
  if (table.kind == TableKind::kFullAcid) {
    acid::Selection selection;
    const bool is_base = dir.name.kind == acid::DirKind::kBase;
    (is_base ? selection.base.emplace() : selection.deltas.emplace_back()).name = dir.name;
    const auto sources = table::CollectSources(fs, fs::ParentPath(dir.path), selection);
    return sources.ok() ? table::NewestColumns(*sources) : std::vector<Column>();
  }
  if (table.format == FileFormat::kText || table.format == FileFormat::kOther) return {};
  const auto format = format::MakeDataFormat(fs, table.format, table.properties);
  const auto files = table::ListVisibleFiles(fs, dir.path);
  if (!format.ok() || !files.ok()) return {};
  for (const std::string& file : *files) {
    const auto reader = (*format)->OpenReader(fs::JoinPath(dir.path, file), table.schema.columns);
    if (reader.ok()) return (*reader)->columns();
  }
  return {};
}

class ColumnAdopter {
 public:
  ColumnAdopter(fs::FileSystem& fs, TableRow& table) : fs_(fs), table_(table) {}

  void Examine(const FoundDirectory& dir, bool is_output) {
    std::vector<Column> stored = ColumnsIn(fs_, table_, dir);
    if (stored.empty() || std::ranges::count(seen_, stored) > 0) return;
    seen_.push_back(stored);
    // Other formats store some types as wider ones.
    if (table_.kind == TableKind::kFullAcid) Widen(stored, dir.path);
    // An Avro table may take its columns from a schema in its properties.
    if (table_.format != FileFormat::kAvro) AddUnread(stored, dir.path, is_output);
    // A compaction may keep files as they were before earlier changes.
    if (is_output || std::ranges::equal(stored, columns(), {}, &Column::name, &Column::name))
      return;
    lines_.push_back(fmt::format(
        "has the columns ({}), but {} was written with ({}); repeat the ALTER TABLE before you "
        "write to it",
        ColumnsText(columns()),
        dir.path,
        ColumnsText(stored)));
  }

  const std::vector<std::string>& lines() const { return lines_; }

 private:
  std::vector<Column>& columns() { return table_.schema.columns; }

  void Widen(const std::vector<Column>& stored, const std::string& path) {
    for (Column& column : columns()) {
      const auto found = std::ranges::find(stored, column.name, &Column::name);
      if (found == stored.end() || !format::HoldsAllValues(column.type, found->type) ||
          format::HoldsAllValues(found->type, column.type)) {
        continue;
      }
      column.type = found->type;
      lines_.push_back(fmt::format(
          "the column `{}` has become {}, as in {}", column.name, column.type.ToString(), path));
    }
  }

  // If the files cannot be matched with the table, reading them fails, and nothing is erased.
  void AddUnread(const std::vector<Column>& stored, const std::string& path, bool is_output) {
    const auto mapping = table::ColumnMapping::Make(
        stored, columns(), columns(), path, ColumnMatchingOf(table_.format, table_.properties));
    if (!mapping.ok()) return;
    const std::set<std::string> dropped = DroppedColumnsOf(table_.properties);
    for (const Column& column : stored) {
      if (std::ranges::count(mapping->file_names(), column.name) > 0 ||
          FindColumn(table_.schema, column.name) != nullptr ||
          (is_output && dropped.contains(column.name))) {
        continue;
      }
      columns().push_back(column);
      lines_.push_back(fmt::format(
          "has got the column `{}` {}, which {} has", column.name, column.type.ToString(), path));
    }
  }

  fs::FileSystem& fs_;
  TableRow& table_;
  std::vector<std::vector<Column>> seen_;
  std::vector<std::string> lines_;
};

// Of "00007-<uuid>.metadata.json" or "v7.metadata.json", either of which may be compressed.
std::optional<int64_t> IcebergVersionOf(std::string_view name) {
  if (!name.ends_with(".metadata.json") && !name.ends_with(".metadata.json.gz"))
    return std::nullopt;
  if (name.starts_with('v')) name.remove_prefix(1);
  return ParseInt64(name.substr(0, name.find_first_of("-.")));
}

std::vector<std::string> ExamineIcebergTable(fs::FileSystem& fs,
                                             const TableRow& table,
                                             const std::string& pointer) {
  const absl::StatusOr<std::string> path = fs::NormalizeLocation(pointer);
  const auto entries = path.ok() ? fs.List(fs::ParentPath(*path)) : path.status();
  const std::optional<int64_t> current = IcebergVersionOf(fs::BaseName(pointer));
  if (!entries.ok() || !current) {
    return {fmt::format("is an Iceberg table that may have lost commits after {} ({})",
                        pointer,
                        entries.ok() ? "it has no version number" : MessageOf(entries.status()))};
  }
  int64_t newest = *current;
  std::vector<std::string> candidates;
  for (const auto& [name, kind, size] : *entries) {
    const int64_t version = IcebergVersionOf(name).value_or(-1);
    if (version <= *current || version < newest) continue;
    if (std::exchange(newest, version) < version) candidates.clear();
    candidates.push_back(pointer.substr(0, pointer.rfind('/') + 1) + name);
  }
  if (candidates.empty()) return {};
  return {fmt::format(
      "is an Iceberg table that has gone back to {}, unless the commit of {} failed. To go "
      "forward, run ALTER TABLE {} SET TBLPROPERTIES ('{}'='{}')",
      fs::BaseName(pointer),
      JoinText(candidates, " and of "),
      table.name.ToString(),
      kIcebergPointer,
      candidates.size() == 1 ? candidates.front() : "FILE")};
}

}  // namespace

std::vector<std::string> AdoptLaterColumns(fs::FileSystem& fs,
                                           const TableEvidence& evidence,
                                           const IdSet& aborted,
                                           TableRow& table) {
  std::multimap<int64_t, std::pair<const FoundDirectory*, bool>> oldest_first;
  for (const FoundDirectory& write : evidence.writes) {
    if (HasCommittedWrite(write.name, aborted))
      oldest_first.emplace(write.name.max_write_id, std::pair(&write, false));
  }
  for (const FoundDirectory& output : evidence.outputs)
    oldest_first.emplace(output.name.max_write_id, std::pair(&output, true));
  ColumnAdopter adopter(fs, table);
  for (const auto& [write_id, found] : oldest_first) {
    const auto [dir, is_output] = found;
    if (dir->name.kind != acid::DirKind::kDeleteDelta) adopter.Examine(*dir, is_output);
  }
  return adopter.lines();
}

std::vector<std::string> ExamineExternalTable(fs::FileSystem& fs, const TableRow& table) {
  if (absl::IsNotFound(fs.Stat(table.location).status()))
    return {table.location + " is missing; if the table was dropped, drop it again"};
  const std::string pointer = PropertyIgnoreCase(table.properties, kIcebergPointer);
  return pointer.empty() ? std::vector<std::string>() : ExamineIcebergTable(fs, table, pointer);
}

}  // namespace skep::duties
