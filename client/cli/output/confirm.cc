#include "client/cli/output/confirm.h"

#include "client/cli/arguments/usage.h"
#include "client/cli/output/exit_codes.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

absl::StatusOr<std::string> Ask(Run& run, const std::string& question) {
  Context& io = run.io();
  if (run.global().no_input || !io.in_is_terminal) {
    return UsageError(question + " There is no terminal to ask on; give --yes", {{"field", "yes"}});
  }
  io.err << question << " " << std::flush;
  std::string line;
  std::getline(io.in, line);
  return std::string(TrimBlanks(line));
}

}  // namespace

absl::StatusOr<Answer> Confirm(Run& run, const std::string& question) {
  if (run.global().yes) return Answer::kYes;
  SKEP_ASSIGN_OR_RETURN(std::string answer, Ask(run, question + " [y/N]"));
  answer = AsciiLower(answer);
  return answer == "y" || answer == "yes" ? Answer::kYes : Answer::kNo;
}

absl::StatusOr<Answer> ConfirmByTyping(Run& run,
                                       const std::string& question,
                                       const std::string& word) {
  if (run.global().yes) return Answer::kYes;
  SKEP_ASSIGN_OR_RETURN(std::string answer, Ask(run, question + " Type " + word + " to continue:"));
  return answer == word ? Answer::kYes : Answer::kNo;
}

int Declined(Run& run, const std::string& done) {
  run.Say("nothing was " + done);
  return kFailed;
}

}  // namespace skep::cli
