#include "server/duties/purger.h"

#include <algorithm>

#include "server/duties/checks/purge_check.h"
#include "server/state/compaction/compactions.h"
#include "server/state/files/files.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/table/inspect/table_links.h"
#include "storage/table/inspect/unread_files.h"
#include "storage/table/partition_walk.h"
#include "storage/table/placeholder_base.h"
#include "storage/table/record/replacement.h"
#include "storage/trash/trash.h"

namespace skep::duties {
namespace {

using PurgeOutcome = Purger::Outcome::Kind;

trash::TrashBatch BatchOf(const state::PurgeTarget& target) {
  return {target.trash_time, trash::TrashReason::kDropped};
}

absl::StatusOr<std::optional<trash::TrashBatch>> FindInTrash(fs::FileSystem& fs,
                                                             const state::PurgeTarget& target) {
  if (!target.trashed) return std::nullopt;
  return trash::FindTrashedTable(fs,
                                 fs::ParentPath(target.location),
                                 fs::BaseName(target.location),
                                 FormatWriteIdList(*target.trashed));
}

// Whether an earlier run moved the table, and someone has since made empty directories in its
// place.
absl::StatusOr<bool> WasMovedAlready(fs::FileSystem& fs,
                                     const state::PurgeTarget& target,
                                     const state::DroppedContents& contents) {
  // A table without files can have the write ids of its predecessor, which may be in the trash.
  const auto has_files = [](const auto& entry) { return !entry.second.files.empty(); };
  if (std::ranges::none_of(contents.records, has_files)) return false;
  SKEP_ASSIGN_OR_RETURN(const auto batch, FindInTrash(fs, target));
  if (!batch) return false;
  const std::string parent = fs::ParentPath(target.location);
  SKEP_ASSIGN_OR_RETURN(const std::string incomplete, trash::WhyIncomplete(fs, parent, *batch));
  const fs::DirEntry entry{fs::BaseName(target.location), fs::EntryKind::kDirectory};
  SKEP_ASSIGN_OR_RETURN(const bool has_data, table::MayHoldData(fs, parent, entry));
  return incomplete.empty() && !has_data;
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
  SKEP_RETURN_IF_ERROR(table::RemovePlaceholderBase(fs, dir));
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

// Anyone may give an external table a location, which must not lead the daemon to other servers.
bool IsOnOwnStorage(const std::vector<std::string>& roots, const std::string& location) {
  const std::optional<fs::Uri> uri = fs::SplitUri(location);
  return !uri || std::ranges::any_of(roots, [&](const std::string& root) {
    const std::optional<fs::Uri> own = fs::SplitUri(root);
    return own && own->scheme == uri->scheme && own->authority == uri->authority;
  });
}

void LogTrashKept(const std::string& dir, const std::string& why) {
  Log(LogLevel::kWarn,
      "trash.kept",
      {{"path", fs::PrintableLocation(dir)},
       {"because", why},
       {"remedy", "remove the batches that `skepctl trash list` shows there"}});
}

void RecordPurge(state::State& state,
                 const state::PurgeTarget& target,
                 const Purger::Outcome& outcome,
                 state::Now now,
                 state::Unit& unit) {
  if (outcome.kind == PurgeOutcome::kUndropEnded)
    return state.trash().FinishUndrop(target.table, outcome.refusal, unit);
  state.files().NoteLeftovers(
      target.table, target.partition, outcome.kind == PurgeOutcome::kNeedsCleaning);
  if (outcome.kind == PurgeOutcome::kWaiting) return;
  if (outcome.kind == PurgeOutcome::kGone) return state.trash().FinishPurge(target, unit);
  const state::EnqueueCompaction command{.table = target.name,
                                         .partition = target.partition,
                                         .initiator = "purger",
                                         .reason = "the partition was dropped"};
  state.compactions().Enqueue(command, now, unit).IgnoreError();  // a later pass tries again
}

}  // namespace

Purger::Purger(
    Options options, CommandPort& port, Executor& executor, Clock& clock, fs::FileSystem& fs)
    : Duty({.name = "purger", .rest = options.interval}, port, executor, clock, fs),
      options_(std::move(options)) {}

void Purger::Pass() {
  const auto ask = [due = clock_.MonoNow() >= next_expiry_, start = start_](
                       state::State& state, state::Now now, state::Unit&) {
    Work work{state.trash().PurgeTargets(now.wall), start.value_or(state.locations().Stamp())};
    for (const state::PurgeTarget& target : work.targets) {
      if (auto contents = state.trash().ContentsToVerify(target, work.start))
        work.contents.emplace(target.table, *std::move(contents));
    }
    if (!due) return work;
    work.places = state.trash().TrashPlaces();
    work.own_batches = state.trash().BatchesOfDroppedTables();
    work.in_trash = state.locations().ClaimsIf(state::IsInTrash);
    work.parents.emplace();
    for (const state::SweepTarget& table : state.files().SweepTargets())
      work.parents->insert(fs::ParentPath(table.location));
    return work;
  };
  Ask<Work>(ask, [this](absl::StatusOr<Work> work) {
    if (!work.ok()) return EndPass({work.status()});
    start_ = work->start;
    contents_ = std::move(work->contents);
    in_trash_ = std::move(work->in_trash);
    if (work->parents) ExpireDroppedTables(*work->parents, work->own_batches);
    const auto go_on = [this, targets = work->targets](const absl::Status& status) {
      if (!status.ok() || targets.empty()) return EndPass({status});
      Purge(targets);
    };
    const std::vector<state::TrashPlace> finished = ExpirePlaces(work->places);
    if (finished.empty()) return go_on(absl::OkStatus());
    AskStatus(
        [finished](state::State& state, state::Now, state::Unit& unit) {
          for (const state::TrashPlace& place : finished)
            state.trash().ForgetTrashPlace(place, unit);
          return absl::OkStatus();
        },
        go_on);
  });
}

std::vector<state::TrashPlace> Purger::ExpirePlaces(const std::vector<state::TrashPlace>& places) {
  // A client makes its batch after the commit that drops the table or partition.
  constexpr std::chrono::hours kTimeForClients{1};
  const auto is_finished = [](const std::string& dir, const absl::StatusOr<bool>& left) {
    if (!left.ok())
      Log(LogLevel::kWarn, "purge.failed", {{"path", dir}, {"error", MessageOf(left.status())}});
    return !left.value_or(true);
  };
  std::vector<state::TrashPlace> finished;
  std::map<std::string, std::vector<state::TrashPlace>> beside;  // by parent
  for (const state::TrashPlace& place : places) {
    if (place.kind == state::TrashPlace::Kind::kBeside) {
      beside[fs::ParentPath(place.directory)].push_back(place);
    } else if (!stopping() && is_finished(place.directory, ExpireInside(place))) {
      finished.push_back(place);
    }
  }
  if (places.empty()) return finished;
  const MonoTime now = clock_.MonoNow();
  std::map<CommitSeq, MonoTime> earlier = std::exchange(first_seen_, {});
  for (const auto& [parent, its_places] : beside) {
    std::set<std::string> names;
    for (const state::TrashPlace& place : its_places) names.insert(fs::BaseName(place.directory));
    const bool is_clear =
        !stopping() && is_finished(parent, ExpireBeside(parent, names, its_places[0].kept_until));
    for (const state::TrashPlace& place : its_places) {
      if (place.seq.is_none()) continue;
      const MonoTime seen = first_seen_[place.seq] =
          earlier.try_emplace(place.seq, now).first->second;
      if (!is_clear || now < seen + kTimeForClients) continue;
      finished.push_back(place);
      if (!IsOnOwnStorage(options_.roots, parent)) LogTrashKept(parent, "it is on another server");
    }
  }
  return finished;
}

bool Purger::IsUnclaimed(const std::string& batch) const {
  const std::string refusal = state::JudgeUse(in_trash_, batch, PlaceUse::kRemove).refusal;
  if (refusal.empty()) return true;
  Log(LogLevel::kWarn,
      "trash.kept",
      {{"path", batch}, {"because", refusal}, {"remedy", state::kMoveOrDropIt}});
  return false;
}

absl::StatusOr<bool> Purger::ExpireInside(const state::TrashPlace& place) {
  const bool is_held = place.kind == state::TrashPlace::Kind::kHeld;
  if (is_held || !IsInRoots(place.directory, options_.roots)) {
    LogTrashKept(place.directory,
                 is_held ? "its table was damaged or suspended, or had NO_CLEANUP"
                         : "it is outside warehouse.roots");
    return false;
  }
  if (place.is_restorable) return true;
  // Later batches are those of whoever has the directory now.
  const auto may_go = [&](const trash::TrashBatch& batch) {
    return batch.time > place.kept_until && batch.time <= place.left_at;
  };
  const Timestamp cutoff = clock_.Now() - options_.trash_retention;
  bool is_left = false;
  absl::Status first_error;
  const auto visit = [&](table::WalkedDirectory& dir) -> absl::Status {
    if (absl::IsNotFound(dir.entries.status())) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(dir.entries.status());
    if (stopping()) is_left = dir.stop = true;
    if (std::ranges::count(*dir.entries, acid::kTrashDir, &fs::DirEntry::name) == 0)
      return absl::OkStatus();
    if (!fs::IsUri(dir.path) &&
        table::HasLinkBelow(fs_, fs::ParentPath(place.directory), dir.path)) {
      LogTrashKept(dir.path, "it is behind a link");
      return absl::OkStatus();
    }
    const auto is_due = [&](const auto& batch) {
      return may_go(batch) && batch.time <= cutoff && IsUnclaimed(batch.PathIn(dir.path));
    };
    first_error.Update(
        trash::ExpireUnneededTrash(fs_, dir.path, EverythingVisible(), {AllTxnsVisible()}, is_due));
    SKEP_ASSIGN_OR_RETURN(const auto batches, trash::ListTrash(fs_, dir.path));
    is_left |= std::ranges::any_of(batches, may_go);
    return absl::OkStatus();
  };
  SKEP_RETURN_IF_ERROR(
      table::WalkPartitions(fs_, place.directory, table::kAnyPartitionLevel, visit));
  SKEP_RETURN_IF_ERROR(first_error);
  return is_left;
}

// The directory may be anyone's, so a batch goes only if it holds one of `names` and nothing else.
absl::StatusOr<bool> Purger::ExpireBeside(const std::string& parent,
                                          const std::set<std::string>& names,
                                          Timestamp kept_until) {
  if (!IsOnOwnStorage(options_.roots, parent)) return false;
  SKEP_ASSIGN_OR_RETURN(const auto batches, trash::ListTrash(fs_, parent));
  bool is_left = false;
  for (const trash::TrashBatch& batch : batches) {
    if (batch.reason != trash::TrashReason::kDropped || batch.time <= kept_until) continue;
    SKEP_ASSIGN_OR_RETURN(const auto entries, fs::ListOrEmpty(fs_, batch.PathIn(parent)));
    if (entries.size() > 1 || (!entries.empty() && !names.contains(entries[0].name))) continue;
    if (batch.time > clock_.Now() - options_.trash_retention ||
        !IsUnclaimed(batch.PathIn(parent))) {
      is_left = true;
    } else {
      SKEP_RETURN_IF_ERROR(trash::ExpireBatch(fs_, parent, batch));
    }
  }
  return is_left;
}

void Purger::ExpireDroppedTables(std::set<std::string> parents,
                                 const std::set<std::string>& own_batches) {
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
    if (stopping() || !IsInRoots(dir, options_.roots)) continue;
    const auto batches = trash::ListTrash(fs_, dir);
    // Other batches are those of a table that is not registered.
    const auto of_a_table = [](const trash::TrashBatch& batch) {
      return batch.reason != trash::TrashReason::kDropped;
    };
    if (!batches.ok() || batches->empty() || std::ranges::any_of(*batches, of_a_table)) continue;
    const auto is_due = [&, cutoff = clock_.Now() - retention](const trash::TrashBatch& batch) {
      return batch.time <= cutoff && !own_batches.contains(batch.PathIn(dir)) &&
             IsUnclaimed(batch.PathIn(dir));
    };
    const absl::Status status = trash::ExpireBatchesIf(fs_, dir, is_due);
    if (!status.ok())
      Log(LogLevel::kWarn, "purge.failed", {{"path", dir}, {"error", MessageOf(status)}});
  }
}

absl::StatusOr<bool> Purger::IsInPlace(const state::PurgeTarget& target) {
  if (absl::IsNotFound(fs_.Stat(target.location).status())) return false;
  const auto contents = contents_.find(target.table);
  if (contents == contents_.end()) return true;
  SKEP_ASSIGN_OR_RETURN(const bool was_moved, WasMovedAlready(fs_, target, contents->second));
  if (was_moved) return false;
  SKEP_ASSIGN_OR_RETURN(const std::string foreign,
                        FindForeignPath(fs_, target.location, contents->second));
  if (foreign.empty()) return true;
  Log(LogLevel::kError,
      "purge.cancelled",
      {{"table", target.name.ToString()},
       {"path", target.location},
       {"because", foreign + " is not the dropped table's, so the store may be an old copy"},
       {"remedy", "register the table that is there now, or remove the directory"}});
  return false;
}

absl::Status Purger::RemoveTable(state::PurgeTarget& target) {
  const std::string& dir = target.location;
  const std::string parent = fs::ParentPath(dir);
  SKEP_ASSIGN_OR_RETURN(const bool is_in_place, IsInPlace(target));
  if (is_in_place) {
    if (!target.trashed || (target.retention.count() == 0 && !target.undrop)) {
      Log(LogLevel::kInfo, "purge.delete", {{"path", dir}});
      SKEP_RETURN_IF_ERROR(fs_.RemoveTree(dir));
      return fs_.SyncDirectory(parent);
    }
    Log(LogLevel::kInfo, "purge.trash", {{"path", dir}});
    SKEP_RETURN_IF_ERROR(trash::TrashDirectory(
        fs_, parent, fs::BaseName(dir), clock_.Now(), FormatWriteIdList(*target.trashed)));
  }
  SKEP_ASSIGN_OR_RETURN(const auto batch, FindInTrash(fs_, target));
  if (!batch) return absl::OkStatus();
  target.trash_path = fs::JoinPath(batch->PathIn(parent), fs::BaseName(dir));
  target.trash_time = batch->time;
  return absl::OkStatus();
}

absl::Status Purger::CheckKeptFiles(const state::PurgeTarget& target) {
  SKEP_RETURN_IF_ERROR(Annotate(fs_.Stat(target.location).status(),
                                "the table was dropped with its files kept; put them back"));
  SKEP_ASSIGN_OR_RETURN(const std::string foreign,
                        FindForeignPath(fs_, target.location, contents_.at(target.table)));
  if (foreign.empty()) return absl::OkStatus();
  return MakeError(ErrorReason::kOperationNotAllowed,
                   Printable(foreign) +
                       " was not written by the dropped table; use `skepctl register table` for "
                       "what is there now",
                   {{"path", foreign}, {"operation", "undrop"}});
}

absl::StatusOr<Purger::Outcome> Purger::Handle(state::PurgeTarget& target) {
  const std::string dir = PartitionDirectory(target.location, target.partition);
  if (!target.obstacle.empty()) {
    absl::Status refusal = MakeError(ErrorReason::kOperationNotAllowed,
                                     target.obstacle + "; " + state::kMoveOrDropIt,
                                     {{"path", dir}, {"operation", "purge"}});
    if (!target.undrop) return refusal;
    return Outcome{PurgeOutcome::kUndropEnded, std::move(refusal)};
  }
  if (!target.partition.empty()) {
    SKEP_ASSIGN_OR_RETURN(const PurgeOutcome kind, PurgePartition(fs_, target.location, dir));
    return Outcome{kind};
  }
  if (target.kept_its_files()) {
    if (!target.undrop) return Outcome{PurgeOutcome::kGone};
    return Outcome{PurgeOutcome::kUndropEnded, CheckKeptFiles(target)};
  }
  const bool in_trash = !target.trash_path.empty();
  if (target.undrop && in_trash) {
    absl::Status moved = trash::RestoreTrashedTable(
        fs_, fs::ParentPath(dir), fs::BaseName(target.trash_path), BatchOf(target), dir);
    if (ReasonOf(moved) != ErrorReason::kOperationNotAllowed) SKEP_RETURN_IF_ERROR(moved);
    return Outcome{PurgeOutcome::kUndropEnded, std::move(moved)};
  }
  if (target.undrop) {
    // A move to the trash that has begun is finished first.
    SKEP_ASSIGN_OR_RETURN(const auto batch, FindInTrash(fs_, target));
    if (!batch) return Outcome{PurgeOutcome::kUndropEnded, fs_.Stat(dir).status()};
  }
  SKEP_RETURN_IF_ERROR(in_trash ? trash::ExpireBatch(fs_, fs::ParentPath(dir), BatchOf(target))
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
    // A table that could not move to the trash of a full disk may still be deleted.
    const AttemptKey key{dir, target.trashed.has_value() && !target.undrop};
    Attempts& attempts = attempts_.try_emplace(key, Attempts{began, began}).first->second;
    if (began < attempts.next) continue;
    attempts.next = began + std::min(began - attempts.first, kLongestPause);
    const absl::StatusOr<Outcome> outcome = Handle(target);
    if (!outcome.ok()) {
      Log(LogLevel::kWarn, "purge.failed", {{"path", dir}, {"error", MessageOf(outcome.status())}});
    } else {
      outcomes.emplace_back(target, *outcome);
      if (outcome->kind == PurgeOutcome::kGone || outcome->kind == PurgeOutcome::kUndropEnded)
        attempts_.erase(key);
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
          if (is_back && !target.trash_path.empty() && !target.kept_its_files())
            trash::ExpireBatch(fs_, fs::ParentPath(target.location), BatchOf(target)).IgnoreError();
        }
        EndPass({status});
      });
}

}  // namespace skep::duties
