#include <algorithm>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/compaction/compaction_text.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/output/terminal.h"
#include "client/session/pending_compaction.h"
#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/hive/row_order.h"
#include "storage/model/remedy.h"

namespace skep::cli {
namespace {

using client::PendingCompaction;
using std::chrono::milliseconds;

constexpr milliseconds kPinCheckInterval{200};
constexpr milliseconds kCountInterval{2000};  // for the line of progress
// A visible result is what was asked for; files that nobody reads go within moments of it, so a
// little patience usually shows the end of it all.
constexpr milliseconds kCleaningGrace{10'000};

constexpr auto kReady = v1::COMPACTION_STATE_READY_FOR_CLEANING;
constexpr auto kRefused = v1::COMPACTION_STATE_REFUSED;

// The partitions to compact: the one that was named, each one of a partitioned table, or none ("").
absl::StatusOr<std::vector<std::string>> Partitions(Run& run, const Resource& resource) {
  if (!resource.partition.empty()) return std::vector<std::string>{resource.partition};
  v1::GetTableRequest request;
  *request.mutable_name() = ProtoName(resource.name());
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(request));
  if (reply.table().partition_columns().empty()) return std::vector<std::string>{""};
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  return session->ListPartitions(resource.name());
}

client::CompactionRequest RequestOf(const Resource& resource,
                                    const std::string& partition,
                                    const Compact& options) {
  using Kind = client::CompactionKind;
  const std::string type = AsciiLower(options.type);
  client::CompactionRequest request{.table = resource.name(),
                                    .partition = partition,
                                    .kind = type == "major"   ? Kind::kMajor
                                            : type == "minor" ? Kind::kMinor
                                                              : Kind::kRebalance,
                                    .pool = options.pool,
                                    .buckets = static_cast<int32_t>(options.buckets)};
  if (!options.order_by.empty())
    request.properties.emplace(kRebalanceOrderProperty, options.order_by);
  return request;
}

absl::StatusOr<int> PrintPlans(Run& run,
                               const Resource& resource,
                               const std::vector<std::string>& partitions,
                               const Compact& options) {
  Json plans = Json::array();
  std::string text;
  for (const std::string& partition : partitions) {
    v1::PlanCompactionRequest request;
    SKEP_ASSIGN_OR_RETURN(*request.mutable_request(),
                          client::RequestToCompact(RequestOf(resource, partition, options)));
    SKEP_ASSIGN_OR_RETURN(const auto plan, run.Call(request));
    text += Printable(ObjectName(resource.name(), partition));
    if (plan.nothing_to_do()) {
      text += ": nothing to do: " + Printable(plan.reason()) + "\n";
    } else {
      text += ": would run a " + AsciiLower(EnumWord(plan.type())) + " compaction" +
              BytesClause(plan.bytes()) + "\n";
      text += "  reads:  " + Printable(Joined(plan.inputs())) + "\n";
      text += "  writes: " + Printable(Joined(plan.outputs())) + "\n";
    }
    SKEP_ASSIGN_OR_RETURN(plans.emplace_back(), JsonOf(plan));
    plans.back()["partition"] = partition;
  }
  SKEP_RETURN_IF_ERROR(PrintReply(run, {{"plans", plans}}, text));
  return kDone;
}

class Compaction {
 public:
  Compaction(Run& run, const Resource& resource, const Compact& options)
      : run_(run), resource_(resource), options_(options), type_(AsciiLower(options.type)) {}

  absl::StatusOr<int> Start(const std::vector<std::string>& partitions) {
    SKEP_ASSIGN_OR_RETURN(client::Session * session, run_.session());
    const absl::Status status = PendingCompaction::EnqueueAll(*session,
                                                              RequestOf(resource_, "", options_),
                                                              partitions,
                                                              PendingCompaction::Joins::kSufficient,
                                                              &queue_);
    for (const PendingCompaction& queued : queue_) Tell(queued);
    SKEP_RETURN_IF_ERROR(status);
    return std::ranges::all_of(queue_, &PendingCompaction::is_own) ? kDone : kConflict;
  }

  absl::Status PrintReplies() {
    Json replies = Json::array();
    for (const auto* list : {&outdone_, &queue_}) {
      for (const PendingCompaction& queued : *list) {
        SKEP_ASSIGN_OR_RETURN(replies.emplace_back(), JsonOf(queued.reply()));
        if (!options_.wait) continue;
        SKEP_ASSIGN_OR_RETURN(replies.back()["compaction"], JsonOf(queued.last()));
      }
    }
    const Output output = run_.global().OutputOr(Output::kTable);
    if (output == Output::kJson) {
      run_.io().out << Json({{"compactions", replies}}).dump(2) << "\n";
    } else if (output == Output::kJsonl) {
      for (const Json& reply : replies) run_.io().out << reply.dump() << "\n";
    } else if (output == Output::kName) {
      for (const PendingCompaction& queued : queue_)
        run_.io().out << queued.reply().compaction_id() << "\n";
    }
    return absl::OkStatus();
  }

