// ALTER TABLE changes no file, so it must not change what any file's values mean.

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "client/catalog/column_changes.h"
#include "client/session/table_alteration.h"
#include "client/table/snapshot_scan.h"
#include "client/table/table_partitions.h"
#include "skep/session.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/field_names.h"
#include "storage/model/storage_properties.h"
#include "storage/remote/uri_file_system.h"

namespace skep::client {
namespace {

// Trino fails on most type changes that it does not support. For these it returns wrong values.
bool TrinoMisreads(FileFormat format, const HiveType& stored, const HiveType& declared) {
  for (size_t i = 0; i < stored.children.size(); ++i) {
    const size_t target =
        stored.kind == TypeKind::kStruct
            ? FindFieldName(declared.field_names, stored.field_names[i]).value_or(SIZE_MAX)
            : i;
    if (target < declared.children.size() &&
        TrinoMisreads(format, stored.children[i], declared.children[target])) {
      return true;
    }
  }
  const bool to_string = declared.kind == TypeKind::kString;
  switch (stored.kind) {
    case TypeKind::kDate:
      return declared.kind == TypeKind::kTimestamp &&
             (format == FileFormat::kAvro || format == FileFormat::kText);
    case TypeKind::kDecimal:
      if (to_string) return format != FileFormat::kText;  // trailing zeros, or Avro's raw bytes
      if (declared.kind != TypeKind::kDecimal) break;
      return format == FileFormat::kAvro && stored.scale != declared.scale;
    case TypeKind::kFloat:
    case TypeKind::kDouble:
      return to_string && format == FileFormat::kOrc;  // NaN becomes NULL
    case TypeKind::kChar:
      if (format == FileFormat::kOrc) return declared.kind != TypeKind::kChar;  // keeps the padding
      [[fallthrough]];
    case TypeKind::kVarchar:
    case TypeKind::kString:
      return declared.kind == TypeKind::kBinary && format == FileFormat::kText;
    default:
      break;
  }
  return format == FileFormat::kParquet && declared.kind == TypeKind::kFloat;
}

// Checks files of one format and with the same properties.
class StoredColumnCheck {
 public:
  StoredColumnCheck(const TableInfo& table, const ChangedColumns& changed)
      : table_(table),
        changed_(changed),
        matching_(ColumnMatchingOf(table.format, table.properties)),
        dropped_(DroppedColumnsOf(table.properties)) {
    if (!names_in_files()) {
      const bool json = IsJsonSerde(PropertyIgnoreCase(table.properties, kSerdeProperty));
      matching_ = json ? ColumnMatching::kName : ColumnMatching::kPosition;
    }
  }

  absl::Status CheckFiles(const table::Scan& files) {
    if (format_ == nullptr) {
      SKEP_ASSIGN_OR_RETURN(format_, format::MakeDataFormat(fs_, table_.format, table_.properties));
    }
    const std::set<std::string> dropped_before = DroppedColumnsOf(table_.properties);
    for (const table::ScanPiece& piece : files.pieces())
      SKEP_RETURN_IF_ERROR(CheckFile(piece.file, dropped_before));
    return absl::OkStatus();
  }

  // Names in these files whose values were given up on purpose.
  std::set<std::string> dropped() const {
    std::set<std::string> names;
    for (const std::vector<Column>& stored : seen_) {
      for (const Column& column : stored) {
        if (dropped_.contains(column.name)) names.insert(column.name);
      }
    }
    return names;
  }

 private:
  bool names_in_files() const {
    return table_.format != FileFormat::kText && table_.format != FileFormat::kOther;
  }

  bool LastColumnTakesRest() const {
    return !names_in_files() &&
           AsciiEqualsIgnoreCase(
               PropertyIgnoreCase(table_.properties, "serialization.last.column.takes.rest"),
               "true");
  }

  absl::StatusOr<std::vector<Column>> ColumnsOf(const table::SourceFile& file) const {
    if (file.tail != nullptr) return table::ColumnsOfTail(*file.tail);
    if (!names_in_files()) {
      // Any file may still have the fields of the dropped columns.
      std::vector<Column> columns = table_.schema.columns;
      for (const std::string& name : DroppedColumnsOf(table_.properties)) {
        columns.push_back({name, ParseHiveType("string").value()});
      }
      return columns;
    }
    SKEP_ASSIGN_OR_RETURN(const auto reader, format_->OpenReader(file.path, table_.schema.columns));
    return reader->columns();
  }

  absl::Status Refuse(const std::string& path, const std::string& problem) const {
    std::string advice = "Create another table and copy the rows";
    if (table_.format == FileFormat::kOrc || table_.format == FileFormat::kParquet) {
      advice =
          "Columns can be renamed where files are matched by position, and moved where they are "
          "matched by name; see the property skep.column.matching";
    }
    if (table_.kind == TableKind::kFullAcid) {
      advice += ". A major compaction removes dropped columns from the files";
    }
    return CannotAlter(table_, fmt::format("in {}, {}. {}", Printable(path), problem, advice));
  }

