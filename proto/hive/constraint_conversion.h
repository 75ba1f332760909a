#pragma once

#include <vector>

#include "proto/hive/hive_types.h"
#include "storage/model/rows.h"

namespace skep::hive {

// Foreign keys come last. A constraint without a name gets one that `existing` does not use.
std::vector<TableConstraint> FromThrift(const SQLAllTableConstraints& all,
                                        const std::vector<TableConstraint>& existing = {});

// Leaves out the name of a foreign key's parent key, which is in another table.
SQLAllTableConstraints ConstraintsOf(const TableRow& table);

}  // namespace skep::hive
