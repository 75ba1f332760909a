#pragma once

// The rules for a table's constraints.

#include <vector>

#include <absl/status/status.h>

#include "server/state/catalog/registry.h"

namespace skep::state {

// The table's constraints with the present names of their parents. A foreign key ends with its
// parent.
std::vector<TableConstraint> LiveConstraints(const Registry& registry, const TableRow& table);

// Drops and then adds constraints of `table`, a copy of a registered one. Errors: kInvalidRequest,
// kAlreadyExists, kNoSuchTable for a parent; kOperationNotAllowed if a foreign key needs a dropped
// one.
absl::Status ChangeConstraints(const Registry& registry,
                               const TableUpdate& update,
                               TableRow& table);

// Errors: kOperationNotAllowed if an enabled constraint would lose a column.
absl::Status CheckEnabledConstraintsStay(const TableRow& table, const std::vector<Column>& columns);

// Renames columns in the table's constraints and in the foreign keys that refer to it, and drops
// those that lose a column. As in Hive, a new name in the place of an old one is a rename.
void CarryConstraints(Registry& registry,
                      TableId table,
                      const std::vector<Column>& before,
                      const std::vector<Column>& after,
                      Unit& unit);

}  // namespace skep::state
