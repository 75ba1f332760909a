#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/catalog/export_manifest.h"
#include "skep/rows.h"
#include "skep/session.h"
#include "storage/fs/file_system.h"

namespace skep::client {

// Session::ExportTable for the partitions that pass `where`, which names only partition columns.
absl::StatusOr<ExportSummary> ExportPartitions(Session& session,
                                               const TableName& name,
                                               const std::vector<Condition>& where,
                                               const std::string& directory);

// Also true of an export that was not finished.
bool IsExport(const std::string& directory);

absl::StatusOr<ExportManifest> ReadExportManifest(fs::FileSystem& fs, const std::string& dir);

// Errors: kInvalidRequest if a file of the manifest is missing or was changed.
absl::Status VerifyExport(fs::FileSystem& fs,
                          const ExportManifest& manifest,
                          const std::string& directory);

// Copies an export into the warehouse, checking each file, and registers the copy.
absl::StatusOr<ImportedTable> ImportExport(Session& session,
                                           const ExportManifest& manifest,
                                           const ImportOptions& options);

}  // namespace skep::client
