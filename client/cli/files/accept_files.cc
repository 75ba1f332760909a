// `accept-files`: makes the server's record of a table's files match its directories.

#include <fmt/format.h>

#include "client/cli/arguments/resource.h"
#include "client/cli/commands.h"
#include "client/cli/files/file_auditor.h"
#include "client/cli/output/confirm.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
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

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const AcceptFiles& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(const Resource target, ParseResource(options.target, Scope::kTable));
  FileAuditor auditor(run);
  SKEP_ASSIGN_OR_RETURN(auto reply, auditor.Check(target.name(), target.partition));
  const bool accepts = reply.problem_count() > 0 && !run.global().dry_run;
  if (accepts) {
    if (!run.global().yes) run.io().err << DescribeDifferences(reply);
    SKEP_ASSIGN_OR_RETURN(
        const Answer answer,
        Confirm(run,
                "Accept these? Rows of missing files are lost, rows that they deleted or replaced "
                "may return, and unexpected and changed files are read."));
    if (answer == Answer::kNo) {
      run.Say("nothing was accepted");
      return kFailed;
    }
    SKEP_ASSIGN_OR_RETURN(reply, auditor.Accept(target.name(), target.partition));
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
