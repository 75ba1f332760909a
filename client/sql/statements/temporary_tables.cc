#include "client/sql/statements/temporary_tables.h"

#include <utility>

#include "storage/base/status_macros.h"

namespace skep::sql {

absl::Status TemporaryTables::Create(client::TableInfo table) {
  table.temporary = true;
  table.id = TableId(-++created_);
  if (table.kind != TableKind::kExternal) {
    SKEP_ASSIGN_OR_RETURN(table.location, directory_.NewFileName());
  }
  SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(table.location));
  tables_->Add(std::move(table));
  return absl::OkStatus();
}

absl::Status TemporaryTables::Drop(const TableName& name) {
  const client::TableInfo table = *tables_->Find(name);
  tables_->Remove(name);
  sources_.erase(table.id);
  return table.kind == TableKind::kExternal ? absl::OkStatus() : fs_.RemoveTree(table.location);
}

}  // namespace skep::sql
