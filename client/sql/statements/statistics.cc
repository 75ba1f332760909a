#include "client/sql/statements/statistics.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "client/sql/statements/execution.h"
#include "client/sql/statements/statements.h"
#include "client/sql/statements/table_version.h"
#include "client/sql/translate/conversions.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"

namespace skep::sql {
namespace {

// The row count, and then four aggregates for each of `columns`.
Relation StatisticsQuery(const Relation& table, const std::vector<size_t>& columns) {
  const HiveType count{TypeKind::kBigint};
  Relation query{.columns = {{"rows", {"count(*)", count}}}};
  for (const size_t i : columns) {
    const HiveType& type = table.columns[i].value.type;
    query.columns.push_back({"nulls", {fmt::format("count(*) - count(c{})", i), count}});
    query.columns.push_back(
        {"distinct", {fmt::format("least(approx_count_distinct(c{0}), count(c{0}))", i), count}});
    for (const char* name : {"min", "max"}) {
      const bool ordered = IsNumeric(type) || IsTemporal(type);
      query.columns.push_back(
          {name, ordered ? Value{fmt::format("{}(c{})", name, i), type} : UntypedNull()});
    }
  }
  for (const NamedValue& column : query.columns)
    query.sql += (query.sql.empty() ? "SELECT " : ", ") + column.value.sql;
  query.sql += " FROM (" + table.sql + ")";
  return query;
}

// Null `names` means no columns, and an empty list all of them.
absl::StatusOr<Statistics> Compute(Context& context,
                                   const client::TableInfo& table,
                                   const std::vector<std::string>* names) {
  Translator translator = context.NewTranslator();
  const Relation rows = translator.TranslateTable(table.name);
  std::vector<size_t> columns;
  for (size_t i = 0; names != nullptr && i < rows.columns.size(); ++i) {
    if (names->empty() || std::ranges::count(*names, rows.columns[i].name) > 0)
      columns.push_back(i);
  }
  SKEP_ASSIGN_OR_RETURN(const Plan plan,
                        Prepare(context, translator, StatisticsQuery(rows, columns)));
  SKEP_ASSIGN_OR_RETURN(const auto values, context.engine.FirstRow(plan));
  const auto number = [&](size_t i) { return static_cast<int64_t>(values[i]->integer); };
  const auto text = [&](size_t i) {
    return values[i] ? ScalarText(*values[i], plan.columns[i].type) : "";
  };
  Statistics statistics{{.rows = number(0)}};
  for (size_t at = 1; const size_t column : columns) {
    statistics.columns[rows.columns[column].name] = {
        number(at), number(at + 1), text(at + 2), text(at + 3)};
    at += 4;
  }
  SKEP_ASSIGN_OR_RETURN(statistics.version, CurrentVersion(context, table));
  return statistics;
}

absl::Status ComputeAndStore(Context& context,
                             const client::TableInfo& table,
                             const std::vector<std::string>* names) {
  SKEP_ASSIGN_OR_RETURN(Statistics statistics, Compute(context, table, names));
  SKEP_ASSIGN_OR_RETURN(std::optional<Statistics> earlier, LoadStatistics(context, table));
  if (earlier && earlier->valid) statistics.columns.merge(earlier->columns);
  SKEP_RETURN_IF_ERROR(context.transactions.EndStatement());
  context.message = "analyzed " + Counted(statistics.rows, "row");
  return context.session().UpdateTable(table.name, {.statistics = statistics}).status();
}

}  // namespace

int64_t Statistics::EstimateRows(const std::vector<client::Condition>& where) const {
  auto estimate = static_cast<double>(rows);
  for (const client::Condition& condition : where) {
    const auto column = columns.find(condition.column);
    if (column == columns.end() || rows == 0) continue;
    const auto& [nulls, distinct, min, max] = column->second;
    if (condition.comparison == client::Comparison::kIsNull) {
      estimate *= static_cast<double>(nulls) / static_cast<double>(rows);
    } else if (condition.comparison == client::Comparison::kEqual ||
               condition.comparison == client::Comparison::kIn) {
      estimate *= std::min(1.0,
                           static_cast<double>(condition.values.size()) /
                               static_cast<double>(std::max<int64_t>(distinct, 1)));
    }
  }
  return std::llround(estimate);
}

absl::StatusOr<std::optional<Statistics>> LoadStatistics(const Context& context,
                                                         const client::TableInfo& table) {
  if (!table.statistics) return std::nullopt;
  Statistics statistics{*table.statistics};
  SKEP_ASSIGN_OR_RETURN(const TableChange change, ChangeSince(context, table, statistics.version));
  statistics.valid = change.kind == TableChange::Kind::kNone;
  return statistics;
}

absl::Status Analyze(Context& context) {
  Parser& parser = context.parser;
  const Name name = parser.TakeName();
  const std::vector<PartitionTerm> terms = parser.TakePartition();
  parser.Expect("COMPUTE STATISTICS");
  const bool for_columns = parser.TryOneOf({"FOR COLUMNS", "NOSCAN"}) == "FOR COLUMNS";
  const size_t offset = parser.offset();
  std::vector<std::string> names;
  for (bool more = for_columns && !parser.AtEnd(); more; more = parser.Try(","))
    names.push_back(parser.TakeIdentifier("a column name"));
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, context.FinishWithTable(name));
  if (!IsTransactional(table.kind)) {
    return parser.ErrorAt(
        name.offset,
        "an external table or a view has no write ids to tell when its statistics are out of date",
        ErrorReason::kTableNotTransactional);
  }
  for (const std::string& column : names) {
    if (std::ranges::count(AllColumns(table.schema), column, &Column::name) == 0)
      return parser.ErrorAt(offset, "unknown column `" + column + "`");
  }
  if (!terms.empty())
    context.environment.warn("statistics are kept for whole tables; all partitions are analyzed");
  return ComputeAndStore(context, table, for_columns ? &names : nullptr);
}

}  // namespace skep::sql
