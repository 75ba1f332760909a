// DROP TABLE.

#include <utility>

#include "client/session/partition_storage.h"
#include "client/sql/statements/external/external_files.h"
#include "client/sql/statements/external/external_partitions.h"
#include "client/sql/statements/statements.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/properties/file_ownership.h"
#include "storage/model/properties/ownership.h"
#include "storage/table/catalog/external_directories.h"

namespace skep::sql {

absl::Status DropWithFiles(Context& context, const TableName& name, bool purge) {
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, context.DefaultOptions().find_table(name));
  purge |= IsTrue(table.properties, "auto.purge") || IsTrue(table.properties, "skip.trash");
  const bool external =
      table.kind == TableKind::kExternal || IsTrue(table.properties, "skep.keep.files");
  std::vector<StoredPartition> leaving;
  if (OwnsFiles(table)) {
    if (table.partitioned()) {
      SKEP_ASSIGN_OR_RETURN(leaving, client::FetchPartitionStorage(context.session().impl(), name));
    }
    leaving = table::PartitionsElsewhere(table, std::move(leaving));
    leaving.emplace_back();  // the table's own directory
    SKEP_RETURN_IF_ERROR(CheckWarehouseOf(context, table, leaving));
  }
  SKEP_RETURN_IF_ERROR(context.WithLock([&](const client::LockOptions& lock) {
    return context.session().DropTable(name, {.purge = !external, .lock = lock, .trash = !purge});
  }));
  context.message = "dropped " + name.ToString();
  std::vector<std::string> kept = {table.location};
  if (OwnsFiles(table)) {
    const auto directories = FindLeavingDirectories(context, table, leaving, {});
    const absl::Status removed =
        directories.ok() ? RemoveDirectories(context, table, directories->removable, purge)
                         : directories.status();
    SKEP_RETURN_IF_ERROR(Annotate(removed, context.message + ", but not its files"));
    kept = directories->kept;
  }
  if ((external || Ownership(table).is_followed()) && !kept.empty())
    context.message += "; its files stay in " + JoinText(kept, ", ");
  return absl::OkStatus();
}

absl::Status DropTable(Context& context) {
  Parser& parser = context.parser;
  const bool if_exists = parser.Try("IF EXISTS");
  const Name name = parser.TakeName();
  const TableName full = context.Qualify(name);
  const bool purge = parser.Try("PURGE");
  SKEP_RETURN_IF_ERROR(parser.Finish());
  if (context.FindTemporary(full) != nullptr) {
    context.message = "dropped the temporary table " + full.ToString();
    return context.transactions.temporary().Drop(full);
  }
  const absl::StatusOr<client::TableDescription> table = context.session().GetTable(full);
  if (ReasonOf(table.status()) == ErrorReason::kNoSuchTable)
    return context.NothingToDrop(full.ToString(), if_exists);
  SKEP_RETURN_IF_ERROR(context.At(name.offset, table.status()));
  if (table->view) {
    if (if_exists) return absl::OkStatus();
    return parser.ErrorAt(
        name.offset,
        full.ToString() + (table->view->materialized
                               ? " is a materialized view; use DROP MATERIALIZED VIEW"
                               : " is a view; use DROP VIEW"));
  }
  return context.AfterDrop(full, if_exists, DropWithFiles(context, full, purge));
}

}  // namespace skep::sql
