#include "storage/trash/trash.h"

#include <algorithm>
#include <functional>
#include <optional>

#include <absl/time/time.h>
#include <fmt/format.h>

#include "storage/acid/names.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/fs/location.h"
#include "storage/fs/permissions.h"
#include "storage/fs/walk_tree.h"
#include "storage/model/errors.h"
#include "storage/table/record/manifest.h"
#include "storage/table/record/replacement.h"
#include "storage/trash/trash_markers.h"

namespace skep::trash {
namespace {

constexpr std::string_view kWriteIdsSuffix = ".write-ids";
constexpr int64_t kMaxSmallFileBytes = 64 << 20;

absl::Status NameIsTaken(const std::string& target) {
  return MakeError(
      ErrorReason::kAlreadyExists,
      Printable(target) +
          " already exists, so nothing was restored; restore to another directory with "
          "--to, or run `skepctl repair` if this is a damaged transactional table",
      {{"path", target}});
}

// Copies the objects at or below `from` that `to` lacks. An object appears whole or not at all.
absl::Status CopyMissing(fs::FileSystem& fs, const std::string& from, const std::string& to) {
  SKEP_ASSIGN_OR_RETURN(const fs::FileInfo source, fs.Stat(from));
  if (source.kind == fs::EntryKind::kDirectory) {
    SKEP_ASSIGN_OR_RETURN(const std::vector<fs::DirEntry> entries, fs.List(from));
    SKEP_RETURN_IF_ERROR(fs.CreateDirectories(to));
    for (const fs::DirEntry& entry : entries) {
      SKEP_RETURN_IF_ERROR(
          CopyMissing(fs, fs::JoinPath(from, entry.name), fs::JoinPath(to, entry.name)));
    }
    return absl::OkStatus();
  }
  const absl::StatusOr<fs::FileInfo> copy = fs.Stat(to);
  if (absl::IsNotFound(copy.status())) return fs.CopyObject(from, to);
  SKEP_RETURN_IF_ERROR(copy.status());
  if (copy->kind == source.kind && copy->size == source.size) return absl::OkStatus();
  return MakeError(
      ErrorReason::kAlreadyExists,
      fmt::format("{} is not a copy of {}; move it away", Printable(to), Printable(from)),
      {{"path", to}});
}

// Finishes a rename on an object store, whether it was interrupted while copying or deleting.
absl::Status FinishRename(fs::FileSystem& fs, const std::string& from, const std::string& to) {
  SKEP_RETURN_IF_ERROR(CopyMissing(fs, from, to));
  return fs.RemoveTree(from);
}

// The batches into which moves for `reason` were interrupted, by what they were moving.
absl::StatusOr<std::map<std::string, TrashBatch>> FindInterruptedMoves(fs::FileSystem& fs,
                                                                       const std::string& dir,
                                                                       TrashReason reason) {
  std::map<std::string, TrashBatch> moves;
  if (fs.RenamesAtomically(dir)) return moves;
  SKEP_ASSIGN_OR_RETURN(const std::vector<MarkedBatch> batches, ListMarkedBatches(fs, dir));
  for (const MarkedBatch& marked : batches) {
    if (marked.batch.reason != reason || marked.expired) continue;
    for (const std::string& name : marked.moving) moves.emplace(name, marked.batch);
  }
  return moves;
}

absl::Status BeginMove(fs::FileSystem& fs,
                       const std::string& dir,
                       const std::string& name,
                       const std::string& batch_path) {
  const std::string target = fs::JoinPath(batch_path, name);
  if (name.find('/') != name.npos) {
    const std::string parent = fs::ParentPath(target);
    SKEP_RETURN_IF_ERROR(fs.CreateDirectories(parent));
    SKEP_RETURN_IF_ERROR(fs::LimitAccess(fs, parent, {fs::JoinPath(dir, fs::ParentPath(name))}));
  }
  if (fs.RenamesAtomically(dir)) return fs.RenameNoReplace(fs::JoinPath(dir, name), target);
  const std::string marker = MovingMarker(batch_path, name);
  SKEP_RETURN_IF_ERROR(fs::WriteSmallFile(fs, marker, ""));
  absl::Status moved = fs.RenameNoReplace(fs::JoinPath(dir, name), target);
  const bool nothing_to_move =
      absl::IsNotFound(moved) && absl::IsNotFound(fs.Stat(target).status());
  if (moved.ok() || nothing_to_move) SKEP_RETURN_IF_ERROR(fs.RemoveFile(marker));
  return moved;
}

absl::Status FinishMove(fs::FileSystem& fs,
                        const std::string& dir,
                        const std::string& name,
                        const std::string& batch_path) {
  SKEP_RETURN_IF_ERROR(FinishRename(fs, fs::JoinPath(dir, name), fs::JoinPath(batch_path, name)));
  return fs.RemoveFile(MovingMarker(batch_path, name));
}

absl::StatusOr<MarkedBatch> MarkersOf(const std::vector<MarkedBatch>& batches,
                                      const std::string& dir,
                                      const TrashBatch& batch) {
  for (const MarkedBatch& marked : batches) {
    if (marked.batch.Name() == batch.Name()) return marked;
  }
  return absl::NotFoundError(Printable(batch.PathIn(dir)) + " does not exist");
}

// Where an interrupted restore was moving the batch. Empty if there was none, or it moved nothing.
absl::StatusOr<std::string> InterruptedDestination(fs::FileSystem& fs, const std::string& path) {
  absl::StatusOr<std::string> to = fs::ReadSmallFile(fs, RestoringMarker(path), kMaxSmallFileBytes);
  return absl::IsNotFound(to.status()) ? std::string() : to;
}

absl::StatusOr<int64_t> CountBytes(fs::FileSystem& fs,
                                   const std::string& dir,
                                   const std::string& name) {
  SKEP_ASSIGN_OR_RETURN(const table::Manifest files, table::ListInputFiles(fs, dir, {name}));
  int64_t bytes = 0;
  for (const auto& [file, size] : files) bytes += size;
  return bytes;
}

// Earlier releases set no markers, and moved a table again into a new batch. Both batches then have
// the same write ids, which no later table at that location has, and the smaller one is a part.
absl::StatusOr<std::string> FindLargerTwin(fs::FileSystem& fs,
                                           const std::string& dir,
                                           const TrashBatch& batch,
                                           const std::string& table,
                                           const std::vector<MarkedBatch>& batches) {
  const auto write_ids = [&](const TrashBatch& of) {
    const std::string file = fs::JoinPath(of.PathIn(dir), table) + std::string(kWriteIdsSuffix);
    return fs::ReadSmallFile(fs, file, kMaxSmallFileBytes);
  };
  SKEP_ASSIGN_OR_RETURN(const std::string own, write_ids(batch));
  for (const MarkedBatch& other : batches) {
    if (other.batch.Name() == batch.Name() || write_ids(other.batch).value_or("") != own) continue;
    SKEP_ASSIGN_OR_RETURN(const int64_t bytes, CountBytes(fs, batch.PathIn(dir), table));
    if (CountBytes(fs, other.batch.PathIn(dir), table).value_or(0) > bytes)
      return other.batch.Name();
  }
  return "";
}

absl::StatusOr<std::string> WhyTableIsIncomplete(fs::FileSystem& fs,
                                                 const std::string& dir,
                                                 const TrashBatch& batch,
                                                 const std::vector<MarkedBatch>& batches) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<fs::DirEntry> entries, fs.List(batch.PathIn(dir)));
  // A batch with write ids holds one table and nothing else.
  if (entries.empty() || entries.size() > 2 || !entries.back().name.ends_with(kWriteIdsSuffix))
    return "";
  std::string table = entries.back().name;
  table.resize(table.size() - kWriteIdsSuffix.size());
  if (entries.size() == 1) return Printable(table) + " did not arrive in it; see the later batches";
  if (fs.RenamesAtomically(dir) || entries.front().name != table) return "";
  SKEP_ASSIGN_OR_RETURN(const std::string twin, FindLargerTwin(fs, dir, batch, table, batches));
  return twin.empty() ? "" : "it holds only a part of " + Printable(table) + "; restore " + twin;
}

