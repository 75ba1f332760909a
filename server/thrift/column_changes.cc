#include "server/thrift/column_changes.h"

#include <algorithm>
#include <set>

#include "server/duties/table_facts.h"
#include "server/thrift/directories.h"
#include "server/thrift/table_partitions.h"
#include "storage/model/field_names.h"
#include "storage/model/storage_properties.h"
#include "storage/table/row_keys.h"
#include "storage/table/stored_columns.h"

namespace skep::thrift {
namespace {

table::ChangedColumns InferChange(const std::vector<Column>& before,
                                  const std::vector<Column>& after) {
  table::ChangedColumns change{after};
  for (size_t i = 0; i < after.size(); ++i) {
    std::optional<size_t>& origin = change.origins.emplace_back();
    if (const auto same = std::ranges::find(before, after[i].name, &Column::name);
        same != before.end()) {
      origin = same - before.begin();
    } else if (i < before.size() && std::ranges::count(after, before[i].name, &Column::name) == 0) {
      origin = i;
    }
  }
  return change;
}

// Whether the former columns come first, and have their names.
bool KeepsNamesAndOrder(const std::vector<Column>& before, const std::vector<Column>& after) {
  return after.size() >= before.size() &&
         std::ranges::equal(
             before, std::span(after).first(before.size()), {}, &Column::name, &Column::name);
}

// Returns whether any type changes.
bool CheckTypes(const TableRow& table, const table::ChangedColumns& change) {
  const std::vector<Column>& before = table.schema.columns;
  if (const auto sort = table::RowKeys::SortOrderOf(before, table.properties); sort.ok()) {
    for (Text name : sort->names()) {
      const auto now = std::ranges::find(change.columns, name, &Column::name);
      if (now == change.columns.end() || now->type != FindColumn(table.schema, name)->type)
        Check(table::CannotAlter(table.name,
                                 "its rows are sorted by `" + name +
                                     "`, so the name and type of that column are fixed"));
    }
  }
  bool changes = false;
  for (size_t i = 0; i < change.columns.size(); ++i) {
    const Column& column = change.columns[i];
    const HiveType& former =
        change.origins[i] ? before[change.origins[i].value_or(0)].type : column.type;
    changes |= former != column.type;
    Check(table::CheckWidens(table.name, {column.name, former}, column.type));
  }
  return changes;
}

std::set<std::string> CheckFiles(Caller& caller,
                                 const hive::CatalogTable& catalog,
                                 const table::ChangedColumns& change) {
  const TableRow& row = catalog.row;
  const Environment& environment = caller.environment();
  const state::TableView view =
      Check(caller.Read([&](const state::State& state) { return state.View(row.id); }));
  TablePartitions partitions(caller, catalog);
  table::StoredColumnCheck check(
      environment.fs,
      {row.name, row.kind, row.format, row.schema.columns, row.properties, true},
      change);
  for (const auto& [name, storage] : row.schema.partition_columns.empty()
                                         ? std::vector<StoredPartition>(1)
                                         : partitions.Find(partitions.Names({}))) {
    const std::string directory = PartitionDirectory(row.location, name, storage);
    if (storage.format || !IsInWarehouse(environment, directory)) continue;
    const auto scan = table::Scan::Open(environment.fs,
                                        directory,
                                        view.write_ids,
                                        duties::VisibilityOf(row, view.txns),
                                        {.kind = row.kind,
                                         .format = row.format,
                                         .properties = row.properties,
                                         .table_columns = row.schema.columns});
    if (absl::IsNotFound(scan.status()) && !IsTransactional(row.kind)) continue;
    Check(scan.status());
    Check(check.CheckFiles(**scan));
  }
  return check.dropped();
}

}  // namespace

Properties CheckNewColumns(Caller& caller,
                           const hive::CatalogTable& table,
                           const std::vector<Column>& columns) {
  const TableRow& row = table.row;
  // Other tables only describe files, and changing their columns is how to correct a description.
  if (!IsTransactional(row.kind) && (!WasTranslated(row) || row.format == FileFormat::kOther))
    return {};
  const table::ChangedColumns change = InferChange(row.schema.columns, columns);
  const bool retypes = IsTransactional(row.kind) && CheckTypes(row, change);
  const std::set<std::string> dropped_before = DroppedColumnsOf(row.properties);
  const bool may_uncover = !dropped_before.empty() && columns.size() > row.schema.columns.size();
  if (!retypes && !may_uncover && KeepsNamesAndOrder(row.schema.columns, columns)) return {};
  const std::set<std::string> dropped = CheckFiles(caller, table, change);
  if (dropped == dropped_before) return {};
  return {{std::string(kDroppedColumnsProperty),
           JoinText(Strings(dropped.begin(), dropped.end()), ",")}};
}

}  // namespace skep::thrift
