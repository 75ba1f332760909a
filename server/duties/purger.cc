#include "server/duties/purger.h"

#include <algorithm>

#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/compact/trash/trash.h"
#include "storage/fs/location.h"
#include "storage/table/inspect/unread_files.h"

namespace skep::duties {
namespace {

enum class PurgeOutcome { kGone, kNeedsCleaning, kWaiting };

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

Purger::Purger(
    Options options, CommandPort& port, Executor& executor, Clock& clock, fs::FileSystem& fs)
    : Duty({.name = "purger", .rest = options.interval}, port, executor, clock, fs),
      options_(std::move(options)) {}

void Purger::Pass() {
  const auto ask = [due = clock_.MonoNow() >= next_expiry_](
                       state::State& state, state::Now, state::Unit&) {
    Work work{state.PurgeTargets(), {}};
    if (!due) return work;
    work.parents.emplace();
    for (const state::SweepTarget& table : state.SweepTargets())
      work.parents->insert(fs::ParentPath(table.location));
    return work;
  };
  Ask<Work>(ask, [this](const absl::StatusOr<Work>& work) {
    if (work.ok() && work->parents) ExpireDroppedTables(*work->parents);
    if (!work.ok() || work->targets.empty()) return EndPass({work.status()});
    Purge(work->targets);
  });
}

void Purger::ExpireDroppedTables(std::set<std::string> parents) {
  using std::chrono::milliseconds;
  const milliseconds retention = options_.trash_retention;
  const milliseconds hour = std::chrono::hours(1);
  next_expiry_ = clock_.MonoNow() + (retention.count() > 0 ? std::min(retention, hour) : hour);
  parents.insert(trashed_in_.begin(), trashed_in_.end());
  for (const std::string& root : options_.roots) {
    parents.insert(root);
    for (const fs::DirEntry& entry : fs_.List(root).value_or(std::vector<fs::DirEntry>())) {
      if (entry.name.ends_with(".db")) parents.insert(fs::JoinPath(root, entry.name));
    }
  }
  for (const std::string& dir : parents) {
    if (stopping() || !fs::IsInsideAny(options_.roots, dir)) continue;
    const auto batches = compact::ListTrash(fs_, dir);
    // Other batches are those of a table that is not registered.
    const auto of_a_table = [](const compact::TrashBatch& batch) {
      return batch.reason != compact::TrashReason::kDropped;
    };
    if (!batches.ok() || batches->empty() || std::ranges::any_of(*batches, of_a_table)) continue;
    const absl::Status status = compact::ExpireTrash(fs_, dir, clock_.Now() - retention);
    if (!status.ok())
      Log(LogLevel::kWarn, "purge.failed", {{"path", dir}, {"error", MessageOf(status)}});
  }
}

absl::Status Purger::RemoveTable(const state::PurgeTarget& target) {
  const std::string& dir = target.location;
  if (absl::IsNotFound(fs_.Stat(dir).status())) return absl::OkStatus();
  if (target.trashed && options_.trash_retention.count() > 0) {
    Log(LogLevel::kInfo, "purge.trash", {{"path", dir}});
    trashed_in_.insert(fs::ParentPath(dir));
    return compact::TrashDirectory(fs_,
                                   fs::ParentPath(dir),
                                   fs::BaseName(dir),
                                   clock_.Now(),
                                   FormatWriteIdList(*target.trashed));
  }
  Log(LogLevel::kInfo, "purge.delete", {{"path", dir}});
  SKEP_RETURN_IF_ERROR(fs_.RemoveTree(dir));
  return fs_.SyncDirectory(fs::ParentPath(dir));
}

void Purger::Purge(const std::vector<state::PurgeTarget>& targets) {
  constexpr MonoTime::duration kLongestPause = std::chrono::hours(1);
  const MonoTime began = clock_.MonoNow();
  std::erase_if(attempts_,
                [&](const auto& entry) { return entry.second.next + kLongestPause < began; });
  std::vector<std::pair<state::PurgeTarget, PurgeOutcome>> outcomes;
  for (const state::PurgeTarget& target : targets) {
    if (stopping()) break;
    const bool whole = target.partition.empty();
    const std::string dir = PartitionDirectory(target.location, target.partition);
    Attempts& attempts = attempts_.try_emplace(dir, Attempts{began, began}).first->second;
    if (began < attempts.next) continue;
    attempts.next = began + std::min(began - attempts.first, kLongestPause);
    absl::StatusOr<PurgeOutcome> outcome =
        whole ? PurgeOutcome::kGone : PurgePartition(fs_, target.location, dir);
    if (const absl::Status removed = whole ? RemoveTable(target) : absl::OkStatus(); !removed.ok())
      outcome = removed;
    if (!outcome.ok()) {
      Log(LogLevel::kWarn, "purge.failed", {{"path", dir}, {"error", MessageOf(outcome.status())}});
    } else if (*outcome != PurgeOutcome::kWaiting) {
      outcomes.emplace_back(target, *outcome);
      if (*outcome == PurgeOutcome::kGone) attempts_.erase(dir);
    }
  }
  AskStatus(
      [outcomes = std::move(outcomes)](state::State& state, state::Now now, state::Unit& unit) {
        for (const auto& [target, outcome] : outcomes)
          RecordPurge(state, target, outcome, now, unit);
        return absl::OkStatus();
      },
      [this](const absl::Status& status) { EndPass({status}); });
}

}  // namespace skep::duties