  // Until every compaction is decided, and a moment longer for the cleaner.
  absl::StatusOr<int> Wait() {
    SKEP_ASSIGN_OR_RETURN(const bool works, SomebodyWorks());
    if (!works) return Leave(kFailed);
    const Timestamp start = run_.io().clock.Now();
    std::optional<Timestamp> visible;
    Timestamp pins_checked = start;
    Timestamp counted = start;
    run_.io().catch_interrupts(true);
    while (true) {
      SKEP_RETURN_IF_ERROR(Ask());
      const Timestamp now = run_.io().clock.Now();
      if (run_.io().err_is_terminal && now - counted >= kCountInterval) {
        SKEP_RETURN_IF_ERROR(PendingCompaction::RefreshAll(queue_, /*cleaning=*/false));
        counted = now;
        continue;  // one may have to be queued again
      }
      ShowProgress(now - start);
      if (AllDecided()) {
        if (!visible.has_value()) visible = now;
        if (std::ranges::none_of(queue_, &PendingCompaction::awaits_cleaner) || !cleaner_ ||
            now - *visible >= kCleaningGrace)
          return Result(now - start);
        // The server lists directories to answer this, so it is not asked at every poll.
        if (now - std::max(*visible, pins_checked) >= kPinCheckInterval) {
          if (ReadersPin()) return Result(now - start);
          pins_checked = now;
        }
      } else if (run_.global().timeout.has_value() && now - start >= *run_.global().timeout) {
        EndProgress();
        run_.Say("not finished after " + FormatSpan(now - start) +
                 "; it continues in the background. " + Reattach());
        return Leave(kWaitTimeout);
      }
      if (run_.io().interrupted) {
        EndProgress();
        run_.Say("detached; " + Names() + " on. " + Reattach());
        return Leave(kInterrupted);
      }
      SKEP_ASSIGN_OR_RETURN(client::Session * session, run_.session());
      session->impl().Sleep(client::CompactionPause(now - start));
    }
  }

 private:
  // False, and said so: the daemon was told to compact nothing, so nothing would ever be waited
  // for.
  absl::StatusOr<bool> SomebodyWorks() {
    SKEP_RETURN_IF_ERROR(Ask());
    if (AllDecided()) return true;
    const auto reply = run_.Call(v1::GetStatusRequest());
    if (!reply.ok()) return true;
    const auto& duties = reply->duties();
    cleaner_ = duties.cleaner();
    if (duties.workers() > 0 || duties.active_workers() > 0) {
      const std::string pool = queue_.back().last().pool();
      if (!pool.empty() && queue_.back().last().state() == v1::COMPACTION_STATE_INITIATED) {
        run_.Say("waiting for a worker of pool " + Printable(pool));
      }
      return true;
    }
    run_.Say("no worker is available: this skepd has none (compactor.workers = 0), so " +
             std::string(queue_.size() == 1 ? "it stays" : "they stay") + " queued. " + Reattach());
    return false;
  }

  void Tell(const PendingCompaction& queued) {
    if (run_.global().OutputOr(Output::kTable) != Output::kTable) return;
    const std::string where = ObjectName(resource_.name(), queued.partition());
    const std::string id = "compaction " + std::to_string(queued.reply().compaction_id());
    std::string line = id + ": " + type_ + " of " + where + ", queued";
    if (!queued.reply().accepted()) {
      line =
          id + " of " + where + " is " + LowerWords(EnumWord(queued.reply().state())) + " already";
      if (!queued.is_own()) {
        line += ", a " + LowerWords(EnumWord(queued.last().type())) + " one: a " + type_ +
                " one can be requested when it has ended";
      }
      if (queued.reply().state() == kReady) line += ", and nothing was written since";
    }
    run_.io().out << Printable(line) << "\n";
  }

  // What is printed about each one must be current.
  absl::StatusOr<int> Leave(int code) {
    SKEP_RETURN_IF_ERROR(PendingCompaction::RefreshAll(queue_, /*cleaning=*/true));
    return code;
  }

  absl::Status Ask() {
    SKEP_RETURN_IF_ERROR(PendingCompaction::Poll(queue_, /*cleaning=*/true));
    for (PendingCompaction& queued : queue_) {
      while (queued.decided() && !queued.is_own()) {
        EndProgress();
        outdone_.push_back(queued);
        SKEP_RETURN_IF_ERROR(queued.EnqueueAgain());
        Tell(queued);
        SKEP_RETURN_IF_ERROR(queued.Refresh());
      }
    }
    return absl::OkStatus();
  }

  bool AllDecided() const { return std::ranges::all_of(queue_, &PendingCompaction::decided); }

  // Waiting longer is of no use while a transaction may still read the replaced files.
  bool ReadersPin() {
    v1::ExplainCleanerRequest request;
    *request.mutable_table() = ProtoName(resource_.name());
    const auto reply = run_.Call(request);
    if (!reply.ok()) return true;
    for (const auto& entry : reply->entries()) {
      if (!entry.pins().empty()) return true;
    }
    return false;
  }

