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
#include "storage/base/text.h"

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
absl::StatusOr<Statistics> ComputeStatistics(Context& context,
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
  SKEP_ASSIGN_OR_RETURN(Statistics statistics, ComputeStatistics(context, table, names));
  SKEP_ASSIGN_OR_RETURN(std::optional<Statistics> earlier, LoadStatistics(context, table));
  if (earlier && earlier->valid) statistics.columns.merge(earlier->columns);
  SKEP_RETURN_IF_ERROR(context.transactions.EndStatement());
  context.message = "analyzed " + Counted(statistics.rows, "row");
  return context.session().UpdateTable(table.name, {.statistics = statistics}).status();
}

// Warns if not.
bool KeepsStatistics(const Context& context, const client::TableInfo& table) {
  if (IsTransactional(table.kind) && !table.temporary) return true;
  context.environment.warn(
      table.name.ToString() +
      " gets no statistics: the size of an external or temporary table is taken from its files");
  return false;
}

// `column` is null for those of the table. Returns false for a value that is not a count.
bool SetStatistic(const Context& context,
                  const std::string& key,
                  const std::string& value,
                  Statistics& table,
                  ColumnSummary* column) {
  const std::string name = AsciiLower(key);
  int64_t* count = nullptr;
  if (column == nullptr) {
    if (name == "numrows") count = &table.rows;
  } else if (name == "lowvalue" || name == "highvalue") {
    (name == "lowvalue" ? column->min : column->max) = value;
    return true;
  } else if (name == "numdvs" || name == "numnulls") {
    count = name == "numdvs" ? &column->distinct : &column->nulls;
  }
  if (count == nullptr) {
    context.environment.warn("the statistic " + Printable(key) + " has no effect in Skep");
    return true;
  }
  *count = ParseInt64(value).value_or(-1);
  return *count >= 0;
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

absl::Status UpdateStatistics(Context& context, const Name& name, const PartitionTerms& terms) {
  Parser& parser = context.parser;
  const size_t offset = parser.offset();
  std::optional<std::string> column;
  if (parser.Try("FOR")) {
    parser.Try("COLUMN");
    column = parser.TakeIdentifier("a column name");
  }
  parser.Expect("SET");
  Properties values;
  parser.Check(ddl::TakeProperties(parser.tokens(), &values));
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, context.FinishWithTable(name));
  if (column && FindColumn(table.schema, *column) == nullptr)
    return parser.ErrorAt(offset, "unknown column `" + *column + "`");
  if (!KeepsStatistics(context, table)) return absl::OkStatus();
  if (!terms.empty()) {
    context.environment.warn(
        "statistics are kept for whole tables, so those of a partition have no effect");
    return absl::OkStatus();
  }
  SKEP_ASSIGN_OR_RETURN(std::optional<Statistics> statistics, LoadStatistics(context, table));
  if (!statistics || !statistics->valid) {
    SKEP_ASSIGN_OR_RETURN(statistics, ComputeStatistics(context, table, nullptr));
  }
  for (const auto& [key, value] : values) {
    if (!SetStatistic(
            context, key, value, *statistics, column ? &statistics->columns[*column] : nullptr))
      return parser.ErrorAt(offset, Printable(key) + " must be a number from 0");
  }
  SKEP_RETURN_IF_ERROR(context.transactions.EndStatement());
  context.message = "altered " + table.name.ToString();
  return context.session().UpdateTable(table.name, {.statistics = *statistics}).status();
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
  if (table.kind == TableKind::kView)
    return parser.ErrorAt(name.offset,
                          "a view has no statistics; analyze its tables",
                          ErrorReason::kTableNotTransactional);
  for (const std::string& column : names) {
    if (std::ranges::count(AllColumns(table.schema), column, &Column::name) == 0)
      return parser.ErrorAt(offset, "unknown column `" + column + "`");
  }
  if (!KeepsStatistics(context, table)) return absl::OkStatus();
  if (!terms.empty())
    context.environment.warn("statistics are kept for whole tables; all partitions are analyzed");
  return ComputeAndStore(context, table, for_columns ? &names : nullptr);
}

}  // namespace skep::sql
