#pragma once

#include <set>
#include <string>

#include <absl/status/status.h>

#include "skep/session.h"
#include "storage/fs/file_system.h"
#include "storage/model/rows.h"

namespace skep::client {

// For files that join a registered table from outside: makes the table require an upgrade if one of
// `partitions` is in the layout before Hive 3. Errors: those of the server.
absl::Status MarkIfFirstLayout(Session& session,
                               fs::FileSystem& fs,
                               const TableRow& table,
                               const std::set<std::string>& partitions);

}  // namespace skep::client
