#include "client/cli/transactions/explain.h"

#include <algorithm>
#include <set>
#include <string>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

// Transactions whose end lets the request go on: those that hold, not those that only wait.
std::set<int64_t> Holders(const v1::ExplainLockResponse& reply) {
  std::set<int64_t> txns;
  for (const auto& step : reply.steps()) {
    const auto& blocker = step.blocker();
    const bool held = blocker.state() == v1::LOCK_STATE_ACQUIRED;
    if (held && blocker.txn_id() != 0) txns.insert(blocker.txn_id());
  }
  return txns;
}

std::string LockTree(const v1::ExplainLockResponse& reply, const TimeCells& times) {
  std::string text = reply.summary() + "\n";
  for (const auto& lock : reply.locks()) {
    text += fmt::format("lock {}: {} {} on {}, requested {}\n",
                        lock.lock_id(),
                        AsciiLower(EnumWord(lock.state())),
                        EnumWord(lock.kind()),
                        ResourceOf(lock.resource()),
                        times.Show(lock.request_time()));
  }
  if (reply.queue_position() > 1) {
    text += fmt::format("waiting requests before it: {}\n", reply.queue_position() - 1);
  }
  if (const auto& waiters = reply.waiting_lock_ids(); !waiters.empty()) {
    text += "blocks locks: " + Joined(waiters) + "\n";
  }
  for (const auto& step : reply.steps()) {
    const auto& blocker = step.blocker();
    const bool held = blocker.state() == v1::LOCK_STATE_ACQUIRED;
    const std::string owner =
        blocker.txn_id() == 0 ? "" : "transaction " + std::to_string(blocker.txn_id()) + " of ";
    text += std::string(2 * static_cast<size_t>(std::max<int64_t>(1, step.level())), ' ');
    text += fmt::format("{} waits for lock {}: {} on {}, {} {} by {}{}",
                        step.waiting_lock_id(),
                        blocker.lock_id(),
                        EnumWord(blocker.kind()),
                        ResourceOf(blocker.resource()),
                        held ? "taken" : "requested",
                        times.Show(blocker.since_time()),
                        owner,
                        OwnerOf(blocker));
    if (step.queue_position() > 0) {
      text += fmt::format(" (position {} in its queue)", step.queue_position());
    }
    std::string beat = times.Show(step.last_heartbeat_time());
    text += beat.empty() ? "\n" : ", last heartbeat " + beat + "\n";
  }
  return text + ByForce(Holders(reply));
}

std::string TransactionText(const v1::Transaction& txn, const TimeCells& times) {
  const std::string state = AsciiLower(EnumWord(txn.state()));
  const std::string cause = AsciiLower(EnumWord(txn.abort_cause()));
  std::string text = fmt::format(
      "transaction {} is {}{}\n", txn.txn_id(), state, cause.empty() ? "" : " (" + cause + ")");
  if (state != "open") return text;
  text += fmt::format("opened {} by {}, last heartbeat {}\n",
                      times.Show(txn.open_time()),
                      OwnerOf(txn),
                      times.Show(txn.last_heartbeat_time()));
  if (!txn.tables().empty()) text += "writes to " + Joined(txn.tables()) + "\n";
  return text;
}

absl::StatusOr<v1::ExplainLockResponse> AskAboutLock(Run& run, int64_t id) {
  v1::ExplainLockRequest request;
  request.set_lock_id(id);
  return run.Call(request);
}

}  // namespace

std::string ByForce(const std::set<int64_t>& txns) {
  if (txns.empty()) return "";
  return fmt::format("  by force: skepctl abort transactions {} (what {} wrote is lost)\n",
                     fmt::join(txns, " "),
                     txns.size() == 1 ? "it" : "they");
}

absl::Status PrintExplanation(Run& run, const Json& reply, const std::string& text) {
  std::string safe;
  for (const std::string_view line : SplitText(text, '\n')) safe += Printable(line) + "\n";
  safe.pop_back();
  return PrintReply(run, reply, safe);
}

absl::StatusOr<int> RunCommand(Run& run, const ExplainTransaction& options) {
  v1::GetTransactionRequest request;
  request.set_txn_id(options.txn);
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(request));
  const TimeCells times = TimesOf(run);
  std::string text = TransactionText(reply.transaction(), times);
  std::vector<v1::ExplainLockResponse> locks;
  for (const int64_t id : reply.transaction().lock_ids()) {
    // The lock may have ended meanwhile.
    if (const auto lock = AskAboutLock(run, id); lock.ok())
      text += LockTree(locks.emplace_back(*lock), times);
  }
  SKEP_ASSIGN_OR_RETURN(const auto cleaner, run.Call(v1::ExplainCleanerRequest()));
  std::vector<v1::Compaction> delayed;
  for (const auto& entry : cleaner.entries()) {
    const auto is_this = [&](const auto& pin) { return pin.txn_id() == options.txn; };
    if (std::ranges::none_of(entry.pins(), is_this)) continue;
    const v1::Compaction& compaction = delayed.emplace_back(entry.compaction());
    text += fmt::format("delays the cleaning of {} (compaction {})\n",
                        TableOf(compaction.table()),
                        compaction.compaction_id());
  }
  SKEP_ASSIGN_OR_RETURN(Json json, JsonOf(reply));
  SKEP_ASSIGN_OR_RETURN(json["locks"], JsonArrayOf(locks));
  SKEP_ASSIGN_OR_RETURN(json["delaysCleaningOf"], JsonArrayOf(delayed));
  SKEP_RETURN_IF_ERROR(PrintExplanation(run, json, text));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const ExplainLock& options) {
  SKEP_ASSIGN_OR_RETURN(const auto reply, AskAboutLock(run, options.lock));
  SKEP_ASSIGN_OR_RETURN(const Json json, JsonOf(reply));
  SKEP_RETURN_IF_ERROR(PrintExplanation(run, json, LockTree(reply, TimesOf(run))));
  return kDone;
}

}  // namespace skep::cli
