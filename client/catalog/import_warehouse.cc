// Registers every table of a warehouse directory.

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "client/catalog/export_table.h"
#include "client/catalog/hive_export.h"
#include "client/catalog/table_spec.h"
#include "client/catalog/table_survey.h"
#include "client/catalog/warehouse_layout.h"
#include "client/ddl/transcript.h"
#include "client/session/session_impl.h"
#include "client/table/local/ddl_columns.h"
#include "skep/session.h"
#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/move_markers.h"
#include "storage/model/errors.h"
#include "storage/model/numbered_location.h"
#include "storage/model/snapshot.h"
#include "storage/remote/uri_file_system.h"
#include "storage/table/inspect/unread_files.h"

namespace skep::client {
namespace {

using ImportOutcome = ImportedTable::Outcome;

class WarehouseImport {
 public:
  explicit WarehouseImport(const ImportOptions& options) : options_(options) {}

  absl::StatusOr<std::vector<TableSurvey>> Survey(const SurveyContext& context) {
    SKEP_RETURN_IF_ERROR(FindTables());
    std::vector<TableSurvey> surveys(directories_.size());
    SKEP_RETURN_IF_ERROR(SurveyInParallel(context, surveys.size(), [&](size_t i) {
      surveys[i] = SurveyTable(context, directories_[i]);
      return absl::OkStatus();
    }));
    for (const ImportedTable& entry : report_) {
      const absl::StatusOr<TableName> name = ParseTableName(entry.name);
      if (name.ok())
        surveys.push_back({.name = *name, .obstacles = {{Step::kGiveDdl, entry.reason}}});
    }
    std::ranges::stable_sort(surveys, {}, &TableSurvey::name);
    return surveys;
  }

  absl::StatusOr<std::vector<ImportedTable>> Run(Session& session) {
    SKEP_RETURN_IF_ERROR(FindTables());
    SKEP_ASSIGN_OR_RETURN(const std::vector<TableDescription> known, session.ListTables());
    for (const TableDescription& table : known) {
      registered_.emplace(fs_.Canonical(table.location).value_or(table.location), table);
    }
    for (const TableDirectory& directory : directories_) {
      const TableName name = NameOf(directory);
      ImportedTable& entry = report_.emplace_back(ImportedTable{name.ToString(), directory.path});
      absl::Status status = directory.status.ok() ? Import(session, name, entry) : directory.status;
      if (absl::IsUnavailable(status)) return status;
      if (status.ok()) continue;
      const bool plain = ReasonOf(status) == ErrorReason::kTableNotTransactional;
      entry.outcome = plain ? ImportOutcome::kSkipped : ImportOutcome::kFailed;
      entry.reason = MessageOf(status);
      if (options_.dry_run && !plain)
        AddOtherObstacles(SurveyTable({fs_, session.impl().clock()}, directory), entry);
    }
    if (report_.empty()) {
      return absl::NotFoundError("found no table in " + Printable(options_.directory) +
                                 (options_.only.empty() ? "" : " that matches the patterns"));
    }
    std::ranges::stable_sort(report_, {}, &ImportedTable::name);
    return std::move(report_);
  }

 private:
  // Leaves the selected ones in `directories_`.
  absl::Status FindTables() {
    SKEP_ASSIGN_OR_RETURN(directories_, FindTableDirectories(fs_, options_.directory));
    for (const TableDirectory& one : directories_)
      by_usual_location_[UsualLocation(one.path)].push_back(one.path);
    for (const auto& [file, text] : options_.ddl) SKEP_RETURN_IF_ERROR(ReadDdl(file, text));
    SKEP_RETURN_IF_ERROR(ReadWriteIds());
    FindAliases();
    std::erase_if(directories_, [&](const TableDirectory& one) {
      return one.status.ok() && !IsSelected(NameOf(one), options_.only);
    });
    return absl::OkStatus();
  }

  // Of the paths that links give one directory, the table is the one whose list or DDL is given,
  // and else the real one. Under another name it would show its aborted writes.
  void FindAliases() {
    std::map<std::string, std::vector<const TableDirectory*>> paths;
    for (const TableDirectory& one : directories_)
      paths[fs_.Canonical(one.path).value_or(one.path)].push_back(&one);
    for (const auto& group : paths) {
      const TableDirectory* const table = std::ranges::max(group.second, {}, [&](const auto* one) {
        return std::tuple(write_ids_.contains(NameOf(*one)),
                          definitions_.contains(one->path),
                          one->path == group.first);
      });
      for (const TableDirectory* one : group.second) {
        if (one != table) aliases_[one->path] = table->path;
      }
    }
  }

  TableName NameOf(const TableDirectory& directory) const {
    const auto ddl = definitions_.find(directory.path);
    if (ddl == definitions_.end()) return directory.name;
    const std::string& database = ddl->second.database;
    return {database.empty() ? directory.name.database : database, ddl->second.table};
  }

