#include <fmt/format.h>

#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "storage/base/status_macros.h"

namespace skep::cli {
namespace {

// `Request` is one that names a compaction and is answered with it.
template <class Request>
absl::StatusOr<v1::Compaction> CallWithId(Run& run, int64_t id) {
  Request request;
  request.set_compaction_id(id);
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(request));
  return reply.compaction();
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const CancelCompactions& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  const bool dry_run = run.global().dry_run;
  std::vector<v1::Compaction> compactions;
  std::string text;
  int code = kDone;
  for (const int64_t id : options.ids) {
    const auto answer = dry_run ? CallWithId<v1::GetCompactionRequest>(run, id)
                                : CallWithId<v1::CancelCompactionRequest>(run, id);
    if (!answer.ok()) {
      run.PrintError(fmt::format("cancel compaction {}", id), answer.status());
      code = ExitCodeOf(answer.status());
      continue;
    }
    const v1::CompactionState state = compactions.emplace_back(*answer).state();
    if (dry_run && state != v1::COMPACTION_STATE_INITIATED &&
        state != v1::COMPACTION_STATE_WORKING) {
      text += fmt::format("compaction {} is neither queued nor running\n", id);
      code = kConflict;
    } else {
      text += fmt::format("compaction {} {}cancelled\n", id, dry_run ? "would be " : "");
    }
  }
  SKEP_ASSIGN_OR_RETURN(const Json json, JsonArrayOf(compactions));
  SKEP_RETURN_IF_ERROR(PrintReply(run, {{"compactions", json}}, text));
  return code;
}

}  // namespace skep::cli
