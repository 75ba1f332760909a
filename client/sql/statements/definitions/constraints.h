#pragma once

#include <vector>

#include "client/sql/statements/context.h"

namespace skep::sql {

// The constraints that the parser has met, as they are to be added to `table`. Each gets a name,
// and the expressions of those that are enforced are checked.
absl::StatusOr<std::vector<TableConstraint>> NewConstraints(Context& context,
                                                            const client::TableInfo& table);

// "PRIMARY KEY (`a`) DISABLE" or "DEFAULT 1". Those of one column do not name it.
std::string ConstraintText(const TableConstraint& constraint);

}  // namespace skep::sql
