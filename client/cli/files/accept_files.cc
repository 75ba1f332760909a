// `accept-files`: makes the server's record of a table's files match its directories.

#include <fmt/format.h>

#include "client/catalog/upgrade_check.h"
#include "client/cli/arguments/resource.h"
#include "client/cli/commands.h"
#include "client/cli/files/file_auditor.h"
#include "client/cli/files/suspect_files.h"
#include "client/cli/output/confirm.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/session/table_wire.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

std::string DescribeDifferences(const v1::CheckFilesResponse& reply) {
  std::string text;
  const auto& problems = reply.problems();
  for (const auto& problem : problems) {
    text +=
        fmt::format("{:<10} {}\n", AsciiLower(EnumWord(problem.kind())), Printable(problem.path()));
  }
  const int64_t more = reply.problem_count() - std::ssize(problems);
  return more > 0 ? fmt::format("{}and {} more\n", text, more) : text;
}

// The server knows of changed contents only once it has read them. Finding them takes a read of
// every file, so that is left for when nothing else differs.
absl::StatusOr<v1::CheckFilesResponse> FindDifferences(Run& run,
                                                       FileAuditor& auditor,
                                                       const Resource& target) {
  SKEP_ASSIGN_OR_RETURN(auto known, auditor.Check(target.name(), target.partition));
  if (known.problem_count() > 0) return known;
  SKEP_ASSIGN_OR_RETURN(const auto found, run.Call(client::RequestForTable(target.name())));
  SKEP_ASSIGN_OR_RETURN(const auto suspects,
                        FindSuspectFiles(run, found.table(), target.partition));
  if (suspects.empty()) return known;
  return auditor.Check(target.name(), target.partition, suspects);
}

absl::StatusOr<v1::CheckFilesResponse> AcceptDifferences(Run& run,
                                                         FileAuditor& auditor,
                                                         const Resource& target,
                                                         const v1::CheckFilesResponse& found) {
  const TableName name = target.name();
  SKEP_ASSIGN_OR_RETURN(client::Session* const session, run.session());
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(client::RequestForTable(name)));
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, client::TableInfoFromProto(reply.table()));
  std::set<std::string> partitions;
  for (const v1::FileProblem& problem : found.problems()) partitions.insert(problem.partition());
  if (found.problem_count() > found.problems_size() && !table.schema.partition_columns.empty()) {
    SKEP_ASSIGN_OR_RETURN(const auto all, session->ListPartitions(name));
    partitions.insert(all.begin(), all.end());
  }
  SKEP_RETURN_IF_ERROR(client::MarkIfFirstLayout(*session, run.io().fs, table, partitions));
  return auditor.Accept(name, target.partition);
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const AcceptFiles& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(const Resource target, ParseResource(options.target, Scope::kTable));
  FileAuditor auditor(run);
  SKEP_ASSIGN_OR_RETURN(auto reply, FindDifferences(run, auditor, target));
  const bool accepts = reply.problem_count() > 0 && !run.global().dry_run;
  if (reply.problem_count() > 0) {
    const std::string advice = auditor.AdviseOnReplicas(target.name()).value_or("");
    if (!advice.empty()) run.Warn(advice);
  }
  if (accepts) {
    if (!run.global().yes) run.io().err << DescribeDifferences(reply);
    SKEP_ASSIGN_OR_RETURN(
        const Answer answer,
        Confirm(run,
                "Accept these? Rows of missing files are lost, rows that they deleted or replaced "
                "may return, and unexpected and changed files are read."));
    if (answer == Answer::kNo) return Declined(run, "accepted");
    SKEP_ASSIGN_OR_RETURN(reply, AcceptDifferences(run, auditor, target, reply));
  }
  SKEP_ASSIGN_OR_RETURN(Json json, JsonOf(reply));
  json["dryRun"] = run.global().dry_run;
  SKEP_RETURN_IF_ERROR(PrintReply(run, json, DescribeDifferences(reply)));
  const int64_t count = reply.problem_count();
  run.Say(count == 0
              ? "the files of " + target.ToString() + " are as recorded"
              : (accepts ? "accepted " : "would try to accept ") + Counted(count, "difference"));
  return kDone;
}

}  // namespace skep::cli
