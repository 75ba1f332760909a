#include "server/duties/purger.h"

#include <algorithm>

#include "server/duties/ask.h"
#include "storage/acid/names.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/table/unread_files.h"

namespace skep::duties {
namespace {

enum class PurgeOutcome { kGone, kNeedsCleaning, kWaiting };

absl::StatusOr<PurgeOutcome> PurgeTable(fs::FileSystem& fs, const std::string& dir) {
  if (absl::IsNotFound(fs.Stat(dir).status())) return PurgeOutcome::kGone;
  Log(LogLevel::kInfo, "purge.delete", {{"path", dir}});
  SKEP_RETURN_IF_ERROR(fs.RemoveTree(dir));
  SKEP_RETURN_IF_ERROR(fs.SyncDirectory(fs::ParentPath(dir)));
  return PurgeOutcome::kGone;
}

absl::Status RemoveWithEmptyParents(fs::FileSystem& fs,
                                    const std::string& location,
                                    const std::string& dir) {
  SKEP_RETURN_IF_ERROR(fs.RemoveEmptyDirectory(dir));
  std::string parent = fs::ParentPath(dir);
  while (parent != location && fs.RemoveEmptyDirectory(parent).ok()) {
    parent = fs::ParentPath(parent);
  }
  return fs.SyncDirectory(parent);
}

absl::StatusOr<PurgeOutcome> PurgePartition(fs::FileSystem& fs,
                                            const std::string& location,
                                            const std::string& dir) {
  SKEP_RETURN_IF_ERROR(fs.Stat(location).status());
  const auto entries = fs.List(dir);
  if (absl::IsNotFound(entries.status())) return PurgeOutcome::kGone;
  SKEP_RETURN_IF_ERROR(entries.status());
  const auto is_visible = [](const fs::DirEntry& entry) { return !table::IsSkippedEntry(entry); };
  if (std::ranges::count_if(*entries, is_visible) > 1) return PurgeOutcome::kNeedsCleaning;
  if (entries->size() > 1) return PurgeOutcome::kWaiting;
  for (const fs::DirEntry& entry : *entries) {
    if (!table::IsDropMarker(fs, dir, entry)) return PurgeOutcome::kWaiting;
    SKEP_ASSIGN_OR_RETURN(const bool has_data, table::MayHoldData(fs, dir, entry));
    if (has_data) return PurgeOutcome::kWaiting;
    SKEP_RETURN_IF_ERROR(fs.RemoveTree(fs::JoinPath(dir, entry.name)));
  }
  SKEP_RETURN_IF_ERROR(RemoveWithEmptyParents(fs, location, dir));
  return PurgeOutcome::kGone;
}

void RecordPurge(state::State& state,
                 const state::PurgeTarget& target,
                 PurgeOutcome outcome,
                 state::Now now,
                 state::Unit& unit) {
  if (outcome == PurgeOutcome::kGone) return state.FinishPurge(target, unit);
  const state::EnqueueCompaction command{.table = target.name,
                                         .partition = target.partition,
                                         .initiator = "purger",
                                         .reason = "the partition was dropped"};
  state.Enqueue(command, now, unit).IgnoreError();  // a later pass tries again
}

}  // namespace

Purger::Purger(std::chrono::milliseconds interval,
               CommandPort& port,
               Executor& executor,
               Clock& clock,
               fs::FileSystem& fs)
    : port_(port),
      executor_(executor),
      clock_(clock),
      fs_(fs),
      pacer_({.name = "purger", .rest = interval}, executor, clock, [this](Pacer::Finished done) {
        Ask<std::vector<state::PurgeTarget>>(
            port_,
            executor_,
            [](state::State& state, state::Now, state::Unit&) { return state.PurgeTargets(); },
            [this, done = std::move(done)](const auto& targets) mutable {
              if (!targets.ok() || targets->empty()) return done({targets.status()});
              Purge(*targets, std::move(done));
            });
      }) {}

void Purger::Purge(const std::vector<state::PurgeTarget>& targets, Pacer::Finished finished) {
  constexpr MonoTime::duration kLongestPause = std::chrono::hours(1);
  const MonoTime began = clock_.MonoNow();
  std::erase_if(attempts_,
                [&](const auto& entry) { return entry.second.next + kLongestPause < began; });
  std::vector<std::pair<state::PurgeTarget, PurgeOutcome>> outcomes;
  for (const state::PurgeTarget& target : targets) {
    if (pacer_.stopping()) break;
    const bool whole = target.partition.empty();
    const std::string dir = PartitionDirectory(target.location, target.partition);
    Attempts& attempts = attempts_.try_emplace(dir, Attempts{began, began}).first->second;
    if (began < attempts.next) continue;
    attempts.next = began + std::min(began - attempts.first, kLongestPause);
    const auto outcome = whole ? PurgeTable(fs_, dir) : PurgePartition(fs_, target.location, dir);
    if (!outcome.ok()) {
      Log(LogLevel::kWarn, "purge.failed", {{"path", dir}, {"error", MessageOf(outcome.status())}});
    } else if (*outcome != PurgeOutcome::kWaiting) {
      outcomes.emplace_back(target, *outcome);
      if (*outcome == PurgeOutcome::kGone) attempts_.erase(dir);
    }
  }
  AskStatus(
      port_,
      executor_,
      [outcomes = std::move(outcomes)](state::State& state, state::Now now, state::Unit& unit) {
        for (const auto& [target, outcome] : outcomes)
          RecordPurge(state, target, outcome, now, unit);
        return absl::OkStatus();
      },
      [finished = std::move(finished)](const absl::Status& status) mutable { finished({status}); });
}

}  // namespace skep::duties
