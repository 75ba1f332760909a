// `describe`, which other commands answer, and the commands that print a fixed text.

#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "storage/base/text.h"

namespace skep::cli {

absl::StatusOr<int> RunCommand(Run& run, const DescribeObject& options) {
  const std::string kind = AsciiLower(options.kind);
  if (options.name.empty() && kind.find('.') != std::string::npos)
    return RunCommand(run, ShowTable{kind});
  if (kind == "table") return RunCommand(run, ShowTable{options.name});
  if (const int64_t id = ParseInt64(options.name).value_or(0); id > 0) {
    if (kind == "transaction") return RunCommand(run, ExplainTransaction{id});
    if (kind == "lock") return RunCommand(run, ExplainLock{id});
    if (kind == "compaction") return RunCommand(run, ShowCompactions{.id = id});
  }
  return UsageError("give DB.TABLE, or transaction, lock or compaction and an id");
}

absl::StatusOr<int> RunCommand(Run& run, const PrintText& options) {
  run.io().out << options.text;
  return kDone;
}

}  // namespace skep::cli
