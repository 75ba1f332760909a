#include "server/engine/column_check.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "proto/wire/table_wire.h"
#include "server/duties/table_facts.h"
#include "storage/base/status_macros.h"
#include "storage/model/hive/hive_view.h"
#include "storage/table/inspect/stored_columns.h"
#include "storage/table/scan_options.h"
#include "storage/table/source_errors.h"

namespace skep::rpc {
namespace {

struct TableToAlter {
  state::TableInfo info;
  WriteIdSnapshot write_ids;
  acid::Visibility visibility;
  std::vector<std::string> partitions = {""};
};

absl::StatusOr<TableToAlter> FindTableToAlter(const EngineCall& call) {
  TableToAlter table;
  const auto find = [&](state::State& state, state::Now now, state::Unit& unit) -> absl::Status {
    SKEP_RETURN_IF_ERROR(call.CheckNotStale(LockKind::kExclusive, state, now, unit));
    SKEP_ASSIGN_OR_RETURN(table.info, state.catalog().GetTable(call.table, call.txn, now, unit));
    const TableRow& row = table.info.row;
    SKEP_RETURN_IF_ERROR(RefuseToChangeHiveView(row));
    SKEP_ASSIGN_OR_RETURN(
        auto lists, state.ValidWriteIdsOf({.txn = call.txn, .tables = {call.table}}, now, unit));
    table.write_ids = std::move(lists.tables.at(0));
    SKEP_ASSIGN_OR_RETURN(const TxnSnapshot txns, state.Snapshot(call.txn, now, unit));
    table.visibility = duties::VisibilityOf(row, txns);
    if (row.schema.partition_columns.empty()) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(
        table.partitions,
        state.catalog().Partitions(call.table, call.txn, "", INT32_MAX, now, unit));
    return absl::OkStatus();
  };
  SKEP_RETURN_IF_ERROR(call.InLoop(find));
  if (IsTransactional(table.info.row.kind)) return table;
  return wire::BadField("table", call.table.ToString() + " is not transactional");
}

absl::StatusOr<table::ChangedColumns> ColumnChangeOf(const v1::CheckColumnsRequest& request,
                                                     const std::vector<Column>& before) {
  table::ChangedColumns change;
  SKEP_ASSIGN_OR_RETURN(change.columns, wire::FromProto(request.columns(), "columns"));
  if (change.columns.empty() || request.origins_size() != request.columns_size())
    return wire::BadField("origins", "there must be a column, and one origin for each");
  for (const int32_t origin : request.origins()) {
    SKEP_RETURN_IF_ERROR(wire::CheckCount("origins", origin, -1, std::ssize(before) - 1));
    if (origin >= 0 && std::ranges::count(request.origins(), origin) > 1)
      return wire::BadField("origins", "two columns come from `" + before[origin].name + "`");
    change.origins.push_back(origin < 0 ? std::nullopt : std::optional<size_t>(origin));
  }
  return change;
}

bool ChangesOnlyComments(const std::vector<Column>& before, const table::ChangedColumns& change) {
  if (change.columns.size() != before.size()) return false;
  for (size_t i = 0; i < before.size(); ++i) {
    const Column& after = change.columns[i];
    if (change.origins[i] != i || after.name != before[i].name || after.type != before[i].type)
      return false;
  }
  return true;
}

}  // namespace

absl::StatusOr<v1::CheckColumnsResponse> CheckColumns(const EngineCall& call,
                                                      const v1::CheckColumnsRequest& request) {
  SKEP_ASSIGN_OR_RETURN(const TableToAlter table, FindTableToAlter(call));
  const TableRow& row = table.info.row;
  SKEP_ASSIGN_OR_RETURN(const auto change, ColumnChangeOf(request, row.schema.columns));
  SKEP_RETURN_IF_ERROR(table::CheckColumnTypes(row, change));
  SKEP_RETURN_IF_ERROR(table::CheckConstrainedColumns(row, change));
  v1::CheckColumnsResponse response;
  if (ChangesOnlyComments(row.schema.columns, change)) return response;
  SKEP_ASSIGN_OR_RETURN(const table::ScanOptions options, table::ScanOptionsFor(row));
  fs::FileSystem& fs = call.dependencies.fs;
  table::StoredColumnCheck check(fs, row, change, table.info.trino);
  for (const std::string& partition : table.partitions) {
    SKEP_RETURN_IF_ERROR(call.CheckOpen());
    const std::string directory = PartitionDirectory(row.location, partition);
    const auto scan = table::Scan::Open(fs, directory, table.write_ids, table.visibility, options);
    SKEP_RETURN_IF_ERROR(table::MissingIfNotFound(scan.status(), directory));
    SKEP_RETURN_IF_ERROR(check.CheckFiles(**scan, {}));
  }
  const Properties properties = check.PropertiesToSet();
  response.mutable_properties()->insert(properties.begin(), properties.end());
  return response;
}

}  // namespace skep::rpc
