#pragma once

#include <string>
#include <vector>

#include "client/cli/context.h"

#include "proto/skep/v1/table.pb.h"

namespace skep::cli {

// The table's partitions at or below `partition`; one empty name if it is not partitioned.
absl::StatusOr<std::vector<std::string>> PartitionNamesUnder(Run& run,
                                                             const v1::Table& table,
                                                             const std::string& partition);

// Reads the recorded files of a table, or of one partition, so that the server need not. Returns
// those that it should look at itself, relative to the table: the ones that differ from their
// checksums or cannot be read here.
absl::StatusOr<std::vector<std::string>> FindSuspectFiles(Run& run,
                                                          const v1::Table& table,
                                                          const std::string& partition);

}  // namespace skep::cli