// The rest of a source that is half deleted would later pass for a whole one.
bool MayBeFinished(fs::FileSystem& fs, const std::string& dir, const MarkedBatch& marked) {
  const auto exists = [&](const std::string& path) {
    return !absl::IsNotFound(fs.Stat(path).status());
  };
  if (marked.expired) return false;
  if (marked.restoring) return exists(marked.batch.PathIn(dir));
  return std::ranges::any_of(
      marked.moving, [&](const std::string& name) { return exists(fs::JoinPath(dir, name)); });
}

absl::Status DeleteBatch(fs::FileSystem& fs, const std::string& dir, const MarkedBatch& marked) {
  const std::string path = marked.batch.PathIn(dir);
  const std::string expired = ExpiredMarker(path);
  if (!marked.expired && !fs.RenamesAtomically(dir)) {
    SKEP_RETURN_IF_ERROR(fs::WriteSmallFile(fs, expired, ""));
  } else if (!marked.expired) {
    // Unlike a new file, this works on a full disk.
    const absl::Status renamed = fs.RenameNoReplace(path, expired);
    if (!absl::IsNotFound(renamed)) SKEP_RETURN_IF_ERROR(renamed);
    SKEP_RETURN_IF_ERROR(fs.SyncDirectory(fs::ParentPath(path)));
  }
  SKEP_RETURN_IF_ERROR(fs.RemoveTree(path));
  for (const std::string& name : marked.moving)
    SKEP_RETURN_IF_ERROR(fs.RemoveFile(MovingMarker(path, name)));
  if (marked.restoring) SKEP_RETURN_IF_ERROR(fs.RemoveFile(RestoringMarker(path)));
  return fs.RemoveTree(expired);
}

