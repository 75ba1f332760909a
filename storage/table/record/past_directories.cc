#include "storage/table/record/past_directories.h"

#include <algorithm>
#include <utility>

#include "storage/acid/obsolete.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"
#include "storage/table/record/recorded_files.h"
#include "storage/table/source_errors.h"
#include "storage/table/sources.h"

namespace skep::table {
namespace {

// A compaction takes only write ids below the lowest open one, so any other output is of a later
// time.
bool HasOnlyEndedWrites(const acid::AcidDirName& output, const ValidIds& ids) {
  return output.max_write_id <= ids.high && output.max_write_id < ids.MinOpen();
}

bool HasInputsIn(const acid::Listing& listing, const acid::AcidDirName& output) {
  return (output.kind == acid::DirKind::kBase && !listing.originals.empty()) ||
         std::ranges::any_of(listing.dirs, [&](const acid::AcidDir& dir) {
           return acid::Covers(output, dir.name);
         });
}

}  // namespace

PastDirectories::PastDirectories(FileRecord record, const WriteIdSnapshot& write_ids)
    : record_(std::move(record)), listing_(WithRecordedFiles({}, record_.files, write_ids)) {
  for (acid::AcidDir& dir : listing_.dirs) {
    const auto fingerprint = record_.files.find(dir.name.name + "/");
    if (dir.name.visibility.is_none() &&
        (fingerprint == record_.files.end() || fingerprint->second == 0))
      continue;
    outputs_.insert(dir.name.name);
    if (dir.name.kind == acid::DirKind::kBase) dir.metadata = "compacted";
  }
}

absl::StatusOr<PastDirectories> PastDirectories::Find(
    fs::FileSystem& fs,
    fs::FileSystem& with_trash,
    const std::string& dir,
    const std::function<absl::StatusOr<PastRecord>()>& fetch,
    const WriteIdSnapshot& write_ids,
    const acid::Visibility& visibility,
    bool columns_changed) {
  SKEP_ASSIGN_OR_RETURN(PastRecord past, fetch());
  absl::StatusOr<acid::Listing> listing = acid::Listing();
  if (!past.record.unrecorded.empty()) {
    listing = ListDirectory(fs, dir);
    SKEP_RETURN_IF_ERROR(MissingIfNotFound(listing.status(), dir));
    // The cleaner records a directory before it moves it, so each is in the listing or in this.
    SKEP_ASSIGN_OR_RETURN(past, fetch());
  }
  PastDirectories found(std::move(past.record), write_ids);
  if (columns_changed || !past.later_outputs.empty())
    found.later_outputs_.emplace(past.later_outputs.begin(), past.later_outputs.end());
  found.AddUnrecorded(with_trash, dir, *listing, visibility);
  return found;
}

void PastDirectories::AddUnrecorded(fs::FileSystem& fs,
                                    const std::string& dir,
                                    const acid::Listing& listing,
                                    const acid::Visibility& visibility) {
  for (const acid::AcidDir& listed : listing.dirs) {
    const acid::AcidDirName& name = listed.name;
    if (record_.unrecorded.CountWithin(std::max<int64_t>(name.min_write_id, 0),
                                       std::max<int64_t>(name.max_write_id, 0)) == 0 ||
        !FilesUnder(record_.files, name.name).empty() ||
        visibility.Judge(name.visibility) != acid::Visibility::Answer::kVisible)
      continue;
    listing_.dirs.push_back(listed);
    const bool is_output =
        listed.IsCompactedBase() || !name.visibility.is_none() ||
        (!name.statement &&
         fs.Stat(fs::JoinPath(fs::JoinPath(dir, name.name), acid::kManifestFile)).ok());
    if (is_output) outputs_.insert(name.name);
    if (is_output && later_outputs_) later_outputs_->insert(name.name);
  }
  for (const acid::OriginalFile& file : listing.originals) {
    if (record_.unrecorded.Contains(0) && !record_.files.contains(file.relative_path))
      listing_.originals.push_back(file);
  }
}

absl::StatusOr<acid::Selection> PastDirectories::Select(const WriteIdSnapshot& write_ids) const {
  acid::Listing then{.originals = listing_.originals};
  std::vector<const acid::AcidDirName*> undone;
  for (const acid::AcidDir& dir : listing_.dirs) {
    if (IsOutput(dir) && !HasOnlyEndedWrites(dir.name, write_ids.ids)) continue;
    if (later_outputs_ && later_outputs_->contains(dir.name.name)) {
      undone.push_back(&dir.name);
    } else {
      then.dirs.push_back(dir);
    }
  }
  for (const acid::AcidDirName* output : undone) {
    if (HasInputsIn(then, *output)) continue;
    return MakeError(
        ErrorReason::kNotEnoughHistory,
        output->name + " may have been written with later columns, and its inputs are not known");
  }
  return acid::SelectDirectories(then, write_ids, {AllTxnsVisible()});
}

FileRecord PastDirectories::RecordOf(const acid::Selection& selection) const {
  FileRecord part{
      .partition = record_.partition, .unrecorded = record_.unrecorded, .damaged = record_.damaged};
  const auto add = [&](const std::string& name) {
    for (const auto& [path, size] : FilesUnder(record_.files, name)) {
      part.files.emplace(path, size);
      if (const auto checksum = FindChecksum(record_.checksums, path))
        part.checksums.emplace(path, *checksum);
    }
  };
  if (selection.base) add(selection.base->name.name);
  for (const acid::AcidDir& delta : selection.deltas) add(delta.name.name);
  for (const acid::OriginalFile& file : selection.originals) add(file.relative_path);
  return part;
}

}  // namespace skep::table
