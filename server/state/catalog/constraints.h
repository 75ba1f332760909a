#pragma once

// The rules for a table's constraints.

#include <string>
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

// Errors: kOperationNotAllowed if a constraint names a column that is not in the table's schema.
absl::Status CheckConstrainedColumnsStay(const Registry& registry, const TableRow& table);

}  // namespace skep::state
