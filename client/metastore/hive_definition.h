#pragma once

#include <string>
#include <vector>

#include <absl/status/status.h>

#include "client/metastore/cutover.h"

namespace skep::client {

// Defines the tables in Hive behind fences, with their partitions and constraints except for
// foreign keys. All their write ids count as committed there. A table gets the grants of its former
// fence, which is dropped, as is any other fence under its name. No file is changed.
absl::Status DefineInHive(Cutover& cutover,
                          Transaction& txn,
                          const std::vector<TableInfo>& tables,
                          const std::string& owner);
// Whether the last DefineInHive was interrupted. The next one loses nothing by that.
absl::StatusOr<bool> IsHalfDefinedInHive(Session& session, const TableName& table);

}  // namespace skep::client
