#include <algorithm>
#include <set>

#include <absl/strings/ascii.h>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/compaction/compaction_text.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::cli {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kShortestPause{5};
constexpr milliseconds kPause{200};
// A visible result is what was asked for; files that nobody reads go within moments of it, so a
// little patience usually shows the end of it all.
constexpr milliseconds kCleaningGrace{10'000};

struct Queued {
  int64_t id = 0;
  std::string partition;
  bool accepted = true;
  std::string state;  // as Enum gives it, the last one seen
  std::string type;   // likewise; empty: what was asked for
  std::string error;
  Json last = Json::object();  // the Compaction message, as last seen
  size_t reply = 0;            // index of its EnqueueCompaction reply
};

Json TableJson(const Resource& resource) {
  return {{"database", resource.database}, {"table", resource.table}};
}

// The partitions to compact: the one that was named, each one of a partitioned table, or none ("").
absl::StatusOr<std::vector<std::string>> Partitions(Run& run, const Resource& resource) {
  if (!resource.partition.empty()) return std::vector<std::string>{resource.partition};
  SKEP_ASSIGN_OR_RETURN(
      std::string answer,
      run.Call("TableService.GetTable", Json({{"name", TableJson(resource)}}).dump()));
  SKEP_ASSIGN_OR_RETURN(Json table, ParseReply(answer));
  if (List(Object(table, "table"), "partitionColumns").empty()) return std::vector<std::string>{""};
  SKEP_ASSIGN_OR_RETURN(
      answer,
      run.List("TableService.ListPartitions", Json({{"table", TableJson(resource)}}).dump(), 0));
  SKEP_ASSIGN_OR_RETURN(Json reply, ParseReply(answer));
  std::vector<std::string> partitions;
  for (const Json& partition : List(reply, "partitions")) {
    if (partition.is_string()) partitions.push_back(partition.get<std::string>());
  }
  return partitions;
}

std::string WhereOf(const Resource& resource, const std::string& partition) {
  Resource whole = resource;
  whole.partition = partition;
  return whole.ToString();
}

std::string Words(std::string state) {
  std::replace(state.begin(), state.end(), '_', ' ');
  return AsciiLower(state);
}

Json EnqueueRequest(const Resource& resource,
                    const std::string& partition,
                    const Compact& options) {
  return {{"table", TableJson(resource)},
          {"partition", partition},
          {"type", "COMPACTION_TYPE_" + absl::AsciiStrToUpper(options.type)},
          {"pool", options.pool},
          {"bucketCount", options.buckets}};
}

absl::StatusOr<int> PrintPlans(Run& run,
                               const Resource& resource,
                               const std::vector<std::string>& partitions,
                               const Compact& options) {
  Json plans = Json::array();
  std::string text;
  for (const std::string& partition : partitions) {
    const Json request = {{"request", EnqueueRequest(resource, partition, options)}};
    SKEP_ASSIGN_OR_RETURN(const std::string answer,
                          run.Call("CompactionService.PlanCompaction", request.dump()));
    SKEP_ASSIGN_OR_RETURN(Json plan, ParseReply(answer));
    text += Printable(WhereOf(resource, partition));
    if (Flag(plan, "nothingToDo")) {
      text += ": nothing to do: " + Printable(Text(plan, "reason")) + "\n";
    } else {
      text += ": would run a " + AsciiLower(Enum(plan, "type", "COMPACTION_TYPE_")) +
              " compaction" + BytesClause(Object(plan, "bytes")) + "\n";
      text += "  reads:  " + Printable(JoinedTexts(List(plan, "inputs"))) + "\n";
      text += "  writes: " + Printable(JoinedTexts(List(plan, "outputs"))) + "\n";
    }
    plan["partition"] = partition;
    plans.push_back(std::move(plan));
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
    for (const std::string& partition : partitions) {
      Json request = EnqueueRequest(resource_, partition, options_);
      request["initiator"] = session->impl().options().host;
      SKEP_ASSIGN_OR_RETURN(std::string answer,
                            run_.Call("CompactionService.EnqueueCompaction", request.dump()));
      SKEP_ASSIGN_OR_RETURN(Json reply, ParseReply(answer));
      Queued queued{Number(reply, "compactionId"), partition, Flag(reply, "accepted"), "", "", ""};
      queued.state = Enum(reply, "state", "COMPACTION_STATE_");
      if (!queued.accepted) {
        SKEP_ASSIGN_OR_RETURN(queued.last, Get(queued.id));
        queued.type = Enum(queued.last, "type", "COMPACTION_TYPE_");
      }
      Tell(queued);
      queued.reply = replies_.size();
      replies_.push_back(std::move(reply));
      queue_.push_back(std::move(queued));
    }
    return std::any_of(queue_.begin(), queue_.end(), [this](const Queued& q) { return IsLess(q); })
               ? kConflict
               : kDone;
  }

  void PrintReplies() {
    const Output output = run_.global().OutputOr(Output::kTable);
    if (output == Output::kJson) {
      run_.io().out << Json({{"compactions", replies_}}).dump(2) << "\n";
    } else if (output == Output::kJsonl) {
      for (const Json& reply : replies_) run_.io().out << reply.dump() << "\n";
    } else if (output == Output::kName) {
      for (const Queued& queued : queue_) run_.io().out << queued.id << "\n";
    }
  }

  // Until every compaction is decided, and a moment longer for the cleaner.
  absl::StatusOr<int> Wait() {
    SKEP_ASSIGN_OR_RETURN(const bool works, SomebodyWorks());
    if (!works) return kFailed;
    const Timestamp start = run_.io().clock.Now();
    std::optional<Timestamp> visible;
    Timestamp pins_checked = start;
    run_.io().catch_interrupts(true);
    while (true) {
      SKEP_RETURN_IF_ERROR(Ask());
      SKEP_RETURN_IF_ERROR(GoOnAfterLess());
      const Timestamp now = run_.io().clock.Now();
      ShowProgress(now - start);
      if (AllDecided()) {
        if (!visible.has_value()) visible = now;
        if (!AnyReady() || !cleaner_ || now - *visible >= kCleaningGrace)
          return Result(now - start);
        // The server lists directories to answer this, so it is not asked at every poll.
        if (now - std::max(*visible, pins_checked) >= kPause) {
          if (ReadersPin()) return Result(now - start);
          pins_checked = now;
        }
      } else if (run_.global().timeout.has_value() && now - start >= *run_.global().timeout) {
        EndProgress();
        run_.Say("not finished after " + FormatSpan(now - start) +
                 "; it continues in the background. " + Reattach());
        return kWaitTimeout;
      }
      if (run_.io().interrupted) {
        EndProgress();
        run_.Say("detached; " + Names() + " on. " + Reattach());
        return kInterrupted;
      }
      SKEP_ASSIGN_OR_RETURN(client::Session * session, run_.session());
      session->impl().Sleep(std::clamp<milliseconds>((now - start) / 20, kShortestPause, kPause));
    }
  }

 private:
  // False, and said so: the daemon was told to compact nothing, so nothing would ever be waited
  // for.
  absl::StatusOr<bool> SomebodyWorks() {
    SKEP_RETURN_IF_ERROR(Ask());
    if (AllDecided()) return true;
    const absl::StatusOr<std::string> answer = run_.Call("AdminService.GetStatus", "{}");
    const absl::StatusOr<Json> reply = answer.ok() ? ParseReply(*answer) : answer.status();
    if (!reply.ok() || Object(*reply, "duties").empty()) return true;  // nobody says so
    const Json& duties = Object(*reply, "duties");
    cleaner_ = Flag(duties, "cleaner");
    if (Number(duties, "workers") > 0 || Number(duties, "activeWorkers") > 0) {
      const std::string pool = Text(queue_.back().last, "pool");
      if (!pool.empty() && queue_.back().state == "INITIATED") {
        run_.Say("waiting for a worker of pool " + Printable(pool));
      }
      return true;
    }
    run_.Say("no worker is available: this skepd has none (compactor.workers = 0), so " +
             std::string(queue_.size() == 1 ? "it stays" : "they stay") + " queued. " + Reattach());
    return false;
  }

  void Tell(const Queued& queued) {
    if (run_.global().OutputOr(Output::kTable) != Output::kTable) return;
    const std::string where = WhereOf(resource_, queued.partition);
    const std::string id = "compaction " + std::to_string(queued.id);
    std::string line = id + ": " + type_ + " of " + where + ", queued";
    if (!queued.accepted) {
      line = id + " of " + where + " is " + Words(queued.state) + " already";
      if (IsLess(queued)) {
        line += ", a " + AsciiLower(queued.type) + " one: a " + type_ +
                " one can be requested when it has ended";
      }
      if (queued.state == "READY_FOR_CLEANING") line += ", and nothing was written since";
    }
    run_.io().out << Printable(line) << "\n";
  }

  absl::Status Ask() {
    for (Queued& queued : queue_) {
      if (Decided(queued) && queued.state != "READY_FOR_CLEANING") continue;
      SKEP_ASSIGN_OR_RETURN(const Json compaction, Get(queued.id));
      queued.state = Enum(compaction, "state", "COMPACTION_STATE_");
      queued.error = Text(compaction, "errorMessage");
      queued.last = compaction;
      replies_[queued.reply]["compaction"] = compaction;
    }
    return absl::OkStatus();
  }

  absl::StatusOr<Json> Get(int64_t compaction) {
    SKEP_ASSIGN_OR_RETURN(
        std::string answer,
        run_.Call("CompactionService.GetCompaction", Json({{"compactionId", compaction}}).dump()));
    SKEP_ASSIGN_OR_RETURN(const Json reply, ParseReply(answer));
    return Object(reply, "compaction");
  }

  // One was queued already that does less than was asked for.
  bool IsLess(const Queued& queued) const {
    if (queued.accepted) return false;
    if (type_ != "rebalance") return type_ == "major" && queued.type == "MINOR";
    return queued.type != "REBALANCE" || Number(queued.last, "bucketCount") != options_.buckets;
  }

  // What was asked for comes after it.
  absl::Status GoOnAfterLess() {
    std::vector<std::string> again;
    for (const Queued& queued : queue_) {
      if (IsLess(queued) && Decided(queued)) again.push_back(queued.partition);
    }
    if (again.empty()) return absl::OkStatus();
    EndProgress();
    std::erase_if(queue_,
                  [this](const Queued& queued) { return IsLess(queued) && Decided(queued); });
    return Start(again).status();
  }

  static bool Decided(const Queued& queued) {
    return queued.state != "INITIATED" && queued.state != "WORKING";
  }
  bool AllDecided() const { return std::all_of(queue_.begin(), queue_.end(), Decided); }
  bool AnyReady() const {
    return std::any_of(queue_.begin(), queue_.end(), [](const Queued& queued) {
      return queued.state == "READY_FOR_CLEANING" && queued.error.empty();
    });
  }

  // Waiting longer is of no use while a transaction may still read the replaced files.
  bool ReadersPin() {
    absl::StatusOr<std::string> answer =
        run_.Call("AdminService.ExplainCleaner", Json({{"table", TableJson(resource_)}}).dump());
    if (!answer.ok()) return true;
    absl::StatusOr<Json> reply = ParseReply(*answer);
    if (!reply.ok()) return true;
    for (const Json& entry : List(*reply, "entries")) {
      if (!List(entry, "pins").empty()) return true;
    }
    return false;
  }

  absl::StatusOr<int> Result(milliseconds took) {
    EndProgress();
    int code = kDone;
    for (const Queued& queued : queue_) {
      const bool nothing_to_do = Flag(queued.last, "nothingToDo");
      const bool ready = queued.state == "READY_FOR_CLEANING";
      // A table with NO_CLEANUP ends as refused after its result was published.
      const bool fine =
          queued.state == "SUCCEEDED" || (ready && queued.error.empty()) ||
          (queued.state == "REFUSED" && (nothing_to_do || Number(queued.last, "publishedSeq") > 0));
      const std::string outcome =
          fine && queued.state == "REFUSED" ? "done, but not cleaned" : Words(queued.state);
      std::string line = "compaction " + std::to_string(queued.id) + ": " +
                         (fine && nothing_to_do ? "nothing to do" : outcome);
      if (fine || ready) line += BytesClause(Object(queued.last, "bytes"));
      if (ready && !fine) {
        line += "; the result is visible, but cleaning failed: " + queued.error;
      } else if (ready && nothing_to_do) {
        line += "; files from earlier are waiting for the cleaner";
      } else if (ready) {
        line +=
            "; the result is visible, and the replaced files are removed when no reader needs them "
            "(skepctl explain cleaner " +
            resource_.name().ToString() + ")";
        if (!cleaner_) line += "; the cleaner is off (skepctl doctor says why)";
      } else if (!queued.error.empty()) {
        line += ": " + queued.error;
      }
      if (!fine) code = kFailed;
      run_.Say(Printable(line));
    }
    run_.Say("after " + FormatSpan(took));
    return code;
  }

  void ShowProgress(milliseconds elapsed) {
    if (!run_.io().err_is_terminal || run_.global().quiet) return;
    const auto decided = std::count_if(queue_.begin(), queue_.end(), Decided);
    std::string line =
        "compacting " + std::to_string(decided) + "/" + std::to_string(queue_.size());
    for (const Queued& queued : queue_) {
      if (Decided(queued)) continue;
      line += " · " + std::to_string(queued.id) + " " + Words(queued.state);
      const std::string percent = PercentDone(Object(queued.last, "bytes"));
      if (!percent.empty()) line += " " + percent;
      break;
    }
    run_.io().err << "\r\x1b[K" << line << " · " << FormatSpan(elapsed) << std::flush;
    progress_ = true;
  }
  void EndProgress() {
    if (progress_) run_.io().err << "\r\x1b[K" << std::flush;
    progress_ = false;
  }

  std::string Names() const {
    if (queue_.size() == 1) return "compaction " + std::to_string(queue_[0].id) + " goes";
    return std::to_string(queue_.size()) + " compactions go";
  }
  std::string Reattach() const {
    return "To wait again: skepctl compact " + resource_.ToString() + " --type " + type_ +
           (options_.buckets > 0 ? " --buckets " + std::to_string(options_.buckets) : "") +
           " --wait; to check: skepctl show compactions " + resource_.ToString();
  }

  Run& run_;
  const Resource resource_;
  const Compact& options_;
  const std::string type_;
  std::vector<Queued> queue_;
  Json replies_ = Json::array();
  bool cleaner_ = true;
  bool progress_ = false;
};

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const Compact& options) {
  if (options.buckets > 0 &&
      (AsciiLower(options.type) != "rebalance" || options.buckets > acid::kMaxBuckets)) {
    return AsUsage(MakeError(
        ErrorReason::kInvalidRequest,
        "--buckets needs --type rebalance and is at most " + std::to_string(acid::kMaxBuckets),
        {{"field", "buckets"}}));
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
  if (print_now) compaction.PrintReplies();
  if (!options.wait) return started;
  absl::StatusOr<int> code = compaction.Wait();
  if (!print_now) compaction.PrintReplies();
  return code;
}

}  // namespace skep::cli
