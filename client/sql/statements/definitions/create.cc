#include "client/sql/statements/definitions/create.h"

#include <algorithm>
#include <utility>

#include "client/catalog/table_spec.h"
#include "client/session/definitions.h"
#include "client/sql/statements/definitions/constraints.h"
#include "client/sql/statements/execution.h"
#include "client/sql/statements/external/external_files.h"
#include "client/sql/statements/external/external_partitions.h"
#include "client/sql/statements/scan_planning.h"
#include "client/sql/statements/settings.h"
#include "client/sql/statements/statements.h"
#include "client/sql/translate/intervals.h"
#include "client/table/iceberg_table.h"
#include "client/table/local/ddl_columns.h"
#include "client/table/row_constraints.h"
#include "client/table/table_partitions.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/properties/file_ownership.h"
#include "storage/model/properties/held_properties.h"
#include "storage/model/properties/known_properties.h"
#include "storage/table/rows/bucket_hash.h"

namespace skep::sql {
namespace {

// A managed table is transactional, and ORC unless its clauses describe text. As in Hive 4, one
// that asks not to be transactional is external and owns its files.
ddl::CreateTable WithDefaults(const Context& context, ddl::CreateTable definition, bool temporary) {
  Properties& properties = definition.properties;
  const bool describes_files = !definition.format_words.empty() || !definition.serde.empty() ||
                               !definition.serde_properties.empty();
  if (PropertyIgnoreCase(properties, "transactional").empty() && !definition.external)
    properties["transactional"] = "true";
  if (definition.transactional() && !definition.external && !describes_files)
    definition.format = FileFormat::kOrc;
  if (!definition.transactional() && !definition.external) {
    definition.external = true;
    properties.insert({{kPurgeProperty, "TRUE"}, {kTranslatedProperty, "TRUE"}});
  }
  if (temporary && definition.external && definition.location.empty()) {
    definition.external = false;
    properties["transactional"] = "true";
    properties["transactional_properties"] = "insert_only";
  }
  if (!definition.comment.empty()) properties["comment"] = definition.comment;
  definition.location =
      fs::AbsoluteLocation(context.environment.working_directory, definition.location);
  return definition;
}

absl::StatusOr<client::TableInfo> InfoOf(const ddl::CreateTable& definition) {
  SKEP_ASSIGN_OR_RETURN(std::vector<Column> columns, client::ColumnsOfDdl(definition));
  client::TableInfo table{{.name = {definition.database, definition.table},
                           .kind = definition.kind(),
                           .format = definition.format,
                           .location = definition.location,
                           .schema = {std::move(columns),
                                      definition.partition_columns,
                                      {.columns = definition.bucketing.columns,
                                       .count = definition.bucketing.bucket_count}},
                           .properties = definition.RegistryProperties()}};
  if (table.schema.bucketing.bucketed()) table.properties.emplace(kBucketingVersionProperty, "2");
  return table;
}

absl::Status CreateTemporary(Context& context, client::TableInfo table) {
  if (context.FindTemporary(table.name) != nullptr)
    return MakeError(ErrorReason::kAlreadyExists,
                     "the temporary table " + table.name.ToString() + " exists; drop it first");
  if (table.kind == TableKind::kExternal) {
    SKEP_ASSIGN_OR_RETURN(table.location, fs::NormalizeLocation(table.location));
  } else if (!table.location.empty()) {
    return MakeError(ErrorReason::kNotSupported,
                     "a temporary table with a LOCATION must be EXTERNAL");
  }
  SKEP_RETURN_IF_ERROR(table::BucketHash::Make(table.schema, table.properties).status());
  return context.transactions.temporary().Create(std::move(table));
}

// A constraint that is not enforced is a note, which must not keep the table from being created.
absl::Status CreateOnServer(Context& context, client::TableSpec spec) {
  absl::Status status = context.session().CreateTable(spec).status();
  const ErrorReason reason = ReasonOf(status);
  const bool may_be_a_constraint = reason == ErrorReason::kInvalidRequest ||
                                   reason == ErrorReason::kNoSuchTable ||
                                   reason == ErrorReason::kAlreadyExists;
  if (!may_be_a_constraint || std::erase_if(spec.constraints, std::not_fn(client::IsEnforced)) == 0)
    return status;
  SKEP_RETURN_IF_ERROR(context.session().CreateTable(spec).status());
  context.environment.warn("the constraints that are not enforced were not stored: " +
                           MessageOf(status));
  return absl::OkStatus();
}

// With `at_commit`, a transactional table is created in a new transaction of the statement.
absl::Status Create(Context& context, const NewTable& wanted, bool at_commit = false) {
  const TableName full = context.Qualify(wanted.name);
  const auto placed = [&](const absl::Status& status) {
    return context.At(wanted.name.offset, status);
  };
  SKEP_RETURN_IF_ERROR(context.CheckDatabase(full.database, wanted.name.offset));
  ddl::CreateTable definition = WithDefaults(context, wanted.definition, wanted.temporary);
  definition.database = full.database;
  definition.table = full.table;
  absl::StatusOr<client::TableInfo> table = InfoOf(definition);
  SKEP_RETURN_IF_ERROR(placed(table.status()));
  SKEP_ASSIGN_OR_RETURN(table->constraints, NewConstraints(context, *table));
  context.message = "created " + full.ToString();
  if (wanted.temporary) return placed(CreateTemporary(context, *std::move(table)));

  absl::StatusOr<client::TableSpec> spec = client::TableSpecOf(definition);
  SKEP_RETURN_IF_ERROR(placed(spec.status()));
  spec->view = wanted.view;
  spec->inherited = wanted.inherited;
  spec->constraints = table->constraints;
  if (!at_commit || definition.external) return placed(CreateOnServer(context, *std::move(spec)));
  SKEP_ASSIGN_OR_RETURN(client::Transaction * transaction, context.transactions.ForWriting());
  return placed(client::CreateTableAtCommit(context.session(), *spec, transaction->id()));
}

// Takes the columns and the storage, but not the location, of another table.
absl::Status CopyDefinition(Context& context, const Name& original, ddl::CreateTable* definition) {
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, context.FinishWithTable(original));
  if (std::ranges::any_of(table.constraints, client::IsEnforced))
    context.environment.warn("LIKE copies no constraint, as in Hive; see SHOW CREATE TABLE");
  definition->columns = table.schema.columns;
  definition->partition_columns = table.schema.partition_columns;
  definition->bucketing = {.columns = table.schema.bucketing.columns,
                           .bucket_count = table.schema.bucketing.count};
  // An Iceberg table's properties point to its own files.
  const bool only_columns = table.kind == TableKind::kView || client::IsIcebergTable(table);
  if (!definition->format_words.empty() || only_columns) return absl::OkStatus();
  definition->format = table.format;
  definition->format_words = FileFormatName(table.format);
  for (const auto& [key, value] : table.properties) {
    const std::string lower = AsciiLower(key);
    const bool about_kind = lower == "external" || lower == "transactional" ||
                            lower == kPurgeProperty || lower == "translated_to_external" ||
                            (definition->external && lower == "transactional_properties");
    if (about_kind || IsInternalProperty(key) || key == "comment") continue;
    if (!IsDeletingProperty(key, value)) {
      definition->properties.emplace(key, value);
    } else if (!definition->properties.contains(key)) {
      context.environment.warn("LIKE does not copy " + Printable(key) +
                               ", which is for deleting data; set it if the new table needs it");
    }
  }
  return absl::OkStatus();
}

absl::Status CheckEmpty(Context& context, const Name& name, const std::string& location) {
  SKEP_ASSIGN_OR_RETURN(const auto entries, VisibleEntries(context.environment.fs, location));
  if (entries.empty()) return absl::OkStatus();
  return context.parser.ErrorAt(
      name.offset,
      Printable(location) + " is not empty; move its files away, or choose another LOCATION",
      ErrorReason::kLocationNotAllowed);
}

// Whether a new external table could have the name, and would have no rows.
absl::Status CheckUnused(Context& context, const Name& name, const std::string& location) {
  const TableName full = context.Qualify(name);
  SKEP_ASSIGN_OR_RETURN(const auto existing, LookUpTable(context, full));
  if (existing)
    return context.At(name.offset,
                      MakeError(ErrorReason::kAlreadyExists,
                                full.ToString() + " was created meanwhile; choose another name",
                                {{"name", full.ToString()}}));
  return CheckEmpty(context, name, location);
}

struct EmptyLocation {
  std::string path;
  bool has_table = false;  // the user may not drop it, so it has its name before it has rows
};

// Only by creating a table does the server check its definition and choose its location.
absl::StatusOr<EmptyLocation> FindEmptyLocation(Context& context, const NewTable& wanted) {
  const TableName full = context.Qualify(wanted.name);
  SKEP_RETURN_IF_ERROR(Create(context, wanted));
  const auto created = context.session().GetTable(full);
  const absl::Status dropped = context.session().DropTable(full);
  const bool kept = ReasonOf(dropped) == ErrorReason::kPermissionDenied;
  if (!kept) SKEP_RETURN_IF_ERROR(dropped);
  SKEP_RETURN_IF_ERROR(created.status());
  absl::Status usable = kept ? CheckEmpty(context, wanted.name, created->location)
                             : CheckUnused(context, wanted.name, created->location);
  if (usable.ok()) return EmptyLocation{created->location, kept};
  if (!kept) return usable;
  return Annotate(usable, "an operator has to drop " + full.ToString() + ", but keep its files");
}

// Adds the partitions of a table whose files are in place, and lets it be read.
absl::Status FinishCreation(Context& context, const TableName& name) {
  SKEP_ASSIGN_OR_RETURN(client::TableInfo table, context.DefaultOptions().find_table(name));
  table.properties.erase(kUnfinishedProperty);
  if (table.partitioned() && HasCatalogPartitions(table.properties)) {
    SKEP_ASSIGN_OR_RETURN(const PartitionDifference found, ComparePartitions(context, table));
    SKEP_RETURN_IF_ERROR(SetExternalPartitions(context, table, found.unlisted));
  }
  return context.session().SetTableProperties(name, {}, {kUnfinishedProperty}).status();
}

// No transaction covers an external table. Its files are written aside, through a temporary table
// at the same location. Only the statement that then gets the name moves its files in.
absl::Status FillAndCreate(Context& context, NewTable wanted, const Fill& fill) {
  const TableName full = context.Qualify(wanted.name);
  NewTable stand_in = wanted;
  wanted.definition.properties[kUnfinishedProperty] = kUnfinishedCreation;
  SKEP_ASSIGN_OR_RETURN(const EmptyLocation place, FindEmptyLocation(context, wanted));
  wanted.definition.location = place.path;
  stand_in.temporary = true;
  stand_in.name.table = "skep_new_table";
  stand_in.definition.location = wanted.definition.location;
  stand_in.definition.properties.erase(std::string(kPartitionsProperty));
  bool created = place.has_table;
  const auto take_name = [&]() -> absl::Status {
    context.message = "created " + full.ToString();
    if (place.has_table) return CheckEmpty(context, wanted.name, place.path);
    absl::Status status = CheckUnused(context, wanted.name, wanted.definition.location);
    if (status.ok()) status = Create(context, wanted);
    created = status.ok();
    return status;
  };
  absl::Status status = CreateAndFill(
      context, stand_in, [&](const client::TableInfo& table) { return fill(table, take_name); });
  if (status.ok()) status = context.transactions.temporary().Drop(context.Qualify(stand_in.name));
  if (status.ok()) status = FinishCreation(context, full);
  if (status.ok() || !created) return status;
  return Annotate(status, full.ToString() + " is incomplete; drop it and remove its directory");
}

absl::Status CreateAsSelect(Context& context, NewTable wanted, const Query& query) {
  Translator probe = context.NewTranslator();
  SKEP_ASSIGN_OR_RETURN(const Plan shape, probe.MakePlan(probe.TranslateQuery(query)));
  SKEP_RETURN_IF_ERROR(SetColumns(context, query.offset, shape.columns, &wanted.definition));
  int64_t rows = 0;
  const auto fill = [&](const client::TableInfo& table,
                        const std::function<absl::Status()>& before_move) -> absl::Status {
    // The query does not see the new table, which may have the name of one that it reads.
    TranslateOptions options = context.DefaultOptions();
    options.find_temporary = [&](const TableName& name) {
      return table.temporary && name == table.name ? nullptr : context.FindTemporary(name);
    };
    Translator translator(context.engine, context.parser.text(), std::move(options));
    SKEP_ASSIGN_OR_RETURN(const Plan plan,
                          Prepare(context, translator, translator.TranslateQuery(query)));
    NoteSources(context, plan, table);
    SKEP_ASSIGN_OR_RETURN(const auto output,
                          TableOutput::Open(context, table, client::WriteKind::kInsert));
    SKEP_ASSIGN_OR_RETURN(rows, WriteRows(context, plan, *output, before_move));
    return absl::OkStatus();
  };
  SKEP_RETURN_IF_ERROR(CreateWithRows(context, wanted, fill));
  context.message += " with " + Counted(rows, "row");
  return absl::OkStatus();
}

NewTable TakeTableWords(Parser& parser) {
  NewTable wanted{.temporary = parser.Try("TEMPORARY")};
  if (parser.At("FUNCTION") || parser.At("MACRO")) {
    parser.Fail(parser.offset(),
                "no Java code is run; see SHOW FUNCTIONS, or use CREATE TEMPORARY MACRO",
                ErrorReason::kNotSupported);
  }
  wanted.definition.external =
      parser.TryOneOf({"EXTERNAL", "TRANSACTIONAL", "MANAGED"}) == "EXTERNAL";
  parser.Expect("TABLE");
  return wanted;
}

}  // namespace

