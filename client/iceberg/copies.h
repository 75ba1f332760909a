#pragma once

#include <vector>

#include <absl/status/statusor.h>

#include "skep/session.h"
#include "storage/fs/file_system.h"

namespace skep::iceberg {

// The Iceberg tables in the server's catalog that were synced from `source`, or whose state cannot
// be read and so may have been.
absl::StatusOr<std::vector<TableName>> FindCopiesOf(client::Session& session,
                                                    fs::FileSystem& fs,
                                                    const client::TableDescription& source);

}  // namespace skep::iceberg
