// `load` and `truncate table`: statements that write no rows of their own.

#include <string>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/output/confirm.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/ingest/input_errors.h"
#include "client/ingest/load_doubts.h"
#include "client/table/row_locks.h"
#include "client/table/statement.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/table/inspect/foreign_logs.h"

namespace skep::cli {
namespace {

// Returns the number of rows.
absl::StatusOr<int64_t> LoadFiles(Run& run,
                                  client::Session& session,
                                  const Resource& resource,
                                  const Load& options) {
  const TableName table = resource.name();
  const auto mode =
      options.overwrite ? client::LockMode::kExclWrite : client::LockMode::kSharedWrite;
  const client::LockTarget lock{
      table.database, table.table, resource.partition, mode, !options.overwrite};
  SKEP_ASSIGN_OR_RETURN(
      const auto txn,
      client::BeginInPartitions(session, {.locks = {lock}, .lock_options = run.lock_options()}));
  const auto kind = options.overwrite ? client::WriteKind::kOverwrite : client::WriteKind::kInsert;
  SKEP_ASSIGN_OR_RETURN(const auto statement,
                        client::Statement::Open(txn->core(), run.io().fs, table, kind));
  const client::TableInfo& info = statement->write().table;
  ingest::LoadDoubts doubts(run.io().fs, info.schema.columns, info.properties);
  table::ForeignLogFinder logs(run.io().fs);
  for (const std::string& file : options.files) {
    const std::string path = run.AbsolutePath(file);
    SKEP_RETURN_IF_ERROR(logs.CheckFile(path));
    SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> found, doubts.Check(path));
    SKEP_RETURN_IF_ERROR(ingest::AsInputStatus(
        statement->Load(resource.partition, path, run.NewWarnings()),
        "; load takes intact files in the table's format, and `skepctl ingest` converts others, "
        "such as CSV"));
    for (const std::string& doubt : found) run.Warn(doubt);
  }
  SKEP_ASSIGN_OR_RETURN(const client::WriteResult result, statement->Finish());
  SKEP_RETURN_IF_ERROR(txn->Commit());
  return result.inserted;
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const TruncateTable& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(const Resource resource, ParseResource(options.resource, Scope::kTable));
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  SKEP_RETURN_IF_ERROR(session->GetTable(resource.name()).status());
  const std::string name = Printable(resource.ToString());
  const bool dry_run = run.global().dry_run;
  if (!dry_run) {
    SKEP_ASSIGN_OR_RETURN(const Answer answer, Confirm(run, "Remove all rows of " + name + "?"));
    if (answer == Answer::kNo) return Declined(run, "removed");
  }
  SKEP_ASSIGN_OR_RETURN(
      const auto partitions,
      session->TruncateTable(resource.name(), resource.partition, run.lock_options(), dry_run));
  const Json reply = {
      {"table", resource.name().ToString()}, {"partitions", partitions}, {"dryRun", dry_run}};
  SKEP_RETURN_IF_ERROR(
      PrintReply(run, reply, (dry_run ? "would truncate " : "truncated ") + name + "\n"));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const Load& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(const Resource resource, ParseResource(options.resource, Scope::kTable));
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  SKEP_ASSIGN_OR_RETURN(const auto table, session->GetTable(resource.name()));
  if (!table.partition_columns.empty() && resource.partition.empty()) {
    return UsageError(resource.name().ToString() + " is partitioned; load into DB.TABLE/" +
                      table.partition_columns.front().name + "=VALUE, or use `skepctl ingest`");
  }
  SKEP_ASSIGN_OR_RETURN(const int64_t rows, LoadFiles(run, *session, resource, options));
  Json reply = {{"table", resource.name().ToString()}, {"files", options.files.size()}};
  std::string text = "loaded " + Counted(std::ssize(options.files), "file");
  if (table.format != FileFormatName(FileFormat::kOther)) {
    reply["rows"] = rows;
    text += " with " + Counted(rows, "row");
  }
  SKEP_RETURN_IF_ERROR(
      PrintReply(run, reply, text + " into " + Printable(resource.ToString()) + "\n"));
  return kDone;
}

}  // namespace skep::cli
