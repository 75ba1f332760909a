#include "client/catalog/exported_rows.h"

#include <algorithm>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/format/orc/read/reader.h"
#include "storage/table/scan.h"

namespace skep::client {
namespace {

absl::StatusOr<std::vector<Column>> ExportedColumns(const std::vector<ColumnSpec>& specs) {
  std::vector<Column> columns;
  for (const ColumnSpec& spec : specs) {
    SKEP_ASSIGN_OR_RETURN(HiveType type, ParseHiveType(spec.type));
    columns.push_back({spec.name, std::move(type)});
  }
  return columns;
}

}  // namespace

absl::Status ExportedRows::Read(
    fs::FileSystem& fs,
    const ExportedPartition& partition,
    const std::function<absl::Status(const format::BatchPtr&)>& consume) const {
  table::ScanOptions options{.kind = layout,
                             .format = partition.format,
                             .properties = partition.properties,
                             .table_columns = columns,
                             .row_ids = false};
  SKEP_ASSIGN_OR_RETURN(options.time_defaults, orc::TimeDefaultsOf(partition.properties));
  const acid::Visibility visibility{.txns = AllTxnsVisible()};
  SKEP_ASSIGN_OR_RETURN(
      const auto scan,
      table::Scan::Open(fs, partition.directory, write_ids, visibility, std::move(options)));
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const auto batch, scan->Next());
    if (batch == nullptr) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(consume(batch->rows));
  }
}

absl::StatusOr<ExportedRows> RowsOfExport(const ExportManifest& manifest,
                                          const std::string& directory) {
  const TableSpec& table = manifest.table;
  SKEP_ASSIGN_OR_RETURN(const FileFormat format, ParseFileFormat(table.format));
  ExportedRows rows{.name = table.name};
  SKEP_ASSIGN_OR_RETURN(rows.columns, ExportedColumns(table.columns));
  SKEP_ASSIGN_OR_RETURN(rows.partition_columns, ExportedColumns(table.partition_columns));
  if (!table.external) {
    rows.layout = ManagedKind(format, table.properties);
    SKEP_ASSIGN_OR_RETURN(rows.write_ids, ParseWriteIdList(manifest.write_ids));
  }
  std::vector<std::string> names = manifest.directories;
  std::erase_if(names, [&](const std::string& path) {
    return std::ranges::count(path, '/') + 1 != std::ssize(rows.partition_columns);
  });
  if (rows.partition_columns.empty()) names.emplace_back();
  const std::string data = fs::JoinPath(directory, kExportData);
  for (const std::string& name : names)
    rows.partitions.push_back({name, PartitionDirectory(data, name), format, table.properties});
  return rows;
}

}  // namespace skep::client
