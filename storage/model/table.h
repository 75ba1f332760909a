#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/model/hive_type.h"

namespace skep {

// A view has no location and no files. A materialized view is one of the first two kinds.
enum class TableKind { kFullAcid = 0, kInsertOnly = 1, kExternal = 2, kView = 3 };
enum class FileFormat { kOrc = 0, kParquet = 1, kAvro = 2, kText = 3, kOther = 4 };

// Whether it has write ids, and Skep writes, compacts and cleans its files.
inline bool IsTransactional(TableKind kind) {
  return kind == TableKind::kFullAcid || kind == TableKind::kInsertOnly;
}
// Whether single rows can be named, and so updated and deleted.
inline bool HasRowIds(TableKind kind) { return kind == TableKind::kFullAcid; }

std::string_view TableKindName(TableKind kind);      // "FULL_ACID", "INSERT_ONLY", …
std::string_view FileFormatName(FileFormat format);  // "orc", "parquet", …
absl::StatusOr<FileFormat> ParseFileFormat(std::string_view text);

// CLUSTERED BY (columns) INTO count BUCKETS: Hive looks for a row only in the bucket that its hash
// names (P-7).
struct Bucketing {
  std::vector<std::string> columns;  // of the table, lower case
  int32_t count = 0;                 // 0: not bucketed
  bool bucketed() const { return count > 0; }
  friend bool operator==(const Bucketing&, const Bucketing&) = default;
};

// What the files of a table hold. Managed means transactional: ORC becomes full ACID, every other
// format insert-only; an external table is never written.
struct TableSchema {
  std::vector<Column> columns;
  std::vector<Column> partition_columns;
  Bucketing bucketing;
  friend bool operator==(const TableSchema&, const TableSchema&) = default;
};

// The data columns, then the partition columns.
std::vector<Column> AllColumns(const TableSchema& schema);
std::vector<std::string> NamesOfColumns(const std::vector<Column>& columns);
// "id int, name string"
std::string ColumnsText(const std::vector<Column>& columns);

// Null if there is none. A schema is searched for data and partition columns.
const Column* FindColumn(const std::vector<Column>& columns, std::string_view name);
const Column* FindColumn(const TableSchema& schema, std::string_view name);

using Properties = std::map<std::string, std::string>;

// Where a partition differs from its table.
struct PartitionStorage {
  std::string location = {};              // empty: below the table's, by its name
  std::optional<FileFormat> format = {};  // if set, none of the table's properties apply
  Properties properties = {};
  friend bool operator==(const PartitionStorage&, const PartitionStorage&) = default;
};

struct StoredPartition {
  std::string name;
  PartitionStorage storage = {};
};

// The directory of a partition. The empty name stands for the table itself. `storage` may be left
// out for a transactional table, whose partitions have no locations of their own.
std::string PartitionDirectory(std::string_view table_location,
                               std::string_view partition,
                               const PartitionStorage& storage = {});

// What a managed table is: ORC is full ACID unless `transactional_properties` says insert_only, any
// other format is insert-only (P-1…P-3).
TableKind ManagedKind(FileFormat format, const Properties& properties);

// "CLUSTERED BY (order_id) INTO 4 BUCKETS"; empty where the table is not bucketed.
std::string BucketingClause(const Bucketing& bucketing);

// A property with this key in any case, as Hive looks up NO_AUTO_COMPACTION. Empty if absent.
std::string PropertyIgnoreCase(const Properties& properties, std::string_view key);

}  // namespace skep