  absl::StatusOr<int> Result(milliseconds took) {
    EndProgress();
    SKEP_ASSIGN_OR_RETURN(int code, Leave(kDone));
    for (const PendingCompaction& queued : queue_) {
      const bool nothing_to_do = queued.last().nothing_to_do();
      const bool ready = queued.last().state() == kReady;
      const bool fine = queued.succeeded() && (!ready || queued.last().error_message().empty());
      const std::string outcome = fine && queued.last().state() == kRefused
                                      ? "done, but not cleaned"
                                      : LowerWords(EnumWord(queued.last().state()));
      std::string line = "compaction " + std::to_string(queued.reply().compaction_id()) + ": " +
                         (fine && nothing_to_do ? "nothing to do" : outcome);
      if (fine || ready) line += BytesClause(queued.last().bytes());
      if (ready && !fine) {
        line += "; the result is visible, but cleaning failed: " + queued.last().error_message();
      } else if (ready && nothing_to_do) {
        line += "; files from earlier are waiting for the cleaner";
      } else if (ready) {
        line +=
            "; the result is visible, and the replaced files are removed when no reader needs them "
            "(skepctl explain cleaner " +
            resource_.name().ToString() + ")";
        if (!cleaner_) line += "; the cleaner is off (skepctl doctor says why)";
      } else if (!queued.last().error_message().empty()) {
        line += ": " + queued.last().error_message();
      }
      if (!fine) code = kFailed;
      if (fine || !run_.global().quiet) {
        run_.Say(Printable(line));
      } else {
        run_.io().err << "skepctl: " << Printable(line) << std::endl;
      }
    }
    run_.Say("after " + FormatSpan(took));
    return code;
  }

  void ShowProgress(milliseconds elapsed) {
    if (!run_.io().err_is_terminal || run_.global().quiet) return;
    const auto decided = std::ranges::count_if(queue_, &PendingCompaction::decided);
    std::string line =
        "compacting " + std::to_string(decided) + "/" + std::to_string(queue_.size());
    for (const PendingCompaction& queued : queue_) {
      if (queued.decided()) continue;
      line += " · " + std::to_string(queued.reply().compaction_id()) + " " +
              LowerWords(EnumWord(queued.last().state()));
      const std::string percent = PercentAndTimeLeft(queued.last(), run_.io().clock.Now());
      if (!percent.empty()) line += " " + percent;
      break;
    }
    run_.io().err << ClearLine << line << " · " << FormatSpan(elapsed) << std::flush;
    progress_ = true;
  }
  void EndProgress() {
    if (progress_) run_.io().err << ClearLine << std::flush;
    progress_ = false;
  }

  std::string Names() const {
    if (queue_.size() == 1)
      return "compaction " + std::to_string(queue_[0].reply().compaction_id()) + " goes";
    return std::to_string(queue_.size()) + " compactions go";
  }
  std::string Reattach() const {
    return "To wait again: skepctl compact " + ShellWord(resource_.ToString()) + " --type " +
           type_ + (options_.buckets > 0 ? " --buckets " + std::to_string(options_.buckets) : "") +
           " --wait; to check: skepctl show compactions " + ShellWord(resource_.ToString());
  }

  Run& run_;
  const Resource resource_;
  const Compact& options_;
  const std::string type_;
  std::vector<PendingCompaction> queue_;
  std::vector<PendingCompaction>
      outdone_;  // those that did less than was asked for, and have ended
  bool cleaner_ = true;
  bool progress_ = false;
};

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const Compact& options) {
  if (options.buckets > 0 &&
      (AsciiLower(options.type) != "rebalance" || options.buckets > acid::kMaxBuckets)) {
    return UsageError(
        "--buckets needs --type rebalance and is at most " + std::to_string(acid::kMaxBuckets),
        {{"field", "buckets"}});
  }
  SKEP_ASSIGN_OR_RETURN(Resource resource, ParseResource(options.resource, Scope::kTable));
  SKEP_ASSIGN_OR_RETURN(std::vector<std::string> partitions, Partitions(run, resource));
  if (partitions.empty()) {
    run.Say(resource.ToString() + " has no partitions: nothing to compact");
    return kDone;
  }
  if (run.global().dry_run) return PrintPlans(run, resource, partitions, options);
  Compaction compaction(run, resource, options);
  SKEP_ASSIGN_OR_RETURN(const int started, compaction.Start(partitions));
  // Ids are known now; JSON waits for the final state.
  const bool print_now = !options.wait || run.global().output == Output::kName;
  if (print_now) SKEP_RETURN_IF_ERROR(compaction.PrintReplies());
  if (!options.wait) return started;
  absl::StatusOr<int> code = compaction.Wait();
  if (!print_now) SKEP_RETURN_IF_ERROR(compaction.PrintReplies());
  return code;
}

}  // namespace skep::cli
