// The constraints of CREATE TABLE and ALTER TABLE.

#include "client/sql/statements/definitions/constraints.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "client/sql/statements/quoting.h"
#include "client/sql/statements/statements.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::sql {
namespace {

using ConstraintKind = TableConstraint::Kind;

std::string NameList(const std::vector<std::string>& columns) {
  std::vector<std::string> names;
  std::ranges::transform(columns, std::back_inserter(names), HiveName);
  return "(" + JoinText(names, ", ") + ")";
}

absl::Status Update(Context& context,
                    const Name& name,
                    const client::TableInfo& table,
                    const TableUpdate& update) {
  return context.At(name.offset, context.session().UpdateTable(table.name, update).status());
}

}  // namespace

absl::StatusOr<std::vector<TableConstraint>> NewConstraints(Context& context,
                                                            const client::TableInfo& table) {
  const std::vector<ConstraintClause>& clauses = context.parser.constraints();
  std::set<std::string> names;
  for (const TableConstraint& constraint : table.constraints) names.insert(constraint.name);
  for (const ConstraintClause& clause : clauses) names.insert(clause.constraint.name);
  std::vector<TableConstraint> added;
  for (int number = 1; const ConstraintClause& clause : clauses) {
    TableConstraint& constraint = added.emplace_back(clause.constraint);
    while (constraint.name.empty()) {
      const std::string name = fmt::format("constraint_{}", number++);
      if (!names.contains(name)) constraint.name = name;
    }
    if (constraint.kind == ConstraintKind::kForeignKey)
      constraint.parent = context.Qualify(clause.parent);
    if (!constraint.enabled && !clause.says_disable)
      context.environment.warn(ConstraintText(constraint) + ": keys are not enforced");
    if (!constraint.enabled || constraint.expression.empty()) continue;
    Translator translator = context.NewTranslator();
    translator.TranslateConstraint(constraint, table, clause.offset);
    SKEP_RETURN_IF_ERROR(translator.status());
  }
  return added;
}

std::string ConstraintText(const TableConstraint& constraint) {
  const std::string state = constraint.enabled ? ""
                            : constraint.rely  ? " DISABLE"
                                               : " DISABLE NORELY";
  switch (constraint.kind) {
    case ConstraintKind::kPrimaryKey:
      return "PRIMARY KEY " + NameList(constraint.columns) + state;
    case ConstraintKind::kUnique:
      return "UNIQUE " + NameList(constraint.columns) + state;
    case ConstraintKind::kForeignKey:
      return fmt::format("FOREIGN KEY {} REFERENCES {}.{} {}{}",
                         NameList(constraint.columns),
                         HiveName(constraint.parent.database),
                         HiveName(constraint.parent.table),
                         NameList(constraint.parent_columns),
                         state);
    case ConstraintKind::kNotNull:
      return "NOT NULL" + state;
    case ConstraintKind::kDefault:
      return "DEFAULT " + constraint.expression + state;
    case ConstraintKind::kCheck:
      break;
  }
  return "CHECK (" + constraint.expression + ")" + state;
}

absl::Status AddConstraint(Context& context, const Name& name) {
  Parser& parser = context.parser;
  parser.TakeConstraint(nullptr);
  const ConstraintClause& clause = parser.constraints().back();
  if (!clause.constraint.enabled && !clause.says_disable)
    parser.Fail(
        clause.offset, "Skep does not enforce keys; add DISABLE", ErrorReason::kNotSupported);
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, FinishAlter(context, name));
  SKEP_ASSIGN_OR_RETURN(const auto added, NewConstraints(context, table));
  return Update(context, name, table, {.add_constraints = added});
}

absl::Status DropConstraint(Context& context, const Name& name) {
  const size_t offset = context.parser.offset();
  const std::string constraint = context.parser.TakeIdentifier("a constraint");
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, FinishAlter(context, name));
  const auto is_it = [&](const TableConstraint& one) {
    return AsciiEqualsIgnoreCase(one.name, constraint);
  };
  if (std::ranges::none_of(table.constraints, is_it))
    return context.parser.ErrorAt(
        offset, table.name.ToString() + " has no such constraint; DESCRIBE FORMATTED lists them");
  return Update(context, name, table, {.drop_constraints = {constraint}});
}

}  // namespace skep::sql
