#include "client/sql/statements/partition_pruning.h"

#include <utility>

#include <arrow/api.h>

#include "storage/base/status_macros.h"
#include "storage/format/arrow_status.h"
#include "storage/table/partition_values.h"

namespace skep::sql {
namespace {

// The values are those that a scan gives to the rows.
absl::StatusOr<format::BatchPtr> ValuesOfPartitions(const std::vector<Column>& keys,
                                                    const std::vector<std::string>& partitions) {
  std::vector<arrow::ArrayVector> cells(keys.size());
  for (const std::string& name : partitions) {
    SKEP_ASSIGN_OR_RETURN(const auto values, table::PartitionValuesOf(name, keys));
    for (size_t i = 0; i < keys.size(); ++i) {
      SKEP_ASSIGN_OR_RETURN(cells[i].emplace_back(), table::RepeatPartitionValue(values[i], 1));
    }
  }
  arrow::ArrayVector columns;
  for (const arrow::ArrayVector& column : cells) {
    SKEP_ASSIGN_OR_RETURN(columns.emplace_back(), format::FromArrow(arrow::Concatenate(column)));
  }
  return arrow::RecordBatch::Make(format::ArrowSchemaOf(keys), std::ssize(partitions), columns);
}

absl::Status NarrowPartitions(Engine& engine,
                              const client::TableInfo& table,
                              const std::string& query,
                              std::vector<std::string>& partitions) {
  Plan plan{query, {{"index", {TypeKind::kBigint}}}, {{table, table.schema.partition_columns}}};
  TableScan& scan = plan.scans[0];
  SKEP_ASSIGN_OR_RETURN(scan.rows, ValuesOfPartitions(scan.columns, partitions));
  std::vector<std::string> selected;
  SKEP_RETURN_IF_ERROR(engine.Run(plan, [&](const Chunk& chunk) -> ChunkAction {
    std::vector<std::string> names;
    for (idx_t row = 0; row < chunk.size; ++row)
      names.push_back(partitions[static_cast<size_t>(chunk.columns[0].Integer(row))]);
    return [&selected, names = std::move(names)] {
      selected.insert(selected.end(), names.begin(), names.end());
      return absl::OkStatus();
    };
  }));
  partitions = std::move(selected);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::set<std::string>> ChoosePartitions(Engine& engine,
                                                       const client::TableInfo& table,
                                                       const std::vector<std::string>& queries,
                                                       std::vector<std::string> partitions) {
  for (const std::string& query : queries) {
    if (partitions.empty()) break;
    absl::Status status = NarrowPartitions(engine, table, query, partitions);
    if (absl::IsCancelled(status)) return status;
  }
  return std::set(partitions.begin(), partitions.end());
}

}  // namespace skep::sql
