#pragma once

#include <absl/status/statusor.h>

#include "client/ddl/create_table.h"
#include "skep/table.h"

namespace skep::client {

// Errors: kTableNotTransactional for a managed table that is not transactional.
absl::StatusOr<TableSpec> TableSpecOf(const ddl::CreateTable& statement);

}  // namespace skep::client
