#include "server/duties/purger.h"

#include <algorithm>

#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/compact/trash/trash.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/table/inspect/unread_files.h"

namespace skep::duties {
namespace {

using PurgeOutcome = Purger::Outcome::Kind;

compact::TrashBatch BatchOf(const state::PurgeTarget& target) {
  return {target.trash_time, compact::TrashReason::kDropped};
}

absl::StatusOr<std::optional<compact::TrashBatch>> FindInTrash(fs::FileSystem& fs,
                                                               const state::PurgeTarget& target) {
  if (!target.trashed) return std::nullopt;
  return compact::FindTrashedTable(fs,
                                   fs::ParentPath(target.location),
                                   fs::BaseName(target.location),
                                   FormatWriteIdList(*target.trashed));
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
                 const Purger::Outcome& outcome,
                 state::Now now,
                 state::Unit& unit) {
  if (outcome.kind == PurgeOutcome::kUndropEnded)
    return state.FinishUndrop(target.table, outcome.refusal, unit);
  if (outcome.kind == PurgeOutcome::kGone) return state.FinishPurge(target, unit);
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
                       state::State& state, state::Now now, state::Unit&) {
    Work work{state.PurgeTargets(now.wall), {}};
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

absl::Status Purger::RemoveTable(state::PurgeTarget& target) {
  const std::string& dir = target.location;
  const std::string parent = fs::ParentPath(dir);
  if (!absl::IsNotFound(fs_.Stat(dir).status())) {
    if (!target.trashed || (options_.trash_retention.count() == 0 && !target.undrop)) {
      Log(LogLevel::kInfo, "purge.delete", {{"path", dir}});
      SKEP_RETURN_IF_ERROR(fs_.RemoveTree(dir));
      return fs_.SyncDirectory(parent);
    }
    Log(LogLevel::kInfo, "purge.trash", {{"path", dir}});
    SKEP_RETURN_IF_ERROR(compact::TrashDirectory(
        fs_, parent, fs::BaseName(dir), clock_.Now(), FormatWriteIdList(*target.trashed)));
  }
  SKEP_ASSIGN_OR_RETURN(const auto batch, FindInTrash(fs_, target));
  if (!batch) return absl::OkStatus();
  target.trash_path = fs::JoinPath(batch->PathIn(parent), fs::BaseName(dir));
  target.trash_time = batch->time;
  return absl::OkStatus();
}

absl::StatusOr<Purger::Outcome> Purger::Handle(state::PurgeTarget& target) {
  const std::string dir = PartitionDirectory(target.location, target.partition);
  if (!target.partition.empty()) {
    SKEP_ASSIGN_OR_RETURN(const PurgeOutcome kind, PurgePartition(fs_, target.location, dir));
    return Outcome{kind};
  }
  const bool in_trash = !target.trash_path.empty();
  if (target.undrop && in_trash) {
    absl::Status moved = compact::RestoreTrashedTable(
        fs_, fs::ParentPath(dir), fs::BaseName(target.trash_path), BatchOf(target), dir);
    if (ReasonOf(moved) != ErrorReason::kOperationNotAllowed) SKEP_RETURN_IF_ERROR(moved);
    return Outcome{PurgeOutcome::kUndropEnded, std::move(moved)};
  }
  if (target.undrop) {
    // A move to the trash that has begun is finished first.
    SKEP_ASSIGN_OR_RETURN(const auto batch, FindInTrash(fs_, target));
    if (!batch) return Outcome{PurgeOutcome::kUndropEnded, fs_.Stat(dir).status()};
  }
  SKEP_RETURN_IF_ERROR(in_trash ? compact::ExpireBatch(fs_, fs::ParentPath(dir), BatchOf(target))
                                : RemoveTable(target));
  return Outcome{PurgeOutcome::kGone};
}

void Purger::Purge(const std::vector<state::PurgeTarget>& targets) {
  constexpr MonoTime::duration kLongestPause = std::chrono::hours(1);
  const MonoTime began = clock_.MonoNow();
  std::erase_if(attempts_,
                [&](const auto& entry) { return entry.second.next + kLongestPause < began; });
  std::vector<std::pair<state::PurgeTarget, Outcome>> outcomes;
  for (state::PurgeTarget target : targets) {
    if (stopping()) break;
    const std::string dir = target.trash_path.empty()
                                ? PartitionDirectory(target.location, target.partition)
                                : target.trash_path;
    Attempts& attempts = attempts_.try_emplace(dir, Attempts{began, began}).first->second;
    if (began < attempts.next) continue;
    attempts.next = began + std::min(began - attempts.first, kLongestPause);
    const absl::StatusOr<Outcome> outcome = Handle(target);
    if (!outcome.ok()) {
      Log(LogLevel::kWarn, "purge.failed", {{"path", dir}, {"error", MessageOf(outcome.status())}});
    } else if (outcome->kind != PurgeOutcome::kWaiting) {
      outcomes.emplace_back(target, *outcome);
      if (outcome->kind != PurgeOutcome::kNeedsCleaning) attempts_.erase(dir);
    }
  }
  AskStatus(
      [outcomes](state::State& state, state::Now now, state::Unit& unit) {
        for (const auto& [target, outcome] : outcomes)
          RecordPurge(state, target, outcome, now, unit);
        return absl::OkStatus();
      },
      [this, outcomes](const absl::Status& status) {
        for (const auto& [target, outcome] : outcomes) {
          const bool is_back =
              status.ok() && outcome.kind == PurgeOutcome::kUndropEnded && outcome.refusal.ok();
          // Only a marker is left, which would else expire in its time.
          if (is_back && !target.trash_path.empty())
            compact::ExpireBatch(fs_, fs::ParentPath(target.location), BatchOf(target))
                .IgnoreError();
        }
        EndPass({status});
      });
}

}  // namespace skep::duties