// Collects the topmost paths below `from` that are free below `to`. Ordinary directories that exist
// on both sides are merged if `merge` is set, since original files are removed from them one by
// one.
absl::Status PlanRestore(fs::FileSystem& fs,
                         const std::string& from,
                         const std::string& to,
                         bool merge,
                         std::vector<std::string>* moves) {
  return fs::WalkTree(fs, from, [&](fs::TreeEntry& entry) -> absl::Status {
    const std::string target = fs::JoinPath(to, entry.relative);
    const absl::Status found = fs.Stat(target).status();
    entry.skip = absl::IsNotFound(found);
    if (entry.skip) moves->push_back(entry.relative);
    if (!found.ok()) return entry.skip ? absl::OkStatus() : found;
    const auto acid_name = acid::ParseDirName(entry.name);
    const bool is_plain_directory =
        entry.kind == fs::EntryKind::kDirectory && acid_name.ok() && !acid_name->has_value();
    return merge && is_plain_directory ? absl::OkStatus() : NameIsTaken(target);
  });
}

absl::StatusOr<std::vector<std::string>> MoveOut(fs::FileSystem& fs,
                                                 const std::string& source,
                                                 const std::string& destination,
                                                 TrashReason reason,
                                                 bool marked) {
  std::vector<std::string> moves;
  SKEP_RETURN_IF_ERROR(
      PlanRestore(fs, source, destination, reason != TrashReason::kDropped, &moves));
  const std::string marker = RestoringMarker(source);
  if (!marked) {
    SKEP_ASSIGN_OR_RETURN(const std::string real_destination, fs.Canonical(destination));
    SKEP_RETURN_IF_ERROR(fs.RemoveFile(marker));  // a crash can leave it empty
    SKEP_RETURN_IF_ERROR(fs::WriteSmallFile(fs, marker, real_destination));
  }
  for (const std::string& name : moves) {
    const std::string target = fs::JoinPath(destination, name);
    const absl::Status moved = fs::RenameKeepingAccess(fs, fs::JoinPath(source, name), target);
    if (!moved.ok() && !marked && name == moves.front() &&
        absl::IsNotFound(fs.Stat(target).status())) {
      fs.RemoveFile(marker).IgnoreError();  // the batch is still whole
    }
    SKEP_RETURN_IF_ERROR(moved);
    SKEP_RETURN_IF_ERROR(fs.SyncDirectory(fs::ParentPath(target)));
  }
  return moves;
}

absl::StatusOr<std::vector<std::string>> FinishRestore(fs::FileSystem& fs,
                                                       const std::string& source,
                                                       const std::string& destination) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<fs::DirEntry> entries, fs.List(source));
  std::vector<std::string> moves;
  for (const fs::DirEntry& entry : entries) {
    SKEP_RETURN_IF_ERROR(
        FinishRename(fs, fs::JoinPath(source, entry.name), fs::JoinPath(destination, entry.name)));
    moves.push_back(entry.name);
  }
  return moves;
}

absl::Status CannotUndrop(const std::string& dir, const std::string& problem) {
  return MakeError(ErrorReason::kOperationNotAllowed,
                   Printable(dir) + problem,
                   {{"path", dir}, {"operation", "undrop"}});
}

absl::Status VacateForUndrop(fs::FileSystem& fs, const std::string& destination) {
  SKEP_ASSIGN_OR_RETURN(const auto occupants, fs::ListOrEmpty(fs, destination));
  return occupants.empty() ? fs.RemoveEmptyDirectory(destination)
                           : CannotUndrop(destination, " is not empty; move it away");
}

}  // namespace

