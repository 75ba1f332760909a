// ALTER TABLE.

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "client/catalog/column_changes.h"
#include "client/ddl/columns.h"
#include "client/ddl/create_table.h"
#include "client/sql/statements/definitions/constraints.h"
#include "client/sql/statements/statements.h"
#include "client/table/iceberg_table.h"
#include "client/table/row_constraints.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/hive/column_matching.h"

namespace skep::sql {
namespace {

using client::ColumnChange;
using client::LockOptions;

absl::Status Rename(Context& context, const Name& name) {
  const Name new_name = context.parser.TakeName();
  const TableName to = context.Qualify(new_name);
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, FinishAlter(context, name));
  SKEP_RETURN_IF_ERROR(context.CheckDatabase(to.database, new_name.offset));
  context.message = "renamed " + table.name.ToString() + " to " + to.ToString();
  return context.WithLock(
      [&](const LockOptions& lock) { return context.session().RenameTable(table.name, to, lock); });
}

// name type [constraints] [COMMENT text]
client::ColumnSpec TakeColumn(Parser& parser) {
  client::ColumnSpec column{parser.TakeIdentifier("the column's new name")};
  const Column changed{column.name, parser.Check(ddl::TakeType(parser.tokens()))};
  column.type = changed.type.ToString();
  while (ddl::AtColumnConstraint(parser.tokens())) parser.TakeConstraint(&changed);
  if (parser.Try("COMMENT")) column.comment = parser.TakeString("the comment");
  return column;
}

// CHANGE [COLUMN] old column [FIRST | AFTER name]
std::vector<ColumnChange> TakeColumnChange(Parser& parser) {
  parser.Try("COLUMN");
  const std::string old_name = parser.TakeIdentifier("a column name");
  const client::ColumnSpec column = TakeColumn(parser);
  std::vector<ColumnChange> changes;
  if (old_name != column.name)
    changes.push_back({ColumnChange::Kind::kRename, {old_name}, column.name});
  changes.push_back({ColumnChange::Kind::kChange, column});
  if (const std::string_view place = parser.TryOneOf({"FIRST", "AFTER"}); !place.empty()) {
    changes.push_back({ColumnChange::Kind::kMove,
                       column,
                       place == "FIRST" ? "" : parser.TakeIdentifier("a column name")});
  }
  return changes;
}

// Also adds the constraints that came with the columns. They are checked first.
absl::Status ApplyChanges(Context& context,
                          client::TableInfo table,
                          const std::vector<ColumnChange>& changes) {
  SKEP_RETURN_IF_ERROR(client::RefuseToChangeForeign(table));
  std::vector<TableConstraint> constraints;
  if (!context.parser.constraints().empty()) {
    SKEP_ASSIGN_OR_RETURN(client::ChangedColumns changed,
                          client::ApplyColumnChanges(table, changes));
    table.schema.columns = std::move(changed.columns);
    SKEP_ASSIGN_OR_RETURN(constraints, NewConstraints(context, table));
  }
  SKEP_RETURN_IF_ERROR(context.WithLock([&](const LockOptions& lock) {
    return context.session().AlterColumns(table.name, changes, lock).status();
  }));
  if (constraints.empty()) return absl::OkStatus();
  const absl::Status added =
      context.session().UpdateTable(table.name, {.add_constraints = constraints}).status();
  if (added.ok() || std::ranges::any_of(constraints, client::IsEnforced))
    return Annotate(added, "the columns were changed, but no constraint was added");
  context.environment.warn("the constraints were not stored: " + MessageOf(added));
  return absl::OkStatus();
}

absl::Status AlterColumns(Context& context, const Name& name) {
  Parser& parser = context.parser;
  std::vector<ColumnChange> changes;
  if (parser.Try("ADD COLUMNS")) {
    for (const client::ColumnSpec& column : client::ColumnSpecsOf(parser.TakeColumnList())) {
      changes.push_back({ColumnChange::Kind::kAdd, column});
    }
  } else if (parser.Try("ADD COLUMN")) {
    changes.push_back({ColumnChange::Kind::kAdd, TakeColumn(parser)});
  } else if (parser.Try("DROP COLUMN")) {
    changes.push_back({ColumnChange::Kind::kDrop, {parser.TakeIdentifier("a column name")}});
  } else if (parser.Try("CHANGE")) {
    changes = TakeColumnChange(parser);
  } else if (parser.At("ADD")) {
    parser.Fail(
        parser.offset(),
        "write ADD COLUMNS (name type), ADD PARTITION (name = value) or ADD CONSTRAINT name");
  } else if (parser.At("ALTER") || parser.At("MODIFY")) {
    parser.Fail(parser.offset(), "to change a column, write CHANGE COLUMN old_name new_name type");
  } else {
    parser.Expected(
        "RENAME TO, ADD or REPLACE COLUMNS, CHANGE or DROP COLUMN, ADD or DROP PARTITION or "
        "CONSTRAINT, SET, UNSET TBLPROPERTIES, CLUSTERED BY, CONVERT TO, RECOVER PARTITIONS, "
        "UPDATE STATISTICS or COMPACT");
  }
  parser.TryOneOf({"CASCADE", "RESTRICT"});
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, FinishAlter(context, name));
  return ApplyChanges(context, table, changes);
}

