#include "client/cli/tool.h"

#include <filesystem>
#include <sstream>
#include <variant>

#include "client/cli/arguments/command_line.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/local_warehouse.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/terminal.h"
#include "storage/base/text.h"

namespace skep::cli {

namespace {

// "cannot …": commands are verbs, but for a few.
std::string Deed(const std::string& words) {
  if (words == "backup") return "back up the store";
  if (words == "handover") return "hand over";
  if (words == "doctor") return "examine the server";
  if (words == "convert-config") return "convert the configuration";
  if (words == "token create") return "create a token";
  if (words == "accept-warehouse") return "accept the warehouse";
  if (words == "sql") return "run SQL";
  if (words == "compact-dir") return "compact the directory";
  if (words == "read-splits") return "read the splits";
  if (words == "upgrade-check") return "check the warehouse";
  if (words == "trash list") return "list the trash";
  if (words == "trash restore") return "restore from the trash";
  return words == "status" ? "show the status" : words == "orc" ? "show the ORC file" : words;
}

int RunOnce(const Invocation& invocation, Context& context) {
  Run run(context, invocation);
  absl::StatusOr<int> code = std::visit(
      [&run](const auto& options) { return RunCommand(run, options); }, invocation.command);
  context.out.flush();
  if (!context.out.good()) {
    if (context.reader_is_gone()) return kDone;  // nobody to complain to
    context.err << "skepctl: could not write all of the output, so it is incomplete; check for a "
                   "full disk\n";
    return kFailed;
  }
  if (code.ok()) return *code;
  run.PrintError(Deed(invocation.words), code.status());
  return IsUsage(code.status()) ? kUsage : ExitCodeOf(code.status());
}

// Runs until it is interrupted, also while the server is away. A terminal is redrawn; elsewhere the
// output is repeated when it has changed.
int Watch(const Invocation& invocation, Context& context) {
  const auto interval = std::max(*invocation.global.watch, std::chrono::milliseconds(100));
  const auto pause = [&] { context.clock.SleepFor(interval); };
  for (std::optional<std::string> shown; true; pause()) {
    std::ostringstream out;
    std::ostringstream err;
    Context captured{context.in,
                     out,
                     err,
                     false,
                     false,
                     context.endpoint,
                     context.user,
                     context.working_directory,
                     context.clock,
                     context.fs,
                     context.connect,
                     context.watch_events,
                     context.interrupted,
                     context.catch_interrupts,
                     context.reader_is_gone};
    const int code = RunOnce(invocation, captured);
    if (const std::string text = out.str() + err.str(); std::exchange(shown, text) != text) {
      if (context.out_is_terminal) context.out << ClearScreen;
      context.out << out.str() << std::flush;
      context.err << err.str() << std::flush;
    }
    if (code == kUsage) return code;
    if (context.reader_is_gone()) return kDone;
    if (!context.out.good()) return kFailed;
  }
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
  Invocation& invocation = std::get<Invocation>(parsed);
  if (invocation.global.output == Output::kParquet && context.out_is_terminal) {
    context.err << "skepctl: -o parquet is not for a terminal; add > FILE.parquet\n";
    return kUsage;
  }
  absl::StatusOr<std::unique_ptr<LocalWarehouse>> local;
  std::string created;
  if (Run run(context, invocation); IsLocalWarehouse(run.endpoint())) {
    if (std::error_code error; !std::filesystem::exists(run.endpoint(), error))
      created = run.endpoint();
    local = LocalWarehouse::Open(run.endpoint());
    if (!local.ok()) {
      run.PrintError("open the warehouse", local.status());
      return ExitCodeOf(local.status());
    }
    invocation.global.local_endpoint = (*local)->endpoint();
  }
  const int code =
      invocation.global.watch ? Watch(invocation, context) : RunOnce(invocation, context);
  if (code != kDone && !created.empty())
    Run(context, invocation).Say("note: " + created + " did not exist, and is a new warehouse");
  return code;
}

}  // namespace skep::cli
