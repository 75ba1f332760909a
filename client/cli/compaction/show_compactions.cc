#include <algorithm>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/catalog/filter_check.h"
#include "client/cli/commands.h"
#include "client/cli/compaction/compaction_text.h"
#include "client/cli/compaction/targets.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/hive_output.h"
#include "client/cli/output/print.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

// "ready for cleaning", "ready-for-cleaning" and READY_FOR_CLEANING are one word.
absl::StatusOr<v1::CompactionState> ParseState(std::string_view given) {
  std::string word(given);
  std::replace_if(word.begin(), word.end(), [](char c) { return c == ' ' || c == '-'; }, '_');
  std::vector<std::string> names;
  for (int number = 1; number <= v1::CompactionState_MAX; ++number) {
    const auto state = static_cast<v1::CompactionState>(number);
    if (AsciiEqualsIgnoreCase(word, EnumWord(state))) return state;
    names.push_back(AsciiLower(EnumWord(state)));
  }
  return UsageError(
      "there is no state '" + Printable(given) + "'; there are " + JoinText(names, ", "),
      {{"field", "state"}});
}

// How long the work took, or has been going on.
std::string TookCell(const v1::Compaction& compaction, Timestamp now) {
  std::optional<Timestamp> start = TimeOf(compaction.start_time());
  if (!start.has_value()) return "";
  std::optional<Timestamp> end = TimeOf(compaction.commit_time());
  if (!end.has_value()) end = TimeOf(compaction.end_time());
  return FormatSpan(std::max(std::chrono::milliseconds(0), end.value_or(now) - *start));
}

std::string WhyCell(const v1::Compaction& compaction) {
  std::string error = compaction.error_message();
  const std::string& reason = compaction.reason();
  if (error.empty()) return reason;
  if (compaction.state() != v1::COMPACTION_STATE_WORKING) return error;
  return reason + (reason.empty() ? "" : "; ") + "started again after: " + error;
}

Listing MakeCompactions(const v1::ListCompactionsResponse& reply,
                        const TimeCells& times,
                        Timestamp now,
                        Output output) {
  const bool for_programs = output == Output::kCsv || output == Output::kTsv;
  Listing listing;
  listing.columns = {{"ID", false, true},
                     {"TABLE"},
                     {"PARTITION"},
                     {"TYPE"},
                     {"STATE"},
                     {"QUEUED"},
                     {"TOOK", false, true},
                     {"TXN", true, true},
                     {"HIGHEST", true, true},
                     {"WORKER", true},
                     {"INITIATOR", true},
                     {"VISIBLE", true},
                     {"ENDED", true},
                     {"CLEANS", true, true},
                     {"NEXT CLEAN", true},
                     {"WHY"},
                     {"POOL"},
                     {"PROGRESS", false, true},
                     {"COPIED", false, true},
                     {"REWRITTEN", false, true}};
  for (const auto& compaction : reply.compactions()) {
    const auto& bytes = compaction.bytes();
    const bool reported = bytes.total() > 0;
    listing.rows.push_back({std::to_string(compaction.compaction_id()),
                            TableOf(compaction.table()),
                            compaction.partition(),
                            LowerWords(EnumWord(compaction.type())),
                            LowerWords(EnumWord(compaction.state())),
                            times.Show(compaction.enqueue_time()),
                            TookCell(compaction, now),
                            IdOrNothing(compaction.txn_id()),
                            IdOrNothing(compaction.highest_write_id()),
                            compaction.worker(),
                            compaction.initiator(),
                            times.Show(compaction.commit_time()),
                            times.Show(compaction.end_time()),
                            IdOrNothing(compaction.clean_attempt_count()),
                            times.ShowDue(compaction.next_clean_time()),
                            WhyCell(compaction),
                            compaction.pool(),
                            for_programs ? PercentDone(bytes) : PercentAndTimeLeft(compaction, now),
                            reported ? times.ShowBytes(bytes.copied()) : "",
                            reported ? times.ShowBytes(bytes.rewritten()) : ""});
  }
  // Programs find WHY by its position; for people the long text goes last.
  if (for_programs) return listing;
  const auto why =
      std::ranges::find(listing.columns, "WHY", &Listing::Column::title) - listing.columns.begin();
  const auto move_last = [why](auto& cells) {
    std::rotate(cells.begin() + why, cells.begin() + why + 1, cells.end());
  };
  move_last(listing.columns);
  std::ranges::for_each(listing.rows, move_last);
  return listing;
}