absl::StatusOr<std::optional<client::TableDescription>> LookUpTable(const Context& context,
                                                                    const TableName& name) {
  absl::StatusOr<client::TableDescription> table = context.session().GetTable(name);
  if (ReasonOf(table.status()) == ErrorReason::kNoSuchTable) return std::nullopt;
  SKEP_RETURN_IF_ERROR(table.status());
  return *std::move(table);
}

absl::Status CreateUnlessAnotherDoes(Context& context,
                                     const TableName& name,
                                     const std::function<absl::Status()>& create) {
  Clock& clock = context.environment.clock;
  const MonoTime until = clock.MonoNow() + context.environment.lock.wait;
  while (true) {
    absl::Status status = create();
    // The other's files may have reached the directory of an external table.
    const bool is_taken = ReasonOf(status) == ErrorReason::kAlreadyExists &&
                          MetadataOf(status)["name"] == name.ToString();
    if (!is_taken && ReasonOf(status) != ErrorReason::kLocationNotAllowed) return status;
    context.transactions.Fail();
    SKEP_ASSIGN_OR_RETURN(const auto existing, LookUpTable(context, name));
    if (existing) break;
    if (!is_taken || context.interrupted || clock.MonoNow() >= until) return status;
    clock.SleepFor(std::chrono::milliseconds(100));
  }
  context.message = name.ToString() + " exists already";
  return absl::OkStatus();
}

