#pragma once

#include <string>

#include <absl/status/statusor.h>

#include "skep/session.h"

namespace skep::client {

// Also true of an export that was not finished.
bool IsExport(const std::string& directory);

// Copies an export into the warehouse, checking each file, and registers the copy.
absl::StatusOr<ImportedTable> ImportExport(Session& session, const ImportOptions& options);

}  // namespace skep::client
