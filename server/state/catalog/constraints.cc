#include "server/state/catalog/constraints.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/state/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/catalog_json.h"

namespace skep::state {
namespace {

using ConstraintKind = TableConstraint::Kind;

constexpr size_t kMaxConstraints = 1000;
constexpr size_t kMaxConstraintBytes = 512 << 10;  // a table must fit into a reply

bool HasKeyOn(const TableRow& table, const std::vector<std::string>& columns) {
  return std::ranges::any_of(table.constraints, [&](const TableConstraint& key) {
    return (key.kind == ConstraintKind::kPrimaryKey || key.kind == ConstraintKind::kUnique) &&
           std::ranges::is_permutation(key.columns, columns);
  });
}

absl::Status BadConstraint(const TableConstraint& constraint, std::string_view problem) {
  return InvalidField(
      "add_constraints",
      fmt::format("{} {} {}", ConstraintKindName(constraint.kind), constraint.name, problem));
}

absl::Status CheckShape(const TableRow& table, const TableConstraint& added) {
  const ConstraintKind kind = added.kind;
  const bool of_one = kind == ConstraintKind::kNotNull || kind == ConstraintKind::kDefault;
  const bool has_expression = kind == ConstraintKind::kDefault || kind == ConstraintKind::kCheck;
  if (of_one && added.columns.size() != 1) return BadConstraint(added, "takes one column");
  if (kind != ConstraintKind::kCheck && added.columns.empty())
    return BadConstraint(added, "needs a column");
  if (has_expression == added.expression.empty())
    return BadConstraint(added, has_expression ? "needs an expression" : "takes no expression");
  const bool has_parent = added.parent != TableName() || !added.parent_columns.empty();
  if (has_parent != (kind == ConstraintKind::kForeignKey))
    return BadConstraint(added, has_parent ? "takes no parent table" : "needs a parent table");
  for (const std::string& column : added.columns) {
    if (FindColumn(table.schema, column) == nullptr)
      return BadConstraint(added, "names the unknown column `" + column + "`");
    if (std::ranges::count(added.columns, column) > 1)
      return BadConstraint(added, "names `" + column + "` twice");
  }
  return absl::OkStatus();
}

absl::Status ResolveParent(const Registry& registry, const TableRow& table, TableConstraint& key) {
  const TableRow* parent = key.parent == table.name ? &table : registry.Find(key.parent);
  if (parent == nullptr) return NoSuchTable(key.parent);
  if (key.columns.size() != key.parent_columns.size())
    return BadConstraint(key, "needs one parent column for each of its own");
  if (!HasKeyOn(*parent, key.parent_columns)) {
    return BadConstraint(key,
                         fmt::format("needs a primary key or unique constraint on {} ({})",
                                     parent->name.ToString(),
                                     JoinText(key.parent_columns, ", ")));
  }
  for (size_t i = 0; i < key.columns.size(); ++i) {
    const HiveType& wanted = FindColumn(parent->schema, key.parent_columns[i])->type;
    if (FindColumn(table.schema, key.columns[i])->type == wanted) continue;
    return BadConstraint(
        key,
        fmt::format("needs `{}` to be {}, as in its parent", key.columns[i], wanted.ToString()));
  }
  key.parent_id = parent->id;
  return absl::OkStatus();
}

absl::Status AddConstraint(const Registry& registry, TableConstraint added, TableRow& table) {
  SKEP_RETURN_IF_ERROR(CheckShape(table, added));
  for (const TableConstraint& other : table.constraints) {
    const bool rival = other.kind == added.kind &&
                       (added.kind == ConstraintKind::kPrimaryKey ||
                        (added.kind == ConstraintKind::kDefault && other.columns == added.columns));
    if (!rival && other.name != added.name) continue;
    return MakeError(ErrorReason::kAlreadyExists,
                     fmt::format("{} already has the {} constraint {}; drop it first",
                                 table.name.ToString(),
                                 ConstraintKindName(other.kind),
                                 other.name),
                     {{"name", other.name}});
  }
  if (table.constraints.size() == kMaxConstraints)
    return BadConstraint(added, fmt::format("exceeds the limit of {} a table", kMaxConstraints));
  added.parent_id = TableId();
  if (added.kind == ConstraintKind::kForeignKey)
    SKEP_RETURN_IF_ERROR(ResolveParent(registry, table, added));
  table.constraints.push_back(std::move(added));
  return absl::OkStatus();
}

absl::Status CheckReferencesHold(const Registry& registry, const TableRow& parent) {
  for (const auto& [name, id] : registry.names()) {
    const TableRow& child = id == parent.id ? parent : *registry.Find(id);
    for (const TableConstraint& key : child.constraints) {
      if (key.parent_id != parent.id || HasKeyOn(parent, key.parent_columns)) continue;
      return TableMayNot(
          parent.name,
          "drop a constraint of",
          fmt::format(
              "the foreign key {} of {} refers to it; drop that first", key.name, name.ToString()));
    }
  }
  return absl::OkStatus();
}

// `altered` stands in for the registered table with its id.
absl::Status CheckKeyTypesMatch(const Registry& registry, const TableRow& altered) {
  const auto row_of = [&](TableId id) { return id == altered.id ? &altered : registry.Find(id); };
  for (const auto& [name, id] : registry.names()) {
    const TableRow& child = *row_of(id);
    for (const TableConstraint& key : child.constraints) {
      const TableRow* parent = row_of(key.parent_id);
      if (parent == nullptr || (parent != &altered && &child != &altered)) continue;
      for (size_t i = 0; i < key.columns.size(); ++i) {
        const Column* target = FindColumn(parent->schema, key.parent_columns[i]);
        if (target == nullptr) continue;  // a restore gave the parent another definition
        if (FindColumn(child.schema, key.columns[i])->type == target->type) continue;
        return TableMayNot(altered.name,
                           "alter",
                           fmt::format("the foreign key {} of {} needs columns of the same type; "
                                       "drop that constraint first",
                                       key.name,
                                       name.ToString()));
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<TableConstraint> LiveConstraints(const Registry& registry, const TableRow& table) {
  std::vector<TableConstraint> live;
  for (TableConstraint constraint : table.constraints) {
    if (constraint.kind == ConstraintKind::kForeignKey) {
      const TableRow* parent = registry.Find(constraint.parent_id);
      if (parent == nullptr) continue;
      constraint.parent = parent->name;
    }
    live.push_back(std::move(constraint));
  }
  return live;
}

absl::Status ChangeConstraints(const Registry& registry,
                               const TableUpdate& update,
                               TableRow& table) {
  table.constraints = LiveConstraints(registry, table);
  for (const std::string& name : update.drop_constraints) {
    if (std::erase_if(table.constraints, [&](const auto& one) { return one.name == name; }) > 0)
      continue;
    return InvalidField("drop_constraints",
                        fmt::format("{} has no constraint {}", table.name.ToString(), name));
  }
  for (const TableConstraint& added : update.add_constraints)
    SKEP_RETURN_IF_ERROR(AddConstraint(registry, added, table));
  if (EncodeCatalogValue(table.constraints).size() > kMaxConstraintBytes) {
    return InvalidField("add_constraints",
                        fmt::format("those of a table may take {} bytes", kMaxConstraintBytes));
  }
  return update.drop_constraints.empty() ? absl::OkStatus() : CheckReferencesHold(registry, table);
}

absl::Status CheckConstrainedColumnsStay(const Registry& registry, const TableRow& table) {
  for (const TableConstraint& constraint : LiveConstraints(registry, table)) {
    for (const std::string& column : constraint.columns) {
      if (FindColumn(table.schema, column) != nullptr) continue;
      return TableMayNot(
          table.name,
          "alter",
          fmt::format(
              "the constraint {} names `{}`; drop that constraint first", constraint.name, column));
    }
  }
  return table.constraints.empty() ? absl::OkStatus() : CheckKeyTypesMatch(registry, table);
}

}  // namespace skep::state