  // By the last components of its LOCATION, since the warehouse may be mounted elsewhere; without
  // one, by its name.
  std::vector<std::string> DirectoriesOf(const ddl::CreateTable& ddl) const {
    const bool located = !ddl.location.empty();
    const TableName wanted =
        located ? NameFromPath(ddl.location) : TableName{ddl.database, ddl.table};
    std::vector<std::string> paths;
    for (const TableDirectory& directory : directories_) {
      if (directory.name.table == wanted.table &&
          (wanted.database.empty() || directory.name.database == wanted.database)) {
        paths.push_back(directory.path);
      }
    }
    return paths;
  }

  // A statement that cannot be used stops the import, or its table would be taken without it.
  absl::Status ReadDdl(const std::string& file, const std::string& text) {
    for (const std::string& sql : ddl::SplitStatements(text)) {
      const absl::StatusOr<ddl::CreateTable> ddl = ddl::ParseCreateTable(sql);
      if (ReasonOf(ddl.status()) == ErrorReason::kNotSupported) {
        const std::string message = MessageOf(ddl.status());
        report_.push_back(
            {"", file, ImportOutcome::kSkipped, message.substr(0, message.find('\n'))});
        continue;
      }
      if (!ddl.ok()) return Annotate(ddl.status(), Printable(file));
      const TableName name{ddl->database.empty() ? "default" : ddl->database, ddl->table};
      const std::vector<std::string> paths = DirectoriesOf(*ddl);
      if (paths.size() > 1 || (paths.size() == 1 && !definitions_.emplace(paths[0], *ddl).second)) {
        return MakeError(ErrorReason::kInvalidRequest,
                         Printable(file) + ": cannot tell which statement belongs to " +
                             Printable(paths[0]) +
                             "; give each table once, with its database or LOCATION",
                         {{"field", "ddl"}});
      }
      if (paths.empty() && IsSelected(name, options_.only)) {
        report_.push_back({name.ToString(),
                           ddl->location,
                           ImportOutcome::kFailed,
                           "its directory is not in the warehouse; correct the statement's "
                           "LOCATION or database, or use `skepctl register table`"});
      }
    }
    return absl::OkStatus();
  }

  // A list under a wrong name would leave a table's aborted rows visible.
  absl::Status ReadWriteIds() {
    for (const std::string& text : options_.write_ids) {
      SKEP_ASSIGN_OR_RETURN(const WriteIdSnapshot list, ParseWriteIdList(text));
      const bool known = std::ranges::any_of(
          directories_, [&](const TableDirectory& one) { return NameOf(one) == list.table; });
      if (known && write_ids_.emplace(list.table, text).second) continue;
      return MakeError(ErrorReason::kInvalidRequest,
                       "the list of write ids for " + list.table.ToString() +
                           (known ? " is given twice" : " names no table of this warehouse"),
                       {{"field", "write_ids"}});
    }
    return absl::OkStatus();
  }

  // NAME and NAME.vN do not show which was dropped or renamed, and which is the table.
  absl::Status CheckNoRival(const std::string& location) {
    for (const std::string& other : by_usual_location_.at(UsualLocation(location))) {
      if (other == location || fs::IsCopyOfMove(fs_, other) ||
          registered_.contains(fs_.Canonical(other).value_or(other)) ||
          !table::HasAcidDirectory(fs_, other).value_or(true))
        continue;
      return MakeError(
          ErrorReason::kInvalidRequest,
          "either " + Printable(location) + " or " + Printable(other) +
              " may be this table; import the right directory by itself, and give the other "
              "a name with `skepctl register table`",
          {{"field", "directory"}});
    }
    return absl::OkStatus();
  }

  absl::Status Import(Session& session, const TableName& name, ImportedTable& entry) {
    SKEP_ASSIGN_OR_RETURN(RegisterSpec spec, SpecOf(entry.location));
    const auto known = registered_.find(fs_.Canonical(entry.location).value_or(entry.location));
    if (known != registered_.end()) {
      entry.name = known->second.name.ToString();
      SKEP_RETURN_IF_ERROR(CheckNotFollowed(known->second));
      entry.outcome = ImportOutcome::kPresent;
      if (spec.definition && spec.definition->bucket_count != known->second.bucket_count)
        entry.found.notes.emplace_back(
            "Its buckets differ from its DDL's; run `skepctl drop table`, which keeps the files, "
            "and import it again.");
      return absl::OkStatus();
    }
    SKEP_RETURN_IF_ERROR(Complete(name, spec));
    SKEP_ASSIGN_OR_RETURN(entry.found, session.RegisterTable(spec));
    entry.outcome = ImportOutcome::kImported;
    return absl::OkStatus();
  }

  absl::StatusOr<RegisterSpec> SpecOf(const std::string& location) const {
    RegisterSpec spec{.location = location, .txns = options_.txns, .dry_run = options_.dry_run};
    if (const auto ddl = definitions_.find(location); ddl != definitions_.end()) {
      SKEP_ASSIGN_OR_RETURN(spec.definition, TableSpecOf(ddl->second));
      spec.definition->inherited = true;
    }
    return spec;
  }

