#include "storage/table/record/change_planner.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::table {
namespace {

std::vector<ScanPiece> VictimsOf(const Scan& write, const Scan& old) {
  std::vector<ScanPiece> pieces;
  for (const ScanPiece& piece : old.pieces()) {
    const auto bucket = write.sources().find(piece.file.bucket);
    if (bucket == write.sources().end()) continue;
    std::vector<SourceFile> hitting = RelevantDeletes({{piece.file}, bucket->second.deletes});
    if (!hitting.empty())
      pieces.emplace_back(piece).victims =
          std::make_shared<const std::vector<SourceFile>>(std::move(hitting));
  }
  return pieces;
}

}  // namespace

absl::StatusOr<ChangePlanner> ChangePlanner::Make(const std::vector<CommittedVersion>& versions,
                                                  WriteIdSnapshot write_ids) {
  ChangePlanner planner;
  planner.last_ = write_ids;
  for (auto version = versions.rbegin(); version != versions.rend(); ++version) {
    if (version->op == VersionOp::kRestore || version->op == VersionOp::kReplicate) {
      return MakeError(
          ErrorReason::kNotEnoughHistory,
          fmt::format("{2} the commits that make version {0} of {1}; the oldest range of changes "
                      "that reaches past it starts at {0}",
                      version->number,
                      write_ids.table.ToString(),
                      version->op == VersionOp::kRestore
                          ? "a restore has lost the order of"
                          : "only the source can tell apart what a replica received together:"),
          {{"oldestVersion", std::to_string(version->number)}});
    }
    Step& step = planner.steps_[version->write_ids.intervals().at(0).first];
    step = {*version, write_ids.ids.high, write_ids.ids.open};
    UndoVersion(*version, write_ids.ids);
  }
  return planner;
}

absl::StatusOr<std::vector<PlannedChange>> ChangePlanner::Plan(const PastDirectories& directories,
                                                               const OpenScan& open) const {
  std::map<int64_t, acid::Selection> written;  // by write id
  for (const acid::AcidDir& dir : directories.dirs()) {
    if (directories.IsOutput(dir)) continue;
    for (auto step = steps_.lower_bound(dir.name.min_write_id);
         step != steps_.upper_bound(dir.name.max_write_id);
         ++step) {
      acid::Selection& own = written[step->first];
      (dir.name.kind == acid::DirKind::kBase ? own.base.emplace() : own.deltas.emplace_back()) =
          dir;
    }
  }
  std::vector<PlannedChange> changes;
  for (const auto& [write_id, own] : written)
    SKEP_RETURN_IF_ERROR(AddWrite(write_id, own, open, changes));
  return changes;
}

absl::Status ChangePlanner::AddWrite(int64_t write_id,
                                     const acid::Selection& own,
                                     const OpenScan& open,
                                     std::vector<PlannedChange>& changes) const {
  const Step& step = steps_.at(write_id);
  WriteIdSnapshot after = last_;
  after.ids.CutAt(step.high);
  after.ids.open = step.open;
  WriteIdSnapshot before = after;
  UndoVersion(step.version, before.ids);

  // An overwrite deletes all rows and inserts all that are left.
  std::optional<acid::Selection> selection;
  WriteIdSnapshot inserting = after;
  if (!own.base) {
    selection = own;
    inserting.ids = {.high = write_id};
    inserting.ids.aborted.AddRange(1, write_id - 1);
  }
  SKEP_ASSIGN_OR_RETURN(const auto added, open(inserting, std::move(selection)));
  changes.push_back({step.version, false, inserting, added->pieces()});
  const auto has_deletes = [](const auto& bucket) { return !bucket.second.deletes.empty(); };
  if (!own.base && std::ranges::none_of(added->sources(), has_deletes)) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const auto old, open(before, std::nullopt));
  changes.push_back(
      {step.version, true, after, own.base ? old->pieces() : VictimsOf(*added, *old)});
  return absl::OkStatus();
}

absl::Status CheckChangesCanBeFollowed(
    const TableName& name,
    int64_t after,
    int64_t last,
    const std::function<absl::StatusOr<std::vector<std::string>>(int64_t)>& breaks) {
  if (after > last) {
    return MakeError(
        ErrorReason::kInvalidRequest,
        fmt::format("version {} comes after {}; give the earlier one first", after, last));
  }
  SKEP_ASSIGN_OR_RETURN(const auto since_first, breaks(after));
  SKEP_ASSIGN_OR_RETURN(const auto since_last, breaks(last));
  if (since_first.size() <= since_last.size()) return absl::OkStatus();
  // The first write of the range has read the rows before it with its own columns.
  SKEP_ASSIGN_OR_RETURN(const auto since_next, breaks(std::min(after + 1, last)));
  if (since_next.size() <= since_last.size()) return absl::OkStatus();
  return MakeError(
      ErrorReason::kOperationNotAllowed,
      fmt::format("the changes of {} cannot be followed from version {} to {}, because {}; ask "
                  "for those up to that version and those after it separately",
                  name.ToString(),
                  after,
                  last,
                  since_next.front()));
}

}  // namespace skep::table
