#pragma once

#include <string>

#include <absl/status/status.h>

#include "server/state/catalog/registry.h"

namespace skep::state {

// Errors: kNoSuchPartition, unless the table has `partition` or that is empty.
absl::Status CheckAttachable(const Registry& registry,
                             const TableRow& table,
                             const std::string& partition);

absl::Status CheckFileChange(const Registry& registry,
                             const TableRow& table,
                             const FileChange& change);

// Whether its directories are its partitions.
bool FindsPartitionsOnDisk(const TableRow& table);

}  // namespace skep::state
