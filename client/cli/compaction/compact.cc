#include <algorithm>
#include <map>
#include <set>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/compaction/compaction_text.h"
#include "client/cli/compaction/targets.h"
#include "client/cli/compaction/upgrade.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/output/progress_line.h"
#include "client/session/pending_compaction.h"
#include "storage/acid/names.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/hive/clustering.h"
#include "storage/model/hive/row_order.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/properties/upgrade_mark.h"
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

// Of more compactions than this, --wait names only those that fail.
constexpr size_t kMaxListed = 20;

// One type of compaction for some partitions of one table.
struct Batch {
  TableName table;
  std::string type;
  std::vector<std::string> partitions;  // one empty name for an unpartitioned table
};

// The ranking reads no storage, so it does not know which partitions are due for a sort.
absl::Status AddDueSorts(Run& run,
                         const Targets& targets,
                         const TableRow& table,
                         std::vector<v1::CompactionNeed>& needs) {
  if (PropertyIgnoreCase(table.properties, kClusterByProperty).empty()) return absl::OkStatus();
  v1::ExplainCompactionRequest request;
  *request.mutable_table() = ProtoName(table.name);
  SKEP_ASSIGN_OR_RETURN(const auto explained, run.Call(request));
  std::map<std::string, v1::CompactionNeed> sorts;
  for (const auto& entry : explained.entries()) {
    SKEP_ASSIGN_OR_RETURN(const bool has, targets.Has(table, entry.partition()));
    if (!has || entry.decision() != v1::COMPACTION_TYPE_REBALANCE) continue;
    v1::CompactionNeed& need = sorts[entry.partition()];
    *need.mutable_table() = request.table();
    need.set_partition(entry.partition());
    need.set_due(entry.decision());
    need.set_blocked_by(entry.blocked_by());
  }
  std::erase_if(needs, [&](const v1::CompactionNeed& need) {
    return TableName{need.table().database(), need.table().table()} == table.name &&
           sorts.contains(need.partition());
  });
  for (auto& [partition, need] : sorts) needs.push_back(std::move(need));
  return absl::OkStatus();
}

// In the order of their costliest partitions.
absl::StatusOr<std::vector<Batch>> DueBatches(Run& run, Targets& targets, const std::string& type) {
  SKEP_ASSIGN_OR_RETURN(auto needs, targets.Rank(run));
  for (const TableRow& table : targets.tables) {
    SKEP_RETURN_IF_ERROR(targets.PassOver(run, table.name, AddDueSorts(run, targets, table, needs)));
  }
  std::vector<Batch> batches;
  std::map<std::pair<TableName, std::string>, size_t> places;
  int64_t held = 0;
  for (const v1::CompactionNeed& need : needs) {
    held += need.blocked_by().empty() ? 0 : 1;
    if (need.due() == v1::COMPACTION_TYPE_UNSPECIFIED || !need.blocked_by().empty()) continue;
    Batch batch{{need.table().database(), need.table().table()},
                type.empty() ? AsciiLower(EnumWord(need.due())) : type};
    const auto [place, is_new] = places.try_emplace({batch.table, batch.type}, batches.size());
    if (is_new) batches.push_back(std::move(batch));
    batches[place->second].partitions.push_back(need.partition());
  }
  const std::string see = "; see skepctl explain compaction " + targets.words;
  if (held > 0) run.Say(Counted(held, "partition") + " held back" + see);
  return batches;
}

absl::StatusOr<std::vector<Batch>> AllBatches(Run& run, Targets& targets, const std::string& type) {
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  std::vector<Batch> batches;
  for (const TableRow& table : targets.tables) {
    if (!targets.names_table && !Ownership(table).may_write()) continue;
    Batch batch{table.name, type};
    if (!targets.partition.empty() || table.schema.partition_columns.empty()) {
      batch.partitions = {targets.partition};
    } else {
      auto names = session->ListPartitions(table.name);
      SKEP_RETURN_IF_ERROR(targets.PassOver(run, table.name, names.status()));
      for (std::string& name : std::move(names).value_or(std::vector<std::string>())) {
        SKEP_ASSIGN_OR_RETURN(const bool has, targets.Has(table, name));
        if (has) batch.partitions.push_back(std::move(name));
      }
    }
    if (!batch.partitions.empty()) batches.push_back(std::move(batch));
  }
  return batches;
}

