#include "client/metastore/import_metastore.h"

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <utility>

#include "client/catalog/warehouse_layout.h"
#include "client/metastore/fence.h"
#include "client/metastore/hive_survey.h"
#include "client/metastore/table_import.h"
#include "client/session/session_impl.h"
#include "proto/hive/attachments.h"
#include "proto/wire/catalog_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/hive_storage.h"
#include "storage/remote/uri_file_system.h"

namespace skep::client {
namespace {

using Outcome = ImportedTable::Outcome;

// Records an object's own failure. Returns one that ends the import.
absl::Status Record(const absl::Status& status, ImportedTable& entry) {
  if (status.ok() || absl::IsUnavailable(status)) return status;
  entry.outcome = Outcome::kFailed;
  entry.reason = MessageOf(status);
  return absl::OkStatus();
}

class MetastoreImport {
 public:
  MetastoreImport(Session& session,
                  const hive::ConnectionOptions& connection,
                  std::vector<std::string> only,
                  bool dry_run)
      : session_(session), metastore_(connection), only_(std::move(only)), dry_run_(dry_run) {}

  absl::StatusOr<std::vector<ImportedTable>> Run() {
    SKEP_RETURN_IF_ERROR(ListRegistered());
    SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> databases, metastore_.ListDatabases());
    for (const std::string& database : databases) SKEP_RETURN_IF_ERROR(ReadDatabase(database));
    SKEP_RETURN_IF_ERROR(CopyTables());
    if (dry_run_) SKEP_RETURN_IF_ERROR(NameOtherObstacles());
    SKEP_RETURN_IF_ERROR(CopyFunctions());
    if (only_.empty()) SKEP_RETURN_IF_ERROR(NoteOtherObjects());
    if (report_.empty()) {
      return absl::NotFoundError(only_.empty() ? "the metastore has no tables"
                                               : "no table of the metastore matches the patterns");
    }
    std::vector<ImportedTable> sorted(report_.begin(), report_.end());
    std::ranges::sort(sorted, {}, &ImportedTable::name);
    return sorted;
  }

 private:
  struct Pending {
    TableImport table;
    ImportedTable* entry;
  };

  absl::Status ListRegistered() {
    SKEP_ASSIGN_OR_RETURN(const std::vector<TableDescription> known, session_.ListTables());
    for (const TableDescription& table : known) {
      registered_.emplace(table.name, table);
      if (table.kind != TableKindName(TableKind::kExternal) && !table.location.empty())
        exclusive_.emplace(table.location, table.name);
    }
    return absl::OkStatus();
  }

  absl::Status NoteOtherObjects() {
    SKEP_ASSIGN_OR_RETURN(const std::set<std::string> others, metastore_.ListOtherObjects());
    for (const std::string& name : others)
      report_.push_back({name, "", Outcome::kSkipped, "Skep keeps none"});
    return absl::OkStatus();
  }

  // Creates the database if any of it is selected, and notes its tables.
  absl::Status ReadDatabase(const std::string& name) {
    SKEP_ASSIGN_OR_RETURN(const hive::Database source, metastore_.GetDatabase(name));
    const absl::StatusOr<hive::CatalogDatabase> database = hive::ToCatalog(source);
    std::vector<TableName> tables;
    if (database.ok()) {
      SKEP_ASSIGN_OR_RETURN(tables, metastore_.ListTables(name));
    }
    std::erase_if(tables, [&](const TableName& table) { return !IsSelected(table, only_); });
    if (tables.empty() && !IsSelected({name, ""}, only_)) return absl::OkStatus();
    absl::Status status = database.status();
    if (status.ok() && !dry_run_) {
      v1::CreateDatabaseRequest request = wire::RequestToCreate(database->row);
      wire::ToProto({database->attachment()}, request.mutable_attachments());
      status = session_.impl().Call(std::move(request)).status();
    }
    if (!status.ok())
      return Record(status, report_.emplace_back(ImportedTable{"database " + name}));
    for (const TableName& table : tables) {
      ImportedTable& entry = report_.emplace_back(ImportedTable{.name = table.ToString()});
      SKEP_RETURN_IF_ERROR(Record(ReadTable(table, entry), entry));
    }
    return absl::OkStatus();
  }

  absl::Status ReadTable(const TableName& name, ImportedTable& entry) {
    SKEP_ASSIGN_OR_RETURN(const hive::Table source, metastore_.GetTable(name));
    entry.location = PathOfLocation(source.sd.location);
    absl::StatusOr<hive::CatalogTable> table = DefinitionToImport(source);
    if (!OwnerOfFence(source).empty() && !registered_.contains(name))
      table = MakeError(ErrorReason::kNotSupported, "it has moved to a Skep server");
    if (ReasonOf(table.status()) == ErrorReason::kNotSupported) {
      entry.outcome = Outcome::kSkipped;
      entry.reason = MessageOf(table.status());
      return absl::OkStatus();
    }
    SKEP_RETURN_IF_ERROR(table.status());
    pending_.push_back({{session_, metastore_, *std::move(table), dry_run_}, &entry});
    return absl::OkStatus();
  }