// A column that stays is the one that the files' values would turn up in.
std::vector<ColumnChange> ChangesInto(const std::vector<client::ColumnSpec>& wanted,
                                      const client::TableInfo& table) {
  using Kind = ColumnChange::Kind;
  const std::vector<Column>& old = table.schema.columns;
  const bool by_name = ColumnMatchingOf(table.format, table.properties) == ColumnMatching::kName;
  std::vector<ColumnChange> changes;
  for (size_t i = old.size(); i-- > 0;) {
    const bool stays = by_name
                           ? std::ranges::count(wanted, old[i].name, &client::ColumnSpec::name) > 0
                           : i < wanted.size();
    if (!stays) changes.push_back({Kind::kDrop, {old[i].name}});
  }
  for (size_t i = 0; i < wanted.size(); ++i) {
    const bool stays =
        by_name ? std::ranges::count(old, wanted[i].name, &Column::name) > 0 : i < old.size();
    if (stays && !by_name && old[i].name != wanted[i].name)
      changes.push_back({Kind::kRename, {old[i].name}, wanted[i].name});
    changes.push_back({stays ? Kind::kChange : Kind::kAdd, wanted[i]});
    if (by_name) changes.push_back({Kind::kMove, wanted[i], i == 0 ? "" : wanted[i - 1].name});
  }
  return changes;
}

absl::Status ReplaceColumns(Context& context, const Name& name) {
  const std::vector<client::ColumnSpec> wanted =
      client::ColumnSpecsOf(context.parser.TakeColumnList());
  context.parser.TryOneOf({"CASCADE", "RESTRICT"});
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, FinishAlter(context, name));
  const std::vector<ColumnChange> changes = ChangesInto(wanted, table);
  const auto dropped = std::ranges::find(changes, ColumnChange::Kind::kDrop, &ColumnChange::kind);
  const auto added = std::ranges::find(changes, ColumnChange::Kind::kAdd, &ColumnChange::kind);
  if (dropped != changes.end() && added != changes.end()) {
    return context.parser.ErrorAt(
        name.offset,
        fmt::format("its files are matched by name, so `{}` would not get the values of `{}`; to "
                    "give those up, DROP COLUMN first",
                    added->column.name,
                    dropped->column.name),
        ErrorReason::kOperationNotAllowed);
  }
  return ApplyChanges(context, table, changes);
}

absl::Status AlterProperties(Context& context, const Name& name, bool setting) {
  Parser& parser = context.parser;
  Properties set;
  std::vector<std::string> unset;
  if (setting) {
    parser.Check(ddl::TakeProperties(parser.tokens(), &set));
  } else {
    parser.Try("IF EXISTS");
    parser.Expect("(");
    do {
      unset.push_back(parser.TakeString("a property's name in quotes"));
    } while (parser.Try(","));
    parser.Expect(")");
  }
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, FinishAlter(context, name));
  if (AsksForConversion(table, set)) return MakeTransactional(context, name, set);
  return context.session().SetTableProperties(table.name, set, unset).status();
}

