#include "storage/table/record/change_planner.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/model/errors.h"
#include "storage/table/rows/row_id_set.h"
#include "storage/table/rows/row_positions.h"

namespace skep::table {
namespace {

// The files of a partition, to which one version after another adds its own.
class OldFiles {
 public:
  explicit OldFiles(fs::FileSystem& fs) : fs_(fs) {}

  void Add(const Scan& scan) {
    for (const ScanPiece& piece : scan.pieces()) {
      // The versions of a stream share a file.
      if (paths_.insert(piece.file.path).second)
        buckets_[piece.file.bucket].pieces.emplace_back(piece, WriteIdsOf(piece.file));
    }
    for (const auto& [number, files] : scan.sources())
      std::ranges::copy(files.deletes, std::back_inserter(buckets_[number].deletes));
  }

  // The rows that the next version deletes. Add must follow.
  absl::StatusOr<std::vector<ScanPiece>> VictimsOf(const Scan& write) {
    std::vector<ScanPiece> victims;
    for (const auto& [number, files] : write.sources()) {
      if (!files.deletes.empty())
        SKEP_RETURN_IF_ERROR(AddVictims(buckets_[number], files.deletes, victims));
    }
    return victims;
  }

 private:
  using Files = std::vector<SourceFile>;

  struct Bucket {
    std::vector<std::pair<ScanPiece, WriteIdRange>> pieces;
    Files deletes;
    size_t deletes_read = 0;  // into `deleted`
    RowIdSet deleted;
  };

  // Returns false if one of the rows was deleted before.
  absl::StatusOr<bool> ReadDeletes(std::span<const SourceFile> files,
                                   Bucket& bucket,
                                   std::set<int64_t>& write_ids) {
    bool are_new = true;
    for (const SourceFile& file : files) {
      SKEP_RETURN_IF_ERROR(file.VerifyRecorded(fs_));
      if (file.recorded != nullptr && file.recorded->is_small())
        SKEP_RETURN_IF_ERROR(file.recorded->VerifyPart(fs_, file.path, 0, 1));
      SKEP_ASSIGN_OR_RETURN(const auto source,
                            OpenSource(fs_,
                                       file,
                                       {.tail = file.tail},
                                       {.columns = std::vector<std::string>(), .acid_runs = true}));
      while (true) {
        SKEP_ASSIGN_OR_RETURN(const auto batch, source->Next());
        if (batch == nullptr) break;
        for (const orc::AcidRun& run : batch->runs) {
          write_ids.insert(run.original_write_id);
          for (int64_t i = 0; i < run.length; ++i) are_new &= bucket.deleted.Insert(run.KeyAt(i));
        }
      }
      ++bucket.deletes_read;
    }
    return are_new;
  }

  // Earlier deletes matter only if a row is deleted twice. Where they are many, each is read once
  // here, instead of once for every later version.
  absl::Status AddVictims(Bucket& bucket, const Files& deletes, std::vector<ScanPiece>& victims) {
    constexpr size_t kFewDeletes = 4;
    bool are_new = false;
    std::set<int64_t> write_ids;
    if (bucket.deletes.size() > kFewDeletes) {
      SKEP_RETURN_IF_ERROR(
          ReadDeletes(std::span(bucket.deletes).subspan(bucket.deletes_read), bucket, write_ids)
              .status());
      write_ids.clear();
      SKEP_ASSIGN_OR_RETURN(are_new, ReadDeletes(deletes, bucket, write_ids));
    }
    const auto earlier =
        are_new ? std::make_shared<const Files>() : std::make_shared<const Files>(bucket.deletes);
    for (const auto& [piece, range] : bucket.pieces) {
      const auto id = write_ids.lower_bound(range.first);
      if (are_new && (id == write_ids.end() || *id > range.last)) continue;
      Files hitting = RelevantDeletes({{piece.file}, deletes});
      if (hitting.empty()) continue;
      victims.emplace_back(piece).victims = std::make_shared<const Files>(std::move(hitting));
      victims.back().deletes = earlier;
      if (!piece.file.first_layout) continue;
      Files changes = *piece.deletes;
      std::ranges::copy(*earlier, std::back_inserter(changes));
      victims.back().deletes = std::make_shared<const Files>(std::move(changes));
    }
    return absl::OkStatus();
  }

