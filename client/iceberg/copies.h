#pragma once

#include <vector>

#include "skep/session.h"
#include "storage/fs/file_system.h"

namespace skep::iceberg {

// The Iceberg tables among `tables` that were synced from `source`, or whose state cannot be read
// and so may have been.
std::vector<TableName> FindCopiesOf(fs::FileSystem& fs,
                                    const std::vector<client::TableDescription>& tables,
                                    const client::TableDescription& source);

}  // namespace skep::iceberg
