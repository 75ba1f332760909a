#include <algorithm>

#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/output/confirm.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/listing.h"
#include "client/cli/output/print.h"
#include "client/cli/transactions/transactions.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

constexpr size_t kTypeTheCountAbove = 10;
constexpr size_t kIdsPerCall = 10'000;

struct Target {
  int64_t id = 0;
  std::string
      what;  // "ann@host1 (query 5), opened 3m ago, writes sales.orders"; empty if not known
};

std::string Describe(const v1::Transaction& txn, const TimeCells& times) {
  const std::string text = OwnerOf(txn) + ", opened " + times.Show(txn.open_time());
  return txn.tables().empty() ? text : text + ", writes " + Joined(txn.tables());
}

absl::StatusOr<std::vector<Target>> TargetsByFilter(Run& run, const AbortTransactions& options) {
  ShowTransactions filter;
  filter.user = options.user;
  filter.older_than = options.older_than;
  SKEP_ASSIGN_OR_RETURN(const auto reply, ListTransactions(run, filter));
  std::vector<Target> targets;
  for (const auto& txn : reply.transactions()) {
    targets.push_back({txn.txn_id(), Describe(txn, TimesOf(run))});
  }
  return targets;
}

absl::StatusOr<std::vector<Target>> TargetsById(Run& run, const std::vector<int64_t>& ids) {
  std::vector<Target> targets;
  for (int64_t id : ids) {
    v1::GetTransactionRequest request;
    request.set_txn_id(id);
    SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(request));
    const auto& txn = reply.transaction();
    const std::string state = AsciiLower(EnumWord(txn.state()));
    targets.push_back({id, state == "open" ? Describe(txn, TimesOf(run)) : state});
  }
  return targets;
}

void ShowTargets(Run& run, const std::vector<Target>& targets) {
  for (const Target& target : targets)
    run.io().err << "  " << target.id << "  " << Printable(target.what) << "\n";
}

absl::StatusOr<Answer> AskAbout(Run& run, const std::vector<Target>& targets, bool bulk) {
  const std::string these = Counted(std::ssize(targets), "transaction");
  if (!run.global().yes) {
    run.io().err << these << " to abort; what they wrote is lost:\n";
    ShowTargets(run, targets);
  }
  if (bulk && targets.size() > kTypeTheCountAbove) {
    return ConfirmByTyping(run, "Abort " + these + "?", std::to_string(targets.size()));
  }
  return Confirm(run, "Abort " + these + "?");
}

// Returns the replies of all calls merged into one.
absl::StatusOr<v1::AbortTransactionsResponse> AbortAll(Run& run,
                                                       const std::vector<Target>& targets) {
  v1::AbortTransactionsResponse joined;
  for (size_t begin = 0; begin < targets.size(); begin += kIdsPerCall) {
    v1::AbortTransactionsRequest request;
    request.set_by_operator(true);
    for (size_t i = begin; i < std::min(targets.size(), begin + kIdsPerCall); ++i)
      request.add_txn_ids(targets[i].id);
    SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(request));
    joined.MergeFrom(reply);
  }
  return joined;
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const AbortTransactions& options) {
  const bool bulk = options.ids.empty();
  if (bulk && options.user.empty() && !options.older_than.has_value()) {
    return UsageError("no transactions specified; give ids, --user or --older-than",
                      {{"field", "ids"}});
  }
  std::vector<Target> targets;
  if (bulk) {
    SKEP_ASSIGN_OR_RETURN(targets, TargetsByFilter(run, options));
  } else {
    SKEP_ASSIGN_OR_RETURN(targets, TargetsById(run, options.ids));
  }
  if (targets.empty()) {
    run.Say("no open transactions match");
    return kDone;
  }
  if (run.global().dry_run) {
    run.Say("would abort " + std::to_string(targets.size()) + ":");
    for (const Target& target : targets)
      run.io().out << target.id << "  " << Printable(target.what) << "\n";
    return kDone;
  }
  SKEP_ASSIGN_OR_RETURN(Answer answer, AskAbout(run, targets, bulk));
  if (answer == Answer::kNo) return Declined(run, "aborted");
  SKEP_ASSIGN_OR_RETURN(const auto reply, AbortAll(run, targets));
  std::string text;
  for (const int64_t id : reply.aborted()) text += fmt::format("{}  aborted\n", id);
  for (const int64_t id : reply.already_committed())
    text += fmt::format("{}  already committed\n", id);
  for (const int64_t id : reply.not_found()) text += fmt::format("{}  not known\n", id);
  SKEP_ASSIGN_OR_RETURN(Json json, JsonOf(reply));
  json.erase("more");
  SKEP_RETURN_IF_ERROR(PrintReply(run, json, text));
  if (!reply.not_found().empty()) return kNotFound;
  return reply.already_committed().empty() ? kDone : kConflict;
}

}  // namespace skep::cli
