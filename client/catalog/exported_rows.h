#pragma once

// The rows of an export, whether Skep or Hive has written it.

#include <functional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/catalog/export_manifest.h"
#include "storage/format/data_format.h"
#include "storage/fs/file_system.h"
#include "storage/model/snapshot.h"
#include "storage/model/table.h"

namespace skep::client {

struct ExportedPartition {
  std::string name;  // empty if the table has no partitions
  std::string directory;
  FileFormat format = FileFormat::kOrc;
  Properties properties;
};

struct ExportedRows {
  TableName name;
  std::vector<Column> columns;
  std::vector<Column> partition_columns;
  std::vector<ExportedPartition> partitions;
  TableKind layout = TableKind::kExternal;  // of the directories
  WriteIdSnapshot write_ids = EverythingVisible();

  // The batches lack the partition columns.
  absl::Status Read(fs::FileSystem& fs,
                    const ExportedPartition& partition,
                    const std::function<absl::Status(const format::BatchPtr&)>& consume) const;
};

// Of Skep's export in `directory`.
absl::StatusOr<ExportedRows> RowsOfExport(const ExportManifest& manifest,
                                          const std::string& directory);

}  // namespace skep::client