absl::Status SetColumns(const Context& context,
                        size_t offset,
                        std::vector<Column> columns,
                        ddl::CreateTable* definition) {
  for (const Column& column : columns) {
    if (ContainsInterval(column.type))
      return context.parser.ErrorAt(
          offset,
          "`" + column.name +
              "` is an interval, which no table or view holds; CAST it to a string");
    if (std::ranges::count(columns, column.name, &Column::name) == 1) continue;
    return context.parser.ErrorAt(
        offset, "the query has two columns named `" + column.name + "`; give one an alias");
  }
  if (!definition->partition_columns.empty()) {
    return context.parser.ErrorAt(offset, "with a query, PARTITIONED BY takes names without types");
  }
  for (const std::string& name : definition->partition_names) {
    const auto column = std::ranges::find(columns, name, &Column::name);
    if (column == columns.end())
      return context.parser.ErrorAt(offset, "the query lacks the partition column `" + name + "`");
    definition->partition_columns.push_back(*column);
    columns.erase(column);
  }
  definition->columns = std::move(columns);
  return absl::OkStatus();
}

absl::Status CreateAndFill(Context& context,
                           const NewTable& wanted,
                           const std::function<absl::Status(const client::TableInfo&)>& fill) {
  SKEP_RETURN_IF_ERROR(Create(context, wanted, /*at_commit=*/true));
  const TableName full = context.Qualify(wanted.name);
  const absl::StatusOr<client::TableInfo> table = wanted.temporary
                                                      ? context.FinishWithTable(wanted.name)
                                                      : context.DefaultOptions().find_table(full);
  absl::Status status = table.ok() ? fill(*table) : table.status();
  if (status.ok()) return context.transactions.EndStatement();
  context.transactions.Fail();
  if (wanted.temporary) context.transactions.temporary().Drop(full).IgnoreError();
  return status;
}

