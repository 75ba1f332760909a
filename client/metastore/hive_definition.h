#pragma once

#include <string>

#include <absl/status/status.h>

#include "client/metastore/cutover.h"

namespace skep::client {

// Defines the table in Hive behind a fence, with its partitions and constraints except for foreign
// keys. All its write ids count as committed there. A definition of that name is replaced, and
// passes on its grants. No file is changed.
absl::Status DefineInHive(Cutover& cutover, const TableRow& table, const std::string& owner);
// Whether the last DefineInHive was interrupted. The next one loses nothing by that.
absl::StatusOr<bool> IsHalfDefinedInHive(Session& session, const TableName& table);

}  // namespace skep::client