  absl::Status CheckFile(const table::SourceFile& file,
                         const std::set<std::string>& dropped_before) {
    SKEP_ASSIGN_OR_RETURN(const std::vector<Column> stored, ColumnsOf(file));
    if (std::ranges::count(seen_, stored) > 0) return absl::OkStatus();
    seen_.push_back(stored);
    const std::vector<Column>& old_columns = table_.schema.columns;
    if (changed_.columns.size() != old_columns.size() && LastColumnTakesRest()) {
      return Refuse(file.path, "the last column takes the rest of each line");
    }
    SKEP_ASSIGN_OR_RETURN(
        const auto before,
        table::ColumnMapping::Make(stored, old_columns, old_columns, file.path, matching_));
    const auto after = table::ColumnMapping::Make(
        stored, changed_.columns, changed_.columns, file.path, matching_);
    if (!after.ok()) {
      return Refuse(file.path,
                    "column `" + MetadataOf(after.status())["column"] + "` could not be matched");
    }
    for (size_t i = 0; i < changed_.columns.size(); ++i) {
      const std::string& name = changed_.columns[i].name;
      const std::string source = after->SourceOf(i);
      const std::optional<size_t>& origin = changed_.origins[i];
      const HiveType& type = changed_.columns[i].type;
      if (table_.trino_readers && origin && !source.empty() && type != old_columns[*origin].type) {
        const HiveType& old_type = std::ranges::find(stored, source, &Column::name)->type;
        if (TrinoMisreads(table_.format, old_type, type)) {
          return CannotAlter(table_,
                             fmt::format("Trino would read wrong values for `{}` from {}, where it "
                                         "is {}. Create another table and copy the rows",
                                         name,
                                         Printable(file.path),
                                         old_type.ToString()));
        }
      }
      // A new column may show a stored one of its name that the table never listed.
      const bool uncovers = !origin && source == name && !dropped_before.contains(name) &&
                            std::ranges::count(before.file_names(), name) == 0;
      if (uncovers || source == (origin ? before.SourceOf(*origin) : "")) continue;
      return Refuse(file.path,
                    source.empty()
                        ? fmt::format("`{}` would lose its values", name)
                        : fmt::format("`{}` would get the values stored as `{}`", name, source));
    }
    for (const std::string& name : before.file_names()) {
      if (std::ranges::count(after->file_names(), name) == 0) dropped_.insert(name);
    }
    return absl::OkStatus();
  }

  const TableInfo table_;
  const ChangedColumns& changed_;
  ColumnMatching matching_;
  std::set<std::string> dropped_;
  fs::UriFileSystem fs_;
  std::unique_ptr<format::DataFormat> format_;
  std::vector<std::vector<Column>> seen_;
};

// Returns the names in files whose values were given up on purpose.
absl::StatusOr<std::set<std::string>> CheckStoredColumns(Transaction& txn,
                                                         const TableInfo& table,
                                                         const ChangedColumns& changed) {
  fs::UriFileSystem file_system;
  SKEP_ASSIGN_OR_RETURN(const auto scan,
                        SnapshotScan::Open(txn.core(), file_system, table.name, {}));
  std::map<std::pair<std::optional<FileFormat>, Properties>, StoredColumnCheck> checks;
  SKEP_RETURN_IF_ERROR(scan->ForEachPartition([&](const std::string&, const table::Scan& files) {
    const PartitionStorage& storage = scan->current().storage;
    return checks
        .try_emplace({storage.format, storage.properties}, AsStoredIn(table, storage), changed)
        .first->second.CheckFiles(files);
  }));
  std::set<std::string> dropped;
  for (const auto& [how, check] : checks) dropped.merge(check.dropped());
  return dropped;
}

// The server refuses the same, but a dry run does not reach it.
absl::Status CheckCatalogAllows(const TableInfo& table, const ChangedColumns& changed) {
  if (table.view) {
    return CannotAlter(table,
                       std::string("it is a ") + (table.view->materialized ? "materialized " : "") +
                           "view; drop it and create it with another query");
  }
  const TableSchema schema{changed.columns, table.schema.partition_columns};
  for (const TableConstraint& constraint : table.constraints) {
    for (const std::string& column : constraint.columns) {
      if (FindColumn(schema, column) != nullptr) continue;
      return CannotAlter(table,
                         fmt::format("the constraint {} names `{}`; drop it with UpdateTable first",
                                     constraint.name,
                                     column));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<ColumnSpec>> Session::AlterColumns(
    const TableName& name,
    const std::vector<ColumnChange>& changes,
    const LockOptions& lock,
    bool dry_run) {
  BeginOptions begin{.lock_options = lock};
  if (!dry_run) begin.locks = {{name.database, name.table, "", LockMode::kExclusive}};
  SKEP_ASSIGN_OR_RETURN(const auto txn, Begin(begin));
  SKEP_ASSIGN_OR_RETURN(const TableInfo table, txn->core()->GetTable(name));
  SKEP_ASSIGN_OR_RETURN(const ChangedColumns changed, ApplyColumnChanges(table, changes));
  SKEP_RETURN_IF_ERROR(CheckCatalogAllows(table, changed));
  SKEP_ASSIGN_OR_RETURN(const auto dropped, CheckStoredColumns(*txn, table, changed));
  if (!dry_run) {
    txn->AlterAtCommit({.table = name, .columns = changed.columns});
    if (dropped != DroppedColumnsOf(table.properties)) {
      const std::vector<std::string> names(dropped.begin(), dropped.end());
      SKEP_RETURN_IF_ERROR(
          txn->SetCommitProperty(name, std::string(kDroppedColumnsProperty), JoinText(names, ",")));
    }
  }
  SKEP_RETURN_IF_ERROR(txn->Commit());
  return ColumnSpecsOf(changed.columns);
}

}  // namespace skep::client
