#pragma once

#include <memory>
#include <string>

#include <absl/status/statusor.h>

#include "storage/table/scan.h"

namespace skep::compact {

// Opens the current files of a partition with every check that a reader makes before its first row.
// The daemon's checks and a repair use it too, so that all agree on what is refused. Errors: those
// of table::Scan::Open and CheckNoInputMissed; kMalformedDirectory if `dir` is missing.
absl::StatusOr<std::unique_ptr<table::Scan>> OpenAsReader(fs::FileSystem& fs,
                                                          const std::string& dir,
                                                          const WriteIdSnapshot& write_ids,
                                                          const acid::Visibility& visibility,
                                                          const table::ScanOptions& options);

}  // namespace skep::compact