std::string_view TrashReasonName(TrashReason reason) {
  constexpr std::string_view kNames[] = {"replaced", "aborted", "dropped"};
  return kNames[static_cast<int>(reason)];
}

std::string TrashBatch::Name() const {
  const absl::Time at = absl::FromUnixMillis(time.time_since_epoch().count());
  return absl::FormatTime(kTimeFormat, at, absl::UTCTimeZone()) + "-" +
         std::string(TrashReasonName(reason));
}

std::string TrashBatch::PathIn(const std::string& dir) const {
  return fs::JoinPath(fs::JoinPath(dir, acid::kTrashDir), Name());
}

absl::Status TrashMover::Move(const std::string& name) {
  SKEP_ASSIGN_OR_RETURN(const std::optional<TrashBatch> begun, Prepare(name));
  return begun ? FinishMove(fs_, dir_, name, begun->PathIn(dir_))
               : BeginMove(fs_, dir_, name, batch_.PathIn(dir_));
}

absl::StatusOr<std::optional<TrashBatch>> TrashMover::Prepare(const std::string& name) {
  const std::lock_guard lock(mutex_);
  if (batch_.reason != TrashReason::kDropped) {
    if (!interrupted_) {
      SKEP_ASSIGN_OR_RETURN(interrupted_, FindInterruptedMoves(fs_, dir_, batch_.reason));
    }
    if (interrupted_->contains(name)) return interrupted_->at(name);
  }
  if (!created_) SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(batch_.PathIn(dir_)));
  created_ = true;
  return std::nullopt;
}

absl::Status ForgetFinishedMoves(fs::FileSystem& fs, const std::string& dir) {
  if (fs.RenamesAtomically(dir)) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const std::vector<MarkedBatch> batches, ListMarkedBatches(fs, dir));
  for (const MarkedBatch& marked : batches) {
    if (marked.batch.reason == TrashReason::kDropped) continue;
    const std::string path = marked.batch.PathIn(dir);
    for (const std::string& name : marked.moving) {
      // The source is deleted only when all of it has been copied.
      if (absl::IsNotFound(fs.Stat(fs::JoinPath(dir, name)).status()) &&
          fs.Stat(fs::JoinPath(path, name)).ok())
        SKEP_RETURN_IF_ERROR(fs.RemoveFile(MovingMarker(path, name)));
    }
  }
  return absl::OkStatus();
}

absl::Status TrashDirectory(fs::FileSystem& fs,
                            const std::string& parent,
                            const std::string& name,
                            Timestamp now,
                            std::string_view write_ids) {
  TrashBatch batch{now, TrashReason::kDropped};
  // Nobody repeats the move of an external table, whose directory may have a new use by now.
  if (!write_ids.empty()) {
    SKEP_ASSIGN_OR_RETURN(const auto begun, FindInterruptedMoves(fs, parent, batch.reason));
    if (begun.contains(name)) return FinishMove(fs, parent, name, begun.at(name).PathIn(parent));
  }
  while (fs.Stat(batch.PathIn(parent)).ok()) batch.time += std::chrono::milliseconds(1);
  const std::string path = batch.PathIn(parent);
  if (!write_ids.empty()) {
    SKEP_RETURN_IF_ERROR(fs.CreateDirectories(path));
    SKEP_RETURN_IF_ERROR(
        fs::WriteSmallFile(fs, fs::JoinPath(path, name) + std::string(kWriteIdsSuffix), write_ids));
  }
  const absl::Status moved = MoveToTrash(fs, parent, name, batch);
  // A mount point stays where it is, and UNDROP must not wait for its move.
  if (const auto error = MetadataOf(moved)["errno"]; error == "EXDEV" || error == "EBUSY") {
    fs.RemoveFile(fs::JoinPath(path, name) + std::string(kWriteIdsSuffix)).IgnoreError();
    fs.RemoveEmptyDirectory(path).IgnoreError();
  }
  SKEP_RETURN_IF_ERROR(moved);
  return fs.SyncDirectory(fs::ParentPath(fs::JoinPath(path, name)));
}

absl::Status TrashExternalDirectory(fs::FileSystem& fs,
                                    const std::string& location,
                                    const std::string& directory,
                                    Timestamp now) {
  const std::string parent =
      fs::ParentPath(HasPathPrefix(directory, location) ? location : directory);
  return TrashDirectory(
      fs, parent, directory.substr(parent.size() + (parent.ends_with('/') ? 0 : 1)), now);
}

