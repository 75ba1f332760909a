#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/patient_run.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {

absl::StatusOr<int> RunCommand(Run& run, const Backup&) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  // A large store takes longer than other calls may.
  SKEP_ASSIGN_OR_RETURN(const auto reply, PatientRun(run)->Call(v1::CreateBackupRequest()));
  SKEP_RETURN_IF_ERROR(PrintReply(run, reply, Printable(reply.path()) + "\n"));
  run.Say("backed up " + FormatBytes(reply.size_bytes()) + " on the server");
  return kDone;
}

}  // namespace skep::cli