// What the server does not filter by: the database alone, the type, the pool.
bool Matches(const v1::Compaction& compaction,
             const Resource& resource,
             const ShowCompactions& options) {
  const std::string& type = options.type;
  const std::string pool = compaction.pool();
  if (!options.pool.empty() && options.pool != (pool.empty() ? "default" : pool)) return false;
  if (!resource.database.empty() && compaction.table().database() != resource.database) {
    return false;
  }
  return type.empty() || AsciiEqualsIgnoreCase(EnumWord(compaction.type()), type);
}

bool IsOfTargets(const v1::Compaction& compaction, const Targets& targets) {
  const TableName name{compaction.table().database(), compaction.table().table()};
  const auto table = std::ranges::find(targets.tables, name, &TableRow::name);
  return table != targets.tables.end() && targets.Has(*table, compaction.partition()).value_or(false);
}

absl::StatusOr<v1::ListCompactionsResponse> ListById(Run& run, int64_t id) {
  v1::GetCompactionRequest request;
  request.set_compaction_id(id);
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(request));
  v1::ListCompactionsResponse list;
  *list.add_compactions() = reply.compaction();
  return list;
}

absl::StatusOr<v1::ListCompactionsResponse> ListCompactions(Run& run,
                                                            const ShowCompactions& options) {
  if (options.id != 0) return ListById(run, options.id);
  v1::ListCompactionsRequest request;
  Resource resource;
  const std::string names = options.resource.substr(0, options.resource.find('/'));
  const bool is_pattern = HasWildcard(names);
  if (!options.resource.empty() && !is_pattern) {
    SKEP_ASSIGN_OR_RETURN(resource, ParseResource(options.resource, Scope::kDatabase));
    if (!resource.table.empty()) *request.mutable_table() = ProtoName(resource.name());
    request.set_partition(resource.partition);
  }
  // Only some of the partition columns may have values. An unknown table is reported later.
  Targets targets;
  if (is_pattern) {
    SKEP_ASSIGN_OR_RETURN(targets, FindTargets(run, options.resource, ""));
  } else if (!resource.partition.empty()) {
    targets = FindTargets(run, options.resource, "").value_or(Targets());
  }
  const bool is_partial = is_pattern || (targets.names_table && targets.partition.empty());
  if (is_partial) request.clear_partition();
  for (const std::string& name : options.states) {
    SKEP_ASSIGN_OR_RETURN(const v1::CompactionState state, ParseState(name));
    request.add_states(state);
  }
  const bool filtered = is_partial || !options.type.empty() || !options.pool.empty() ||
                        (!resource.database.empty() && resource.table.empty());
  const int64_t limit = run.global().limit;
  SKEP_ASSIGN_OR_RETURN(auto reply, run.List(request, filtered ? 0 : limit));
  if (!filtered) return reply;
  v1::ListCompactionsResponse kept;
  for (const v1::Compaction& compaction : reply.compactions()) {
    if (limit != 0 && kept.compactions_size() == limit) break;
    if (is_partial && !IsOfTargets(compaction, targets)) continue;
    if (Matches(compaction, resource, options)) *kept.add_compactions() = compaction;
  }
  return kept;
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const ShowCompactions& options) {
  SKEP_ASSIGN_OR_RETURN(const auto reply, ListCompactions(run, options));
  const Timestamp now = run.io().clock.Now();
  const auto make = [&](const TimeCells& times) {
    return MakeCompactions(reply, times, now, run.global().OutputOr(Output::kTable));
  };
  const bool all = options.resource.empty() && options.states.empty() && options.type.empty() &&
                   options.pool.empty();
  SKEP_RETURN_IF_ERROR(
      PrintList(run,
                reply,
                {"compactions",
                 make,
                 [&] { return HiveCompactions(reply); },
                 all ? "no compactions are queued or in the history" : "no compactions match"}));
  if (reply.compactions().empty()) WarnIfUnknown(run, options.resource);
  return kDone;
}

}  // namespace skep::cli
