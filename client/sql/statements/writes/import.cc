// IMPORT. A new table gets the files of Skep's export as they are. Otherwise the rows are written
// anew.

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <arrow/record_batch.h>

#include "client/catalog/export_table.h"
#include "client/catalog/hive_export.h"
#include "client/catalog/partitions.h"
#include "client/sql/statements/definitions/create.h"
#include "client/sql/statements/external/external_files.h"
#include "client/sql/statements/external/external_partitions.h"
#include "client/sql/statements/statements.h"
#include "client/sql/statements/writes/table_output.h"
#include "client/sql/statements/writes/write_locks.h"
#include "client/table/conditions.h"
#include "client/table/snapshot_scan.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/model/properties/held_properties.h"
#include "storage/model/values/partition_value.h"

namespace skep::sql {
namespace {

std::string ColumnListText(const std::vector<Column>& columns) {
  const auto text = [](const Column& column) { return column.name + " " + column.type.ToString(); };
  return "(" + JoinText(Transformed(columns, text), ", ") + ")";
}

std::string SchemaText(const std::vector<Column>& columns, const std::vector<Column>& keys) {
  return ColumnListText(columns) + (keys.empty() ? "" : " PARTITIONED BY " + ColumnListText(keys));
}

// IMPORT [[EXTERNAL] TABLE name [PARTITION (…)]] FROM 'directory' [LOCATION 'directory']
class Importer {
 public:
  explicit Importer(Context& context)
      : context_(context), parser_(context.parser), fs_(context.environment.fs) {}

  absl::Status Run() {
    TakeClauses();
    SKEP_RETURN_IF_ERROR(parser_.Finish());
    SKEP_RETURN_IF_ERROR(context_.At(source_offset_, ReadExport()));
    if (!terms_.empty()) SKEP_RETURN_IF_ERROR(ChoosePartitions());
    // As in Hive, the table goes to the current database unless the statement names another.
    if (name_.table.empty()) name_.table = rows_.name.table;
    const TableName full = context_.Qualify(name_);
    SKEP_RETURN_IF_ERROR(parser_.Finish());
    SKEP_RETURN_IF_ERROR(context_.CheckDatabase(full.database, name_.offset));
    SKEP_ASSIGN_OR_RETURN(const auto existing, LookUpTable(context_, full));
    const bool exists = existing || context_.FindTemporary(full) != nullptr;
    SKEP_RETURN_IF_ERROR(exists ? AddToTable() : CreateFromExport(full));
    context_.message = "imported " + full.ToString();
    return absl::OkStatus();
  }

 private:
  void TakeClauses() {
    name_.offset = parser_.offset();
    external_ = parser_.Try("EXTERNAL TABLE");
    if (external_ || parser_.Try("TABLE")) {
      name_ = parser_.TakeName();
      terms_ = parser_.TakePartitionFilter();
    }
    parser_.Expect("FROM");
    source_offset_ = parser_.offset();
    directory_ = TakeDirectory(context_);
    if (parser_.Try("LOCATION")) location_ = TakeDirectory(context_);
  }

  absl::Status ReadExport() {
    if (client::IsHiveExport(fs_, directory_)) {
      SKEP_ASSIGN_OR_RETURN(client::HiveExport found, client::ReadHiveExport(fs_, directory_));
      definition_ = std::move(found.definition);
      rows_ = std::move(found.rows);
      return absl::OkStatus();
    }
    if (!client::IsExport(directory_)) {
      return MakeError(ErrorReason::kInvalidRequest,
                       Printable(directory_) + " is not an export; use LOAD DATA for plain files");
    }
    SKEP_ASSIGN_OR_RETURN(manifest_, client::ReadExportManifest(fs_, directory_));
    SKEP_ASSIGN_OR_RETURN(rows_, client::RowsOfExport(*manifest_, directory_));
    return absl::OkStatus();
  }