absl::Status Touch(Context& context, const Name& name) {
  const PartitionTerms terms = context.parser.TakePartitionFilter();
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, FinishAlter(context, name));
  SKEP_ASSIGN_OR_RETURN(const auto partitions, context.MatchPartitions(table, terms));
  context.message = "nothing to do: Skep has no hooks that TOUCH would run";
  return partitions.empty() && !terms.empty() ? context.NoSuchPartition(terms) : absl::OkStatus();
}

absl::Status AlterWholeTable(Context& context, const Name& name) {
  Parser& parser = context.parser;
  if (parser.At("CONSTRAINT", 1) && parser.Try("ADD")) return AddConstraint(context, name);
  if (parser.Try("DROP CONSTRAINT")) return DropConstraint(context, name);
  if (parser.Try("REPLACE COLUMNS")) return ReplaceColumns(context, name);
  if (parser.Try("RENAME TO")) return Rename(context, name);
  if (parser.Try("SET TBLPROPERTIES")) return AlterProperties(context, name, /*setting=*/true);
  if (parser.Try("UNSET TBLPROPERTIES")) return AlterProperties(context, name, /*setting=*/false);
  if (parser.At("EXCHANGE"))
    return parser.ErrorAt(parser.offset(),
                          "partitions cannot change tables; use INSERT and DROP PARTITION",
                          ErrorReason::kNotSupported);
  if (parser.At("RENAME COLUMN"))
    return parser.ErrorAt(parser.offset(),
                          "RENAME COLUMN is not supported; use CHANGE COLUMN old new type",
                          ErrorReason::kNotSupported);
  if (parser.Try("RECOVER PARTITIONS")) return RecoverPartitions(context, name);
  if (parser.Try("CONVERT TO")) return ConvertTo(context, name);
  if (parser.Try("EXECUTE")) return RollBackTable(context, name);
  if (parser.Try("TOUCH")) return Touch(context, name);
  const bool about_partitions = parser.At("PARTITION", 1) || parser.At("IF", 1);
  if (about_partitions && parser.Try("ADD")) return AddPartitions(context, name);
  if (about_partitions && parser.Try("DROP")) return DropPartitions(context, name);
  return AlterColumns(context, name);
}

}  // namespace

absl::StatusOr<client::TableInfo> FinishAlter(Context& context, const Name& name) {
  SKEP_ASSIGN_OR_RETURN(client::TableInfo table, context.FinishWithTable(name));
  if (table.temporary) {
    return context.parser.ErrorAt(name.offset,
                                  "a temporary table cannot be altered; create another one from it",
                                  ErrorReason::kNotSupported);
  }
  if (table.is_materialized_view())
    return context.parser.ErrorAt(
        name.offset,
        "a materialized view can only be rebuilt or dropped; see ALTER MATERIALIZED VIEW");
  context.message = "altered " + table.name.ToString();
  return table;
}

absl::StatusOr<client::TableInfo> LockExclusively(Context& context, const TableName& table) {
  SKEP_RETURN_IF_ERROR(context.transactions.ForWriting().status());
  SKEP_RETURN_IF_ERROR(
      context.transactions.Lock({{table.database, table.table, "", client::LockMode::kExclusive}}));
  return context.DefaultOptions().find_table(table);
}

absl::Status AlterTable(Context& context) { return AlterNamed(context, context.parser.TakeName()); }

absl::Status AlterNamed(Context& context, const Name& name) {
  Parser& parser = context.parser;
  if (parser.At("PARTITION COLUMN")) {
    parser.Fail(
        parser.offset(),
        "the partition columns of a table are fixed; create another table and copy the rows",
        ErrorReason::kNotSupported);
  }
  const PartitionTerms terms = parser.TakePartitionFilter();
  if (parser.At("CLUSTERED") || parser.At("NOT CLUSTERED") || parser.At("NOT SORTED") ||
      parser.At("INTO"))
    return AlterBuckets(context, name, terms);
  if (parser.At("COMPACT") || parser.At("CONCATENATE")) return Compact(context, name, terms);
  if (parser.Try("UPDATE STATISTICS")) return UpdateStatistics(context, name, terms);
  if (parser.At("SET") && !parser.At("TBLPROPERTIES", 1)) return SetStorage(context, name, terms);
  if (!terms.empty()) return RenamePartition(context, name, terms);
  return AlterWholeTable(context, name);
}

}  // namespace skep::sql
