#include <algorithm>

#include <fmt/format.h>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/compaction/targets.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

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

// The queued ones come first, so that no worker goes on to the next.
absl::Status AddUnfinishedIds(Run& run, const Targets& targets, std::vector<int64_t>* ids) {
  std::vector<int64_t> running;
  for (const TableRow& table : targets.tables) {
    v1::ListCompactionsRequest request;
    *request.mutable_table() = ProtoName(table.name);
    request.add_states(v1::COMPACTION_STATE_INITIATED);
    request.add_states(v1::COMPACTION_STATE_WORKING);
    SKEP_ASSIGN_OR_RETURN(const auto reply, run.List(request));
    for (const v1::Compaction& one : reply.compactions()) {
      SKEP_ASSIGN_OR_RETURN(const bool has, targets.Has(table, one.partition()));
      const bool runs = one.state() == v1::COMPACTION_STATE_WORKING;
      if (has) (runs ? running : *ids).push_back(one.compaction_id());
    }
  }
  ids->insert(ids->end(), running.begin(), running.end());
  return absl::OkStatus();
}

// Returns the exit code for the tables that were passed over.
absl::StatusOr<int> FindIds(Run& run, const CancelCompactions& options, std::vector<int64_t>* ids) {
  if (run.global().limit > 0) return UsageError(kLimitChoosesNothing);
  int code = kDone;
  for (const std::string& target : options.targets) {
    if (const std::optional<int64_t> id = ParseInt64(target)) {
      if (!options.where.empty())
        return UsageError("--where takes a table or a database, not an id");
      ids->push_back(*id);
      continue;
    }
    SKEP_ASSIGN_OR_RETURN(const Targets targets, FindTargets(run, target, options.where));
    SKEP_RETURN_IF_ERROR(AddUnfinishedIds(run, targets, ids));
    if (targets.code != kDone) code = targets.code;
  }
  return code;
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const CancelCompactions& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  const bool dry_run = run.global().dry_run;
  std::vector<int64_t> ids;
  SKEP_ASSIGN_OR_RETURN(int code, FindIds(run, options, &ids));
  if (ids.empty()) run.Say("no such compaction is queued or running");
  std::vector<v1::Compaction> compactions;
  std::string text;
  for (const int64_t id : ids) {
    const auto answer = dry_run ? CallWithId<v1::GetCompactionRequest>(run, id)
                                : CallWithId<v1::CancelCompactionRequest>(run, id);
    if (!answer.ok()) {
      const int failure = ExitCodeOf(answer.status());
      const bool is_named = std::ranges::count(options.targets, id, ParseInt64) > 0;
      if (!is_named && (failure == kConflict || failure == kNotFound)) continue;  // ended
      run.PrintError(fmt::format("cancel compaction {}", id), answer.status());
      code = failure;
      if (failure == kUnavailable) break;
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
