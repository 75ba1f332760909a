// SHOW PARTITIONS. Its WHERE, ORDER BY and LIMIT are a query of a row for each partition.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "client/sql/statements/execution.h"
#include "client/sql/statements/statements.h"
#include "client/table/iceberg_table.h"
#include "storage/base/status_macros.h"
#include "storage/format/column_builder.h"
#include "storage/table/partition_values.h"

namespace skep::sql {
namespace {

// [WHERE condition] [ORDER BY column [ASC | DESC] [NULLS FIRST | LAST], ...] [LIMIT count]
Query TakePartitionQuery(Parser& parser, const Name& name) {
  Query query{.offset = name.offset, .from = Source{.name = name}};
  if (parser.Try("WHERE")) query.where = parser.TakeExpression();
  for (bool more = parser.Try("ORDER BY"); more; more = parser.Try(",")) {
    OrderKey key{
        {Expression::Kind::kName, parser.offset(), parser.TakeIdentifier("a partition column")}};
    key.descending = parser.TryOneOf({"ASC", "DESC"}) == "DESC";
    if (const auto nulls = parser.TryOneOf({"NULLS FIRST", "NULLS LAST"}); !nulls.empty())
      key.nulls_first = nulls == "NULLS FIRST";
    query.order_by.push_back(std::move(key));
  }
  if (parser.Try("LIMIT")) query.limit = parser.TakeInteger("a number of partitions");
  return query;
}

// Here Hive converts a literal to the type of the column that it is compared with, where a query
// would convert both to a common type. So for a string column, `hour > 9` compares text.
absl::Status ConvertLiterals(const Context& context,
                             const client::TableInfo& table,
                             Expression& condition) {
  constexpr std::string_view kComparisons[] = {"=", "<>", "<", "<=", ">", ">=", "<=>"};
  std::vector<Expression>& operands = condition.arguments;
  if (condition.IsCall("and") || condition.IsCall("or")) {
    for (Expression& operand : operands)
      SKEP_RETURN_IF_ERROR(ConvertLiterals(context, table, operand));
  }
  if (condition.kind != Expression::Kind::kCall || operands.size() != 2 ||
      std::ranges::count(kComparisons, condition.text) == 0)
    return absl::OkStatus();
  const size_t side = operands[0].kind == Expression::Kind::kLiteral ? 0 : 1;
  const Expression literal = operands[side];
  const Expression column = operands[1 - side];
  const Column* key = FindColumn(table.schema.partition_columns, column.text);
  if (literal.kind != Expression::Kind::kLiteral || key == nullptr ||
      (column.kind != Expression::Kind::kName && column.kind != Expression::Kind::kField))
    return absl::OkStatus();
  if (literal.text == kDefaultPartitionValue) {
    if (condition.text != "=" && condition.text != "<>" && condition.text != "<=>")
      return context.parser.ErrorAt(literal.offset, "compare the default partition with = or <>");
    condition.text = condition.text == "<>" ? "isnotnull" : "isnull";
    operands = {column};
    return absl::OkStatus();
  }
  Translator check = context.NewTranslator();
  check.TranslatePartition({{{Expression::Kind::kName, column.offset, key->name}, "=", literal}},
                           table);
  operands[side] = {Expression::Kind::kCast, literal.offset, "", {literal}, key->type};
  return check.status();
}

// The name of each partition, followed by its values.
absl::StatusOr<format::BatchPtr> RowsOfPartitions(const TableSchema& schema,
                                                  const std::vector<std::string>& partitions) {
  format::BatchBuilder rows(AllColumns(schema));
  for (const std::string& name : partitions) {
    SKEP_ASSIGN_OR_RETURN(const auto values,
                          table::PartitionValuesOf(name, schema.partition_columns));
    if (!rows.column(0).AppendText(name)) rows.column(0).AppendNull();
    for (size_t i = 0; i < values.size(); ++i) {
      if (!values[i].text || !rows.column(i + 1).AppendText(*values[i].text))
        rows.column(i + 1).AppendNull();
    }
  }
  return rows.Finish(std::ssize(partitions));
}

absl::Status QueryPartitions(Context& context,
                             const client::TableInfo& table,
                             const std::vector<std::string>& partitions,
                             Query query) {
  if (query.where) SKEP_RETURN_IF_ERROR(ConvertLiterals(context, table, *query.where));
  Expression name{Expression::Kind::kName, query.offset, "partition"};
  while (FindColumn(table.schema.partition_columns, name.text) != nullptr) name.text += "_";
  query.items = {{name, {"partition"}}};
  query.order_by.push_back({name});
  client::TableInfo listing{
      {.name = table.name,
       .schema = {{{name.text, {TypeKind::kString}}}, table.schema.partition_columns}}};
  TranslateOptions options = context.DefaultOptions();
  options.find_table = [&](const TableName&) { return listing; };
  options.find_temporary = nullptr;
  Translator translator(context.engine, context.parser.text(), std::move(options));
  SKEP_ASSIGN_OR_RETURN(Plan plan, translator.MakePlan(translator.TranslateQuery(query)));
  if (plan.scans.size() != 1) {
    return context.parser.ErrorAt(query.where->offset,
                                  "the condition of SHOW PARTITIONS cannot read a table",
                                  ErrorReason::kNotSupported);
  }
  if (partitions.empty()) return context.EmitLines("partition", {});
  SKEP_ASSIGN_OR_RETURN(plan.scans[0].rows, RowsOfPartitions(listing.schema, partitions));
  return SendRows(context, plan);
}

}  // namespace

absl::Status ShowPartitions(Context& context) {
  const Name name = context.parser.TakeName();
  const std::vector<PartitionTerm> terms = context.parser.TakePartitionFilter();
  const bool lists_all = context.parser.AtEnd();
  Query query = TakePartitionQuery(context.parser, name);
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, context.FinishWithTable(name));
  SKEP_RETURN_IF_ERROR(context.At(name.offset, client::RefuseToReadIceberg(table)));
  if (!table.partitioned())
    return context.parser.ErrorAt(name.offset, table.name.ToString() + " is not partitioned");
  SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> partitions,
                        context.MatchPartitions(table, terms));
  return lists_all ? context.EmitLines("partition", partitions)
                   : QueryPartitions(context, table, partitions, std::move(query));
}

}  // namespace skep::sql