  // The server checks the same, but a dry run does not reach it.
  absl::Status CheckPlaceIsFree(const TableRow& table) {
    if (registered_.contains(table.name))
      return MakeError(
          ErrorReason::kAlreadyExists,
          table.name.ToString() + " exists at another location; drop or rename it first");
    return CheckNoOverlap(exclusive_, table.location);
  }

  absl::Status CopyTable(Pending& pending) {
    const TableRow& row = pending.table.row();
    const auto known = registered_.find(row.name);
    if (known != registered_.end()) SKEP_RETURN_IF_ERROR(CheckNotFollowed(known->second));
    const bool exists = known != registered_.end() &&
                        (known->second.location == row.location || row.location.empty());
    if (exists) {
      SKEP_ASSIGN_OR_RETURN(const bool unfinished, IsImportUnfinished(session_, row.name));
      pending.entry->outcome = Outcome::kPresent;
      if (!unfinished) return absl::OkStatus();
    } else {
      SKEP_RETURN_IF_ERROR(CheckPlaceIsFree(row));
    }
    // Also if it fails, so that no external table takes its directory.
    if (IsTransactional(row.kind)) exclusive_.emplace(row.location, row.name);
    SKEP_ASSIGN_OR_RETURN(pending.entry->found, pending.table.Copy(exists));
    pending.entry->outcome = Outcome::kImported;
    return pending.table.CopyConstraints(/*foreign_keys=*/false);
  }

  absl::Status CopyTables() {
    for (const bool transactional : {true, false}) {
      for (Pending& pending : pending_) {
        if (IsTransactional(pending.table.row().kind) == transactional)
          SKEP_RETURN_IF_ERROR(Record(CopyTable(pending), *pending.entry));
      }
    }
    for (auto& [table, entry] : pending_) {
      if (entry->outcome != Outcome::kImported) continue;
      absl::Status status = table.CopyConstraints(/*foreign_keys=*/true);
      if (status.ok()) status = table.Finish();
      SKEP_RETURN_IF_ERROR(Record(status, *entry));
    }
    return absl::OkStatus();
  }

  // A table's import ends at its first obstacle.
  absl::Status NameOtherObstacles() {
    std::map<TableName, ImportedTable*> failed;
    for (const auto& [table, entry] : pending_) {
      if (entry->outcome == Outcome::kFailed) failed.emplace(table.row().name, entry);
    }
    if (failed.empty()) return absl::OkStatus();
    fs::UriFileSystem file_system;
    const TableChoice choice{Transformed(failed, [](const auto& one) { return one.first; })};
    SKEP_ASSIGN_OR_RETURN(
        const auto surveys,
        SurveyMetastore({file_system, session_.impl().clock()}, metastore_, choice));
    for (const TableSurvey& survey : surveys) AddOtherObstacles(survey, *failed.at(survey.name));
    return absl::OkStatus();
  }

  absl::Status CopyFunction(const hive::Function& function, ImportedTable& entry) {
    const Attachment attachment = hive::AttachmentOf(function);
    v1::GetAttachmentsRequest lookup;
    lookup.mutable_owner()->set_database(function.dbName);
    lookup.set_prefix(attachment.key);
    SKEP_ASSIGN_OR_RETURN(const auto found, session_.impl().Call(std::move(lookup)));
    const bool present =
        !found.attachments().empty() && found.attachments(0).key() == attachment.key;
    entry.outcome = present ? Outcome::kPresent : Outcome::kImported;
    if (present || dry_run_) return absl::OkStatus();
    v1::UpdateDatabaseRequest request;
    request.set_name(function.dbName);
    wire::ToProto({attachment}, request.mutable_attachments());
    return session_.impl().Call(std::move(request)).status();
  }

  absl::Status CopyFunctions() {
    SKEP_ASSIGN_OR_RETURN(const std::vector<hive::Function> functions, metastore_.ListFunctions());
    for (const hive::Function& function : functions) {
      if (!IsSelected({function.dbName, ""}, only_)) continue;
      ImportedTable& entry = report_.emplace_back(
          ImportedTable{"function " + function.dbName + "." + function.functionName});
      SKEP_RETURN_IF_ERROR(Record(CopyFunction(function, entry), entry));
    }
    return absl::OkStatus();
  }

  Session& session_;
  hive::MetastoreClient metastore_;
  const std::vector<std::string> only_;
  const bool dry_run_;
  std::map<TableName, TableDescription> registered_;
  std::map<std::string, TableName> exclusive_;  // the locations of transactional tables
  std::deque<ImportedTable> report_;
  std::deque<Pending> pending_;
};

}  // namespace

absl::StatusOr<std::vector<ImportedTable>> ImportMetastore(
    Session& session,
    const hive::ConnectionOptions& connection,
    const std::vector<std::string>& only,
    bool dry_run) {
  SKEP_RETURN_IF_ERROR(hive::CheckOptions(connection).status());
  return MetastoreImport(session, connection, only, dry_run).Run();
}

}  // namespace skep::client