  // For a table that is not registered yet.
  absl::Status Complete(const TableName& name, RegisterSpec& spec) {
    if (const auto table = aliases_.find(spec.location); table != aliases_.end()) {
      return MakeError(ErrorReason::kInvalidRequest,
                       Printable(spec.location) + " is the same directory as " +
                           Printable(table->second) +
                           ", which is taken as the table; leave this name out with --only",
                       {{"field", "directory"}});
    }
    if (!spec.definition) {
      SKEP_ASSIGN_OR_RETURN(const bool acid, table::HasAcidDirectory(fs_, spec.location));
      if (!acid) {
        return MakeError(
            ErrorReason::kTableNotTransactional,
            "it has no base or delta; if it is transactional or external, give its DDL");
      }
      SKEP_RETURN_IF_ERROR(CheckNoRival(spec.location));
    }
    absl::StatusOr<TableName> valid = MakeTableName(name.database, name.table);
    if (!valid.ok()) return Annotate(valid.status(), "give its DDL with a name and a LOCATION");
    spec.name = *std::move(valid);
    if (const auto list = write_ids_.find(name); list != write_ids_.end())
      spec.write_ids = list->second;
    return absl::OkStatus();
  }

  // Thread-safe.
  TableSurvey SurveyTable(const SurveyContext& context, const TableDirectory& directory) {
    TableSurvey survey{NameOf(directory), directory.path};
    absl::StatusOr<RegisterSpec> spec =
        directory.status.ok() ? SpecOf(directory.path) : directory.status;
    const absl::Status complete = spec.ok() ? Complete(survey.name, *spec) : spec.status();
    if (!complete.ok()) {
      survey.AddObstacle(complete);
      if (!MakeTableName(survey.name.database, survey.name.table).ok() && directory.status.ok())
        survey.obstacles.back().step = Step::kGiveDdl;
    }
    if (!spec.ok() || ReasonOf(complete) == ErrorReason::kTableNotTransactional ||
        (!complete.ok() && survey.obstacles.back().step == Step::kMakeReadable))
      return survey;
    table::RegisterScanRequest request{
        survey.name, directory.path, {}, spec->write_ids, spec->txns};
    if (spec->definition) {
      const ddl::CreateTable& ddl = definitions_.at(directory.path);
      const Bucketing buckets{ddl.bucketing.columns, ddl.bucketing.bucket_count};
      request.definition = {
          {ColumnsOfDdl(ddl).value_or(ddl.columns), ddl.partition_columns, buckets},
          ddl.format,
          ddl.RegistryProperties()};
      if (ddl.external) request.definition->properties["EXTERNAL"] = "TRUE";
    }
    SurveyFiles(context, request, survey);
    return survey;
  }

  const ImportOptions& options_;
  fs::UriFileSystem fs_;
  std::vector<TableDirectory> directories_;
  std::map<std::string, ddl::CreateTable> definitions_;  // by directory
  std::map<std::string, TableDescription> registered_;   // by directory
  std::map<std::string, std::vector<std::string>> by_usual_location_;
  std::map<std::string, std::string> aliases_;  // to the table's own path
  std::map<TableName, std::string> write_ids_;
  std::vector<ImportedTable> report_;
};

}  // namespace

absl::StatusOr<std::vector<TableSurvey>> SurveyWarehouse(const SurveyContext& context,
                                                         const ImportOptions& options) {
  return WarehouseImport(options).Survey(context);
}

absl::StatusOr<std::vector<ImportedTable>> Session::Import(const ImportOptions& options) {
  fs::UriFileSystem file_system;
  if (IsHiveExport(file_system, options.directory)) {
    return MakeError(ErrorReason::kNotSupported,
                     Printable(options.directory) +
                         " was written by Hive's EXPORT; use the statement IMPORT in `skepctl sql`",
                     {{"what", "an export of Hive"}});
  }
  const bool exported = IsExport(options.directory);
  const bool for_warehouse = !options.ddl.empty() || !options.write_ids.empty() ||
                             !options.txns.empty() || !options.only.empty();
  if (exported ? for_warehouse : options.name || !options.location.empty()) {
    return MakeError(
        ErrorReason::kInvalidRequest,
        Printable(options.directory) +
            (exported ? " is an export, which takes no DDL, lists or patterns"
                      : " is not an export, so its tables keep their names and places"),
        {{"field", "directory"}});
  }
  if (!exported) return WarehouseImport(options).Run(*this);
  SKEP_ASSIGN_OR_RETURN(const auto manifest, ReadExportManifest(file_system, options.directory));
  SKEP_ASSIGN_OR_RETURN(ImportedTable table, ImportExport(*this, manifest, options));
  return std::vector<ImportedTable>{std::move(table)};
}

}  // namespace skep::client
