#include "client/cli/tool.h"

#include <variant>

#include "client/cli/command_line.h"
#include "client/cli/commands.h"
#include "client/cli/error_text.h"
#include "client/cli/exit_codes.h"
#include "client/cli/usage.h"
#include "storage/base/text.h"

namespace skep::cli {

namespace {

// "cannot …": commands are verbs, but for a few.
std::string Deed(const std::string& words) {
  if (words == "backup") return "back up the store";
  if (words == "sql") return "run SQL";
  if (words == "compact-dir") return "compact the directory";
  if (words == "read-splits") return "read the splits";
  if (words == "upgrade-check") return "check the warehouse";
  if (words == "trash list") return "list the trash";
  if (words == "trash restore") return "restore from the trash";
  return words == "status" ? "show the status" : words == "orc" ? "show the ORC file" : words;
}

}  // namespace

int RunTool(const std::vector<std::string>& arguments, Context& context) {
  for (const std::string& argument : arguments) {
    if (IsValidUtf8(argument)) continue;
    context.err << "skepctl: the argument " << Printable(argument) << " is not valid UTF-8\n";
    return kUsage;
  }
  std::variant<Invocation, CommandLineAnswer> parsed = ParseCommandLine(arguments);
  if (const auto* answer = std::get_if<CommandLineAnswer>(&parsed)) {
    (answer->exit_code == kDone ? context.out : context.err) << answer->text;
    return answer->exit_code;
  }
  const Invocation& invocation = std::get<Invocation>(parsed);
  Run run(context, invocation);
  absl::StatusOr<int> code = std::visit(
      [&run](const auto& options) { return RunCommand(run, options); }, invocation.command);
  context.out.flush();
  if (!context.out.good()) {
    if (context.reader_is_gone()) return kDone;  // nobody to complain to
    context.err
        << "skepctl: the output could not be written to its end: is there room for it? What "
           "is there is not whole\n";
    return kFailed;
  }
  if (code.ok()) return *code;
  const std::string endpoint =
      invocation.global.endpoint.empty() ? context.endpoint : invocation.global.endpoint;
  context.err << ErrorText(Deed(invocation.words),
                           code.status(),
                           endpoint,
                           invocation.global.verbose ? Detail::kVerbose : Detail::kShort);
  return IsUsage(code.status()) ? kUsage : ExitCodeOf(code.status());
}

}  // namespace skep::cli