  absl::Status ChoosePartitions() {
    const std::vector<Column>& keys = rows_.partition_columns;
    const client::TableInfo exported{{.name = rows_.name, .schema = {rows_.columns, keys}}};
    Translator translator = context_.NewTranslator();
    const std::vector<client::Condition> where = translator.TranslatePartition(terms_, exported);
    SKEP_RETURN_IF_ERROR(translator.status());
    std::set<std::string> chosen;
    for (const client::ExportedPartition& partition : rows_.partitions) {
      SKEP_ASSIGN_OR_RETURN(const auto values, table::PartitionValuesOf(partition.name, keys));
      SKEP_ASSIGN_OR_RETURN(const bool matches, client::PartitionMayMatch(values, where));
      if (matches) chosen.insert(partition.name);
    }
    if (chosen.empty()) return context_.NoSuchPartition(terms_);
    const auto is_left_out = [&](std::string path) {
      while (!chosen.contains(path) && path.find('/') != std::string::npos)
        path = fs::ParentPath(path);
      return !chosen.contains(path);
    };
    std::erase_if(rows_.partitions, [&](const auto& one) { return is_left_out(one.name); });
    if (!manifest_) return absl::OkStatus();
    std::erase_if(manifest_->directories, is_left_out);
    std::erase_if(manifest_->files, [&](const auto& file) { return is_left_out(file.path); });
    return absl::OkStatus();
  }

  absl::Status NotExternal(const std::string& what) const {
    return parser_.ErrorAt(name_.offset,
                           what + " a transactional table; leave EXTERNAL out",
                           ErrorReason::kNotSupported);
  }

  absl::Status CreateFromExport(const TableName& full) {
    if (external_ && (manifest_ ? !manifest_->table.external : definition_.transactional()))
      return NotExternal("the export is of");
    if (!manifest_) {
      definition_.external |= external_;
      definition_.location = location_;
      for (const std::string& note : PredictHolds(full, definition_.properties))
        context_.environment.warn(note);
      return CreateWithRows(
          context_,
          {.name = name_, .definition = definition_, .inherited = true},
          [this](auto& table, auto& before_move) { return WriteRows(table, {}, before_move); });
    }
    const auto imported =
        client::ImportExport(context_.session(),
                             *manifest_,
                             {.directory = directory_, .name = full, .location = location_});
    SKEP_RETURN_IF_ERROR(context_.At(source_offset_, imported.status()));
    for (const std::string& note : imported->found.notes) context_.environment.warn(note);
    return absl::OkStatus();
  }

  absl::Status CheckFits(const client::TableInfo& table) const {
    const std::string name = table.name.ToString();
    if (external_ && table.kind != TableKind::kExternal) return NotExternal(name + " is");
    const std::string exported = SchemaText(rows_.columns, rows_.partition_columns);
    const std::string own = SchemaText(table.schema.columns, table.schema.partition_columns);
    if (!AsciiEqualsIgnoreCase(exported, own)) {
      return parser_.ErrorAt(name_.offset,
                             name + " has the columns " + own + ", and the export " + exported +
                                 "; IMPORT under another name, and copy the rows with INSERT",
                             ErrorReason::kAlreadyExists);
    }
    if (location_.empty()) return absl::OkStatus();
    return parser_.ErrorAt(name_.offset,
                           name + " exists; leave LOCATION out, or IMPORT under another name",
                           ErrorReason::kAlreadyExists);
  }

  // A dropped partition of an external table may have left its files, which would be read again.
  absl::Status CheckNoFilesLeft(const client::TableInfo& table, const std::string& name) const {
    if (table.kind != TableKind::kExternal) return absl::OkStatus();
    const std::string directory = PartitionDirectory(table.location, name);
    SKEP_ASSIGN_OR_RETURN(const auto entries, VisibleEntries(fs_, directory));
    if (entries.empty()) return absl::OkStatus();
    return parser_.ErrorAt(
        name_.offset,
        Printable(directory) + " is not empty; move its files away, or IMPORT under another name",
        ErrorReason::kLocationNotAllowed);
  }

