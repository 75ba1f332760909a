#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/hive/connection_options.h"
#include "skep/session.h"
#include "skep/warehouse.h"

namespace skep::client {

// Copies the metastore's databases, tables, views and functions that match `only`, as in
// ImportOptions. The result has an entry for each table, view and function, and for anything that
// is left behind. Errors: kInvalidRequest for bad options; UNAVAILABLE; NOT_FOUND if no table
// matches.
absl::StatusOr<std::vector<ImportedTable>> ImportMetastore(
    Session& session,
    const hive::ConnectionOptions& connection,
    const std::vector<std::string>& only,
    bool dry_run);

}  // namespace skep::client