client::CompactionRequest RequestOf(const Batch& batch,
                                    const std::string& partition,
                                    const Compact& options) {
  using Kind = client::CompactionKind;
  client::CompactionRequest request{.table = batch.table,
                                    .partition = partition,
                                    .kind = batch.type == "major"   ? Kind::kMajor
                                            : batch.type == "minor" ? Kind::kMinor
                                                                    : Kind::kRebalance,
                                    .pool = options.pool,
                                    .buckets = static_cast<int32_t>(options.buckets)};
  if (!options.order_by.empty())
    request.properties.emplace(kRebalanceOrderProperty, options.order_by);
  if (!options.file_size.empty())
    request.properties.emplace(kTargetFileSizeProperty, options.file_size);
  if (options.upgrade) request.properties.emplace(kUpgradeOverride, "true");
  return request;
}

absl::Status AddPlans(
    Run& run, const Batch& batch, const Compact& options, Json& plans, std::string& text) {
  for (const std::string& partition : batch.partitions) {
    v1::PlanCompactionRequest request;
    SKEP_ASSIGN_OR_RETURN(*request.mutable_request(),
                          client::RequestToCompact(RequestOf(batch, partition, options)));
    SKEP_ASSIGN_OR_RETURN(const auto plan, run.Call(request));
    text += Printable(ObjectName(batch.table, partition));
    if (plan.nothing_to_do()) {
      text += ": nothing to do: " + Printable(plan.reason()) + "\n";
    } else {
      text += ": would run a " + AsciiLower(EnumWord(plan.type())) + " compaction" +
              BytesClause(plan.bytes()) + "\n";
      text += "  reads:  " + Printable(Joined(plan.inputs())) + "\n";
      text += "  writes: " + Printable(Joined(plan.outputs())) + "\n";
    }
    SKEP_ASSIGN_OR_RETURN(plans.emplace_back(), JsonOf(plan));
    plans.back()["table"] = batch.table.ToString();
    plans.back()["partition"] = partition;
  }
  return absl::OkStatus();
}

void AddBytes(const v1::CompactionBytes& more, v1::CompactionBytes* sum) {
  sum->set_total(sum->total() + more.total());
  sum->set_copied(sum->copied() + more.copied());
  sum->set_rewritten(sum->rewritten() + more.rewritten());
}

class Compaction {
 public:
  Compaction(Run& run, Targets& targets, const Compact& options)
      : run_(run), targets_(targets), options_(options), progress_(run) {}

  absl::StatusOr<int> Start(const std::vector<Batch>& batches) {
    SKEP_ASSIGN_OR_RETURN(client::Session * session, run_.session());
    absl::Status status;
    for (const Batch& batch : batches) {
      status = PendingCompaction::EnqueueAll(*session,
                                             RequestOf(batch, "", options_),
                                             batch.partitions,
                                             PendingCompaction::Joins::kSufficient,
                                             &queue_);
      if (status.ok()) whole_tables_.insert(batch.table);
      if (status = targets_.PassOver(run_, batch.table, status); !status.ok()) break;
    }
    brief_ = options_.wait && status.ok() && queue_.size() > kMaxListed;
    if (brief_) run_.Say(Counted(std::ssize(queue_), "compaction") + " queued");
    for (PendingCompaction& queued : queue_) {
      if (!targets_.names_table) queued.TolerateDrop();
      Tell(queued);
    }
    SKEP_RETURN_IF_ERROR(status);
    return std::ranges::all_of(queue_, &PendingCompaction::is_own) ? kDone : kConflict;
  }

