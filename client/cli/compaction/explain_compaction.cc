// `explain cleaner` and `explain compaction`.

#include <set>
#include <span>
#include <string>

#include <fmt/format.h>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/compaction/targets.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/transactions/explain.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"

namespace skep::cli {
namespace {

std::string CleanerText(const v1::ExplainCleanerResponse& reply, const TimeCells& times) {
  std::string text;
  for (const auto& entry : reply.entries()) {
    const auto& compaction = entry.compaction();
    std::string where = TableOf(compaction.table());
    if (!compaction.partition().empty()) where += "/" + compaction.partition();
    text +=
        fmt::format("{} (compaction {}): {}\n", where, compaction.compaction_id(), entry.summary());
    for (const std::string& directory : entry.directories()) text += "  waits: " + directory + "\n";
    std::set<int64_t> open;
    for (const auto& pin : entry.pins()) {
      if (!pin.ended()) open.insert(pin.txn_id());
      // Of a transaction that ended before the server's last start only its id is known.
      const bool known = !pin.user().empty();
      text += fmt::format(
          "  pinned by transaction {}{}, snapshot {}{}{}\n",
          pin.txn_id(),
          known ? fmt::format(" of {}, opened {}", OwnerOf(pin), times.Show(pin.open_time())) : "",
          pin.snapshot_seq(),
          pin.every_table() ? ", pins every table" : "",
          pin.ended() ? ", aborted" : "");
    }
    text += ByForce(open);
    std::string next = times.ShowDue(compaction.next_clean_time());
    if (open.empty() && !next.empty()) text += "  next attempt: " + next + "\n";
  }
  return text.empty() ? "nothing is waiting for the cleaner\n" : text;
}

// "  last: compaction 7, major, failed 3m ago: bucket_00000 is damaged"
std::string LatestText(const v1::Compaction& latest, const TimeCells& times) {
  std::string when;
  for (const auto& time :
       {latest.end_time(), latest.commit_time(), latest.start_time(), latest.enqueue_time()}) {
    if (when.empty()) when = times.Show(time);
  }
  const std::string text = fmt::format("  last: compaction {}, {}, {} {}",
                                       latest.compaction_id(),
                                       LowerWords(EnumWord(latest.type())),
                                       LowerWords(EnumWord(latest.state())),
                                       when);
  const std::string& error = latest.error_message();
  return text + (error.empty() ? "" : ": " + error) + "\n";
}

std::string DecisionText(const v1::ExplainCompactionResponse& reply, const TimeCells& times) {
  std::string text;
  for (const auto& entry : reply.entries()) {
    const std::string decision = LowerWords(EnumWord(entry.decision()));
    const std::string& partition = entry.partition();
    text += fmt::format("{}{}: {}\n",
                        partition.empty() ? "" : partition + ": ",
                        decision.empty() ? "nothing to do" : decision,
                        entry.reason());
    text += fmt::format("  base {}, {} with {} (thresholds: {} deltas, {:.0f} % of the base)\n",
                        FormatBytes(entry.base_bytes()),
                        Counted(entry.delta_count(), "delta"),
                        FormatBytes(entry.delta_bytes()),
                        entry.delta_count_threshold(),
                        entry.delta_size_threshold() * 100);
    if (!entry.blocked_by().empty()) text += "  no new one is queued: " + entry.blocked_by() + "\n";
    if (entry.has_latest()) text += LatestText(entry.latest(), times);
  }
  return text.empty() ? "no partitions\n" : text;
}

Listing MakeRanking(std::span<const v1::CompactionNeed> needs, const TimeCells& times) {
  Listing listing{.columns = {{"TABLE"},
                              {"PARTITION"},
                              {"COST", false, true},
                              {"DELTAS", false, true},
                              {"DUE"},
                              {"REWRITES", false, true},
                              {"COMPACTION", false, true},
                              {"HELD BACK"}}};
  for (const v1::CompactionNeed& need : needs) {
    listing.rows.push_back({TableOf(need.table()),
                            need.partition(),
                            std::to_string(need.cost()),
                            std::to_string(need.delta_count()),
                            LowerWords(EnumWord(need.due())),
                            need.rewrite_bytes() > 0 ? times.ShowBytes(need.rewrite_bytes()) : "",
                            IdOrNothing(need.compaction_id()),
                            need.blocked_by()});
  }
  return listing;
}

absl::Status PrintRanking(Run& run, Targets& targets) {
  SKEP_ASSIGN_OR_RETURN(const auto needs, targets.Rank(run));
  int64_t due = 0, due_bytes = 0, held = 0, held_bytes = 0;
  for (const v1::CompactionNeed& need : needs) {
    if (need.due() == v1::COMPACTION_TYPE_UNSPECIFIED) continue;
    ++(need.blocked_by().empty() ? due : held);
    (need.blocked_by().empty() ? due_bytes : held_bytes) += need.rewrite_bytes();
  }
  const Output output = run.global().OutputOr(Output::kTable);
  const bool for_people = output == Output::kTable || output == Output::kWide;
  const int64_t limit = run.global().limit > 0 ? run.global().limit : for_people ? 20 : INT64_MAX;
  const auto shown = std::span(needs).first(std::min<int64_t>(limit, std::ssize(needs)));
  Json json = {{"partitionsWithDeltas", needs.size()},
               {"due", {{"partitions", due}, {"rewriteBytes", due_bytes}}},
               {"heldBack", {{"partitions", held}, {"rewriteBytes", held_bytes}}}};
  if (output == Output::kJson || output == Output::kJsonl) {
    SKEP_ASSIGN_OR_RETURN(json["needs"], JsonArrayOf(shown));
  }
  SKEP_RETURN_IF_ERROR(PrintList(
      run, json, {"needs", std::bind_front(MakeRanking, shown), {}, "no partition has deltas"}));
  if (!for_people || needs.empty()) return absl::OkStatus();
  std::string text = fmt::format("{} with deltas{}; {} due, with {} to rewrite",
                                 Counted(std::ssize(needs), "partition"),
                                 shown.size() < needs.size() ? " (--limit shows more)" : "",
                                 due,
                                 FormatBytes(due_bytes));
  if (held > 0) text += fmt::format("; {} held back, with {}", held, FormatBytes(held_bytes));
  if (due > 0) text += "\nTo compact what is due: skepctl compact " + targets.words + " --due";
  run.Say(text);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const ExplainCleaner& options) {
  v1::ExplainCleanerRequest request;
  if (!options.table.empty()) {
    SKEP_ASSIGN_OR_RETURN(const TableName table, ParseTableArgument(options.table));
    *request.mutable_table() = ProtoName(table);
  }
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(request));
  SKEP_ASSIGN_OR_RETURN(const Json json, JsonOf(reply));
  SKEP_RETURN_IF_ERROR(PrintExplanation(run, json, CleanerText(reply, TimesOf(run))));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const ExplainCompaction& options) {
  SKEP_ASSIGN_OR_RETURN(Targets targets, FindTargets(run, options.resource, options.where));
  if (!targets.names_table) {
    SKEP_RETURN_IF_ERROR(PrintRanking(run, targets));
    return targets.code;
  }
  v1::ExplainCompactionRequest request;
  *request.mutable_table() = ProtoName(targets.tables[0].name);
  request.set_partition(targets.partition);
  SKEP_ASSIGN_OR_RETURN(const auto all, run.Call(request));
  if (all.entries().empty()) SKEP_RETURN_IF_ERROR(targets.CheckTransactional());
  v1::ExplainCompactionResponse reply;
  for (const auto& entry : all.entries()) {
    SKEP_ASSIGN_OR_RETURN(const bool has, targets.Has(targets.tables[0], entry.partition()));
    if (has) *reply.add_entries() = entry;
  }
  SKEP_ASSIGN_OR_RETURN(const Json json, JsonOf(reply));
  SKEP_RETURN_IF_ERROR(PrintExplanation(run, json, DecisionText(reply, TimesOf(run))));
  return kDone;
}

}  // namespace skep::cli