absl::StatusOr<std::optional<TrashBatch>> FindTrashedTable(fs::FileSystem& fs,
                                                           const std::string& parent,
                                                           const std::string& name,
                                                           std::string_view write_ids) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<TrashBatch> batches, ListTrash(fs, parent));
  for (auto batch = batches.rbegin(); batch != batches.rend(); ++batch) {
    const auto found =
        fs::ReadSmallFile(fs,
                          fs::JoinPath(batch->PathIn(parent), name) + std::string(kWriteIdsSuffix),
                          kMaxSmallFileBytes);
    if (!absl::IsNotFound(found.status())) SKEP_RETURN_IF_ERROR(found.status());
    if (found.ok() && *found == write_ids) return *batch;
  }
  return std::nullopt;
}

absl::Status RestoreTrashedTable(fs::FileSystem& fs,
                                 const std::string& parent,
                                 const std::string& name,
                                 const TrashBatch& batch,
                                 const std::string& destination) {
  const std::string path = batch.PathIn(parent);
  const std::string source = fs::JoinPath(path, name);
  SKEP_ASSIGN_OR_RETURN(const std::string begun, InterruptedDestination(fs, path));
  const bool is_gone = absl::IsNotFound(fs.Stat(source).status());
  if (begun != destination) {
    if (is_gone)
      return CannotUndrop(source,
                          " is no longer in the trash; put it back, or register it where it is");
    SKEP_RETURN_IF_ERROR(CheckRestorable(fs, parent, batch, destination));
    SKEP_RETURN_IF_ERROR(VacateForUndrop(fs, destination));
    SKEP_RETURN_IF_ERROR(fs.RemoveFile(RestoringMarker(path)));  // a crash can leave it empty
    const absl::Status marked = fs::WriteSmallFile(fs, RestoringMarker(path), destination);
    if (const auto error = MetadataOf(marked)["errno"]; error == "ENOSPC" || error == "EDQUOT")
      return CannotUndrop(parent, " is full; free some space, and try again");
    SKEP_RETURN_IF_ERROR(marked);
  }
  if (!is_gone) {
    SKEP_RETURN_IF_ERROR(fs.RenamesAtomically(parent)
                             ? fs::RenameKeepingAccess(fs, source, destination)
                             : FinishRename(fs, source, destination));
  }
  SKEP_RETURN_IF_ERROR(fs.SyncDirectory(parent));
  return fs.RemoveTree(path);
}

absl::StatusOr<std::vector<TrashBatch>> ListTrash(fs::FileSystem& fs, const std::string& dir) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<MarkedBatch> all, ListMarkedBatches(fs, dir));
  return Transformed(all, &MarkedBatch::batch);
}

absl::StatusOr<int64_t> MeasureBatch(fs::FileSystem& fs,
                                     const std::string& dir,
                                     const TrashBatch& batch) {
  const auto resolve = [&](const std::string& path) {
    return fs::IsUri(path) ? path : fs.Canonical(path);
  };
  SKEP_ASSIGN_OR_RETURN(const std::string top, resolve(batch.PathIn(dir)));
  int64_t bytes = 0;
  SKEP_RETURN_IF_ERROR(fs::WalkTree(fs, top, [&](fs::TreeEntry& entry) -> absl::Status {
    entry.skip =
        entry.kind == fs::EntryKind::kDirectory && resolve(entry.path).value_or("") != entry.path;
    if (entry.kind != fs::EntryKind::kFile || acid::IsHiddenName(entry.name))
      return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(const int64_t size, fs::SizeOf(fs, entry));
    bytes += size;
    return absl::OkStatus();
  }));
  return bytes;
}

absl::StatusOr<std::string> WhyIncomplete(fs::FileSystem& fs,
                                          const std::string& dir,
                                          const TrashBatch& batch) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<MarkedBatch> batches, ListMarkedBatches(fs, dir));
  SKEP_ASSIGN_OR_RETURN(const MarkedBatch marked, MarkersOf(batches, dir, batch));
  const std::string path = batch.PathIn(dir);
  if (marked.expired) return "it has expired and is being deleted";
  if (!marked.moving.empty()) {
    return fmt::format(
        "the move of {} into it has not finished; wait for the cleaner, or delete {} to restore "
        "what has arrived",
        Printable(marked.moving.front()),
        Printable(MovingMarker(path, marked.moving.front())));
  }
  if (marked.restoring) {
    SKEP_ASSIGN_OR_RETURN(const std::string to, InterruptedDestination(fs, path));
    if (!to.empty()) return "its restore to " + Printable(to) + " has not finished; repeat that";
  }
  if (batch.reason != TrashReason::kDropped) return "";
  return WhyTableIsIncomplete(fs, dir, batch, batches);
}

