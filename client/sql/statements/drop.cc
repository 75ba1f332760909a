// DROP TABLE.

#include "client/sql/statements/external_files.h"
#include "client/sql/statements/statements.h"
#include "client/table/warehouse_check.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/storage_properties.h"

namespace skep::sql {
namespace {

// Those of partitions elsewhere come first.
absl::StatusOr<std::vector<std::string>> OwnedDirectories(const Context& context,
                                                          const client::TableInfo& table) {
  std::vector<std::string> directories;
  if (table.partitioned()) {
    SKEP_ASSIGN_OR_RETURN(const auto partitions, context.session().DescribePartitions(table.name));
    for (const client::PartitionDescription& partition : partitions) {
      if (!partition.location.empty() && !fs::IsInside(table.location, partition.location))
        directories.push_back(partition.location);
    }
  }
  directories.push_back(table.location);
  return directories;
}

}  // namespace

absl::Status DropWithFiles(Context& context, const TableName& name, bool purge) {
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, context.DefaultOptions().find_table(name));
  purge |= IsTrue(table.properties, "auto.purge") || IsTrue(table.properties, "skip.trash");
  const bool external = table.kind == TableKind::kExternal;
  std::vector<std::string> directories = {table.location};
  if (OwnsFiles(table)) {
    SKEP_ASSIGN_OR_RETURN(directories, OwnedDirectories(context, table));
    SKEP_RETURN_IF_ERROR(
        client::CheckWarehouse(context.session(), context.environment.fs, table, directories));
  }
  SKEP_RETURN_IF_ERROR(context.WithLock([&](const client::LockOptions& lock) {
    return context.session().DropTable(name, {.purge = !external, .lock = lock, .trash = !purge});
  }));
  context.message = "dropped " + name.ToString();
  if (OwnsFiles(table)) {
    const auto kept = RemoveDirectories(context, table, directories, purge);
    SKEP_RETURN_IF_ERROR(Annotate(kept.status(), context.message + ", but not its files"));
    directories = *kept;
    if (!kept->empty())
      context.environment.warn("another table uses the files of " + name.ToString());
  }
  if (external && !directories.empty())
    context.message += "; its files stay in " + JoinText(directories, ", ");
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
        name.offset, table->view->materialized ? "use DROP MATERIALIZED VIEW" : "use DROP VIEW");
  }
  return DropWithFiles(context, full, purge);
}

}  // namespace skep::sql
