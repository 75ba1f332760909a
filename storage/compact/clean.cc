#include "storage/compact/clean.h"

#include <algorithm>
#include <mutex>
#include <optional>
#include <utility>

#include "storage/acid/names.h"
#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/compact/checks/content_check.h"
#include "storage/compact/input_check.h"
#include "storage/fs/location.h"
#include "storage/fs/posix/sync_group.h"
#include "storage/model/errors.h"
#include "storage/table/placeholder_base.h"
#include "storage/table/record/replacement.h"
#include "storage/table/source_errors.h"
#include "storage/table/sources.h"
#include "storage/trash/trash.h"

namespace skep::compact {

namespace {

absl::StatusOr<acid::Listing> ListMounted(fs::FileSystem& fs, const CleanRequest& request) {
  absl::StatusOr<acid::Listing> listing = table::ListDirectory(fs, request.directory);
  const bool emptied = listing.ok() && request.expect_output && listing->dirs.empty();
  if (!emptied && !absl::IsNotFound(listing.status())) return listing;
  return table::MalformedError(request.directory,
                               "is missing or has lost its data, so it was not cleaned; check that "
                               "the warehouse is mounted, or drop the table if it was removed");
}

struct Removable {
  table::Replacement replaced;
  acid::AbortedSelection aborted;
  bool has_base = false;  // that every reader sees
};

void AddDroppedOriginals(const acid::Listing& listing,
                         const FileSizes& recorded,
                         table::Replacement& replaced) {
  std::vector<acid::Removal> round;
  for (const acid::OriginalFile& file : listing.originals) {
    const auto known = recorded.find(file.relative_path);
    if (file.size != (known == recorded.end() ? 0 : known->second)) continue;
    if (std::erase(replaced.unread_originals, file.relative_path) == 0) continue;
    round.push_back({file.relative_path, acid::RemovalKind::kFile, "its partition was dropped"});
  }
  if (!round.empty()) replaced.rounds.insert(replaced.rounds.begin(), std::move(round));
}

absl::StatusOr<Removable> FindRemovable(fs::FileSystem& fs, const CleanRequest& request) {
  SKEP_ASSIGN_OR_RETURN(const acid::Listing listing, ListMounted(fs, request));
  Removable found;
  if (const auto& scope = request.obsolete) {
    SKEP_ASSIGN_OR_RETURN(
        found.replaced,
        table::ProveReplacement(
            fs, request.directory, listing, scope->write_ids, scope->visibility, scope->highest));
    found.has_base = table::HasValidBase(listing, scope->write_ids);
    if (request.dropped) AddDroppedOriginals(listing, request.recorded.files, found.replaced);
  }
  if (const auto& scope = request.aborted) {
    found.aborted = acid::SelectAborted(listing, scope->write_ids, scope->visibility);
  }
  return found;
}

// What came into the directory since it was compacted, or was never looked at because its write was
// aborted, stays, and the directory with it.
absl::Status CheckHoldsNothingElse(fs::FileSystem& fs,
                                   const CleanRequest& request,
                                   const acid::Removal& removal) {
  if (removal.kind == acid::RemovalKind::kFile) return absl::OkStatus();
  const absl::Status status =
      CheckTreeNames(fs, fs::JoinPath(request.directory, removal.name), request.kind);
  const bool gone = ReasonOf(status) == ErrorReason::kNotEnoughHistory;
  return gone ? absl::OkStatus() : status;
}

// The inputs of an output that is on record as one do not leave the trash before it has been read.
bool TrashKeepsInputs(const CleanRequest& request, const std::string& output) {
  const auto fingerprint = request.recorded.files.find(output + "/");
  return request.trash_time && fingerprint != request.recorded.files.end() &&
         fingerprint->second > 0;
}

absl::Status Remove(fs::FileSystem& fs,
                    const std::string& directory,
                    const acid::Removal& removal) {
  const std::string path = fs::JoinPath(directory, removal.name);
  return fs::IgnoreNotFound(removal.kind == acid::RemovalKind::kFile ? fs.RemoveFile(path)
                                                                     : fs.RemoveTree(path));
}

// Removes `removals` durably and adds the outcome of each to `report`.
absl::Status RemoveRound(fs::FileSystem& fs,
                         const CleanRequest& request,
                         const std::vector<acid::Removal>& removals,
                         trash::TrashReason reason,
                         CleanReport* report) {
  const std::string& dir = request.directory;
  const trash::TrashBatch batch{request.trash_time.value_or(Timestamp()), reason};
  std::vector<absl::Status> outcomes(removals.size());
  trash::TrashMover mover(fs, dir, batch);
  std::mutex announcing;
  const auto remove = [&](size_t i) {
    const acid::Removal& removal = removals[i];
    outcomes[i] = CheckHoldsNothingElse(fs, request, removal);
    if (!outcomes[i].ok()) return absl::OkStatus();
    if (const std::lock_guard lock(announcing); request.before_removal)
      SKEP_RETURN_IF_ERROR(request.before_removal(removal));
    outcomes[i] = request.trash_time ? mover.Move(removal.name) : Remove(fs, dir, removal);
    return absl::OkStatus();
  };
  SKEP_RETURN_IF_ERROR(ParallelFor(fs::RequestLimit(dir), removals.size(), remove));
  const size_t removed_before = report->removed.size();
  for (size_t i = 0; i < removals.size(); ++i) {
    if (outcomes[i].ok() || absl::IsNotFound(outcomes[i])) {
      report->removed.push_back(removals[i]);
    } else {
      report->failed.push_back({.removal = removals[i], .status = outcomes[i]});
    }
  }
  if (report->removed.size() == removed_before) return absl::OkStatus();
  if (request.trash_time) SKEP_RETURN_IF_ERROR(fs.SyncDirectory(batch.PathIn(dir)));
  return fs.SyncDirectory(dir);
}

}  // namespace

absl::StatusOr<CleanReport> Clean(fs::FileSystem& fs, const CleanRequest& request) {
  SKEP_ASSIGN_OR_RETURN(const Removable found, FindRemovable(fs, request));
  if (request.trash_time) SKEP_RETURN_IF_ERROR(trash::ForgetFinishedMoves(fs, request.directory));
  CleanReport report{.aborted_write_ids = found.aborted.write_ids,
                     .mixes_aborted = found.aborted.mixed,
                     .unread_originals = found.replaced.unread_originals};
  for (const table::Unmerged& unmerged : found.replaced.unmerged) {
    report.failed.push_back({.removal = {.name = unmerged.name}, .status = unmerged.problem});
  }
  for (const std::string& output : found.replaced.outputs) {
    if (!report.failed.empty() || TrashKeepsInputs(request, output)) continue;
    SKEP_RETURN_IF_ERROR(VerifyOutputContents(fs, request, output, report.verified));
  }
  if (found.has_base) SKEP_RETURN_IF_ERROR(table::RemovePlaceholderBase(fs, request.directory));
  for (const std::vector<acid::Removal>& round : found.replaced.rounds) {
    if (!report.failed.empty()) break;
    std::optional<fs::SyncGroup::Scope> at_once;  // the next round holds the proof for this one
    if (&round != &found.replaced.rounds.back()) at_once.emplace(nullptr, "");
    SKEP_RETURN_IF_ERROR(RemoveRound(fs, request, round, trash::TrashReason::kReplaced, &report));
  }
  SKEP_RETURN_IF_ERROR(
      RemoveRound(fs, request, found.aborted.removals, trash::TrashReason::kAborted, &report));
  // An earlier pass may have removed aborted directories and then failed to sync. They must not
  // come back in a power cut once their write ids are forgotten.
  if (report.removed.empty()) SKEP_RETURN_IF_ERROR(fs.SyncDirectory(request.directory));
  SKEP_ASSIGN_OR_RETURN(const Removable after, FindRemovable(fs, request));
  report.left = after.aborted.removals;
  for (const std::vector<acid::Removal>& round : after.replaced.rounds) {
    report.left.insert(report.left.end(), round.begin(), round.end());
  }
  return report;
}

absl::StatusOr<SweepReport> SweepTemporary(fs::FileSystem& fs,
                                           const std::string& directory,
                                           std::span<const TxnId> ended) {
  SweepReport report;
  const absl::StatusOr<std::vector<fs::DirEntry>> entries = fs.List(directory);
  if (absl::IsNotFound(entries.status())) return report;
  if (!entries.ok()) return entries.status();
  for (const fs::DirEntry& entry : *entries) {
    const std::optional<TxnId> txn = acid::ParseCompactorTempDirName(entry.name);
    if (!txn || std::ranges::find(ended, *txn) == ended.end()) continue;
    acid::Removal removal{.name = entry.name,
                          .because = "left over by compaction transaction " + txn->ToString()};
    // Renamed first, so that a stalled worker cannot install a half-deleted output. The leading
    // zero keeps the name that of the same transaction for the next sweep.
    std::string doomed = entry.name;
    absl::Status status;
    if (doomed == acid::CompactorTempDirName(*txn) && fs.RenamesAtomically(directory)) {
      doomed.insert(doomed.rfind('-') + 1, 1, '0');
      status =
          fs.RenameNoReplace(fs::JoinPath(directory, entry.name), fs::JoinPath(directory, doomed));
    }
    if (status.ok()) status = Remove(fs, directory, {.name = doomed});
    if (status.ok()) {
      report.removed.push_back(entry.name);
    } else {
      report.failed.push_back({.removal = std::move(removal), .status = status});
    }
  }
  if (!report.removed.empty()) SKEP_RETURN_IF_ERROR(fs.SyncDirectory(directory));
  return report;
}

}  // namespace skep::compact
