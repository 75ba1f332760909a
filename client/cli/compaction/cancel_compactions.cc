#include <fmt/format.h>

#include "client/cli/commands.h"
#include "client/cli/output/error_text.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "storage/base/status_macros.h"

namespace skep::cli {

absl::StatusOr<int> RunCommand(Run& run, const CancelCompactions& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  const bool dry_run = run.global().dry_run;
  const char* method =
      dry_run ? "CompactionService.GetCompaction" : "CompactionService.CancelCompaction";
  Json compactions = Json::array();
  std::string text;
  int code = kDone;
  for (const int64_t id : options.ids) {
    const auto answer = run.Call(method, Json({{"compactionId", id}}).dump());
    if (!answer.ok()) {
      run.io().err << ErrorText(fmt::format("cancel compaction {}", id),
                                answer.status(),
                                run.endpoint(),
                                run.global().verbose ? Detail::kVerbose : Detail::kShort);
      code = ExitCodeOf(answer.status());
      continue;
    }
    SKEP_ASSIGN_OR_RETURN(const Json reply, ParseReply(*answer));
    compactions.push_back(Object(reply, "compaction"));
    const std::string state = Enum(compactions.back(), "state", "COMPACTION_STATE_");
    if (dry_run && state != "INITIATED" && state != "WORKING") {
      text += fmt::format("compaction {} is neither queued nor running\n", id);
      code = kConflict;
    } else {
      text += fmt::format("compaction {} {}cancelled\n", id, dry_run ? "would be " : "");
    }
  }
  SKEP_RETURN_IF_ERROR(PrintReply(run, {{"compactions", compactions}}, text));
  return code;
}

}  // namespace skep::cli