  // So an IMPORT that is repeated doubles no row.
  absl::Status CheckTargetIsEmpty(const client::TableInfo& table,
                                  const std::set<std::string>& partitions) const {
    SKEP_ASSIGN_OR_RETURN(const auto core, context_.CoreOf(table));
    for (const client::ExportedPartition& exported : rows_.partitions) {
      const std::string name = NormalizePartitionName(exported.name, rows_.partition_columns);
      if (!partitions.contains(name)) {
        SKEP_RETURN_IF_ERROR(CheckNoFilesLeft(table, name));
        continue;
      }
      SKEP_ASSIGN_OR_RETURN(
          const auto scan,
          client::SnapshotScan::Open(core, fs_, table.name, {.partition = name, .row_ids = false}));
      SKEP_ASSIGN_OR_RETURN(const auto first, scan->Next());
      if (!first) continue;
      return parser_.ErrorAt(
          name_.offset,
          Printable(ObjectName(table.name, name)) +
              " has rows; IMPORT under another name, or TRUNCATE it to replace them",
          ErrorReason::kAlreadyExists);
    }
    return absl::OkStatus();
  }

  absl::Status AddToTable() {
    SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, LockTable(context_, {name_, true}));
    SKEP_RETURN_IF_ERROR(CheckFits(table));
    SKEP_ASSIGN_OR_RETURN(const auto listed, context_.MatchPartitions(table, {}));
    std::set<std::string> partitions;
    for (const std::string& name : listed)
      partitions.insert(NormalizePartitionName(name, rows_.partition_columns));
    SKEP_RETURN_IF_ERROR(CheckTargetIsEmpty(table, partitions));
    if (manifest_) {
      SKEP_RETURN_IF_ERROR(
          context_.At(source_offset_, client::VerifyExport(fs_, *manifest_, directory_)));
    }
    return WriteRows(table, partitions, {});
  }

  // `existing` are the table's partitions, normalized.
  absl::Status WriteRows(const client::TableInfo& table,
                         const std::set<std::string>& existing,
                         const std::function<absl::Status()>& before_move) {
    SKEP_ASSIGN_OR_RETURN(const auto output,
                          TableOutput::Open(context_, table, client::WriteKind::kInsert));
    std::vector<std::string> empty;
    for (const client::ExportedPartition& exported : rows_.partitions) {
      const std::string name = NormalizePartitionName(exported.name, rows_.partition_columns);
      bool has_rows = false;
      const absl::Status read = rows_.Read(fs_, exported, [&](const format::BatchPtr& rows) {
        has_rows = true;
        if (context_.interrupted) return absl::CancelledError("interrupted");
        return output->statement().InsertInto(name, *rows);
      });
      SKEP_RETURN_IF_ERROR(read);
      if (!has_rows && !name.empty() && !existing.contains(name)) empty.push_back(name);
    }
    SKEP_RETURN_IF_ERROR(output->Finish(before_move).status());
    return empty.empty() ? absl::OkStatus() : AddEmptyPartitions(table, empty);
  }

  absl::Status AddEmptyPartitions(const client::TableInfo& table,
                                  const std::vector<std::string>& names) {
    if (table.kind == TableKind::kExternal && !table.temporary) {
      return SetExternalPartitions(
          context_, table, Transformed(names, [](auto& name) { return StoredPartition{name}; }));
    }
    SKEP_ASSIGN_OR_RETURN(const auto core, context_.CoreOf(table));
    return client::CreatePartitions(*core, fs_, table, names);
  }

  Context& context_;
  Parser& parser_;
  fs::FileSystem& fs_;
  bool external_ = false;
  Name name_ = {};  // may have only an offset
  std::vector<PartitionTerm> terms_;
  size_t source_offset_ = 0;
  std::string directory_;
  std::string location_;
  client::ExportedRows rows_;
  std::optional<client::ExportManifest> manifest_;  // of Skep's export
  ddl::CreateTable definition_;                     // of Hive's
};

}  // namespace

absl::Status Import(Context& context) { return Importer(context).Run(); }

}  // namespace skep::sql
