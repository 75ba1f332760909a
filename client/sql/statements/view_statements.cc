// CREATE, ALTER, DROP and SHOW of materialized views.

#include <utility>

#include "client/sql/statements/create.h"
#include "client/sql/statements/execution.h"
#include "client/sql/statements/statements.h"
#include "client/sql/statements/views.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::sql {
namespace {

absl::StatusOr<client::TableInfo> FinishWithView(Context& context, const Name& name) {
  SKEP_ASSIGN_OR_RETURN(client::TableInfo table, context.FinishWithTable(name));
  if (IsView(table.properties)) return table;
  return context.parser.ErrorAt(name.offset,
                                table.name.ToString() + " is a table, not a materialized view");
}

absl::Status Build(Context& context, const client::TableInfo& table) {
  SKEP_ASSIGN_OR_RETURN(const auto view, View::Load(context, table));
  SKEP_ASSIGN_OR_RETURN(context.message, view->Rebuild());
  return absl::OkStatus();
}

// Returns the columns of a query whose result changes only with write ids.
absl::StatusOr<std::vector<Column>> CheckViewQuery(Context& context, const Query& query) {
  Translator translator = context.NewTranslator();
  SKEP_ASSIGN_OR_RETURN(Plan plan, translator.MakePlan(translator.TranslateQuery(query)));
  const auto external = [](const TableScan& scan) {
    return scan.table.kind == TableKind::kExternal;
  };
  if (plan.scans.empty() || std::ranges::any_of(plan.scans, external)) {
    return context.parser.ErrorAt(
        query.offset,
        "a materialized view must read transactional tables, and no others",
        ErrorReason::kTableNotTransactional);
  }
  if (!translator.deterministic()) {
    return context.parser.ErrorAt(
        query.offset, "a materialized view cannot depend on the current time, database or chance");
  }
  return std::move(plan.columns);
}

ddl::CreateTable TakeViewClauses(Context& context) {
  Parser& parser = context.parser;
  ddl::CreateTable definition{.properties = {{kViewDatabaseProperty, context.settings.database}}};
  if (parser.Try("DISABLE REWRITE")) definition.properties[kViewRewriteProperty] = "false";
  if (parser.Try("COMMENT")) definition.comment = parser.TakeString("the comment");
  if (parser.Try("PARTITIONED ON")) definition.partition_names = parser.TakeIdentifiers();
  return parser.Check(ddl::TakeTableClauses(parser.tokens(), std::move(definition)));
}

}  // namespace

absl::Status CreateView(Context& context) {
  Parser& parser = context.parser;
  const bool if_not_exists = parser.Try("IF NOT EXISTS");
  const Name name = parser.TakeName();
  const TableName full = context.Qualify(name);
  ddl::CreateTable definition = TakeViewClauses(context);
  parser.Expect("AS");
  if (parser.has_parameters())
    parser.Fail(parser.offset(), "the query of a view is stored, so it cannot have parameters");
  definition.properties[kViewQueryProperty] = TrimBlanks(parser.text().substr(parser.offset()));
  const Query query = parser.TakeQuery();
  SKEP_RETURN_IF_ERROR(parser.Finish());
  SKEP_ASSIGN_OR_RETURN(const bool exists, TableExists(context, full));
  if (exists && if_not_exists) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(std::vector<Column> columns, CheckViewQuery(context, query));
  SKEP_RETURN_IF_ERROR(SetColumns(context, query.offset, std::move(columns), &definition));
  return CreateAndFill(context, name, std::move(definition), [&](const client::TableInfo& table) {
    return Build(context, table);
  });
}

absl::Status AlterView(Context& context) {
  Parser& parser = context.parser;
  const Name name = parser.TakeName();
  const std::string_view action = parser.TryOneOf({"REBUILD", "ENABLE REWRITE", "DISABLE REWRITE"});
  if (action.empty()) parser.Expected("REBUILD, ENABLE REWRITE or DISABLE REWRITE");
  SKEP_ASSIGN_OR_RETURN(client::TableInfo table, FinishWithView(context, name));
  if (action != "REBUILD") {
    const std::string enabled = action == "ENABLE REWRITE" ? "true" : "false";
    return context.session()
        .SetTableProperties(table.name, {{kViewRewriteProperty, enabled}})
        .status();
  }
  SKEP_RETURN_IF_ERROR(
      context.transactions.ForWriting({WriteLock(table.name, /*changes_rows=*/true)}).status());
  SKEP_ASSIGN_OR_RETURN(table, FinishWithView(context, name));
  return Build(context, table);
}

absl::Status DropView(Context& context) {
  const bool if_exists = context.parser.Try("IF EXISTS");
  const absl::StatusOr<client::TableInfo> view = FinishWithView(context, context.parser.TakeName());
  if (if_exists && ReasonOf(view.status()) == ErrorReason::kNoSuchTable) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(view.status());
  SKEP_RETURN_IF_ERROR(context.WithLock([&](const client::LockOptions& lock) {
    return context.session().DropTable(view->name, {.purge = true, .lock = lock});
  }));
  // A marker that stays behind costs a query one lookup.
  const std::string marker = std::string(kViewReaderPrefix) + view->name.ToString();
  for (const auto& [key, unused] : view->properties) {
    if (!key.starts_with(kViewVersionPrefix)) continue;
    const absl::StatusOr<TableName> source = ParseTableName(key.substr(kViewVersionPrefix.size()));
    if (source.ok()) context.session().SetTableProperties(*source, {}, {marker}).IgnoreError();
  }
  context.message = "dropped " + view->name.ToString();
  return absl::OkStatus();
}

// There are no such views, so scripts that clean up can go on.
absl::Status DropPlainView(Context& context) {
  context.parser.TakeName();
  return context.parser.Finish();
}

absl::Status ShowViews(Context& context) {
  SKEP_ASSIGN_OR_RETURN(const auto tables, TakeTableFilter(context));
  TextTable rows;
  for (const client::TableDescription& listed : tables) {
    if (!IsView(listed.properties)) continue;
    SKEP_ASSIGN_OR_RETURN(const client::TableInfo table,
                          context.DefaultOptions().find_table(listed.name));
    const auto view = View::Load(context, table);
    const std::string problem = MessageOf(view.status());
    if (!view.ok()) context.environment.warn(problem.substr(0, problem.find('\n')));
    constexpr const char* kRebuilds[] = {"not needed", "incremental", "full"};
    rows.push_back({table.name.table,
                    view.ok() && (*view)->state() == View::State::kFresh ? "fresh" : "stale",
                    view.ok() ? kRebuilds[static_cast<int>((*view)->state())] : "impossible",
                    AllowsRewrite(table) ? "enabled" : "disabled"});
  }
  return context.Emit({"mv_name", "state", "rebuild", "rewrite"}, rows);
}

}  // namespace skep::sql
