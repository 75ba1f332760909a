#include <string>
#include <vector>

#include "client/catalog/column_changes.h"
#include "client/session/table_alteration.h"
#include "client/table/snapshot_scan.h"
#include "skep/session.h"
#include "storage/base/status_macros.h"
#include "storage/model/hive/hive_view.h"
#include "storage/remote/uri_file_system.h"
#include "storage/table/inspect/stored_columns.h"

namespace skep::client {
namespace {

// Returns the properties to set with the change.
absl::StatusOr<Properties> CheckStoredColumns(Transaction& txn,
                                              const TableInfo& table,
                                              const ChangedColumns& changed) {
  fs::UriFileSystem file_system;
  SKEP_ASSIGN_OR_RETURN(const auto scan,
                        SnapshotScan::Open(txn.core(), file_system, table.name, {}));
  table::StoredColumnCheck check(file_system, table, changed, table.trino);
  SKEP_RETURN_IF_ERROR(scan->ForEachPartition([&](const std::string&, const table::Scan& files) {
    return check.CheckFiles(files, scan->current().storage);
  }));
  return check.PropertiesToSet();
}

}  // namespace

absl::StatusOr<std::vector<ColumnSpec>> Session::AlterColumns(
    const TableName& name,
    const std::vector<ColumnChange>& changes,
    const LockOptions& lock,
    bool dry_run) {
  BeginOptions begin{.lock_options = lock};
  if (!dry_run) begin.locks = {{name.database, name.table, "", LockMode::kExclusive}};
  SKEP_ASSIGN_OR_RETURN(const auto txn, Begin(begin));
  SKEP_ASSIGN_OR_RETURN(auto columns, AlterColumnsAtCommit(*txn, name, changes, dry_run));
  SKEP_RETURN_IF_ERROR(txn->Commit());
  return columns;
}

absl::StatusOr<std::vector<ColumnSpec>> AlterColumnsAtCommit(
    Transaction& txn,
    const TableName& name,
    const std::vector<ColumnChange>& changes,
    bool dry_run) {
  SKEP_ASSIGN_OR_RETURN(const TableInfo table, txn.core()->GetTable(name));
  SKEP_ASSIGN_OR_RETURN(const ChangedColumns changed, ApplyColumnChanges(table, changes));
  SKEP_RETURN_IF_ERROR(RefuseToChangeHiveView(table));
  // The server refuses this too, but a dry run does not reach it.
  if (table.view) {
    return table::CannotAlter(name,
                              std::string("it is a ") +
                                  (table.view->materialized ? "materialized " : "") +
                                  "view; drop it and create it with another query");
  }
  SKEP_RETURN_IF_ERROR(table::CheckConstrainedColumns(table, changed));
  SKEP_ASSIGN_OR_RETURN(const Properties properties, CheckStoredColumns(txn, table, changed));
  if (!dry_run) {
    txn.AlterAtCommit({.table = name, .columns = changed.columns});
    for (const auto& [key, value] : properties)
      SKEP_RETURN_IF_ERROR(txn.SetCommitProperty(name, key, value));
  }
  return ColumnSpecsOf(changed.columns);
}

}  // namespace skep::client
