#include "client/sql/statements/views/views.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "client/session/table_alteration.h"
#include "client/sql/statements/execution.h"
#include "client/sql/statements/scan_planning.h"
#include "client/sql/statements/table_version.h"
#include "client/sql/translate/functions.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"
#include "storage/fs/permissions.h"

namespace skep::sql {
namespace {

// The number of tables, or nullopt if the source has anything but tables and inner joins.
std::optional<size_t> CountInnerJoined(const Source& source) {
  if (source.kind == Source::Kind::kTable) return 1;
  if (source.kind != Source::Kind::kJoin || source.join != JoinKind::kInner) return std::nullopt;
  const std::optional<size_t> left = CountInnerJoined(source.inputs[0]);
  const std::optional<size_t> right = CountInnerJoined(source.inputs[1]);
  return left && right ? std::optional(*left + *right) : std::nullopt;
}

// Whether an insert into a source can only add rows to the result before it is grouped.
bool GrowsWithItsSources(const Query& query, const Relation& relation, size_t scans) {
  return query.kind == Query::Kind::kSelect && query.with.empty() && query.from &&
         CountInnerJoined(*query.from) == scans && !query.distinct && !query.having &&
         !query.limit && query.grouping_sets.empty() && !relation.windowed &&
         !(query.items[0].value.kind == Expression::Kind::kCall &&
           IsGenerator(query.items[0].value.text));
}

// The SELECT list that merges two results of a grouped query, or nullopt if none can.
std::optional<std::string> MergedColumns(const Query& query, const Relation& relation) {
  if (query.items.size() != relation.columns.size()) return std::nullopt;
  std::set<std::string> hidden_keys = relation.group_keys;
  std::vector<std::string> columns;
  for (size_t i = 0; i < query.items.size(); ++i) {
    const Expression& item = query.items[i].value;
    const Value& value = relation.columns[i].value;
    const bool adds = (item.IsCall("sum") || item.IsCall("count")) && !item.distinct;
    if (relation.group_keys.contains(value.sql)) {
      hidden_keys.erase(value.sql);
      columns.push_back(fmt::format("c{}", i));
    } else if (adds || item.IsCall("min") || item.IsCall("max")) {
      columns.push_back(
          fmt::format("CAST({}(c{}) AS {})", adds ? "sum" : item.text, i, TypeSql(value.type)));
    } else {
      return std::nullopt;
    }
  }
  return hidden_keys.empty() ? std::optional(JoinText(columns, ", ")) : std::nullopt;
}

// A view of release 0.2.0 has `_c0` for CAST(c AS t), and a string for the concat of varchars.
Relation AsStored(Relation relation, const TableSchema& stored) {
  for (size_t i = 0; i < relation.columns.size(); ++i) {
    auto& [name, value] = relation.columns[i];
    if (FindColumn(stored, name) == nullptr) name = fmt::format("_c{}", i);
    const Column* column = FindColumn(stored, name);
    if (column != nullptr && column->type.kind == TypeKind::kString &&
        format::IsCharacterType(value.type))
      value.type = column->type;
  }
  return relation;
}

// An empty string goes to the partition of NULL, and is read back as NULL.
absl::StatusOr<bool> MayHideEmptyStrings(const Context& context, const client::TableInfo& view) {
  for (const Column& key : view.schema.partition_columns) {
    if (!format::IsCharacterType(key.type)) continue;
    const PartitionTerm is_default{{Expression::Kind::kName, 0, key.name},
                                   "=",
                                   {Expression::Kind::kLiteral,
                                    0,
                                    std::string(kDefaultPartitionValue),
                                    {},
                                    {TypeKind::kString}}};
    SKEP_ASSIGN_OR_RETURN(const auto partitions, context.MatchPartitions(view, {is_default}));
    if (!partitions.empty()) return true;
  }
  return false;
}

absl::Status LimitAccessToView(Context& context, const std::string& location, const Plan& plan) {
  fs::FileSystem& fs = context.environment.fs;
  std::vector<std::string> read;
  AddDirectoriesRead(context, plan, read);
  absl::Status limited = fs::LimitAccess(fs, location, read);
  // A new view's directory is the daemon's, and only its owner can change it.
  if (limited.ok() || !fs.RemoveEmptyDirectory(location).ok()) return limited;
  return fs::LimitAccess(fs, location, read);
}

}  // namespace

View::View(Context& context, const client::TableInfo& table)
    : context_(context),
      table_(table),
      definition_(table.view.value_or(ViewDefinition())),
      translator_(context.engine, definition_.query, Options()) {}

TranslateOptions View::Options() const {
  TranslateOptions options = context_.DefaultOptions();
  options.database = definition_.database;
  options.expands_views = false;
  options.find_temporary = nullptr;
  options.zone = {};
  options.nulls_last = true;
  options.column_patterns = false;
  options.macros = nullptr;
  return options;
}

absl::StatusOr<std::unique_ptr<View>> View::Load(Context& context, const client::TableInfo& table) {
  std::unique_ptr<View> view(new View(context, table));
  Parser parser(view->definition_.query);
  view->query_ = parser.TakeQuery();
  absl::Status status = parser.Finish();
  if (status.ok())
    view->relation_ = AsStored(view->translator_.TranslateQuery(view->query_), table.schema);
  status.Update(view->translator_.status());
  SKEP_RETURN_IF_ERROR(
      Annotate(ddl::WithoutPosition(status), "the query of " + table.name.ToString()));
  std::vector<Column> stored = AllColumns(table.schema);
  for (Column& column : stored) column.comment.clear();
  if (!std::ranges::is_permutation(view->relation_.ResultColumns(), stored)) {
    return MakeError(ErrorReason::kInvalidRequest,
                     "the query of " + table.name.ToString() +
                         " now has other columns; drop the view and create it again");
  }
  SKEP_RETURN_IF_ERROR(view->Examine());
  return view;
}

std::map<TableName, const client::TableInfo*> View::Tables() const {
  std::map<TableName, const client::TableInfo*> tables = {{table_.name, &table_}};
  for (const TableScan& scan : translator_.scans()) tables.emplace(scan.table.name, &scan.table);
  return tables;
}

absl::Status View::Examine() {
  for (const auto& [name, table] : Tables()) {
    const TableVersion* built_from = definition_.VersionOf(name);
    if (built_from == nullptr) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(const TableChange change, ChangeSince(context_, *table, *built_from));
    if (change.kind == TableChange::Kind::kNone) continue;
    if (change.kind == TableChange::Kind::kOther || table == &table_) return absl::OkStatus();
    new_write_ids_[name] = change.new_write_ids;
  }
  SKEP_ASSIGN_OR_RETURN(may_hide_empty_strings_, MayHideEmptyStrings(context_, table_));
  if (new_write_ids_.empty()) {
    state_ = State::kFresh;
  } else if (GrowsWithItsSources(query_, relation_, translator_.scans().size()) &&
             (!relation_.grouped ||
              (!may_hide_empty_strings_ && MergedColumns(query_, relation_)))) {
    state_ = State::kIncremental;
  }
  return absl::OkStatus();
}

std::string View::StoredRowsSql(Translator& translator) const {
  const Relation stored = translator.TranslateTable(table_.name);
  std::vector<std::string> columns;
  for (const NamedValue& column : relation_.columns) {
    const auto position =
        std::ranges::find(stored.columns, column.name, &NamedValue::name) - stored.columns.begin();
    columns.push_back(fmt::format("stored.c{} AS c{}", position, columns.size()));
  }
  return fmt::format("SELECT {} FROM ({}) stored", JoinText(columns, ", "), stored.sql);
}

Relation View::InStoredOrder(Relation rows) const {
  std::vector<std::string> positions;
  for (const char* key : {kDistributeColumnsProperty, kSortColumnsProperty}) {
    const auto names = nlohmann::json::parse(
        PropertyIgnoreCase(table_.properties, key), nullptr, /*allow_exceptions=*/false);
    for (const nlohmann::json& name : names.is_array() ? names : nlohmann::json::array()) {
      const auto column = std::ranges::find_if(
          rows.columns, [&](const NamedValue& one) { return name == one.name; });
      if (column != rows.columns.end())
        positions.push_back(std::to_string(column - rows.columns.begin() + 1));
    }
  }
  if (positions.empty()) return rows;
  rows.sql = "SELECT * FROM (" + rows.WholeSql() + ")";
  rows.order_and_limit = " ORDER BY " + JoinText(positions, ", ");
  return rows;
}

absl::StatusOr<Plan> View::PlanRebuild() {
  const bool incremental = state_ == State::kIncremental;
  TranslateOptions options = Options();
  if (incremental) options.new_write_ids = new_write_ids_;
  Translator translator(context_.engine, definition_.query, std::move(options));
  Relation rows = AsStored(translator.TranslateQuery(query_), table_.schema);
  if (incremental && rows.grouped) {
    rows.sql = fmt::format("SELECT {} FROM (({}) UNION ALL ({})) GROUP BY ALL",
                           *MergedColumns(query_, relation_),
                           StoredRowsSql(translator),
                           rows.sql);
    rows.order_and_limit.clear();
  }
  return Prepare(context_, translator, InStoredOrder(std::move(rows)));
}

absl::StatusOr<std::string> View::Rebuild() {
  if (state_ == State::kFresh) return table_.name.ToString() + " is up to date";
  const bool incremental = state_ == State::kIncremental;
  const bool appends = incremental && !relation_.grouped;
  SKEP_ASSIGN_OR_RETURN(const Plan plan, PlanRebuild());
  SKEP_RETURN_IF_ERROR(LimitAccessToView(context_, table_.location, plan));
  SKEP_ASSIGN_OR_RETURN(
      const auto replaced,
      appends ? std::vector<std::string>() : context_.MatchPartitions(table_, {}));
  SKEP_ASSIGN_OR_RETURN(
      const auto output,
      TableOutput::Open(
          context_, table_, appends ? client::WriteKind::kInsert : client::WriteKind::kOverwrite));
  for (const std::string& partition : replaced)
    SKEP_RETURN_IF_ERROR(output->statement().Truncate(partition));
  SKEP_ASSIGN_OR_RETURN(const int64_t count, WriteRows(context_, plan, *output));
  SKEP_RETURN_IF_ERROR(RecordVersions());
  return fmt::format("built {}{}: {} {}",
                     table_.name.ToString(),
                     incremental ? " incrementally" : "",
                     Counted(count, "row"),
                     appends ? "added" : "written");
}

absl::Status View::RecordVersions() {
  SKEP_ASSIGN_OR_RETURN(client::Transaction * transaction, context_.transactions.ForReading());
  client::TableAlteration rebuild{.table = table_.name};
  for (const auto& [name, table] : Tables()) {
    SKEP_ASSIGN_OR_RETURN(rebuild.built_from.emplace_back(), CurrentVersion(context_, *table));
  }
  transaction->AlterAtCommit(rebuild);
  return absl::OkStatus();
}

std::string View::Obstacle() const {
  if (state_ != State::kFresh) return "it is stale; run ALTER MATERIALIZED VIEW … REBUILD";
  return may_hide_empty_strings_ ? "its default partition may hold empty strings as NULL" : "";
}

absl::StatusOr<StoredBlock> View::AsBlock() const {
  StoredBlock stored{.table = table_.name, .columns = relation_.ResultColumns()};
  const auto names = [&] {
    std::vector<std::string> all;
    std::ranges::transform(stored.columns, std::back_inserter(all), &Column::name);
    return all;
  };
  const auto find_table = [&](const Name& name) -> absl::StatusOr<client::TableInfo> {
    if (!query_.with.empty()) return absl::NotFoundError("");
    return Options().find_table(
        {name.database.empty() ? definition_.database : name.database, name.table});
  };
  SKEP_ASSIGN_OR_RETURN(stored.block, SelectBlock::Of(query_, names, find_table));
  return stored;
}

bool View::Answers(const Translator& translator, const Relation& relation) const {
  const auto type_of = [](const NamedValue& column) { return column.value.type; };
  const auto id_of = [](const TableScan& scan) { return scan.table.id; };
  return Obstacle().empty() && !query_.limit && relation.ordered_by_columns &&
         relation.sql == relation_.sql &&
         std::ranges::equal(relation.columns, relation_.columns, {}, type_of, type_of) &&
         std::ranges::equal(translator.scans(), translator_.scans(), {}, id_of, id_of);
}

absl::StatusOr<Plan> View::PlanInPlaceOf(const Relation& relation) {
  Translator translator = context_.NewTranslator();
  Relation rewritten = relation;
  rewritten.sql = StoredRowsSql(translator);
  return Prepare(context_, translator, rewritten);
}

bool DependsOnTimeZone(const Context& context, const Query& query) {
  if (context.settings.zone.is_utc()) return false;
  TranslateOptions in_utc = context.DefaultOptions();
  in_utc.zone = {};
  return context.NewTranslator().TranslateQuery(query).WholeSql() !=
         Translator(context.engine, context.parser.text(), std::move(in_utc))
             .TranslateQuery(query)
             .WholeSql();
}

}  // namespace skep::sql