absl::Status CreateWithRows(Context& context, const NewTable& wanted, const Fill& fill) {
  if (!wanted.temporary && WithDefaults(context, wanted.definition, false).external)
    return FillAndCreate(context, wanted, fill);
  return CreateAndFill(
      context, wanted, [&](const client::TableInfo& table) { return fill(table, {}); });
}

absl::Status CreateTable(Context& context) {
  Parser& parser = context.parser;
  NewTable wanted = TakeTableWords(parser);
  ddl::CreateTable& definition = wanted.definition;
  const bool if_not_exists = parser.Try("IF NOT EXISTS");
  wanted.name = parser.TakeName();
  const TableName full = context.Qualify(wanted.name);
  std::optional<Name> original;
  if (parser.Try("LIKE")) {
    original = parser.TakeName();
  } else if (parser.At("(")) {
    definition.columns = parser.TakeColumnList();
  }
  definition = parser.TakeTableClauses(std::move(definition));
  if (!original) ApplyDefaultFormat(context.settings, &definition);
  std::optional<Query> query;
  if (definition.columns.empty() && !original &&
      (definition.format != FileFormat::kAvro || parser.At("AS"))) {
    if (!parser.Try("AS")) parser.Expected("a list of columns, LIKE, or AS and a query");
    query = parser.TakeQuery();
  }
  SKEP_RETURN_IF_ERROR(parser.Finish());
  SKEP_ASSIGN_OR_RETURN(const auto existing, LookUpTable(context, full));
  if (if_not_exists &&
      (wanted.temporary ? context.FindTemporary(full) != nullptr : existing.has_value())) {
    context.message = full.ToString() + " exists already";
    return absl::OkStatus();
  }
  if (original) SKEP_RETURN_IF_ERROR(CopyDefinition(context, *original, &definition));
  const auto create = [&] {
    return query ? CreateAsSelect(context, wanted, *query) : Create(context, wanted);
  };
  return if_not_exists && !wanted.temporary ? CreateUnlessAnotherDoes(context, full, create)
                                            : create();
}

}  // namespace skep::sql
