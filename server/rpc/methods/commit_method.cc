#include "server/rpc/methods/commit_method.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/rpc/commands/txn_commands.h"
#include "server/rpc/methods/root_methods.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::rpc {
namespace {

// Adds the spellings of the partition that hold files to `command`. Returns whether there are any.
absl::StatusOr<bool> FindUsedDirectories(fs::FileSystem& fs,
                                         const state::PartitionCheck& check,
                                         state::CommitTxn& command) {
  std::vector<std::string> names = check.other_spellings;
  if (!names.empty() && absl::IsNotFound(fs.Stat(check.location).status())) {
    return MakeError(ErrorReason::kStorageUnreadable,
                     check.location + " is missing; mount the warehouse and commit again",
                     {{"path", check.location}, {"errno", "ENOENT"}});
  }
  if (check.is_new) names.insert(names.begin(), check.directory);
  bool found = false;
  for (const std::string& name : names) {
    const auto entries = fs.List(PartitionDirectory(check.location, name));
    // A directory that cannot be listed may hold files.
    if (entries.ok() ? entries->empty() : absl::IsNotFound(entries.status())) continue;
    command.used_directories.emplace_back(check.table, name);
    found = true;
  }
  return found;
}

absl::Status CreatePartitionDirectory(fs::FileSystem& fs, const state::PartitionCheck& check) {
  // Creating the table's own directory would make an unmounted warehouse look empty.
  if (!check.is_new || !fs.Stat(check.location).ok()) return absl::OkStatus();
  return Annotate(fs.CreateDirectories(PartitionDirectory(check.location, check.directory)),
                  "new partition " + check.directory);
}

absl::Status RunPartitionCheck(fs::FileSystem& fs,
                               const state::PartitionCheck& check,
                               state::CommitTxn& command) {
  SKEP_ASSIGN_OR_RETURN(const bool used, FindUsedDirectories(fs, check, command));
  return used ? absl::OkStatus() : CreatePartitionDirectory(fs, check);
}

void CheckThenCommit(const Dependencies& d,
                     Context& context,
                     state::CommitTxn given,
                     std::vector<state::PartitionCheck> checks) {
  const auto command = std::make_shared<state::CommitTxn>(std::move(given));
  const auto response = std::make_shared<v1::CommitTransactionResponse>();
  LookThenRun(
      d,
      context,
      [&d, command, checks = std::move(checks)] {
        for (const state::PartitionCheck& check : checks)
          SKEP_RETURN_IF_ERROR(RunPartitionCheck(d.fs, check, *command));
        return absl::OkStatus();
      },
      [command, response](state::State& state, state::Now now, state::Unit& unit) {
        const absl::StatusOr<state::CommittedTxn> committed = state.Commit(*command, now, unit);
        if (committed.ok()) wire::ToProto(*committed, response.get());
        return committed.status();
      },
      [response](Ticket& ticket) { ticket.Reply(std::move(*response)); });
}

void CreateInBackground(const Dependencies& d, state::PartitionCheck check) {
  d.pool.Post([&fs = d.fs, check = std::move(check)] {
    const absl::Status status = CreatePartitionDirectory(fs, check);
    if (status.ok()) return;
    Log(LogLevel::kWarn, "partition.create_failed", {{"error", MessageOf(status)}});
  });
}

}  // namespace

absl::Status CommitTransaction(const Dependencies& dependencies,
                               const v1::CommitTransactionRequest& request,
                               Context& context,
                               v1::CommitTransactionResponse* response) {
  SKEP_ASSIGN_OR_RETURN(state::CommitTxn command, wire::FromProto(request));
  std::vector<state::PartitionCheck> checks = context.state.PartitionChecks(command);
  loop::Call& call = context.call.call;
  // A commit that waits for the pool holds up the rest of a session stream. So there it waits only
  // for an unusual spelling, on which its outcome depends.
  const auto must_wait = [&call](const state::PartitionCheck& check) {
    return !call.ordered() || !check.other_spellings.empty();
  };
  if (std::ranges::any_of(checks, must_wait)) {
    CheckThenCommit(dependencies, context, std::move(command), std::move(checks));
    return absl::OkStatus();
  }
  for (state::PartitionCheck& check : checks) CreateInBackground(dependencies, std::move(check));
  SKEP_ASSIGN_OR_RETURN(const state::CommittedTxn committed,
                        context.state.Commit(command, context.now, context.unit));
  wire::ToProto(committed, response);
  return absl::OkStatus();
}

}  // namespace skep::rpc
