#include <fmt/format.h>

#include "client/cli/commands.h"
#include "client/cli/output/confirm.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/output/reply.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/quote.h"

namespace skep::cli {
namespace {

// "SHARED_READ on sales.orders of ann@host1, transaction 7, acquired 3m ago"
std::string DescribeLock(const v1::Lock& lock, const TimeCells& times) {
  const bool held = lock.state() == v1::LOCK_STATE_ACQUIRED;
  std::string text = fmt::format("{} on {} of {}",
                                 EnumWord(lock.kind()),
                                 ResourceOf(lock.resource()),
                                 OwnerText(lock.user(), lock.host()));
  if (lock.txn_id() != 0) text += ", transaction " + std::to_string(lock.txn_id());
  return text + (held ? ", acquired " + times.Show(lock.acquire_time())
                      : ", waiting since " + times.Show(lock.request_time()));
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const ReleaseLock& options) {
  v1::ExplainLockRequest explain;
  explain.set_lock_id(options.lock);
  SKEP_ASSIGN_OR_RETURN(const auto explained, run.Call(explain));
  std::string shown;
  bool ends_a_transaction = false;
  for (const auto& lock : explained.locks()) {
    shown += "  " + Printable(DescribeLock(lock, TimesOf(run))) + "\n";
    ends_a_transaction |=
        options.force && lock.txn_id() != 0 && lock.state() == v1::LOCK_STATE_ACQUIRED;
  }
  if (run.global().dry_run) {
    run.Say(fmt::format("would release lock {}:", options.lock));
    run.io().out << shown;
    return kDone;
  }
  if (!run.global().yes) run.io().err << fmt::format("lock {}:\n", options.lock) << shown;
  SKEP_ASSIGN_OR_RETURN(
      Answer yes,
      Confirm(run,
              ends_a_transaction
                  ? "Release it? Its transaction will have to abort, and its writes will be lost."
                  : "Release it?"));
  if (yes == Answer::kNo) return Declined(run, "released");
  v1::ReleaseLockRequest request;
  request.set_lock_id(options.lock);
  request.set_force(options.force);
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(request));
  SKEP_RETURN_IF_ERROR(PrintReply(run, reply, fmt::format("lock {} released\n", options.lock)));
  return kDone;
}

}  // namespace skep::cli
