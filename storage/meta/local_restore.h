#pragma once

// Replaces the files of a local store by a restored state.

#include <memory>
#include <string>

#include <absl/status/statusor.h>

#include "storage/meta/log/log_store.h"
#include "storage/meta/store_backend.h"

namespace skep::meta {

// Exists while the store's files are being replaced, and names the directory that they move to.
inline std::string RestoreMarkerPath(const std::string& store) { return store + "-restoring"; }
inline std::string RestoreReportPath(const std::string& store) { return store + "-restored"; }
// Exists while the store is in PostgreSQL.
inline std::string PositionFilePath(const std::string& store) { return store + "-postgresql"; }

// Fails for root in another user's directory: the daemon could not open the files that it creates.
absl::Status CheckDataDirectoryOwner(const std::string& store);

// As StoreBackend::StageRestore.
absl::StatusOr<std::unique_ptr<StagedRestore>> StageLocalRestore(const LogStoreOptions& options);

}  // namespace skep::meta
