// ALTER TABLE ... CLUSTERED BY, INTO n BUCKETS, NOT CLUSTERED and NOT SORTED. No file is touched.
// Readers trust a table's buckets and order, so one that has rows can only give them up.

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "client/catalog/table_spec.h"
#include "client/ddl/create_table.h"
#include "client/session/definitions.h"
#include "client/sql/statements/statements.h"
#include "client/table/snapshot_scan.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/properties/known_properties.h"
#include "storage/table/rows/bucket_hash.h"
#include "storage/table/rows/row_keys.h"

namespace skep::sql {
namespace {

// What is unset stays as it is.
struct BucketChange {
  size_t offset = 0;
  std::optional<std::vector<std::string>> columns = {};
  std::optional<int32_t> count = {};
  std::optional<std::string> order = {};  // as in kSortedByProperty
};

BucketChange TakeBucketChange(Parser& parser) {
  const size_t offset = parser.offset();
  if (parser.Try("NOT SORTED")) return {.offset = offset, .order = ""};
  if (parser.Try("NOT CLUSTERED")) return {offset, std::vector<std::string>(), 0, ""};
  if (parser.Try("INTO")) {
    const size_t count_offset = parser.offset();
    const int count = parser.Check(parser.tokens().ExpectNumber("the number of buckets"));
    if (count == 0) parser.Fail(count_offset, "a table has at least one bucket");
    parser.Expect("BUCKETS");
    return {.offset = offset, .count = count};
  }
  parser.Expect("CLUSTERED BY");
  const auto given = parser.Check(ddl::TakeBucketing(parser.tokens())).bucketing;
  return {offset, given.columns, given.bucket_count, given.sort_order};
}

std::string SortOrderOf(const client::TableInfo& table) {
  return PropertyIgnoreCase(table.properties, kSortedByProperty);
}

absl::StatusOr<client::TableInfo> WithBuckets(client::TableInfo table, const BucketChange& change) {
  Bucketing& bucketing = table.schema.bucketing;
  if (!change.columns && change.count && !bucketing.bucketed())
    return MakeError(ErrorReason::kInvalidRequest, "the table has no buckets; use CLUSTERED BY");
  bucketing = {change.columns.value_or(bucketing.columns), change.count.value_or(bucketing.count)};
  for (const std::string& column : bucketing.columns) {
    if (FindColumn(table.schema.columns, column) != nullptr) continue;
    return MakeError(ErrorReason::kInvalidRequest, "the table has no data column `" + column + "`");
  }
  if (change.count > 0)
    SKEP_RETURN_IF_ERROR(table::BucketHash::Make(table.schema, table.properties).status());
  if (!change.order) return table;
  std::erase_if(table.properties, [](const auto& one) { return IsSorted({one}); });
  if (change.order->empty()) return table;
  table.properties[std::string(kSortedByProperty)] = *change.order;
  SKEP_RETURN_IF_ERROR(
      table::RowKeys::SortOrderOf(table.schema.columns, table.properties).status());
  return table;
}

// Whether every file of `table` also has the buckets and the order of `changed`.
bool FilesStayValid(const client::TableInfo& table, const client::TableInfo& changed) {
  const Bucketing& bucketing = changed.schema.bucketing;
  return (!bucketing.bucketed() || bucketing == table.schema.bucketing) &&
         ImpliesOrder(table.properties, changed.properties);
}

absl::Status CheckHasNoRows(Context& context, const client::TableInfo& table) {
  SKEP_ASSIGN_OR_RETURN(const auto core, context.CoreOf(table));
  SKEP_ASSIGN_OR_RETURN(const auto scan,
                        client::SnapshotScan::Open(core, context.environment.fs, table.name, {}));
  return scan->ForEachPartition([](const std::string&, const table::Scan& files) {
    const auto full = std::ranges::find_if(files.pieces(), [](const table::ScanPiece& piece) {
      return piece.file.tail == nullptr || piece.file.tail->rows > 0;
    });
    if (full == files.pieces().end()) return absl::OkStatus();
    return MakeError(ErrorReason::kOperationNotAllowed,
                     Printable(full->file.path) +
                         " was not written in these buckets or this order, and would be misread; "
                         "create a table that has them and copy the rows");
  });
}

// An engine that adds a partition to an external table stores the buckets with it.
absl::Status CheckPartitionsFollow(const Context& context, const client::TableInfo& table) {
  if (IsTransactional(table.kind) || !table.partitioned() ||
      !HasCatalogPartitions(table.properties))
    return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const auto partitions, context.MatchPartitions(table, {}));
  if (partitions.empty()) return absl::OkStatus();
  return MakeError(ErrorReason::kOperationNotAllowed,
                   "for other engines, the table's partitions would keep their buckets; create "
                   "another table and copy the rows");
}

absl::Status ChangeBuckets(Context& context,
                           const client::TableInfo& table,
                           const BucketChange& change) {
  if (table.view) return MakeError(ErrorReason::kInvalidRequest, "a view has no files");
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo changed, WithBuckets(table, change));
  if (changed.schema == table.schema && changed.properties == table.properties)
    return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(CheckPartitionsFollow(context, table));
  if (!FilesStayValid(table, changed)) SKEP_RETURN_IF_ERROR(CheckHasNoRows(context, table));
  client::Redefinition redefinition{client::TableSpecOf(changed)};
  Properties& set = redefinition.spec.properties;
  set.clear();
  if (!SortOrderOf(changed).empty()) set.emplace(kSortedByProperty, SortOrderOf(changed));
  if (changed.schema.bucketing.bucketed() && !table.schema.bucketing.bucketed() &&
      PropertyIgnoreCase(table.properties, kBucketingVersionProperty).empty())
    set.emplace(kBucketingVersionProperty, "2");
  for (const auto& [key, value] : table.properties) {
    if (!changed.properties.contains(key)) redefinition.unset_properties.push_back(key);
  }
  return client::Redefine(context.session(), redefinition).status();
}

}  // namespace

absl::Status AlterBuckets(Context& context, const Name& name, const PartitionTerms& terms) {
  const BucketChange change = TakeBucketChange(context.parser);
  SKEP_ASSIGN_OR_RETURN(client::TableInfo table, FinishAlter(context, name));
  if (!terms.empty()) {
    return context.parser.ErrorAt(change.offset,
                                  "all partitions have their table's buckets; leave PARTITION out",
                                  ErrorReason::kNotSupported);
  }
  SKEP_ASSIGN_OR_RETURN(table, LockExclusively(context, table.name));
  return context.At(change.offset, ChangeBuckets(context, table, change));
}

}  // namespace skep::sql
