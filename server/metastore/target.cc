#include "server/metastore/target.h"

#include <fmt/format.h>

#include "proto/hive/table_conversion.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/hive_storage.h"
#include "storage/model/hive/row_order.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::metastore {
namespace {

absl::Status Unsupported(const std::string& message) {
  return MakeError(ErrorReason::kNotSupported, message);
}

}  // namespace

bool Target::HasFlag(std::string_view key) const {
  return AsciiEqualsIgnoreCase(PropertyIgnoreCase(table.properties, key), "true") ||
         AsciiEqualsIgnoreCase(PropertyIgnoreCase(partition_properties, key), "true");
}

absl::StatusOr<Target> MakeTarget(const hive::Table& table, const hive::Partition* partition) {
  hive::Table described = table;
  if (partition != nullptr) {
    described.sd = partition->sd;
    described.sd.cols = table.sd.cols;
  }
  absl::StatusOr<TableRow> row = hive::FromThrift(described);
  if (row.ok() ? !IsTransactional(row->kind)
               : ReasonOf(row.status()) == ErrorReason::kTableNotTransactional) {
    return Unsupported("the table is not transactional");
  }
  SKEP_RETURN_IF_ERROR(row.status());
  Target target{.table = *row, .directory = row->location};
  target.table.location = PathOfLocation(table.sd.location);
  if (!target.directory.starts_with('/') && target.directory.find("://") == std::string::npos) {
    return MakeError(ErrorReason::kInvalidRequest,
                     fmt::format("the location '{}' is neither an absolute path nor a URI",
                                 Printable(target.directory)));
  }
  if (partition != nullptr) {
    SKEP_ASSIGN_OR_RETURN(target.partition, hive::PartitionNameOf(target.table, partition->values));
    target.partition_properties = partition->parameters;
  }
  return target;
}

absl::StatusOr<Target> FindTarget(hive::MetastoreClient& client,
                                  const TableName& table,
                                  const std::string& partition) {
  SKEP_ASSIGN_OR_RETURN(const hive::Table found, client.GetTable(table));
  if (partition.empty()) return MakeTarget(found, nullptr);
  SKEP_ASSIGN_OR_RETURN(const hive::Partition part, client.GetPartition(table, partition));
  return MakeTarget(found, &part);
}

absl::Status CheckCompactable(const Target& target, const hive::CompactionInfoStruct& request) {
  const TableRow& table = target.table;
  if (IsSorted(table.properties)) return Unsupported("sorted tables are not compacted");
  if (table.schema.columns.empty()) return Unsupported("the metastore lists no columns");
  switch (request.type) {
    case hive::CompactionType::MINOR:
    case hive::CompactionType::MAJOR:
      return absl::OkStatus();
    case hive::CompactionType::REBALANCE:
      if (table.schema.bucketing.bucketed() || !HasRowIds(table.kind)) {
        return Unsupported("only a full ACID table without buckets can be rebalanced");
      }
      if (request.orderByClause.empty()) return absl::OkStatus();
      if (const auto order = ParseRowOrder(request.orderByClause, table.schema.columns);
          !order.ok())
        return Unsupported(MessageOf(order.status()));
      return absl::OkStatus();
    default:
      return Unsupported(fmt::format("Skep runs MINOR, MAJOR and REBALANCE, not compaction type {}",
                                     static_cast<int>(request.type)));
  }
}

}  // namespace skep::metastore
