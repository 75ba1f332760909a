// `alter table` and `rename table`.

#include <algorithm>
#include <string>
#include <vector>

#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/output/confirm.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/session/table_info.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::cli {
namespace {

using client::ColumnChange;

absl::Status ParseColumnChange(const std::string& option,
                               const std::string& value,
                               std::vector<ColumnChange>* changes) {
  using Kind = ColumnChange::Kind;
  if (option == "--drop-column") {
    changes->push_back({Kind::kDrop, {value}});
  } else if (option == "--add-columns" || option == "--change-columns") {
    const absl::StatusOr<std::vector<Column>> columns = ParseColumns(value);
    if (!columns.ok()) return AsUsage(Annotate(columns.status(), option));
    for (const client::ColumnSpec& column : client::ColumnSpecsOf(*columns)) {
      changes->push_back({option == "--add-columns" ? Kind::kAdd : Kind::kChange, column});
    }
  } else {
    const std::vector<std::string_view> names = SplitText(value, '=');
    if (names.size() != 2) return UsageError(option + " takes two names, as in a=b");
    changes->push_back({option == "--rename-column" ? Kind::kRename : Kind::kMove,
                        {std::string(TrimBlanks(names[0]))},
                        std::string(TrimBlanks(names[1]))});
  }
  return absl::OkStatus();
}

absl::Status PrintAlteredColumns(Run& run,
                                 const TableName& name,
                                 const std::vector<client::ColumnSpec>& columns) {
  const bool dry_run = run.global().dry_run;
  Json reply = {{"table", name.ToString()}, {"dryRun", dry_run}};
  std::vector<std::string> shown;
  for (const auto& [column, type, comment] : columns) {
    reply["columns"].push_back({{"name", column}, {"type", type}, {"comment", comment}});
    shown.emplace_back(column).append(" ").append(type);
  }
  const std::string text =
      name.ToString() + (dry_run ? " would have " : " now has ") + JoinText(shown, ", ");
  return PrintReply(run, reply, Printable(text) + "\n");
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const AlterTable& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(const TableName name, ParseTableArgument(options.table));
  std::vector<ColumnChange> changes;
  for (const auto& [option, value] : options.changes) {
    SKEP_RETURN_IF_ERROR(ParseColumnChange(option, value, &changes));
  }
  if (changes.empty()) return UsageError("nothing to change; see skepctl alter table --help");
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  const bool dry_run = run.global().dry_run;
  if (!dry_run && std::ranges::count(changes, ColumnChange::Kind::kDrop, &ColumnChange::kind) > 0) {
    SKEP_ASSIGN_OR_RETURN(
        const Answer answer,
        Confirm(run, "Drop columns of " + name.ToString() + " with their values?"));
    if (answer == Answer::kNo) return Declined(run, "changed");
  }
  SKEP_ASSIGN_OR_RETURN(const auto columns,
                        session->AlterColumns(name, changes, run.lock_options(), dry_run));
  SKEP_RETURN_IF_ERROR(PrintAlteredColumns(run, name, columns));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const RenameTable& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(const TableName from, ParseTableArgument(options.table));
  SKEP_ASSIGN_OR_RETURN(const TableName to, ParseTableArgument(options.new_name));
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  SKEP_RETURN_IF_ERROR(session->RenameTable(from, to, run.lock_options()));
  SKEP_RETURN_IF_ERROR(PrintReply(run,
                                  {{"table", from.ToString()}, {"newName", to.ToString()}},
                                  "renamed " + from.ToString() + " to " + to.ToString() + "\n"));
  return kDone;
}

}  // namespace skep::cli