absl::Status CheckRestorable(fs::FileSystem& fs,
                             const std::string& dir,
                             const TrashBatch& batch,
                             const std::string& destination) {
  const std::string path = batch.PathIn(dir);
  SKEP_ASSIGN_OR_RETURN(const std::string begun, InterruptedDestination(fs, path));
  if (!begun.empty() && begun == fs.Canonical(destination).value_or("")) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const std::string why, WhyIncomplete(fs, dir, batch));
  if (why.empty()) return absl::OkStatus();
  return MakeError(ErrorReason::kOperationNotAllowed,
                   Printable(path) + " is incomplete: " + why,
                   {{"path", path}, {"operation", "restore"}});
}

absl::StatusOr<std::vector<std::string>> RestoreFromTrash(fs::FileSystem& fs,
                                                          const std::string& dir,
                                                          const TrashBatch& batch,
                                                          const std::string& destination) {
  const std::string source = batch.PathIn(dir);
  SKEP_RETURN_IF_ERROR(CheckRestorable(fs, dir, batch, destination));
  // One that exists may hold other things, so there each entry is closed by itself.
  SKEP_RETURN_IF_ERROR(fs.Stat(destination).ok()
                           ? fs.CreateDirectories(destination)
                           : fs::CreateOutputDirectory(fs, destination, {source}));
  SKEP_ASSIGN_OR_RETURN(const std::string real_dir, fs.Canonical(dir));
  SKEP_ASSIGN_OR_RETURN(const std::string real_destination, fs.Canonical(destination));
  if (batch.reason != TrashReason::kDropped && HasPathPrefix(real_destination, real_dir) &&
      (batch.reason == TrashReason::kAborted || real_dir != real_destination)) {
    return MakeError(ErrorReason::kOperationNotAllowed,
                     fmt::format("cannot restore {} into {}: its rows could be read as committed "
                                 "data there; use --to with a directory outside the table",
                                 batch.Name(),
                                 Printable(destination)),
                     {{"path", source}, {"operation", "restore"}});
  }
  SKEP_ASSIGN_OR_RETURN(const std::string begun, InterruptedDestination(fs, source));
  SKEP_ASSIGN_OR_RETURN(std::vector<std::string> moves,
                        !begun.empty() && !fs.RenamesAtomically(dir)
                            ? FinishRestore(fs, source, destination)
                            : MoveOut(fs, source, destination, batch.reason, !begun.empty()));
  SKEP_RETURN_IF_ERROR(fs.RemoveTree(source));
  SKEP_RETURN_IF_ERROR(fs.RemoveFile(RestoringMarker(source)));
  return moves;
}

absl::Status ExpireBatchesIf(fs::FileSystem& fs,
                             const std::string& dir,
                             const TrashFilter& is_due) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<MarkedBatch> batches, ListMarkedBatches(fs, dir));
  for (const MarkedBatch& marked : batches) {
    if (!is_due(marked.batch) || MayBeFinished(fs, dir, marked)) continue;
    Log(LogLevel::kInfo, "trash.expire", {{"path", marked.batch.PathIn(dir)}});
    SKEP_RETURN_IF_ERROR(DeleteBatch(fs, dir, marked));
  }
  if (!std::ranges::all_of(batches, is_due, &MarkedBatch::batch)) return absl::OkStatus();
  const std::string trash = fs::JoinPath(dir, acid::kTrashDir);
  const auto left = fs.List(trash);
  return left.ok() && left->empty() ? fs.RemoveTree(trash) : absl::OkStatus();
}

absl::Status ExpireBatch(fs::FileSystem& fs, const std::string& dir, const TrashBatch& batch) {
  return ExpireBatchesIf(
      fs, dir, [&](const TrashBatch& one) { return one.Name() == batch.Name(); });
}

absl::Status ExpireUnneededTrash(fs::FileSystem& fs,
                                 const std::string& dir,
                                 const WriteIdSnapshot& write_ids,
                                 const acid::Visibility& visibility,
                                 const TrashFilter& is_due) {
  SKEP_ASSIGN_OR_RETURN(const auto unmerged, table::FindUnmerged(fs, dir, write_ids, visibility));
  return unmerged.empty() ? ExpireBatchesIf(fs, dir, is_due) : unmerged.front().problem;
}

}  // namespace skep::trash