  fs::FileSystem& fs_;
  std::set<std::string> paths_;
  std::map<int32_t, Bucket> buckets_;
};

std::set<int64_t> HighestIdsOfOutputs(const PastDirectories& directories) {
  std::set<int64_t> ids;
  for (const acid::AcidDir& dir : directories.dirs()) {
    if (directories.IsOutput(dir)) ids.insert(dir.name.max_write_id);
  }
  return ids;
}

// An overwrite deletes all rows and inserts all that are left.
absl::Status AddOverwrite(const CommittedVersion& version,
                          const WriteIdSnapshot& before,
                          const WriteIdSnapshot& after,
                          const ChangePlanner::OpenScan& open,
                          std::vector<PlannedChange>& changes) {
  SKEP_ASSIGN_OR_RETURN(const auto added, open(after, std::nullopt));
  SKEP_ASSIGN_OR_RETURN(const auto replaced, open(before, std::nullopt));
  changes.push_back({version, false, after, added->pieces()});
  changes.push_back({version, true, after, replaced->pieces()});
  return absl::OkStatus();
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

ChangePlanner::Writes ChangePlanner::WritesIn(const PastDirectories& directories) const {
  Writes written;
  for (const acid::AcidDir& dir : directories.dirs()) {
    if (directories.IsOutput(dir)) continue;
    for (auto step = steps_.lower_bound(dir.name.min_write_id);
         step != steps_.upper_bound(dir.name.max_write_id);
         ++step) {
      acid::Selection& own = written[{step->second.version.number, step->first}];
      (dir.name.kind == acid::DirKind::kBase ? own.base.emplace() : own.deltas.emplace_back()) =
          dir;
    }
  }
  return written;
}

absl::StatusOr<std::vector<PlannedChange>> ChangePlanner::Plan(fs::FileSystem& fs,
                                                               const PastDirectories& directories,
                                                               const OpenScan& open) const {
  const std::set<int64_t> outputs = HighestIdsOfOutputs(directories);
  std::vector<PlannedChange> changes;
  std::optional<OldFiles> old;
  auto next_output = outputs.end();
  for (const auto& [key, own] : WritesIn(directories)) {
    const int64_t write_id = key.second;
    const Step& step = steps_.at(write_id);
    WriteIdSnapshot after = last_;
    after.ids.CutAt(step.high);
    after.ids.open = step.open;
    WriteIdSnapshot before = after;
    UndoVersion(step.version, before.ids);
    if (own.base) {
      SKEP_RETURN_IF_ERROR(AddOverwrite(step.version, before, after, open, changes));
      old.reset();
      continue;
    }
    WriteIdSnapshot inserting = after;
    inserting.ids = {.high = write_id};
    inserting.ids.aborted.AddRange(1, write_id - 1);
    SKEP_ASSIGN_OR_RETURN(const auto added, open(inserting, own));
    changes.push_back({step.version, false, inserting, added->pieces()});
    // The output of a compaction replaces files, and that of a rebalance has other row ids.
    const auto unseen = outputs.upper_bound(std::min(before.ids.high, before.ids.MinOpen() - 1));
    if (std::exchange(next_output, unseen) != unseen) old.reset();
    const auto has_deletes = [](const auto& bucket) { return !bucket.second.deletes.empty(); };
    if (std::ranges::any_of(added->sources(), has_deletes)) {
      if (!old) {
        SKEP_ASSIGN_OR_RETURN(const auto scan, open(before, std::nullopt));
        old.emplace(fs).Add(*scan);
      }
      SKEP_ASSIGN_OR_RETURN(auto victims, old->VictimsOf(*added));
      changes.push_back({step.version, true, after, std::move(victims)});
    }
    if (old) old->Add(*added);
  }
  return changes;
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