  absl::Status PrintReplies() {
    Json replies = Json::array();
    for (const auto* list : {&outdone_, &queue_}) {
      for (const PendingCompaction& queued : *list) {
        SKEP_ASSIGN_OR_RETURN(replies.emplace_back(), JsonOf(queued.reply()));
        replies.back()["table"] = queued.table().ToString();
        replies.back()["partition"] = queued.partition();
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
      if (now - counted >= (run_.io().err_is_terminal ? 1 : 15) * kCountInterval) {
        SKEP_RETURN_IF_ERROR(PendingCompaction::RefreshAll(queue_, /*cleaning=*/false));
        counted = run_.io().clock.Now();  // with many tables, that takes longer than the interval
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
        progress_.Clear();
        run_.Say("not finished after " + FormatSpan(now - start) +
                 "; it continues in the background. " + Reattach());
        return Leave(kWaitTimeout);
      }
      if (run_.io().interrupted) {
        progress_.Clear();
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
    if (brief_ || run_.global().OutputOr(Output::kTable) != Output::kTable) return;
    const std::string where = ObjectName(queued.table(), queued.partition());
    const std::string type = AsciiLower(EnumWord(queued.type()));
    const std::string id = "compaction " + std::to_string(queued.reply().compaction_id());
    std::string line = id + ": " + type + " of " + where + ", queued";
    if (!queued.reply().accepted()) {
      line =
          id + " of " + where + " is " + LowerWords(EnumWord(queued.reply().state())) + " already";
      if (!queued.is_own()) {
        line += ", a " + LowerWords(EnumWord(queued.last().type())) +
                " one; cancel it, or ask again when it has ended";
      } else if (!options_.pool.empty() && queued.reply().state() != kReady) {
        const std::string& pool = queued.last().pool();
        line += ", in pool " + (pool.empty() ? "default" : pool) + "; to move it, cancel it first";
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
        progress_.Clear();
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
    *request.mutable_table() =
        ProtoName(std::ranges::find_if(queue_, &PendingCompaction::awaits_cleaner)->table());
    const auto reply = run_.Call(request);
    if (!reply.ok()) return true;
    for (const auto& entry : reply->entries()) {
      if (!entry.pins().empty()) return true;
    }
    return false;
  }

  absl::StatusOr<int> Result(milliseconds took) {
    progress_.Clear();
    SKEP_RETURN_IF_ERROR(Leave(kDone).status());
    int64_t failed = 0, idle = 0;
    v1::CompactionBytes bytes;
    for (const PendingCompaction& queued : queue_) {
      if (!queued.succeeded()) whole_tables_.erase(queued.table());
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
            queued.table().ToString() + ")";
        if (!cleaner_) line += "; the cleaner is off (skepctl doctor says why)";
      } else if (!queued.last().error_message().empty()) {
        line += ": " + queued.last().error_message();
      }
      failed += fine ? 0 : 1;
      idle += fine && nothing_to_do ? 1 : 0;
      if (queued.succeeded()) AddBytes(queued.last().bytes(), &bytes);
      if (brief_ && fine) continue;
      if (brief_) line = ObjectName(queued.table(), queued.partition()) + ": " + line;
      if (fine || !run_.global().quiet) {
        run_.Say(Printable(line));
      } else {
        run_.io().err << "skepctl: " << Printable(line) << std::endl;
      }
    }
    run_.Say(fmt::format("after {}: {} compacted, {} with nothing to do, {} failed{}",
                         FormatSpan(took),
                         std::ssize(queue_) - idle - failed,
                         idle,
                         failed,
                         BytesClause(bytes)));
    if (options_.upgrade) SKEP_RETURN_IF_ERROR(FinishUpgrades(run_, targets_, whole_tables_));
    return failed > 0 ? kFailed : kDone;
  }

  void ShowProgress(milliseconds elapsed) {
    constexpr size_t kWidth = 20;
    const size_t decided = std::ranges::count_if(queue_, &PendingCompaction::decided);
    const auto next = std::ranges::find(queue_, false, &PendingCompaction::decided);
    if (next == queue_.end()) return progress_.Clear();
    const v1::CompactionBytes& bytes = next->last().bytes();
    const size_t part = kWidth * (bytes.copied() + bytes.rewritten()) / (bytes.total() + 1);
    const std::string percent = PercentAndTimeLeft(next->last(), run_.io().clock.Now());
    progress_.Show(fmt::format("compacting [{:<{}}] {}/{} · {} {}{} · {}",
                               std::string((kWidth * decided + part) / queue_.size(), '#'),
                               kWidth,
                               decided,
                               queue_.size(),
                               next->reply().compaction_id(),
                               LowerWords(EnumWord(next->last().state())),
                               percent.empty() ? "" : " " + percent,
                               FormatSpan(elapsed)));
  }

  std::string Names() const {
    if (queue_.size() == 1)
      return "compaction " + std::to_string(queue_[0].reply().compaction_id()) + " goes";
    return std::to_string(queue_.size()) + " compactions go";
  }
  std::string Reattach() const {
    std::string words = targets_.words + (options_.due ? " --due" : "");
    if (!options_.type.empty()) words += " --type " + AsciiLower(options_.type);
    if (options_.upgrade) words += " --upgrade";
    if (options_.buckets > 0) words += " --buckets " + std::to_string(options_.buckets);
    if (!options_.order_by.empty()) words += " --order-by " + ShellWord(options_.order_by);
    if (!options_.pool.empty()) words += " --pool " + ShellWord(options_.pool);
    words += " --wait; to check: skepctl show compactions";
    if (targets_.names_table) words += " " + ShellWord(targets_.tables[0].name, targets_.partition);
    return "To wait again: skepctl compact " + words;
  }

  Run& run_;
  Targets& targets_;
  const Compact& options_;
  ProgressLine progress_;
  std::vector<PendingCompaction> queue_;
  std::vector<PendingCompaction>
      outdone_;  // those that did less than was asked for, and have ended
  std::set<TableName> whole_tables_;  // of which no compaction was refused or has failed
  bool cleaner_ = true;
  bool brief_ = false;
};

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const Compact& given) {
  Compact options = given;
  options.wait |= options.upgrade;
  if (options.upgrade && options.type.empty()) options.type = "major";
  const std::string type = AsciiLower(options.type);
  if (type.empty() && !options.due)
    return UsageError("give --type major, minor or rebalance, or --due", {{"field", "type"}});
  if (run.global().limit > 0) return UsageError(kLimitChoosesNothing);
  if (run.global().output != Output::kName) SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  if (options.buckets > 0 && (type != "rebalance" || options.buckets > acid::kMaxBuckets)) {
    return UsageError(
        "--buckets needs --type rebalance and is at most " + std::to_string(acid::kMaxBuckets),
        {{"field", "buckets"}});
  }
  SKEP_ASSIGN_OR_RETURN(Targets targets, FindTargets(run, options.resource, options.where));
  if (options.upgrade) SKEP_RETURN_IF_ERROR(ChooseTablesToUpgrade(options, targets));
  SKEP_ASSIGN_OR_RETURN(const auto batches,
                        (options.due ? DueBatches : AllBatches)(run, targets, type));
  if (batches.empty()) {
    SKEP_RETURN_IF_ERROR(targets.CheckTransactional());
    const std::string none = targets.words + (options.due ? " has nothing due"
                                              : options.upgrade ? " has no files of Hive 2"
                                              : targets.conditions.empty()
                                                  ? " has no partitions"
                                                  : " matches no partition");
    if (!options.due && options.where.empty() && !targets.conditions.empty())
      return MakeError(ErrorReason::kInvalidRequest, none + "; SHOW PARTITIONS lists them");
    if (targets.code == kDone) run.Say(none + ": nothing to compact");
  }
  if (run.global().dry_run) {
    Json plans = Json::array();
    std::string text;
    for (const Batch& batch : batches) {
      const absl::Status status = AddPlans(run, batch, options, plans, text);
      SKEP_RETURN_IF_ERROR(targets.PassOver(run, batch.table, status));
    }
    SKEP_RETURN_IF_ERROR(PrintReply(run, {{"plans", plans}}, text));
    return targets.code;
  }
  Compaction compaction(run, targets, options);
  SKEP_ASSIGN_OR_RETURN(const int started, compaction.Start(batches));
  // Ids are known now; JSON waits for the final state.
  const bool print_now = !options.wait || run.global().output == Output::kName;
  if (print_now) SKEP_RETURN_IF_ERROR(compaction.PrintReplies());
  const absl::StatusOr<int> code = options.wait && !batches.empty() ? compaction.Wait() : started;
  if (!print_now) SKEP_RETURN_IF_ERROR(compaction.PrintReplies());
  return code.ok() && *code == kDone ? targets.code : code;
}

}  // namespace skep::cli
