// `load` and `truncate table`: statements that write no rows of their own.

#include <string>
#include <vector>

#include "client/cli/commands.h"
#include "client/cli/confirm.h"
#include "client/cli/exit_codes.h"
#include "client/cli/print.h"
#include "client/cli/resource.h"
#include "client/cli/usage.h"
#include "client/ingest/input_errors.h"
#include "client/table/statement.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/partition_value.h"

namespace skep::cli {
namespace {

// The existing partitions that `resource` names; one empty name if the table has none.
absl::StatusOr<std::vector<std::string>> PartitionsNamedBy(client::TransactionCore& core,
                                                           const Resource& resource) {
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, core.GetTable(resource.name()));
  std::vector<std::string> partitions = {""};
  if (table.partitioned()) {
    SKEP_ASSIGN_OR_RETURN(partitions, core.ListPartitions(resource.name()));
  }
  if (resource.partition.empty()) return partitions;
  const std::vector<Column>& keys = table.schema.partition_columns;
  const std::string wanted = NormalizePartitionName(resource.partition, keys);
  std::erase_if(partitions, [&](const std::string& name) {
    return NormalizePartitionName(name, keys) != wanted;
  });
  if (!partitions.empty()) return partitions;
  return MakeError(
      ErrorReason::kInvalidRequest,
      resource.name().ToString() + " has no partition " + Printable(resource.partition),
      {{"field", "partition"}});
}

// Returns the partitions.
absl::StatusOr<std::vector<std::string>> TruncatePartitions(Run& run,
                                                            client::Session& session,
                                                            const Resource& resource) {
  const bool dry_run = run.global().dry_run;
  // The lock comes first, so that the snapshot has the partitions of the writers it waited for.
  client::BeginOptions begin;
  if (!dry_run)
    begin.locks = {{resource.database, resource.table, "", client::LockMode::kExclWrite}};
  begin.lock_options.wait = run.global().timeout.value_or(begin.lock_options.wait);
  SKEP_ASSIGN_OR_RETURN(const auto txn, session.Begin(begin));
  SKEP_ASSIGN_OR_RETURN(auto partitions, PartitionsNamedBy(*txn->core(), resource));
  if (!dry_run) {
    SKEP_ASSIGN_OR_RETURN(
        const auto statement,
        client::Statement::Open(
            txn->core(), run.io().fs, resource.name(), client::WriteKind::kOverwrite));
    for (const std::string& partition : partitions) {
      SKEP_RETURN_IF_ERROR(statement->Truncate(partition));
    }
    SKEP_RETURN_IF_ERROR(statement->Finish().status());
  }
  SKEP_RETURN_IF_ERROR(txn->Commit());
  return partitions;
}

// Returns the number of rows.
absl::StatusOr<int64_t> LoadFiles(Run& run,
                                  client::Session& session,
                                  const Resource& resource,
                                  const Load& options) {
  SKEP_ASSIGN_OR_RETURN(const auto txn, session.Begin());
  const auto kind = options.overwrite ? client::WriteKind::kOverwrite : client::WriteKind::kInsert;
  SKEP_ASSIGN_OR_RETURN(const auto statement,
                        client::Statement::Open(txn->core(), run.io().fs, resource.name(), kind));
  for (const std::string& file : options.files) {
    SKEP_RETURN_IF_ERROR(
        ingest::AsInputStatus(statement->Load(resource.partition, run.AbsolutePath(file))));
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
    if (answer == Answer::kNo) {
      run.Say("nothing was removed");
      return kFailed;
    }
  }
  SKEP_ASSIGN_OR_RETURN(const auto partitions, TruncatePartitions(run, *session, resource));
  const Json reply = {
      {"table", resource.name().ToString()}, {"partitions", partitions}, {"dryRun", dry_run}};
  SKEP_RETURN_IF_ERROR(
      PrintReply(run, reply, (dry_run ? "would truncate " : "truncated ") + name + "\n"));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const Load& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  if (run.global().dry_run) return UsageError("load has no --dry-run; nothing was changed");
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
